package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.cluster.VmftProcess;
import vmft.setup.Guests;

/** Follows guides word for word in tools/lab. */
@Tag("slow")
class OperatingGuideTest {
  @TempDir private Path folder;

  /**
   * The manual, from empty hosts to the replacement of a dead one, and a machine in the network of
   * its hosts.
   */
  @ParameterizedTest
  @ValueSource(strings = {"../docs/OPERATING.md", "src/test/resources/bridges.md"})
  void everyCommandWorksAndPrintsWhatTheGuideSays(String guide) throws Exception {
    LabTest.requireLab(folder.resolve("probe"));
    Path guest = Guests.resolve("linux-redis-server");
    assumeTrue(Files.exists(guest), "no guest linux-redis-server; see ./vmft image linux");
    Path log = folder.resolve("log");
    List<String> line =
        List.of(
            LabTest.LAB,
            "up",
            Path.of("src/test/resources/follow-guide.sh").toAbsolutePath().toString(),
            Path.of(guide).toAbsolutePath().toString(),
            launcher().toString(),
            Files.createDirectory(folder.resolve("hosts")).toString());
    assertThat(LabTest.run(log, line)).as(() -> LabTest.text(log)).isZero();
  }

  /** Stands for ./vmft, which would build what has changed. */
  private Path launcher() throws Exception {
    String command =
        VmftProcess.commandLine(List.of(), List.of()).stream()
            .map(word -> "'" + word + "'")
            .collect(Collectors.joining(" "));
    Path file =
        Files.writeString(folder.resolve("vmft"), "#!/bin/sh\nexec " + command + " \"$@\"\n");
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }
}
