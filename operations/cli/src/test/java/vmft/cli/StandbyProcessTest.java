package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.control.Registry;
import vmft.host.Standby;

/** Plays the host's part towards a real standby process. */
@Tag("end-to-end")
@Timeout(600)
class StandbyProcessTest {
  @TempDir private Path folder;

  @Test
  void warmsUpUnseenAndThenWritesToTheLogOfItsMachine() throws Exception {
    Path log = Files.writeString(folder.resolve("replica.log"), "earlier\n");
    try (TestHosts hosts = new TestHosts(folder, "a");
        Computer a = new Computer(folder, hosts.certs("a"))) {
      var _ = hosts.startHost("a", "--no-standby");
      Computer.Command standby =
          a.start("replica --certs " + hosts.certs("a")).awaitOutput(Standby.READY);
      try (Registry records = hosts.records()) {
        assertThat(records.read().machines()).isEmpty();
      }

      try (DataOutputStream assignment =
          new DataOutputStream(standby.process().getOutputStream())) {
        assignment.writeUTF("no name");
        assignment.writeUTF(log.toString());
      }

      standby.awaitExit(2);
      assertThat(log).content().startsWith("earlier\nvmft: expected a machine's name");
    }
  }
}
