package vmft.demo;

import static vmft.demo.GuideRun.RESOURCES;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows the tutorial for disks in tools/lab, with those of tools/make-disk. */
@Tag("end-to-end")
class YourVmTest {
  private static final List<Path> YOUR_VM =
      List.of(Path.of("../docs/tutorials/YOUR_VM.md"), RESOURCES.resolve("own-disk.md"));

  @TempDir private Path folder;
  private GuideRun guide;

  @BeforeEach
  void requireLab() throws Exception {
    LabTest.requireLab(folder.resolve("probe"));
    guide = new GuideRun(folder);
    guide.patienceSeconds = 600; // two replicas boot all of Debian, beside another test
    guide.runsLong = true;
  }

  @Test
  void diskOutlivesItsHostAKernelUpdateAndABlackout() throws Exception {
    followWithDisk("lvm", YOUR_VM);
  }

  @ParameterizedTest
  @ValueSource(strings = {"xfs", "btrfs"})
  @Tag("campaign")
  void otherDisksDoSoToo(String kind) throws Exception {
    followWithDisk(kind, YOUR_VM);
  }

  @Test
  @Tag("campaign")
  void proxmoxMachineKeepsItsDisksAndItsIdentity() throws Exception {
    followWithDisk("scsi", List.of(YOUR_VM.getFirst(), RESOURCES.resolve("proxmox.md")));
  }

  @Test
  @Tag("campaign")
  void newDriveOfCloudInitGivesALogin() throws Exception {
    followWithDisk("scsi", List.of(RESOURCES.resolve("cloud-init.md")));
  }

  @Test
  @Tag("campaign")
  void largeMachineGetsABackupAndTakesOver() throws Exception {
    String commands =
        """
            client$ $RESOURCES/pauses.sh 1G 750M
            client$ $RESOURCES/pauses.sh 8G 6G
            client$ cat $FOLDER/pauses >%s
        """
            .formatted(Path.of("target/pauses.txt").toAbsolutePath());
    guide.measures = true;
    followWithDisk("lvm", List.of(Files.writeString(folder.resolve("large.md"), commands)));
  }

  private void followWithDisk(String kind, List<Path> guides) throws Exception {
    Path disk = Path.of("../target", kind + ".qcow2").toAbsolutePath();
    if (Files.notExists(disk)) {
      guide.run(List.of("../tools/make-disk", kind, disk.toString()));
    }
    guide.buildImage("--loader");
    String description =
        Files.exists(Path.of(disk + ".conf"))
            ? "cp --sparse=always '%s'* . && sed 's/^name:.*/name: my/' '%1$s.conf' >100.conf"
            : "cp --sparse=always '%s' my.qcow2 && printf 'name: my\\nmemory: 1024\\nscsi0: local:my.qcow2\\n' >100.conf";
    String fetch = ("    a$ " + description + " && cp '%1$s.key' $FOLDER/key%n").formatted(disk);
    guide.follow(
        Stream.concat(
                Stream.of(
                    RESOURCES.resolve("hosts.md"),
                    Files.writeString(folder.resolve("fetch.md"), fetch)),
                guides.stream())
            .toList());
  }
}
