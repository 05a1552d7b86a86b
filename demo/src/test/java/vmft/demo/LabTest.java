package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cli.JavaCommand;

/** Primary and backup on hosts of their own, with links as slow as those between two cities. */
@Tag("campaign")
class LabTest {
  static final String LAB = Path.of("../tools/lab").toAbsolutePath().toString();

  @TempDir private static Path folder;

  @BeforeAll
  static void requireLab() throws Exception {
    requireLab(folder.resolve("probe"));
  }

  /** Skips the test if there can be no lab, which says in one line what is missing. */
  static void requireLab(Path log) throws Exception {
    assumeTrue(run(log, List.of(LAB, "up", "true")) == 0, () -> text(log));
  }

  /** The replicas have the default limits for silence. */
  @Test
  void machineSurvivesItsHostAndGetsANewBackupWithARoundTripOf100Milliseconds() throws Exception {
    String run = folder.resolve("run").toString();
    List<String> line = new ArrayList<>(List.of(LAB, "up", "--delay", "50"));
    line.addAll(
        JavaCommand.of(List.of(), List.of("demo", "--again", "1", "--seed", "7", "--dir", run)));
    Path log = folder.resolve("log");
    assertThat(run(log, line)).as(() -> text(log)).isZero();
  }

  /** The exit code; -1 after an hour. */
  static int run(Path log, List<String> line) throws Exception {
    Process process =
        new ProcessBuilder(line).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    try {
      return process.waitFor(60, TimeUnit.MINUTES) ? process.exitValue() : -1;
    } finally {
      process.destroyForcibly();
    }
  }

  static String text(Path log) {
    try {
      return Files.readString(log).strip();
    } catch (java.io.IOException e) {
      return e.toString();
    }
  }
}
