package vmft.demo;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cluster.Cluster;

/** Sequences of updates, failures, rollbacks and restores, on one computer. */
@Tag("end-to-end")
class ReleasesTest {
  @TempDir private Path folder;

  @Test
  void whatRunsIsWhatTheOperatorHasAskedFor() throws Exception {
    run("releases.sh");
  }

  @Test
  @Tag("campaign")
  void machineOfTheLastReleaseGetsItsHistory() throws Exception {
    run("upgrade-releases.sh");
  }

  private void run(String script) throws Exception {
    GuideRun run = new GuideRun(folder);
    run.run(
        List.of(
            "env",
            "--chdir=" + Files.createDirectory(folder.resolve("work")),
            GuideRun.RESOURCES.resolve(script).toString(),
            script.startsWith("upgrade") ? GuideRun.VMFT : run.launcher().toString(),
            Integer.toString(Cluster.freePort().port()),
            Integer.toString(Cluster.freePort().port())));
  }
}
