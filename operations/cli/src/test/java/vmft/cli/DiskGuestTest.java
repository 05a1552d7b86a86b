package vmft.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The real loader reads small disks, whose kernels have only a header. */
@Tag("end-to-end")
class DiskGuestTest {
  private static final Path DISKS = Path.of("src/test/resources/small-disks.sh").toAbsolutePath();

  @TempDir private Path folder;
  private Computer computer;

  @BeforeEach
  void createComputer() throws IOException {
    computer = new Computer(folder);
  }

  @AfterEach
  void powerOff() {
    computer.close();
  }

  private void make(String disk) throws IOException, InterruptedException {
    Process maker =
        new ProcessBuilder("bash", DISKS.toString(), disk)
            .directory(folder.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(maker.getInputStream().readAllBytes(), UTF_8);
    assertThat(maker.waitFor()).as(output).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          saved.qcow2 --publish 39217:22   | WARNING: clients cannot reach 10.1.1.7
          saved.vhdx                       | vmlinuz-5.9. Its network card is ens18, and its settings have the address 10.1.1.7
          layered.qcow2 --boot-entry 6.10  | vmlinuz-6.10. Its network card is ens3
          web.ova                          | vmlinuz-5.9. Its network card is ens192
          """)
  void findsKernelAndCard(String arguments, String found) throws Exception {
    make(arguments.split(" ", -1)[0]);

    computer.start("config " + arguments).awaitMessage(found).awaitExit(0);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          windows.raw    | it has Microsoft Windows
          bsd.raw        | it has a BSD system
          i386.raw       | is for a 32-bit system
          encrypted.raw  | its /boot is encrypted
          installer.iso  | it is an installer's ISO
          blank.raw      | it has no kernel
          short.raw      | it is cut short
          short.qcow2    | it is cut short
          endless.raw    | names no Linux kernel
          outside.qcow2  | which is no file in its folder
          outside.vmdk   | which is no file in its folder
          link.qcow2     | which is no file in its folder
          circle.qcow2   | at most 32 backing files
          fstab.raw      | would not boot: its /etc/fstab has LABEL=data for /srv
          narrow.raw     | would not boot: the initrd of vmlinuz-5.9 lacks virtio_blk
          short.vmdk     | it is cut short
          flat.vmdk      | it is cut short
          short.conf     | it is cut short
          packed.raw.gz  | it is compressed
          short.ova      | expected a whole tar archive
          data.qcow2     | its data lies in another file
          """)
  void obstacleIsNamed(String disk, String reason) throws Exception {
    make(disk);

    computer.start("run --discard-writes " + disk).awaitMessage(reason).awaitExit(2);

    assertThat(folder.resolve("data/vmft/imports").toFile().list()).isNullOrEmpty();
  }

  /** The machine powers off at once, because its kernel is only a header. */
  @Test
  void eachDiskOfADescriptionComesBack() throws Exception {
    make("web.ova");
    computer.start("up web.ova --memory 512 --disk-size sda=32M").awaitExit(0);

    computer.start("disk copy web back.raw").awaitExit(0);

    assertThat(folder.resolve("back-sda.raw")).hasSize(32 << 20);
    assertThat(folder.resolve("back-sdb.raw")).hasSameBinaryContentAs(folder.resolve("second"));
    computer
        .start("up web --boot-entry 4.19 --detach")
        .awaitMessage("3 * Older > Linux 5.9")
        .awaitExit(2);
  }

  @Test
  void unknownEntryGetsTheMenuAndTheFileStaysAsItIs() throws Exception {
    make("saved.qcow2");
    byte[] before = Files.readAllBytes(folder.resolve("saved.qcow2"));

    computer
        .start("run --discard-writes saved.qcow2 --boot-entry 4.19")
        .awaitMessage("3 * Older > Linux 5.9")
        .awaitExit(2);

    assertThat(folder.resolve("saved.qcow2")).hasBinaryContent(before);
  }
}
