package vmft.demo.linux;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.cluster.Programs;

@Tag("slow")
class Ext4ImageTest {
  @TempDir private Path folder;
  private Ext4Image image;

  static boolean toolsAreInstalled() {
    return Stream.concat(
            Stream.of(System.getenv("PATH").split(":")), Stream.of("/usr/sbin", "/sbin"))
        .anyMatch(path -> Files.isExecutable(Path.of(path, "mke2fs")));
  }

  @BeforeEach
  void createFileSystem() throws Exception {
    assumeTrue(toolsAreInstalled(), "e2fsprogs is not installed");
    image = Ext4Image.create(folder.resolve("disk.img"), 8);
    put("content", "/one");
    debugfs("mkdir /sub");
    put("more", "/sub/two");
  }

  @Test
  void newFileSystemIsCleanAndReadable() throws Exception {
    assertThat(image.check().clean()).isTrue();
    assertThat(image.read("/one")).asString(US_ASCII).isEqualTo("content");
    assertThat(image.readAll("/sub")).containsOnlyKeys("two");
  }

  @Test
  void writtenFileReplacesAnOlderOne() throws Exception {
    image.write("/sub/two", "other", "rw-------");
    assertThat(image.read("/sub/two")).asString(US_ASCII).isEqualTo("other");
    assertThatThrownBy(() -> image.write("/none/two", "", "rw-------"))
        .hasMessage("the disk has no file /none/two");
  }

  @Test
  void fileSystemInTheFirstPartitionIsFound() throws Exception {
    ByteBuffer disk = ByteBuffer.allocate(9 << 20).order(ByteOrder.LITTLE_ENDIAN);
    disk.putInt(446, 0x80).putInt(450, 0x83).putInt(454, 2048).putInt(458, 8 * 2048);
    disk.putShort(510, (short) 0xaa55).put(1 << 20, Files.readAllBytes(image.file()));
    Ext4Image partitioned = new Ext4Image(Files.write(folder.resolve("mbr.img"), disk.array()));

    partitioned.write("/sub/two", "other", "rw-------");

    assertThat(partitioned.read("/sub/two")).asString(US_ASCII).isEqualTo("other");
    assertThat(partitioned.recover().clean()).isTrue();
    assertThat(partitioned.check().summary()).doesNotContain("mbr.img");
  }

  @Test
  void missingFileIsNamed() {
    assertThatThrownBy(() -> image.read("/three"))
        .isInstanceOf(IOException.class)
        .hasMessage("the disk has no file /three");
  }

  @Test
  void fileSystemThatNeedsRecoveryIsNotClean() throws Exception {
    debugfs("feature needs_recovery");
    assertThat(image.check().clean()).isFalse();
    assertThat(image.check().summary()).startsWith("not unmounted; ");
    assertThat(image.recover().clean()).isTrue();
    assertThat(image.check().clean()).isTrue();
  }

  @Test
  void damagedFileSystemIsNotClean() throws Exception {
    debugfs("clri <2>"); // The root folder.
    assertThat(image.check().clean()).isFalse();
    assertThat(image.copyTo(folder.resolve("copy.img")).recover().clean()).isFalse();
  }

  @Test
  void copyIsIndependent() throws Exception {
    Ext4Image copy = image.copyTo(folder.resolve("copy.img"));
    try (RandomAccessFile file = new RandomAccessFile(image.file().toFile(), "rw")) {
      file.setLength(0);
    }
    assertThat(copy.check().clean()).isTrue();
    assertThat(image.check().clean()).isFalse();
  }

  private void put(String content, String path) throws Exception {
    Path file = Files.writeString(folder.resolve("source"), content);
    debugfs("write " + file + " " + path);
  }

  private void debugfs(String request) throws Exception {
    Programs.run("debugfs", "-w", "-R", request, image.file().toString());
  }
}
