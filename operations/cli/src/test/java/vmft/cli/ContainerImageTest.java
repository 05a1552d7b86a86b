package vmft.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.image.DiskFile;
import vmft.nbd.store.FileStore;
import vmft.setup.Guests;

/** A guest never sees the bytes of a container such as qcow2 as its disk. */
@Timeout(60)
@Tag("slow")
final class ContainerImageTest {
  private static final Path QEMU_IMG = Path.of("/usr/bin/qemu-img");
  private static final byte[] QCOW2 = "QFI\373\0\0\0\3".getBytes(StandardCharsets.ISO_8859_1);

  @TempDir private Path folder;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "run hello --disk IMAGE,mode=cow",
        "run hello --disk IMAGE,mode=ro",
        "run hello --disk IMAGE,mode=rw",
        "run FOLDER",
        "qemu -M virt -nographic -bios none -kernel KERNEL"
            + " -drive file=IMAGE,format=raw,if=none,id=d -device virtio-blk-device,drive=d",
        "disk serve --listen 127.0.0.1:0 --export x=IMAGE",
        "disk serve --listen 127.0.0.1:0 --export x=IMAGE,ro",
        "disk copy IMAGE RAW",
        "disk copy RAW IMAGE",
        "disk level RAW IMAGE"
      })
  void everyCommandRefusesQcow2WhateverItsName(String command) throws Exception {
    byte[] content = ByteBuffer.allocate(4096).put(QCOW2).array();
    Path image = Files.write(folder.resolve("disk.img"), content);
    Path raw = Files.write(folder.resolve("raw.img"), new byte[4096]);
    Path kernel = Files.copy(Guests.resolve("hello"), folder.resolve("hello.elf"));
    Files.writeString(folder.resolve("guest.properties"), "kernel=hello.elf\ndisk=disk.img\n");
    String line =
        command
            .replace("IMAGE", image.toString())
            .replace("RAW", raw.toString())
            .replace("KERNEL", kernel.toString())
            .replace("FOLDER", folder.toString());

    assertThat(run(ExitStatus.USAGE, line.split(" ")).lines())
        .last()
        .asString()
        .contains("is a qcow2 image", "qemu-img convert -O raw " + image);
    assertThat(image).hasBinaryContent(content);
  }

  @ParameterizedTest
  @CsvSource({
    "qcow2, qcow2",
    "qed, QED",
    "vmdk, VMDK",
    "vmdk -o subformat=monolithicFlat, VMDK",
    "vhdx -o log_size=1M, VHDX",
    "vpc, VHD",
    "vdi, VDI",
    "parallels, Parallels"
  })
  void recognizesWhatQemuWrites(String format, String name) throws Exception {
    assumeTrue(Files.isExecutable(QEMU_IMG), "no qemu-img");
    Path image = folder.resolve("disk.img");
    String create = "%s create -q -f %s %s 1M".formatted(QEMU_IMG, format, image);
    assertThat(new ProcessBuilder(create.split(" ")).start().waitFor()).isZero();

    assertThat(run(ExitStatus.USAGE, "run", "hello", "--disk", image + ",mode=cow"))
        .hasLineCount(1)
        .contains("is a " + name + " image");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "run hello --disk IMAGE",
        "run hello --disk IMAGE,limit=8",
        "run hello --disk IMAGE,mode=ro --add-disk IMAGE",
        "run hello --disk IMAGE --add-disk IMAGE,mode=ro",
        "protect hello --disk IMAGE",
        "up hello --disk IMAGE --detach",
        "primary hello --disk IMAGE --tas a=127.0.0.1:7,b=127.0.0.1:8,c=127.0.0.1:9 --backup 127.0.0.1:7"
      })
  void imageWithoutAModeIsRefusedWithTheModes(String command) throws Exception {
    Path image = Files.write(folder.resolve("disk.img"), new byte[4096]);
    String line =
        command
            .replaceFirst("IMAGE", image.toString())
            .replace("IMAGE", Files.copy(image, folder.resolve("other.img")).toString());

    assertThat(run(ExitStatus.USAGE, line.split(" ")))
        .hasLineCount(1)
        .contains("mode=rw", "mode=cow", "mode=ro", "--volume-from");
  }

  @Test
  void diskAsTheGuestRunsOnlyIfItsWritesMayBeDropped() throws Exception {
    Path image = Files.write(folder.resolve("disk.qcow2"), QCOW2);

    assertThat(run(ExitStatus.USAGE, "run", image.toString()))
        .hasLineCount(1)
        .contains("--discard-writes");
  }

  @Test
  void filesWithAGuestsDataArePrivateAlsoIfTheyReplaceOthers() throws Exception {
    Path image = Files.write(folder.resolve("disk.img"), new byte[4096]);
    Path out = Files.createDirectory(folder.resolve("out"));
    for (String name : List.of("old.trace", "old.log", "old.img", "level.img")) {
      Files.setPosixFilePermissions(
          Files.copy(image, out.resolve(name)), PosixFilePermissions.fromString("rw-rw-rw-"));
    }

    for (String age : List.of("/old", "/new")) {
      run(
          ExitStatus.OK,
          "run",
          "hello",
          "--trace",
          out + age + ".trace",
          "--console",
          out + age + ".log");
      run(ExitStatus.OK, "disk", "copy", image.toString(), out + age + ".img");
    }
    run(ExitStatus.OK, "disk", "level", image.toString(), out + "/level.img");

    try (Stream<Path> files = Files.list(out)) {
      assertThat(files)
          .allSatisfy(it ->
              assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(it)))
                  .as("%s", it)
                  .endsWith("------"));
    }
  }

  @Test
  void compressedImageIsToBeUnpackedNotPadded() throws Exception {
    Path image = folder.resolve("disk.img.gz");
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(image))) {
      out.write(new byte[4096]);
    }
    assertThat(run(ExitStatus.USAGE, "run", "hello", "--disk", image + ",mode=cow"))
        .contains("packed with gzip; unpack it")
        .doesNotContain("truncate");
  }

  @Test
  void rawDiskStaysUsableAfterItsGuestWroteAHeader() throws Exception {
    Path image = Files.write(folder.resolve("disk.img"), new byte[4096]);
    try (FileStore disk = FileStore.open(image, false)) {
      disk.write(0, ByteBuffer.wrap(QCOW2, 0, 2));
      assertThat(folder).isDirectoryNotContaining("glob:**.is-raw");
      disk.write(2, ByteBuffer.wrap(QCOW2, 2, 6));
    }
    Path link = Files.createSymbolicLink(folder.resolve("link"), image);
    Path copy = folder.resolve("copy.img");

    run(ExitStatus.OK, "disk", "copy", link.toString(), copy.toString());

    try (DiskFile opened = DiskFile.open(copy)) {
      byte[] start = new byte[QCOW2.length];
      opened.read(0, start, start.length);
      assertThat(start).isEqualTo(QCOW2);
    }
  }

  @Test
  void traceReplaysWithItsDiskWhateverThatLooksLike() throws Exception {
    Path image =
        Files.write(folder.resolve("disk.img"), ByteBuffer.allocate(4096).put(QCOW2).array());
    Path mark = Files.createFile(folder.resolve("disk.img.is-raw"));
    String trace = folder.resolve("hello.trace").toString();
    run(ExitStatus.OK, "run", "hello", "--disk", image + ",mode=cow", "--trace", trace);
    Files.delete(mark);

    run(ExitStatus.OK, "replay", trace);
  }

  private static String run(ExitStatus expected, String... arguments) {
    StringWriter output = new StringWriter();
    PrintWriter writer = new PrintWriter(output);
    int exit = Main.commandLine().setOut(writer).setErr(writer).execute(arguments);
    assertThat(exit).as("%s", output).isEqualTo(expected.code());
    return output.toString();
  }
}
