package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cli.JavaCommand;

@Tag("end-to-end")
class TwoBackupsTest {
  @TempDir private Path folder;

  @Test
  void demoSurvivesTwoPrimariesInARow() throws Exception {
    Path log = folder.resolve("log");
    List<String> demo = List.of("demo", "--backups=2", "--dir=" + folder.resolve("run"));

    assertThat(LabTest.run(log, JavaCommand.of(List.of(), demo)))
        .as(() -> LabTest.text(log))
        .isZero();
    assertThat(LabTest.text(log)).contains("PROVED: two primaries died");
  }
}
