package vmft.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CachedPagesTest {
  @Test
  void knowsWhatHasBeenWrittenAndWhatHasNeverBeenRead(@TempDir Path folder) throws Exception {
    Path path = Files.write(folder.resolve("disk.img"), new byte[100_000]);
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      file.setLength(3L << 30);
      CachedPages pages = new CachedPages(file.getChannel());
      assertThat(pages.contain(5_000, 95_000)).isTrue();
      assertThat(pages.contain(90_000, 100_000)).isFalse();
      assertThat(pages.contain((2L << 30) - 4096, 8192)).as("across windows").isFalse();
      file.seek((2L << 30) - 4096);
      file.write(new byte[8192]);
      assertThat(pages.contain((2L << 30) - 4096, 8192)).isTrue();
      file.setLength(4096);
      assertThat(pages.contain(8192, 4096)).as("cut short").isFalse();
    }
  }

  /**
   * A closed file stands in for a file system that cannot map files. The read that follows then
   * reports any error.
   */
  @Test
  void fileThatCannotBeMappedCountsAsNotLoaded(@TempDir Path folder) throws Exception {
    Path path = Files.write(folder.resolve("disk.img"), new byte[4096]);
    FileChannel file = FileChannel.open(path);
    file.close();
    assertThat(new CachedPages(file).contain(0, 4096)).isFalse();
  }
}
