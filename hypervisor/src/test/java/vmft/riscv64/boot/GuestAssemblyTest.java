package vmft.riscv64.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.engine.AddressRange;
import vmft.image.BadImageException;
import vmft.image.ElfBuilder;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.image.GuestImage.Segment;
import vmft.riscv64.Boot;
import vmft.testing.HostileInput;

/** Placement of kernel, firmware, initrd and device tree in RAM. */
class GuestAssemblyTest {
  private static final long BASE = 0x8000_0000L;
  private static final int MIB = 1 << 20;
  private static final AddressRange RAM = new AddressRange(BASE, 16 * MIB - (64 << 10));

  /** {@code li a0, 1}, twice. */
  private static final byte[] CODE = HexFormat.of().parseHex("1305100013051000");

  @TempDir private Path folder;

  /** Returns the header of a Linux kernel, without any code. */
  private static byte[] linux(long offset, long memoryBytes, long flags) {
    ByteBuffer header = ByteBuffer.allocate(64).order(ByteOrder.LITTLE_ENDIAN);
    header.put((byte) 'M').put((byte) 'Z').position(8);
    header.putLong(offset).putLong(memoryBytes).putLong(flags);
    header.putInt(0x38, 0x0543_5352);
    return header.array();
  }

  private static byte[] linux() {
    return linux(2 * MIB, 4 * MIB, 0);
  }

  private GuestFiles files(byte[] kernel, byte[] initrd, String bios) throws IOException {
    return new GuestFiles(file("kernel", kernel), file("initrd", initrd), bios, null, null, null);
  }

  private Path file(String name, byte[] bytes) throws IOException {
    return bytes == null ? null : Files.write(folder.resolve(name), bytes);
  }

  private static Segment last(GuestImage image) {
    return image.segments().getLast();
  }

  @Test
  void survivesHostileKernelsAndDeviceTrees() {
    byte[] tree = ByteBuffer.allocate(64).putInt(0xd00d_feed).putInt(64).putInt(20, 17).array();
    HostileInput.from(efiLinux(8192), linux(), tree)
        .refusedWith(BadImageException.class)
        .feedTo(file -> {
          GuestAssembly assembly = new GuestAssembly(RAM);
          boolean isTree = file.length > 0 && file[0] == tree[0];
          assembly.kernel("k", new GuestImage.Content(isTree ? linux() : file), false);
          if (isTree) {
            assembly.deviceTree("t", file);
          }
          assembly.image();
        });
  }

  @Test
  void loadsLinuxKernelAtItsOffsetInSupervisorMode() throws Exception {
    GuestImage image = RiscvImages.load(files(linux(), null, null), RAM);
    assertThat(image.entry()).isEqualTo(BASE + 2 * MIB);
    assertThat(image.segments().get(0).memoryBytes()).isEqualTo(4 * MIB);
    assertThat(Boot.of(image)).isEqualTo(Boot.LINUX);
    assertThat(image.sha256()).hasSize(64);
  }

  @Test
  void machineModeKernelStartsInMachineMode() throws Exception {
    GuestImage image = RiscvImages.load(files(linux(0, 4 * MIB, 0), null, null), RAM);
    assertThat(image.entry()).isEqualTo(BASE);
    assertThat(Boot.of(image)).isEqualTo(Boot.MACHINE);
  }

  @ParameterizedTest
  @CsvSource({
    "4194304, 4194304, 0, 32-bit",
    "2097152, 4194304, 1, big-endian",
    "2097152, 16777216, 0, more memory",
    "2097152, -1, 0, more memory",
    "-1, 4096, 0, more memory"
  })
  void rejectsUnsuitableLinuxKernels(long offset, long bytes, long flags, String clue) {
    assertThatThrownBy(() -> RiscvImages.parse("k", linux(offset, bytes, flags), RAM))
        .isInstanceOf(BadImageException.class)
        .hasMessageContaining("expected ")
        .hasMessageContaining(clue);
  }

  @Test
  void elfKernelStartsAtItsLowestAddressIfAsked() throws Exception {
    byte[] kernel = new ElfBuilder(BASE + 2 * MIB, new byte[8]).entry(BASE + 2 * MIB + 4).build();
    GuestFiles usual = files(kernel, null, "none");
    GuestFiles lowest =
        usual.overriddenBy(GuestFiles.parse("kernel=" + usual.kernel() + "\nentry=lowest"));
    assertThat(RiscvImages.load(usual, RAM).entry()).isEqualTo(BASE + 2 * MIB + 4);
    assertThat(RiscvImages.load(lowest, RAM).entry()).isEqualTo(BASE + 2 * MIB);
    assertThat(RiscvImages.load(lowest, RAM).sha256())
        .isEqualTo(RiscvImages.load(usual, RAM).sha256() + ",entry=lowest");
    assertThat(GuestFiles.parse(lowest.text())).isEqualTo(lowest);
  }

  /** A kernel with an EFI stub whose only section ends at 8 KiB. */
  private static byte[] efiLinux(int fileBytes) {
    ByteBuffer file = ByteBuffer.allocate(8192).order(ByteOrder.LITTLE_ENDIAN);
    file.put(linux()).putInt(0x3c, 64).putInt(64, 0x4550);
    file.putShort(64 + 6, (short) 1).putShort(64 + 20, (short) 8);
    file.putInt(64 + 24 + 8 + 16, 4096).putInt(64 + 24 + 8 + 20, 4096);
    return Arrays.copyOf(file.array(), fileBytes);
  }

  @Test
  void rejectsTruncatedKernel() throws Exception {
    assertThat(RiscvImages.parse("k", efiLinux(8192), RAM).start()).isEqualTo(Boot.LINUX);
    for (int bytes : List.of(8191, 5000, 100)) {
      assertThatThrownBy(() -> RiscvImages.parse("k", efiLinux(bytes), RAM))
          .isInstanceOf(BadImageException.class)
          .hasMessageContaining("cut off after " + bytes);
    }
  }

  @Test
  void loadsInitrdAtTopOfRam() throws Exception {
    byte[] initrd = new byte[5000];
    initrd[0] = 7;
    GuestImage image = RiscvImages.load(files(linux(), initrd, null), RAM);
    AddressRange place = Boot.of(image).initrd();
    assertThat(place.base() % 4096).isZero();
    assertThat(place.length()).isEqualTo(5000);
    assertThat(RAM.end() - place.end()).isBetween(0L, 4095L);
    assertThat(last(image).address()).isEqualTo(place.base());
    assertThat(last(image).data().get(0)).isEqualTo((byte) 7);
    assertThat(image.sha256()).matches("kernel=[0-9a-f]{64},initrd=[0-9a-f]{64}");
  }

  @Test
  void rejectsInitrdThatDoesNotFit() throws IOException {
    GuestFiles files = files(linux(), new byte[10 * MIB], null);
    assertThatThrownBy(() -> RiscvImages.load(files, RAM))
        .isInstanceOf(BadImageException.class)
        .hasMessageContaining("initrd: expected at most")
        .hasMessageContaining("more memory");
  }

  @Test
  void rejectsEmptyInitrd() throws IOException {
    GuestFiles files = files(linux(), new byte[0], null);
    assertThatThrownBy(() -> RiscvImages.load(files, RAM))
        .isInstanceOf(BadImageException.class)
        .hasMessageContaining("empty");
  }

  @Test
  void startsFirmwareWithKernelAddress() throws Exception {
    String bios = file("bios", CODE).toString();
    GuestImage image = RiscvImages.load(files(linux(), new byte[100], bios), RAM);
    assertThat(image.entry()).isEqualTo(BASE);
    assertThat(Boot.of(image).supervisor()).isFalse();
    assertThat(Boot.of(image).isBare()).isFalse();
    Segment info = last(image);
    assertThat(info.address()).isEqualTo(Boot.of(image).firmwareInfo());
    assertThat(info.end()).isLessThanOrEqualTo(Boot.of(image).initrd().base());
    ByteBuffer words = info.data().duplicate().order(ByteOrder.LITTLE_ENDIAN);
    assertThat(words.getLong()).isEqualTo(0x4942_534fL);
    assertThat(words.getLong()).isEqualTo(2);
    assertThat(words.getLong()).isEqualTo(BASE + 2 * MIB);
    assertThat(words.getLong()).isEqualTo(1);
  }

  @Test
  void kernelMustNotOverlapFirmware() throws Exception {
    String bios = file("bios", CODE).toString();
    RiscvImages.load(files(CODE, null, bios), RAM);
    assertThat(RiscvImages.load(files(CODE, null, "default"), RAM).entry())
        .isEqualTo(BASE + 2 * MIB);
    GuestFiles overlapping = files(new ElfBuilder(BASE, CODE).build(), null, bios);
    assertThatThrownBy(() -> RiscvImages.load(overlapping, RAM))
        .isInstanceOf(BadImageException.class)
        .hasMessageContaining("behind the firmware");
  }

  @Test
  void firmwareChoiceOverridesKernelDefault() throws Exception {
    assertThat(Boot.of(RiscvImages.load(files(linux(), null, "none"), RAM)).isBare()).isTrue();
    GuestImage elf =
        RiscvImages.load(files(new ElfBuilder(BASE, CODE).build(), null, "default"), RAM);
    assertThat(Boot.of(elf)).isEqualTo(Boot.SUPERVISOR);
    assertThat(elf.sha256()).startsWith("firmware=default,kernel=");
  }

  @ParameterizedTest
  @CsvSource({"41524d64, 56, arm64", "48647253, 514, x86"})
  void namesKernelsForOtherProcessors(String magic, int offset, String clue) {
    byte[] file = new byte[600];
    file[0] = 'M';
    file[1] = 'Z';
    byte[] bytes = HexFormat.of().parseHex(magic);
    System.arraycopy(bytes, 0, file, offset, bytes.length);
    assertThatThrownBy(() -> RiscvImages.parse("k", file, RAM))
        .isInstanceOf(BadImageException.class)
        .hasMessageContaining("Linux kernel for " + clue);
  }

  @ParameterizedTest
  @CsvSource({"'', compile it", "d00dfeed0000ffff, cut off", "d00dfeed000000400000000000, damaged"})
  void rejectsInvalidDeviceTrees(String hex, String clue) throws IOException {
    byte[] tree = new byte[60];
    byte[] start = HexFormat.of().parseHex(hex.substring(0, hex.length() / 2 * 2));
    System.arraycopy(start, 0, tree, 0, start.length);
    GuestFiles files =
        new GuestFiles(file("kernel", linux()), null, null, file("tree", tree), null, null);
    assertThatThrownBy(() -> RiscvImages.load(files, RAM))
        .isInstanceOf(BadImageException.class)
        .hasMessageContaining("device tree")
        .hasMessageContaining(clue);
  }

  @Test
  void guestFilesRoundTripAsText() {
    GuestFiles one = GuestFiles.of(Path.of("/a b/kernel=1.elf"));
    assertThat(one.text()).isEqualTo("/a b/kernel=1.elf");
    assertThat(GuestFiles.parse(one.text())).isEqualTo(one);
    GuestFiles many =
        new GuestFiles(
            Path.of("/k"), Path.of("/i"), "none", Path.of("/t"), Path.of("/d"), Path.of("/s"));
    assertThat(GuestFiles.parse(many.text())).isEqualTo(many);
    assertThat(GuestFiles.parse(one.withDisk(Path.of("/d")).text()))
        .isEqualTo(one.withDisk(Path.of("/d")));
  }

  @Test
  void frozenInitrdGivesTheSameImage() throws Exception {
    GuestFiles files = files(linux(), CODE, null);
    GuestImage read = RiscvImages.load(files, RAM);
    Files.setPosixFilePermissions(files.initrd(), PosixFilePermissions.fromString("r--------"));
    GuestImage mapped = RiscvImages.load(files, RAM);
    Files.delete(files.initrd());

    assertThat(last(mapped).data().isDirect()).isTrue();
    assertThat(mapped).isEqualTo(read);
  }
}
