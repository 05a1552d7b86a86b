package vmft.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import vmft.cli.Main;
import vmft.setup.Guests;

/** A real guest with a driver that knows no rules, recorded and replayed. */
@Tag("slow")
class HostileGuestTest {
  @TempDir private Path folder;

  @Test
  void guestThatMisprogramsEveryDeviceReplaysIdentically() throws Exception {
    Path disk = Files.write(folder.resolve("disk.img"), new byte[1 << 20]);
    StringWriter out = new StringWriter();
    CommandLine vmft = Main.commandLine();
    vmft.setOut(new PrintWriter(out)).setErr(new PrintWriter(out));
    int status =
        vmft.execute(
            "determinism",
            Guests.resolve("badqueue").toString(),
            "--runs",
            "1",
            "--disk",
            disk + ",mode=cow",
            "--console-device",
            "virtio");
    assertThat(out.toString()).contains("Identical: ");
    assertThat(status).isZero();
  }
}
