package vmft.host.volume;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.core.DurableFile;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;

final class ProvidedImageTest {
  private static final int MIB = 1 << 20;

  @TempDir Path folder;

  /** Each start is that of a disk of 1 MiB, as OFFSET=BYTES. */
  @ParameterizedTest
  @CsvSource({
    "ext4, 1080=53ef 1028=0001 1048=02",
    "XFS, 0=58465342000010000000000000000100",
    "Btrfs, 65600=5f42485266535f4d 65745=000010",
    "F2FS, 1024=1020f5f2 1040=0c 1060=0001",
    "NTFS, 3=4e544653202020200002 40=0008",
    "exFAT, 3=4558464154202020 72=0008 108=09",
    "FAT, 11=0002 19=0008 54=464154 510=55aa",
    "ISO, 32769=4344303031 32848=0002 32896=0008",
    "SquashFS, 0=68737173 40=000010",
    "LVM, 512=4c4142454c4f4e45 576=000010",
    "GPT, 450=ee 454=01000000ffffffff 510=55aa 512=4546492050415254 544=ff07",
    "MBR, 466=83 470=0004000000040000 510=55aa"
  })
  void imageMustHaveTheSizeThatItStates(String kind, String start) throws IOException {
    ByteBuffer content = ByteBuffer.allocate(MIB);
    for (String field : start.split(" ", -1)) {
      String[] parts = field.split("=", -1);
      content.put(Integer.parseInt(parts[0]), HexFormat.of().parseHex(parts[1]));
    }
    Path image = Files.write(folder.resolve(kind), content.array());
    check(image, 2 * MIB);

    DurableFile.resize(image, MIB - 512);

    assertThatThrownBy(() -> check(image, 0)).hasMessageContaining("has 1048576 bytes");
  }

  @Test
  void otherContentMustFillItsVolumeWithWholeSectors() throws IOException {
    Path image = Files.write(folder.resolve("image"), new byte[1024]);
    check(image, 1024);
    assertThatThrownBy(() -> check(image, MIB)).hasMessageContaining("may be cut short");

    DurableFile.resize(image, 1000);
    assertThatThrownBy(() -> check(image, 0)).hasMessageContaining("whole sectors");
  }

  private static void check(Path image, long volumeBytes) throws IOException {
    try (BlockStore store = FileStore.peek(image)) {
      ProvidedImage.requireWhole(image, store, volumeBytes);
    }
  }
}
