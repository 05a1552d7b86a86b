package vmft.cli.disk;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.cli.disk.VmDescription.Card;
import vmft.cli.disk.VmDescription.Disk;
import vmft.core.VmftException;

class DescriptionFileTest {
  @TempDir private Path folder;

  static Path example(String name) {
    return Path.of(
        URI.create(DescriptionFileTest.class.getResource("/descriptions/" + name).toString()));
  }

  private static List<String> disks(VmDescription machine) {
    return machine.disks().stream()
        .map(it ->
            String.join(
                " ",
                it.name(),
                it.medium()
                    + " "
                    + it.bus()
                    + (it.writable() ? "" : " ro")
                    + (it.isRaw() ? " raw" : ""),
                DescriptionFile.nameOf(it.source()),
                it.labels().serial() + "/" + it.labels().id() + "/" + it.labels().wwn()))
        .toList();
  }

  @Test
  void proxmoxHasThePresentSettingsAndNotThoseOfSnapshots() {
    VmDescription web = DescriptionFile.read(example("100.conf")).machine();

    assertThat(
            List.of(web.name(), web.memoryMiB(), web.processors(), web.bootDisk(), web.firmware()))
        .map(it -> (Object) it.orElseThrow())
        .containsExactly("web", 2048, 4, "scsi1", "bios");
    assertThat(disks(web))
        .containsExactly(
            "scsi0 DISK SCSI raw vm-100-disk-0 /drive-scsi0/",
            "scsi1 DISK SCSI raw vm-100-disk-1 data_one/data_one/5000c50015ea71ac",
            "scsi10 DISK SCSI ro vm-100-disk-2.qcow2 /drive-scsi10/",
            "ide0 CD SCSI ro raw debian-12.iso /drive-ide0/",
            "ide2 CLOUD_INIT SCSI ro raw vm-100-cloudinit /drive-ide2/",
            "virtio0 DISK VIRTIO ata-WDC_WD10 abc//");
    assertThat(web.cards())
        .containsExactly(
            new Card("ens18", "bc:24:11:5e:00:64", "192.168.1.50"),
            new Card("ens19", "bc:24:11:5e:00:65", ""));
    assertThat(web.unread()).containsExactly("hostpci0", "tag of net1");
  }

  @Test
  void libvirt() {
    VmDescription web = DescriptionFile.read(example("web.xml")).machine();

    assertThat(
            List.of(web.name(), web.memoryMiB(), web.processors(), web.bootDisk(), web.firmware()))
        .map(it -> (Object) it.orElseThrow())
        .containsExactly("web", 2048, 2, "vda", "uefi");
    assertThat(disks(web))
        .containsExactly(
            "sdb DISK SCSI raw data /drive-scsi0-0-0-1/", "vda DISK VIRTIO web.snap1 system//");
    assertThat(web.cards()).containsExactly(new Card("enp1s0", "52:54:00:ab:cd:ef", ""));
    assertThat(web.unread()).containsExactly("<tpm>", "<commandline>");
  }

  @Test
  void ovfHasItsDisksInTheOrderOfTheirUnits() {
    VmDescription web = DescriptionFile.read(example("web.ovf")).machine();

    assertThat(web.memoryMiB()).contains(2048);
    assertThat(disks(web))
        .containsExactly(
            "sda DISK SCSI web-disk1.vmdk /drive-sda/", "sdb DISK SCSI web-disk2.vmdk /drive-sdb/");
    assertThat(web.cards()).containsExactly(new Card("ens192", "00:50:56:ab:cd:ef", ""));
  }

  @ParameterizedTest
  @ValueSource(strings = {"100.conf", "web.xml", "web.ovf"})
  void fileFromWindowsMeansTheSame(String name) throws IOException {
    String text = Files.readString(example(name)).replace("\n", " \r\n");

    assertThat(
            DescriptionFile.read(Files.writeString(folder.resolve(name), text, UTF_16)).machine())
        .isEqualTo(DescriptionFile.read(example(name)).machine());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          a.conf | rootfs: local:vm-1-disk-0                                          | a container of LXC
          a.conf | memory: -5                                                         | memory: expected a positive number
          a.conf | server { listen 80; }                                              | expected KEY: VALUE
          a.xml  | <!DOCTYPE d [<!ENTITY x SYSTEM 'file:///etc/passwd'>]><domain/>    | DOCTYPE is disallowed
          a.xml  | <domain><os><type arch='aarch64'/></os></domain>                   | expected x86_64
          a.xml  | <domainsnapshot><domain/></domainsnapshot>                         | found 'domainsnapshot'
          a.xml  | <domain><devices><disk><source file='a'><slices/></source><target dev='vda'/></disk></devices></domain> | cannot read <slices>
          a.ova  | no archive                                                         | tar archive
          """)
  void refusalIsOneLine(String name, String text, String reason) throws IOException {
    Path file = Files.writeString(folder.resolve(name), text);

    assertThatThrownBy(() -> DescriptionFile.read(file))
        .isInstanceOf(VmftException.class)
        .hasMessageContaining(reason)
        .hasMessageNotContaining("\n");
  }

  private Optional<ForeignDisk> find(String source) throws IOException {
    Path conf = Files.createDirectories(folder.resolve("vm")).resolve("1.conf");
    DescriptionFile file = DescriptionFile.read(Files.writeString(conf, "scsi0: " + source));
    Disk disk = file.machine().disks().getFirst();
    return file.find(disk);
  }

  @Test
  void descriptionReachesNoFileOutsideItsFolder() throws IOException {
    Path secret = Files.writeString(folder.resolve("secret"), "secret");

    for (String source :
        List.of(secret.toString(), "../secret", "local:../secret", "..", "local:", "/dev/null")) {
      assertThat(find(source)).as(source).isEmpty();
    }
    Files.createSymbolicLink(folder.resolve("vm/link"), secret);
    assertThatThrownBy(() -> find("local:link")).hasMessageContaining("leads out of the folder");
  }

  @Test
  void rawVolumeStaysRawWhateverItsGuestHasWrittenUnlessItWasConverted() throws IOException {
    Path vm = Files.createDirectories(folder.resolve("vm"));
    for (String name : List.of("disk-0", "disk-1.qcow2", "disk-2.raw", "disk-2.qcow2")) {
      Files.write(vm.resolve(name), new byte[] {'Q', 'F', 'I', (byte) 0xfb});
    }

    assertThat(find("lvm:disk-0,size=4").map(ForeignDisk::format)).contains("raw");
    assertThatThrownBy(() -> find("lvm:disk-0,size=4G")).hasMessageContaining("looks like qcow2");
    assertThat(find("lvm:disk-1").map(ForeignDisk::format)).contains("qcow2");
    assertThatThrownBy(() -> find("lvm:disk-2")).hasMessageContaining("several files");
  }
}
