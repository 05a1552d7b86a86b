package vmft.amd64.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.github.luben.zstd.Zstd;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.amd64.Boot;
import vmft.amd64.MemoryMap;
import vmft.engine.AddressRange;
import vmft.image.BadImageException;
import vmft.image.ElfBuilder;
import vmft.image.ElfFile;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.machine.Architecture;
import vmft.setup.Guests;

class Amd64ImagesTest {
  private static final int ADDRESS = 16 << 20;
  private static final int PAYLOAD = 1024;
  private static final AddressRange RAM = new AddressRange(0, 64 << 20);

  @TempDir Path folder;

  /** A kernel whose code is one {@code hlt}. */
  private static ByteBuffer bzImage() {
    byte[] elf = new ElfBuilder(ADDRESS, new byte[] {(byte) 0xf4}).build();
    elf[18] = ElfFile.X86_64;
    byte[] packed = Zstd.compress(elf);
    ByteBuffer file =
        ByteBuffer.allocate(PAYLOAD + packed.length + 4).order(ByteOrder.LITTLE_ENDIAN);
    file.put(0x1f1, (byte) 1)
        .putInt(0x202, 0x5372_6448)
        .putShort(0x206, (short) 0x20f)
        .put(0x236, (byte) 1);
    file.putInt(0x24c, packed.length + 4).putLong(0x258, ADDRESS).putInt(0x260, 32 << 20);
    return file.put(PAYLOAD, packed).putInt(PAYLOAD + packed.length, elf.length);
  }

  private GuestFiles files(ByteBuffer kernel, int initrdBytes) throws IOException {
    byte[] bytes = new byte[kernel.capacity()];
    kernel.get(0, bytes);
    Path initrd = Files.write(folder.resolve("initrd"), new byte[initrdBytes]);
    return new GuestFiles(
        Files.write(folder.resolve("vmlinuz"), bytes), initrd, null, null, null, null);
  }

  private static GuestImage unpacked(GuestFiles files) throws BadImageException {
    return ((Boot) Amd64Images.load(files, RAM).start()).kernel().get();
  }

  @Test
  void kernelIsRecognizedAndUnpacked() throws Exception {
    GuestFiles files = files(bzImage(), 5000);
    assertThat(Guests.architectureOf(files)).isEqualTo(Architecture.AMD64);
    assertThat(unpacked(files).entry()).isEqualTo(ADDRESS);
  }

  @Test
  void kernelWithXzUnpacksItself() throws Exception {
    assertThat(unpacked(files(bzImage().putInt(PAYLOAD, 0x587a_37fd), 1)).entry())
        .isEqualTo(ADDRESS + 0x200);
  }

  @Test
  void initrdStaysBelowTheDevices() throws Exception {
    Boot boot =
        (Boot) Amd64Images.load(files(bzImage(), 5000), new AddressRange(0, 4L << 30)).start();
    assertThat(boot.initrd()).isEqualTo(new AddressRange(MemoryMap.DEVICES - 8192, 5000));
  }

  @ParameterizedTest
  @CsvSource({
    "0x236, 0, a 64-bit kernel",
    "0x24c, 100000, cut off",
    "0x248, -1, cut off",
    "0x260, 60000000, give the machine more memory",
    "0x25c, -1, give the machine more memory",
    "1028, -1, a whole kernel"
  })
  void damagedKernelIsRefusedInOneLine(String field, String value, String message)
      throws IOException {
    GuestFiles files = files(bzImage().putInt(Integer.decode(field), Integer.decode(value)), 1);
    assertThatThrownBy(() -> unpacked(files))
        .hasMessageContainingAll("vmlinuz", message)
        .hasMessageNotContaining("\n");
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 1})
  void kernelOfAnotherSizeThanItClaimsIsRefused(int error) throws IOException {
    ByteBuffer kernel = bzImage();
    int size = kernel.capacity() - Integer.BYTES;
    GuestFiles files = files(kernel.putInt(size, kernel.getInt(size) + error), 1);
    assertThatThrownBy(() -> unpacked(files)).hasMessageContainingAll("vmlinuz", "a whole kernel");
  }

  @Test
  void initrdThatWouldOverlapTheKernelIsRefused() throws IOException {
    GuestFiles files = files(bzImage(), 17 << 20);
    assertThatThrownBy(() -> unpacked(files)).hasMessageContaining("to fit after the kernel");
  }
}
