package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

final class DiskCommandTest {
  @TempDir private Path folder;
  private Path image;
  private Path copy;

  @BeforeEach
  void createImage() throws Exception {
    byte[] content = new byte[3_000_000];
    new Random(1).nextBytes(content);
    image = Files.write(folder.resolve("disk.img"), content);
    copy = folder.resolve("copy.img");
  }

  private static String run(ExitStatus expected, String... arguments) {
    StringWriter output = new StringWriter();
    PrintWriter writer = new PrintWriter(output);
    CommandLine commands = Main.commandLine().setOut(writer).setErr(writer);
    assertThat(commands.execute(arguments)).as("%s", output).isEqualTo(expected.code());
    return output.toString();
  }

  @Test
  void copiesAndVerifiesImage() {
    assertThat(run(ExitStatus.OK, "disk", "copy", image.toString(), copy.toString(), "--verify"))
        .contains("copied 3000 kB", "verified: both disks have the digest");
    assertThat(copy).hasSameBinaryContentAs(image);
  }

  @Test
  void copyReplacesTheFileBehindALinkAndKeepsItsPermissions() throws Exception {
    Files.write(copy, new byte[3_000_000]);
    Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("rw-r-----"));
    Path link = Files.createSymbolicLink(folder.resolve("latest"), copy);

    run(ExitStatus.OK, "disk", "copy", image.toString(), link.toString());

    assertThat(copy).hasSameBinaryContentAs(image);
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(copy)))
        .isEqualTo("rw-r-----");
    assertThat(folder.toFile().list()).containsOnly("disk.img", "copy.img", "latest");
  }

  @Test
  void levelsImage() throws Exception {
    byte[] changed = Files.readAllBytes(image);
    changed[1_000_000]++;
    Files.write(copy, changed);
    assertThat(run(ExitStatus.OK, "disk", "level", image.toString(), copy.toString()))
        .contains("compared 3000 kB and copied 65 kB that differed");
    assertThat(copy).hasSameBinaryContentAs(image);
  }

  @Test
  @Tag("slow")
  void reportsMissingSourceAndServer() {
    assertThat(run(ExitStatus.USAGE, "disk", "level", copy.toString(), image.toString()))
        .hasLineCount(1)
        .contains("file not found");
    assertThat(run(ExitStatus.UNREACHABLE, "disk", "info", "nbd://127.0.0.1:1/disk"))
        .hasLineCount(1)
        .contains("connection refused");
  }
}
