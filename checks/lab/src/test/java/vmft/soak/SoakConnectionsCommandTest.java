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

/** The quick part of {@code vmft soak connections}. */
@Tag("end-to-end")
class SoakConnectionsCommandTest {
  private static final Path HOME = Path.of("../..").toAbsolutePath().normalize();

  @TempDir private Path folder;

  @Test
  @Timeout(value = 20, unit = TimeUnit.MINUTES)
  void machinesBehaveLikeAPlainSocketOnEachWayIn() throws Exception {
    Subprocess.Outcome lab = Programs.attempt(HOME + "/tools/lab", "up", "--fast", "true");
    assumeTrue(lab.exitCode() == 0, lab.text());

    List<String> line = new ArrayList<>(List.of("VMFT_HOME=" + HOME, "timeout", "15m"));
    line.addAll(
        JavaCommand.of(
            List.of(), List.of("soak", "connections", "--quick", "--seed=7", "--dir=" + folder)));
    Subprocess.Outcome suite = Programs.attempt(line.toArray(String[]::new));

    assertThat(suite.exitCode()).as(suite.text()).isZero();
    assertThat(suite.lastLine()).startsWith("PROVED: 3 machines");
  }
}
