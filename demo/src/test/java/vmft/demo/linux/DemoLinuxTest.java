package vmft.demo.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cli.Main;
import vmft.machine.Architecture;
import vmft.setup.Engine;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/** A short {@code vmft demo linux}. */
@Tag("end-to-end")
class DemoLinuxTest {
  private static final String SEED = System.getProperty("vmft.seed", "30300");

  @TempDir private Path folder;

  @Test
  void connectionCounterShellAndClockSurviveTheirHost() {
    runDemo(Architecture.AMD64);
  }

  @Test
  @Tag("campaign")
  void theySurviveOnRiscv64Too() {
    runDemo(Architecture.RISCV64);
  }

  private void runDemo(Architecture architecture) {
    assumeTrue(Engine.obstacleTo(architecture).isEmpty(), "this host cannot run the machine");
    assumeTrue(
        Stream.of("linux", "linux-redis-server")
            .anyMatch(
                guest -> GuestFolder.isOne(Guests.resolve(Guests.nameFor(guest, architecture)))),
        "no Linux guest; see ./vmft image linux --arch " + architecture);
    String run = folder.resolve("run").toString();
    assertThat(
            Main.commandLine()
                .execute(
                    "demo",
                    "linux",
                    "--arch=" + architecture,
                    "--seconds",
                    "4",
                    "--seed",
                    SEED,
                    "--dir",
                    run))
        .as("seed %s", SEED)
        .isZero();
  }
}
