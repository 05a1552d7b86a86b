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
import vmft.cli.JavaCommand;
import vmft.core.UserFolders;

/** Follows guides word for word in tools/lab. */
@Tag("slow")
class OperatingGuideTest {
  private static final String VMFT = Path.of("../vmft").toAbsolutePath().toString();

  @TempDir private Path folder;

  /**
   * The manual, from empty hosts to the replacement of a dead one, and a machine in the network of
   * its hosts, maintenance in the wrong order, a service of one's own, and a host that the others
   * do not reach.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "../docs/OPERATING.md",
        "src/test/resources/bridges.md",
        "src/test/resources/maintenance.md",
        "src/test/resources/services.md",
        "src/test/resources/unreachable.md"
      })
  void everyCommandWorksAndPrintsWhatTheGuideSays(String guide) throws Exception {
    LabTest.requireLab(folder.resolve("probe"));
    Path log = folder.resolve("log");
    // The lab has no way to Debian's mirrors, so the guide's own command must find it built.
    assumeTrue(
        LabTest.run(log, List.of(VMFT, "image", "linux", "--package", "postgresql")) == 0,
        () -> LabTest.text(log));
    assumeTrue(
        LabTest.run(log, List.of(VMFT, "image", "--parts", "--package", "busybox")) == 0,
        () -> LabTest.text(log));
    List<String> line =
        List.of(
            "env",
            "XDG_CACHE_HOME=" + UserFolders.cache(System.getenv()).getParent(),
            LabTest.LAB,
            "up",
            "--fast",
            Path.of("src/test/resources/follow-guide.sh").toAbsolutePath().toString(),
            Path.of(guide).toAbsolutePath().toString(),
            launcher().toString(),
            Files.createDirectory(folder.resolve("hosts")).toString());
    assertThat(LabTest.run(log, line)).as(() -> LabTest.text(log)).isZero();
  }

  /** Stands for ./vmft, which would build what has changed. */
  private Path launcher() throws Exception {
    String command =
        JavaCommand.of(List.of(), List.of()).stream()
            .map(word -> "'" + word + "'")
            .collect(Collectors.joining(" "));
    Path file =
        Files.writeString(
            folder.resolve("vmft"),
            """
            #!/bin/sh
            [ "$1" != image ] || exec '%s' "$@"
            exec %s "$@"
            """
                .formatted(VMFT, command));
    return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }
}
