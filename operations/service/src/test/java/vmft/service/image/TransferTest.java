package vmft.service.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TransferTest {
  @TempDir Path folder;

  private void unpack(Tar tar) throws IOException {
    Transfer.unpack(
        Files.write(folder.resolve("archive"), tar.bytes()), folder.resolve("to"), line -> {});
  }

  @Test
  void addsToAFolderAndReplacesFilesOfTheSameName() throws IOException {
    unpack(new Tar().folder("./a/", 0755).file("./a/old", "1").file("./a/both", "1"));
    unpack(
        new Tar()
            .folder("./b/", 0755)
            .folder("./b/sub/", 02550)
            .file("./b/both", "2")
            .hardLink("./b/sub/same", "./b/both")
            .symbolicLink("./b/link", "both"));

    assertThat(folder.resolve("to/old")).hasContent("1");
    assertThat(List.of("both", "sub/same", "link"))
        .allSatisfy(it -> assertThat(folder.resolve("to/" + it)).hasContent("2"));
    assertThat((int) Files.getAttribute(folder.resolve("to/sub"), "unix:mode") & 07777)
        .isEqualTo(0700);
    assertThat((int) Files.getAttribute(folder.resolve("to/both"), "unix:mode") & 077).isZero();
  }

  @Test
  void writesNothingOutsideItsTarget() throws IOException {
    Path outside = Files.createDirectory(folder.resolve("outside"));
    Files.writeString(outside.resolve("file"), "kept");
    unpack(
        new Tar()
            .folder("a/", 0755)
            .symbolicLink("a/up", "../outside")
            .symbolicLink("a/f", "../outside/file")
            .file("a/f", "new"));

    for (Tar tar :
        List.of(
            new Tar().file("a/../outside/file", ""),
            new Tar().file("a/up/file", ""),
            new Tar().folder("a/up/", 0),
            new Tar().hardLink("a/b", "a/up/file"))) {
      assertThatThrownBy(() -> unpack(tar)).isInstanceOf(IOException.class);
    }
    assertThat(outside.resolve("file")).hasContent("kept");
  }
}
