package vmft.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import vmft.cli.JavaCommand;
import vmft.cluster.Programs;
import vmft.core.Subprocess;

/** The cheapest application of {@code vmft soak examples}. */
@Tag("end-to-end")
class SoakExamplesCommandTest {
  private static final Path HOME = Path.of("../..").toAbsolutePath().normalize();

  @TempDir private Path folder;

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void installedMosquittoKeepsItsMessages() throws Exception {
    Subprocess.Outcome lab =
        Programs.attempt(
            HOME + "/tools/lab",
            "up",
            "--fast",
            HOME + "/tools/lab",
            "disk",
            "a",
            folder + "/probe");
    assumeTrue(lab.exitCode() == 0, lab.text());

    List<String> line = new ArrayList<>(List.of("VMFT_HOME=" + HOME, "timeout", "15m"));
    line.addAll(
        JavaCommand.of(
            List.of(), List.of("soak", "examples", "mosquitto", "--dir=" + folder + "/run")));
    Subprocess.Outcome suite = Programs.attempt(line.toArray(String[]::new));

    assertThat(suite.exitCode()).as(suite.text()).isZero();
    assertThat(suite.lastLine()).startsWith("PROVED: the notes of mosquitto");
  }
}
