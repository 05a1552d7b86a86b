package vmft.demo;

import static vmft.demo.GuideRun.RESOURCES;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Measures "How long clients wait" of docs/reference/BENCHMARKS.md, into target/waits.txt. */
@Tag("campaign")
class WaitsTest {
  @Test
  void clientsAreServedAgainAfterEachEvent(@TempDir Path folder) throws Exception {
    LabTest.requireLab(folder.resolve("probe"));
    GuideRun guide = new GuideRun(folder);
    guide.measures = true;
    guide.buildImage("--parts", "--arch", "amd64", "--package", "busybox-static");
    String commands =
        """
            client$ $RESOURCES/waits.sh
            client$ cp $FOLDER/waits '%s'
        """
            .formatted(Path.of("target/waits.txt").toAbsolutePath());
    guide.follow(
        List.of(
            RESOURCES.resolve("hosts.md"),
            Files.writeString(folder.resolve("waits.md"), commands)));
  }
}
