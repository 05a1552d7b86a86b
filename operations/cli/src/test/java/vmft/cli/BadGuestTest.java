package vmft.cli;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import vmft.setup.Guests;

/** Unusable guests end with exit code 2 and one line that says why. */
@Tag("slow")
class BadGuestTest {
  private static final int IMAGE_BYTES = 1024;

  @TempDir private Path folder;

  @Test
  void refusesArm64Kernel() throws IOException {
    byte[] kernel = kernel();
    System.arraycopy("ARMd".getBytes(US_ASCII), 0, kernel, 0x38, 4);
    assertRefused("a Linux kernel for arm64", "--kernel", file("Image", kernel));
  }

  @Test
  void refuses32BitX86Kernel() throws IOException {
    byte[] kernel = new byte[IMAGE_BYTES];
    System.arraycopy("MZ".getBytes(US_ASCII), 0, kernel, 0, 2);
    System.arraycopy("HdrS".getBytes(US_ASCII), 0, kernel, 0x202, 4);
    assertRefused("expected a 64-bit kernel", "--kernel", file("bzImage", kernel));
  }

  @Test
  void refusesCompressedKernel() throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (OutputStream gzip = new GZIPOutputStream(packed)) {
      gzip.write(kernel());
    }
    String image = file("Image.gz", packed.toByteArray());
    assertRefused("gzip data; unpack it first", "--kernel", image);
  }

  @Test
  void refusesTruncatedKernel() throws IOException {
    ByteBuffer kernel = ByteBuffer.wrap(kernel()).order(ByteOrder.LITTLE_ENDIAN);
    kernel.putInt(0x3c, 0x40).putInt(0x40, 0x4550).putShort(0x46, (short) 1);
    kernel.putInt(0x58 + 16, 1 << 20).putInt(0x58 + 20, 4096);
    String image = file("Image", kernel.array());
    assertRefused("cut off after " + IMAGE_BYTES, "--kernel", image);
  }

  @Test
  void refuses32BitProgram() throws IOException {
    byte[] elf = new byte[64];
    System.arraycopy(new byte[] {0x7f, 'E', 'L', 'F', 1, 1, 1}, 0, elf, 0, 7);
    assertRefused("a 64-bit ELF file", "--kernel", file("vmlinux", elf));
  }

  @Test
  void refusesInitrdThatDoesNotFitIntoMemory() throws IOException {
    String kernel = file("Image", kernel());
    String initrd = file("initrd", new byte[9 << 20]);
    assertRefused(
        "give the machine more memory", "--kernel", kernel, "--initrd", initrd, "-m", "8");
    assertRefused("initrd", "--kernel", kernel, "--initrd", initrd, "-m", "10");
  }

  @Test
  void refusesInitrdWithoutKernel() throws IOException {
    assertRefused("--initrd needs a kernel", "--initrd", file("initrd", new byte[100]));
  }

  @Test
  void refusesDamagedDeviceTree() throws IOException {
    String kernel = file("Image", kernel());
    String text = file("tree.dts", "/dts-v1/; / { };                          ".getBytes(US_ASCII));
    assertRefused("compile it with dtc", "--kernel", kernel, "--dtb", text);
    byte[] tree = ByteBuffer.allocate(64).putInt(0xd00d_feed).putInt(4096).array();
    String cut = file("tree.dtb", tree);
    assertRefused("cut off or damaged", "--kernel", kernel, "--dtb", cut);
  }

  @Test
  void refusesOptionsThatDeviceTreeCannotPassOn() throws IOException {
    String kernel = file("Image", kernel());
    String tree = file("tree.dtb", new byte[64]);
    assertRefused(
        "--append cannot be combined with --dtb", kernel, "--dtb", tree, "--append", "quiet");
    String initrd = file("initrd", new byte[64]);
    assertRefused(
        "--initrd cannot be combined with --dtb", kernel, "--dtb", tree, "--initrd", initrd);
  }

  @Test
  void refusesImpossibleMemorySize() throws IOException {
    String kernel = file("Image", kernel());
    assertRefused("such as 256, 256M or 1G, found '12k'", kernel, "--memory", "12k");
    assertRefused("expected 4 to 4096 MiB, found 5120", kernel, "--memory", "5G");
    assertRefused("expected 4 to 4096 MiB, found 3", kernel, "--memory", "3m");
    assertRefused("room for its 5 MiB", kernel, "--memory", "6M");
  }

  @Test
  void unknownGuestListsAvailableOnes() {
    assertRefused("no guest named 'hallo'. Did you mean hello? Available: ", "hallo");
    assertRefused("guest no/where does not exist", "no/where");
  }

  @Test
  @EnabledOnOs(architectures = "amd64")
  void refusesWhatDoesNotFitTheArchitecture() {
    assertRefused("--arch amd64: idle is no guest for amd64", "idle", "--arch=amd64");
    assertRefused("hello-amd64 is no guest for riscv64", "hello-amd64", "--arch=riscv64");
    assertRefused("--cpu full is for riscv64", "hello", "--arch=amd64", "--cpu=full");
    assertRefused("--cpu x86-64-v3 is for amd64", "hello", "--cpu=x86-64-v3");
    assertRefused("--dump-dtb works only with riscv64", "hello-amd64", "--dump-dtb=" + folder);
    assertRefused("hello-amd64, kv-amd64", "linux-none", "--arch=amd64");
    assertRefused("image linux --arch amd64 --package", "linux-none", "--arch=amd64");
  }

  @Test
  @EnabledOnOs(architectures = "amd64")
  void kernelMustFitTheProgramsOfItsGuest() throws IOException {
    Files.copy(Guests.existing("hello"), folder.resolve("own"));
    Files.writeString(folder.resolve("programs"), "");
    Files.writeString(folder.resolve("guest.properties"), "kernel=own\ninitrd=programs\n");

    assertRefused(
        "is for amd64, and the programs of",
        folder.toString(),
        "--kernel=" + Guests.existing("hello-amd64"));
  }

  @Test
  @EnabledOnOs(architectures = "amd64")
  void saysWhyAFileIsNoKernelForAmd64() throws IOException {
    assertRefused("expected", "--arch=amd64", "--kernel", file("noise", new byte[] {1, 2, 3}));
    byte[] start = new byte[600];
    System.arraycopy("HdrS".getBytes(US_ASCII), 0, start, 0x202, 4);
    assertRefused("cut off", "--kernel", file("start", start));
    assertRefused("expected riscv64 or amd64", "hello", "--arch=x86_64");
  }

  @Test
  void refusesMissingAndDuplicateKernel() throws IOException {
    assertRefused("no guest given");
    String kernel = file("Image", kernel());
    assertRefused("two kernels given", kernel, "--kernel", kernel);
  }

  @Test
  void refusesInvalidGuestProperties() throws IOException {
    Path properties = folder.resolve("guest.properties");
    Files.writeString(properties, "kernel=Image\nmemory-mib=much\n");
    assertRefused("guest.properties: memory-mib: expected a size", folder.toString());
    Files.writeString(properties, "kernel=Image\nappend=\\u00\n");
    assertRefused("guest.properties: expected lines of name=value", folder.toString());
    Files.writeString(properties, "kernel=nowhere\n");
    assertRefused("nowhere: expected a file, found none", folder.toString());
    Files.writeString(properties, "append=quiet\n");
    assertRefused("no guest given", folder.toString());
  }

  /** A kernel header that asks for 4 MiB, followed by zeros. */
  private static byte[] kernel() {
    ByteBuffer file = ByteBuffer.allocate(IMAGE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    file.put((byte) 'M').put((byte) 'Z').putLong(8, 2 << 20).putLong(16, 4 << 20);
    return file.putInt(0x38, 0x0543_5352).array();
  }

  private String file(String name, byte[] bytes) throws IOException {
    return Files.write(folder.resolve(name), bytes).toString();
  }

  private static void assertRefused(String clue, String... arguments) {
    StringWriter err = new StringWriter();
    CommandLine vmft = Main.commandLine().setErr(new PrintWriter(err));
    String[] line = new String[arguments.length + 1];
    line[0] = "run";
    System.arraycopy(arguments, 0, line, 1, arguments.length);
    assertThat(vmft.execute(line)).as("%s", err).isEqualTo(ExitStatus.USAGE.code());
    assertThat(err.toString()).startsWith("vmft: ").contains(clue).hasLineCount(1);
  }
}
