package vmft.host.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import vmft.core.Daemon;
import vmft.core.FreePorts;

class TestPortsTest {
  @Test
  void onlyTheSecretGetsAnAnswerAndAClosedPortIsNamed() throws IOException {
    int closed = FreePorts.next();
    try (TestPorts ports = TestPorts.open("127.0.0.1", closed)) {
      int udp = ports.offer().udp();
      TestPorts.Offer guessed = new TestPorts.Offer(List.of(), udp, new UUID(1, 2).toString());

      assertThat(TestPorts.unreached("127.0.0.1", guessed)).containsExactly(udp + "/udp");
      assertThat(TestPorts.unreached("127.0.0.1", ports.offer())).containsExactly(closed + "/tcp");
    }
  }

  @Test
  void portsOpenWhileAnotherThreadStartsProcesses() throws Exception {
    FutureTask<Void> starts =
        new FutureTask<>(() -> {
          for (int i = 0; i < 200; i++) {
            new ProcessBuilder("true").start().waitFor();
          }
          return null;
        });
    Daemon.start("starts", starts);
    do {
      try (TestPorts ports = TestPorts.open("127.0.0.1", 0)) {
        assertThat(ports.offer().tcp()).hasSize(2);
      }
    } while (!starts.isDone());
    starts.get();
  }
}
