package vmft.core;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.testing.RecordedFolder;

class DurableFileTest {
  private static final byte[] NEW = "new".getBytes(UTF_8);

  @TempDir private Path folder;
  private RecordedFolder disk;

  @BeforeEach
  void record() throws IOException {
    disk = new RecordedFolder(folder);
  }

  @Test
  void forcesTheContentBeforeTheRenameAndTheFolderAfterIt() throws IOException {
    DurableFile.replace(disk.resolve("f"), NEW, DurableFile.PRIVATE);
    assertThat(disk.steps()).containsExactly("write f~", "force f~", "rename f~ f", "force .");
    assertThat(folder.resolve("f")).hasContent("new");
    assertThat(permissions("f")).isEqualTo("rw-------");
  }

  @ParameterizedTest
  @ValueSource(strings = {"write f~", "force f~", "rename f~ f"})
  void failureLeavesOnlyTheOldFile(String step) throws IOException {
    Files.writeString(folder.resolve("f"), "old");
    disk.failAt(step);
    assertThatThrownBy(() -> DurableFile.replace(disk.resolve("f"), NEW))
        .hasMessage("Input/output error");
    assertThat(folder.toFile().list()).containsExactly("f");
    assertThat(folder.resolve("f")).hasContent("old");
  }

  @Test
  void folderThatCannotBeForcedIsAFailure() {
    disk.failAt("force .");
    assertThatThrownBy(() -> DurableFile.replace(disk.resolve("f"), NEW))
        .hasMessage("Input/output error");
  }

  @Test
  void contentThatThrowsLeavesNothing() {
    DurableFile.Content broken =
        out -> {
          out.write(NEW);
          throw new IllegalStateException("ended");
        };
    assertThatThrownBy(() -> DurableFile.replace(folder.resolve("f"), broken)).hasMessage("ended");
    assertThat(folder).isEmptyDirectory();
  }

  @Test
  void overlappingWritersDoNotMixAndTheLastWins() throws IOException {
    Path file = folder.resolve("f");
    long bytes =
        DurableFile.replace(
            file,
            slow -> {
              slow.write('a');
              DurableFile.replace(file, NEW);
              assertThat(file).hasContent("new");
              slow.write('b');
            });
    assertThat(bytes).isEqualTo(2);
    assertThat(file).hasContent("ab");
    assertThat(folder.toFile().list()).containsExactly("f");
  }

  @Test
  void growingFileIsForcedOnlyOnRequestAndWhenClosed() throws IOException {
    try (DurableFile.Growing file = DurableFile.start(disk.resolve("f"))) {
      file.write(ByteBuffer.wrap(NEW));
      assertThat(disk.steps()).containsExactly("write f");
      file.force();
      file.write(ByteBuffer.wrap(NEW));
    }
    assertThat(disk.steps()).containsExactly("write f", "force f", "force .", "write f", "force f");
  }

  @Test
  void growingFileMayBeADevice() throws IOException {
    try (DurableFile.Growing file = DurableFile.start(Path.of("/dev/null"))) {
      assertThat(file.write(ByteBuffer.wrap(NEW))).isEqualTo(NEW.length);
    }
  }

  @Test
  void resizedFileIsForcedWithItsName() throws IOException {
    DurableFile.resize(disk.resolve("f"), 4096);
    assertThat(disk.steps()).containsExactly("force f", "force .");
    assertThat(folder.resolve("f")).hasSize(4096);
  }

  @Test
  void eachNewFolderIsForcedInItsParent() throws IOException {
    DurableFile.createFolders(disk.resolve("a/b"), DurableFile.PRIVATE_FOLDER);
    DurableFile.createFolders(disk.resolve("a/b"));
    assertThat(disk.steps()).containsExactly("mkdir a", "force .", "mkdir a/b", "force a");
    assertThat(permissions("a/b")).isEqualTo("rwx------");
  }

  @Test
  void fileInPlaceOfAFolderIsRefused() throws IOException {
    Path file = Files.createFile(folder.resolve("a"));
    assertThatThrownBy(() -> DurableFile.createFolders(file))
        .isInstanceOf(FileAlreadyExistsException.class);
  }

  private String permissions(String name) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(folder.resolve(name)));
  }
}
