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

/** A short {@code vmft demo linux-disk}: first its disk server is killed, then the primary. */
@Tag("campaign")
class DemoLinuxDiskTest {
  private static final String SEED = System.getProperty("vmft.seed", "30400");

  @TempDir private Path folder;

  @Test
  void fileSystemAndAcknowledgedRecordsSurviveTheirHost() {
    assumeTrue(
        Stream.of("linux-amd64", "linux-redis-server-amd64")
            .anyMatch(guest -> GuestFolder.isOne(Guests.resolve(guest))),
        "no Linux guest; see ./vmft image linux --arch amd64");
    assumeTrue(Ext4ImageTest.toolsAreInstalled(), "e2fsprogs is not installed");
    String run = folder.resolve("run").toString();
    assertThat(
            Main.commandLine()
                .execute(
                    "demo",
                    "linux-disk",
                    "--seconds",
                    "4",
                    "--disk-away",
                    "0",
                    "--seed",
                    SEED,
                    "--dir",
                    run))
        .as("seed %s", SEED)
        .isZero();
  }
}
