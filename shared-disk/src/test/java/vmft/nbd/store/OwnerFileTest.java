package vmft.nbd.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.core.Term;
import vmft.testing.HostileInput;
import vmft.testing.RecordedFolder;

final class OwnerFileTest {
  @TempDir private Path folder;

  @Test
  void storesOwnerNextToImage() throws IOException {
    Path image = Files.createFile(folder.resolve("disk.img"));
    OwnerFile file = OwnerFile.beside(image);
    assertThat(file.load()).isEmpty();
    file.save(new Term("m-1", 1));
    file.save(new Term("m-1", 999_999_999_999_999_999L));
    assertThat(OwnerFile.beside(image).load()).contains(new Term("m-1", 999_999_999_999_999_999L));
    assertThat(folder.resolve("disk.img.fence")).exists();
    assertThat(folder).isDirectoryNotContaining("glob:**.unfinished");
  }

  @Test
  void everyOwnerIsDurable() throws IOException {
    RecordedFolder disk = new RecordedFolder(folder);
    OwnerFile file = new OwnerFile(disk.resolve("f"));
    file.save(new Term("m", 1));
    file.save(new Term("m", 2));
    assertThat(disk.steps())
        .containsExactly("write f~", "force f~", "rename f~ f", "force .", "write f", "force f");
  }

  @Test
  void linkedImageHasTheSameOwner() throws IOException {
    Path image = Files.createFile(folder.resolve("disk.img"));
    Path link = Files.createSymbolicLink(folder.resolve("link.img"), image);
    OwnerFile.beside(link).save(new Term("m", 4));
    assertThat(OwnerFile.beside(image).load()).contains(new Term("m", 4));
  }

  @Test
  void ignoresIncompleteFileAfterCrash() throws IOException {
    OwnerFile file = new OwnerFile(folder.resolve("f"));
    String partial = "f.1a2b.unfinished";
    Files.writeString(folder.resolve(partial), "vmft fence 2\nmach");
    assertThat(file.load()).isEmpty();
    file.save(new Term("m", 4));
    assertThat(file.load()).contains(new Term("m", 4));
  }

  /** If they needed more, a full file system would prevent takeovers. */
  @Test
  void laterOwnersNeedNoMoreSpace() throws IOException {
    Path path = folder.resolve("f");
    OwnerFile file = new OwnerFile(path);
    file.save(new Term("m", 1));
    Object inode = Files.getAttribute(path, "unix:ino");
    long bytes = Files.size(path);
    for (long term = 2; term < 6; term++) {
      file.save(new Term("m", term));
      assertThat(file.load()).contains(new Term("m", term));
    }
    assertThat(Files.getAttribute(path, "unix:ino")).isEqualTo(inode);
    assertThat(Files.size(path)).isEqualTo(bytes);
  }

  @Test
  void writeThatIsCutOffLeavesThePreviousOwner() throws IOException {
    for (int kept = 0; kept < 60; kept += 7) {
      Path path = folder.resolve("f" + kept);
      OwnerFile file = new OwnerFile(path);
      file.save(new Term("m", 4));
      file.save(new Term("n", 5));
      byte[] torn = Files.readAllBytes(path);
      Arrays.fill(torn, torn.length / 2 + kept, torn.length, (byte) 0);
      Files.write(path, torn);
      assertThat(file.load()).contains(new Term("m", 4));
      file.save(new Term("n", 5));
      assertThat(file.load()).contains(new Term("n", 5));
    }
  }

  @Test
  void opensTheFileOfEarlierReleases() throws IOException {
    Path path = Files.writeString(folder.resolve("f"), "vmft fence 1\nmachine m-1\nepoch 7\n");
    OwnerFile file = new OwnerFile(path);
    assertThat(file.load()).contains(new Term("m-1", 7));
    file.reserveSpace();
    assertThat(file.load()).contains(new Term("m-1", 7));
    // They report a damaged file if it is longer than this. They would not know the latest owner.
    assertThat(Files.size(path)).isGreaterThan(4096);
  }

  /** The hostile file has a valid checksum. */
  @Test
  void hostileFileHasAnOwnerOrIsAnError() {
    Path path = folder.resolve("f");
    HostileInput.from(
            "vmft fence 2\nmachine m-1\nepoch 7\nchange 999999999999999999\n",
            "vmft fence 1\nmachine m-1\nepoch 7\n")
        .refusedWith(IOException.class)
        .inputs(100)
        .feedTo(text -> {
          CRC32 crc = new CRC32();
          crc.update(text);
          byte[] slots = Arrays.copyOf(text, 8192);
          String checksum = "checksum %08x\n".formatted(crc.getValue());
          System.arraycopy(checksum.getBytes(StandardCharsets.US_ASCII), 0, slots, text.length, 18);
          Files.write(path, text.length > 40 ? slots : text);
          new OwnerFile(path).load();
        });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "vmft fence 2\nmachine m\nepoch 1\nchange 1\nchecksum 00000000\n",
        "vmft fence 1\nmachine m\nepoch 0\n",
        "vmft fence 1\nmachine m\nepoch 1"
      })
  void damagedFileIsAnError(String text) throws IOException {
    Path path = Files.writeString(folder.resolve("f"), text);
    assertThatThrownBy(() -> new OwnerFile(path).load())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("is damaged");
  }
}
