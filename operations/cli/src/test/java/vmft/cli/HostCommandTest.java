package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.control.Registry;
import vmft.host.records.MachineRecord;
import vmft.host.records.Records;
import vmft.tas.TestAndSet;
import vmft.testing.Wait;
import vmft.tls.Hosts;

@Timeout(300)
final class HostCommandTest {
  @TempDir private Path folder;

  @Test
  @Tag("end-to-end")
  void removedHostEndsAndTheOthersUpdateTheirLists() throws Exception {
    try (TestHosts hosts = new TestHosts(folder, "a", "b", "c");
        Registry records = hosts.records()) {
      CompletableFuture<Integer> c = hosts.startHost("c");
      var _ = hosts.startHost("b");
      CompletableFuture<Integer> a = hosts.startHost("a");
      Records.Write first =
          records.records().claim(MachineRecord.unknown("m"), "first", Records.Reliance.NOTHING);
      Wait.until(() -> records.attempt(first, Registry.TIMEOUT) == TestAndSet.Verdict.WON);
      Wait.until(() -> voters(records) == 3);
      String certs = hosts.certs("b").toString();
      assertThat(TestHosts.run(List.of("host", "remove", "nobody", "--certs", certs))).isEqualTo(2);
      Wait.until( // a host that has just joined may not know it yet, and then joins again
          () -> {
            TestHosts.run(List.of("host", "remove", "c", "--certs", certs));
            return c.isDone();
          });
      assertThat(c).isCompletedWithValue(0);
      Wait.until(() -> Hosts.read(hosts.certs("a")).orElseThrow().members().size() == 2);
      assertThat(a).isNotDone();
      assertThat(records.read("m").machine("m").holder().replica()).isEqualTo("first");
    }
  }

  private static int voters(Registry records) {
    try {
      return records.voting(records.read()).size();
    } catch (IOException e) {
      return 0;
    }
  }

  @Test
  void folderWithoutListIsAUsageError() throws Exception {
    try (TestHosts hosts = new TestHosts(folder, "a")) {
      Files.delete(hosts.certs("a").resolve("hosts"));
      assertThat(hosts.startHost("a").get(60, TimeUnit.SECONDS)).isEqualTo(2);
    }
  }
}
