package vmft.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.event.Event;
import vmft.tas.raft.ArbiterGroup;

class ArbiterWatchTest {
  /** A group with two dead members, because nothing listens on ports 1 and 2. */
  private static final String GROUP = "t1=127.0.0.1:%d,t2=127.0.0.1:1,t3=127.0.0.1:2";

  private final List<Event> events = new ArrayList<>();

  @Test
  void outageIsReportedOnceWithTheStateOfEachReplica() throws IOException {
    try (ServerSocket replica = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ArbiterWatch watch = watch(replica.getLocalPort());
      fail(watch, 2 * ArbiterWatch.FAILURES_BEFORE_WARNING);
      assertThat(events)
          .extracting(Event::detail)
          .containsExactly(
              "WARNING: no failover possible: fewer than 2 of the 3 arbiter replicas answer"
                  + " (t1 ok, t2 no answer, t3 no answer). Retrying.");
      watch.accept(true);
      assertThat(events).last().extracting(Event::detail).asString().contains("answers again");
    }
  }

  @Test
  void shortOutagesAreNotReported() {
    ArbiterWatch watch = watch(3);
    fail(watch, ArbiterWatch.FAILURES_BEFORE_WARNING - 1);
    watch.accept(true);
    fail(watch, ArbiterWatch.FAILURES_BEFORE_WARNING - 1);
    assertThat(events).isEmpty();
  }

  private static void fail(ArbiterWatch watch, int probes) {
    for (int i = 0; i < probes; i++) {
      watch.accept(false);
    }
  }

  private ArbiterWatch watch(int firstPort) {
    return new ArbiterWatch(() -> ArbiterGroup.parse(GROUP.formatted(firstPort)), events::add);
  }
}
