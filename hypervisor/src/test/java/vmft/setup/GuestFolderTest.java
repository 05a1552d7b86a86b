package vmft.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.core.VmftException;
import vmft.image.GuestFiles;
import vmft.testing.HostileInput;

class GuestFolderTest {
  @TempDir private Path folder;

  @Test
  void pathsAreRelativeAndOtherNamesAreIgnored() throws IOException {
    GuestFolder guest =
        folder(
            """
            kernel=Image
            initrd=/srv/initrd
            bios=default
            append=console=ttyS0 quiet
            memory-mib=256
            service=none
            """);
    assertThat(guest.files())
        .isEqualTo(
            new GuestFiles(
                folder.resolve("Image"), Path.of("/srv/initrd"), "default", null, null, null));
    assertThat(guest.append()).isEqualTo("console=ttyS0 quiet");
    assertThat(guest.memoryMiB()).isEqualTo(256);
  }

  @ParameterizedTest
  @CsvSource({
    "UTF-8, '\ufeffkernel=größe.elf\r\n'",
    "UTF-8, 'kernel=größe.elf \t\n'",
    "UTF-8, '\u00a0kernel\u00a0=\u00a0größe.elf\u00a0'",
    "UTF-16LE, '\ufeffkernel = größe.elf\r\n'"
  })
  void fileOfAnyEditorIsRead(String encoding, String text) throws IOException {
    Files.write(folder.resolve("guest.properties"), text.getBytes(Charset.forName(encoding)));
    assertThat(GuestFolder.property(folder, "kernel")).contains("größe.elf");
  }

  @Test
  void memoryThatCannotHoldTheUnpackedInitrdIsRefused() throws IOException {
    try (RandomAccessFile initrd = new RandomAccessFile(folder + "/initramfs.cpio", "rw")) {
      initrd.setLength(352 << 20);
    }
    GuestFolder guest = folder("initrd=initramfs.cpio\nmemory-mib=1152\n");

    assertThatThrownBy(() -> guest.requireRoomForInitrd(1024, "quiet"))
        .hasMessageContainingAll("--memory 1024", "352 MiB of files", "give it 1152");
    assertThatThrownBy(() -> guest.requireRoomForInitrd(640, "quiet rootfstype=ramfs"))
        .hasMessageContaining("--memory 640");
    guest.requireRoomForInitrd(1024, "quiet rootfstype=ramfs");
    guest.requireRoomForInitrd(1100, "quiet");
  }

  @Test
  void markAndBlankAreNoPartOfTheKernelsName() throws IOException {
    assertThat(folder("\ufeffkernel=hello.elf \r\n").files().kernel())
        .isEqualTo(folder.resolve("hello.elf"));
  }

  @Test
  void missingPropertiesAreNull() throws IOException {
    GuestFolder guest = folder("bios=fw.bin\n");
    assertThat(guest.files().bios()).isEqualTo(folder.resolve("fw.bin").toString());
    assertThat(guest.files().kernel()).isNull();
    assertThat(guest.append()).isNull();
    assertThat(guest.memoryMiB()).isNull();
  }

  @ParameterizedTest
  @CsvSource({"memory, memory-mib", "apend, append", "kernal, kernel"})
  void mistypedNamesAreRefused(String name, String meant) {
    assertThatThrownBy(() -> folder(name + "=1"))
        .hasMessageEndingWith("unknown name '" + name + "'. Did you mean " + meant + "?");
  }

  @Test
  void guestFolderHasPropertiesFile() throws IOException {
    assertThat(GuestFolder.isOne(folder)).isFalse();
    folder("");
    assertThat(GuestFolder.isOne(folder)).isTrue();
  }

  @Test
  void hostileFileIsReadOrRefusedWithOneLine() {
    HostileInput.from("kernel=Image\ninitrd=/srv/initrd\nappend=a\\u0020b\nmemory-mib=256\n")
        .refusedWith(VmftException.class)
        .inputs(100)
        .feedTo(text -> {
          Files.write(folder.resolve("guest.properties"), text);
          GuestFolder.read(folder);
        });
  }

  @ParameterizedTest
  @CsvSource({"256, 256", "256M, 256", "64m, 64", "1G, 1024", "2g, 2048"})
  void parsesMemorySizesLikeQemu(String text, int mebibytes) {
    assertThat(MemorySize.parseMiB(text)).isEqualTo(mebibytes);
  }

  private GuestFolder folder(String properties) throws IOException {
    Files.writeString(folder.resolve("guest.properties"), properties);
    return GuestFolder.read(folder);
  }
}
