package vmft.image;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import vmft.engine.AddressRange;
import vmft.image.GuestImage.Segment;
import vmft.riscv64.boot.RiscvImages;
import vmft.testing.HostileInput;

class GuestImageTest {
  private static final long BASE = 0x8000_0000L;
  private static final AddressRange RAM = new AddressRange(BASE, 1 << 20);

  /** {@code li a0, 1}, twice. */
  private static final byte[] CODE = HexFormat.of().parseHex("1305100013051000");

  @Test
  void flatBinaryStartsAtBeginningOfRam() throws BadImageException {
    GuestImage image = RiscvImages.parse("flat", CODE, RAM);
    assertThat(image.entry()).isEqualTo(BASE);
    assertThat(image.segments()).hasSize(1);
    Segment segment = image.segments().get(0);
    assertThat(segment.address()).isEqualTo(BASE);
    assertThat(segment.memoryBytes()).isEqualTo(CODE.length);
    assertThat(segment.data().get(0)).isEqualTo((byte) 0x13);
  }

  @Test
  void loadsElfSegmentsToPhysicalAddresses() throws BadImageException {
    byte[] file = elf().entry(BASE + 0x1004).memoryBytes(100).build();
    GuestImage image = RiscvImages.parse("elf", file, RAM);
    assertThat(image.entry()).isEqualTo(BASE + 0x1004);
    Segment segment = image.segments().get(0);
    assertThat(segment.address()).isEqualTo(BASE + 0x1000);
    assertThat(segment.data().remaining()).isEqualTo(CODE.length);
    assertThat(segment.memoryBytes()).isEqualTo(100);
  }

  @Test
  void translatesVirtualEntryPoint() throws BadImageException {
    long kernel = 0xffff_ffff_8000_0000L;
    byte[] file = elf().virtualAddress(kernel).entry(kernel + 4).build();
    assertThat(RiscvImages.parse("elf", file, RAM).entry()).isEqualTo(BASE + 0x1004);
  }

  @Test
  void programWithoutEntryPointStartsAtLowestAddress() throws BadImageException {
    GuestImage image = RiscvImages.parse("elf", elf().entry(0).build(), RAM);
    assertThat(image.entry()).isEqualTo(BASE + 0x1000);
  }

  @Test
  void elfHeadersMayLieBeforeRam() throws BadImageException {
    byte[] file = new ElfBuilder(BASE - 4, CODE).entry(BASE).memoryBytes(100).build();
    GuestImage image = RiscvImages.parse("elf", file, RAM);
    assertThat(image.entry()).isEqualTo(BASE);
    assertThat(image.segments()).hasSize(1);
    Segment segment = image.segments().get(0);
    assertThat(segment.address()).isEqualTo(BASE);
    assertThat(segment.memoryBytes()).isEqualTo(96);
    assertThat(segment.data()).isEqualTo(ByteBuffer.wrap(CODE, 4, 4).slice());
  }

  @Test
  void digestIsSha256OfFile() throws BadImageException {
    assertThat(RiscvImages.parse("flat", CODE, RAM).sha256())
        .isEqualTo("b4cdb0b0d79f037647a1da6e619399f2eb0232d97ed3f85b5da3257073c8245f");
  }

  static Stream<Arguments> badElfFiles() {
    return Stream.of(
        bad("in it", Arrays.copyOf(elf().build(), 40)),
        bad("one of class 1", elf().octet(4, 1).build()),
        bad("data encoding 2", elf().octet(5, 2).build()),
        bad("x86-64", elf().half(18, 62).build()),
        bad("AArch64", elf().half(18, 183).build()),
        bad("machine 1234", elf().half(18, 1234).build()),
        bad("object file", elf().half(16, 1).build()),
        bad("of 32", elf().half(54, 32).build()),
        bad("cut off", elf().half(56, 1000).build()),
        bad("cut off", Arrays.copyOf(elf().build(), ElfBuilder.DATA + 1)),
        bad("cut off", elf().fileOffset(Long.MAX_VALUE).build()),
        bad("cut off", elf().fileBytes(-1).build()),
        bad("damaged", elf().memoryBytes(1).build()),
        bad("dynamic linker", elf().segmentType(3).build()),
        bad("nothing to load", elf().segmentType(4).build()),
        bad("nothing to load", elf().half(56, 0).build()),
        bad("entry point", elf().entry(BASE).build()),
        bad("within RAM", new ElfBuilder(0x1_0000, CODE).build()),
        bad("within RAM", new ElfBuilder(BASE - 4, CODE).memoryBytes(-1).build()),
        bad("within RAM", elf().memoryBytes(1 << 20).build()),
        bad("within RAM", elf().memoryBytes(-1).build()));
  }

  private static Arguments bad(String clue, byte[] file) {
    return Arguments.of(clue, file);
  }

  private static ElfBuilder elf() {
    return new ElfBuilder(BASE + 0x1000, CODE);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("badElfFiles")
  void rejectsBadElfFiles(String clue, byte[] file) {
    assertRefused(file, clue);
  }

  @ParameterizedTest(name = "{1}")
  @CsvSource({
    "1f8b080000000000, gzip",
    "fd377a585a000004, xz",
    "28b52ffd04000000, zstd",
    "425a683931415926, bzip2",
    "504b030414000000, zip",
    "4d5a900003000000, Windows",
    "213c617263683e0a2f20, archive",
    "d00dfeed00001000, device tree",
    "514649fb00000003, disk image",
    "cafebabe00000037, Java class",
    "0000000000000000, does not begin with an instruction",
    "ffffffffffffffff, does not begin with an instruction",
    "13, does not begin with an instruction"
  })
  void namesOtherFormats(String start, String clue) {
    assertRefused(HexFormat.of().parseHex(start), clue);
  }

  @Test
  void rejectsText() {
    assertRefused("#!/bin/sh\nexit 0\n".getBytes(StandardCharsets.US_ASCII), "a script");
    assertRefused("# A guest\n\nHello.\n".getBytes(StandardCharsets.US_ASCII), "text");
  }

  @Test
  void rejectsSegmentsThatDescribeMoreThanRam() {
    byte[] code = new byte[600 << 10];
    byte[] header = new ElfBuilder(BASE, code).build();
    System.arraycopy(header, ElfBuilder.DATA - 56, code, 0, 56); // the second one is the same
    assertRefused(new ElfBuilder(BASE, code).half(56, 2).build(), "1228800 bytes of them");
  }

  @Test
  void survivesHostileImages() {
    HostileInput.from(elf().build(), CODE)
        .refusedWith(BadImageException.class)
        .feedTo(file -> {
          GuestImage image = RiscvImages.parse("g", file, RAM);
          for (Segment segment : image.segments()) {
            assertThat(RAM.contains(segment.address(), segment.memoryBytes())).isTrue();
            assertThat(segment.data().remaining()).isLessThanOrEqualTo((int) RAM.length());
          }
          if (ElfFile.isElf(ByteBuffer.wrap(file))) {
            ElfFile.find("tohost", "g", file);
          }
        });
  }

  @Test
  void rejectsEmptyFile() {
    assertRefused(new byte[0], "empty");
  }

  @Test
  void rejectsBinaryLargerThanRam() {
    byte[] file = new byte[(1 << 20) + 1];
    file[0] = 0x13;
    assertRefused(file, "more memory");
  }

  private static void assertRefused(byte[] file, String clue) {
    assertThatThrownBy(() -> RiscvImages.parse("g.bin", file, RAM))
        .isInstanceOf(BadImageException.class)
        .hasMessageStartingWith("guest image g.bin: expected ")
        .hasMessageContaining(", found ")
        .hasMessageContaining(clue)
        .extracting(Throwable::getMessage)
        .asString()
        .doesNotContain("\n");
  }

  @TempDir Path folder;

  @Test
  void keepsNameThatUserGave() throws Exception {
    Path file = Files.write(folder.resolve("g.bin"), new byte[] {0x13, 0, 0, 0});
    assertThat(RiscvImages.load(file, RAM).name()).isEqualTo(file.toString());
  }

  @Test
  void rejectsMissingFile() {
    assertUnreadable(folder.resolve("none"), "found none");
  }

  @Test
  void rejectsDirectory() {
    assertUnreadable(folder, "directory");
  }

  @Test
  void rejectsFileLargerThanRamWithoutReadingIt() throws IOException {
    Path file = folder.resolve("disk.img");
    try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
      sparse.setLength(1L << 40);
    }
    assertUnreadable(file, "more memory");
  }

  private static void assertUnreadable(Path file, String clue) {
    assertThatThrownBy(() -> RiscvImages.load(file, RAM))
        .isInstanceOf(BadImageException.class)
        .hasMessageContaining(clue);
  }
}
