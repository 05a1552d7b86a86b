package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cli.JavaCommand;
import vmft.cluster.Programs;

/** Runs {@code vmft demo shop} and {@code vmft demo update} in tools/lab. */
@Tag("campaign")
class DemoShopTest {
  private static final Path HOME = Path.of("..").toAbsolutePath().normalize();

  @TempDir private Path folder;

  @Test
  void updatesFailNoRequest() throws Exception {
    String count = System.getProperty("vmft.updates", "50");
    assertThat(run("update", "--updates", count))
        .contains("the primary is killed", "have not grown", "failed in " + count + " updates");
  }

  @Test
  void composeFileKeepsEveryConfirmedOrderThroughPowerCuts() throws Exception {
    Path log = folder.resolve("log");
    List<String> probe = inLab(List.of(LabTest.LAB, "disk", "a", folder + "/probe"));
    assumeTrue(LabTest.run(log, probe) == 0, () -> LabTest.text(log));

    assertThat(run("shop")).contains("a (primary)", "a, b and c are off", "PROVED: none of");
  }

  /** Returns the output of a demo that has succeeded. */
  private String run(String name, String... options) throws Exception {
    Path log = folder.resolve("log");
    // The lab cannot reach Debian's mirrors, so the images are built before it starts.
    String images = folder + "/images";
    int built = LabTest.run(log, List.of(HOME + "/examples/shop/build-images", images));
    assumeTrue(built != 3, () -> LabTest.text(log)); // a tool or the mirror is missing
    assertThat(built).as(() -> LabTest.text(log)).isZero();

    List<String> demo =
        Programs.concat(
            List.of("demo", name, "--images", images, "--dir", folder + "/run"), options);
    int status = LabTest.run(log, inLab(JavaCommand.of(List.of(), demo)));

    assertThat(status).as(() -> LabTest.text(log)).isZero();
    return LabTest.text(log);
  }

  private static List<String> inLab(List<String> command) {
    List<String> line =
        new ArrayList<>(List.of("env", "VMFT_HOME=" + HOME, LabTest.LAB, "up", "--fast"));
    line.addAll(command);
    return line;
  }
}
