package vmft.demo.linux;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cli.Main;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/** A short {@code vmft demo linux}. */
@Tag("end-to-end")
class DemoLinuxTest {
  private static final String SEED = System.getProperty("vmft.seed", "30300");

  @TempDir private Path folder;

  @Test
  void connectionCounterShellAndClockSurviveTheirHost() {
    assumeTrue(
        Stream.of("linux", "linux-redis-server")
            .anyMatch(guest -> GuestFolder.isOne(Guests.resolve(guest))),
        "no Linux guest; see ./vmft image linux");
    String run = folder.resolve("run").toString();
    assertThat(
            Main.commandLine()
                .execute("demo", "linux", "--seconds", "4", "--seed", SEED, "--dir", run))
        .as("seed %s", SEED)
        .isZero();
  }
}
