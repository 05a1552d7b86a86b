package vmft.cli.disk;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.cli.disk.VmDescription.Card;
import vmft.device.disk.Drives;

class MoveCheckTest {
  static final Drives SCSI =
      Drives.parse("scsi0:512rw,scsi,id=drive-scsi0 virtio0:512rw,serial=data");

  /** What the loader says about a system that can move. */
  static final String SYSTEM =
      """
      device: /dev/sda
      device: /dev/sda1 UUID=aaaa LABEL_ENC=my\\x20root TYPE=ext4 PART_ENTRY_UUID=1234-01
      device: /dev/vda TYPE=LVM2_member
      logical: /dev/my-vg/home /dev/mapper/my--vg-home -wi-ao----
      logical: /dev/my-vg/half /dev/mapper/my--vg-half -wi-----p-
      root: UUID=aaaa
      drivers: complete virtio_pci virtio_scsi sd_mod
      system: read
      fstab: UUID=aaaa / ext4 defaults
      kernel: vmlinuz
      """;

  private static final String CONF = "scsi0: a:b\nnet0: virtio=BC:24:11:00:00:01";

  /** Earlier lines count first. */
  private static MoveCheck check(String conf, String lines) {
    VmDescription description =
        conf.isEmpty() ? VmDescription.ofBareDisk() : DescriptionFile.parse(conf);
    LoaderReport report =
        LoaderReport.parse(lines.replace(" // ", "\n").replaceAll("(?m)^", "vmft-loader: "));
    return new MoveCheck(description, SCSI, SCSI.all().getFirst(), report);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          fstab: LABEL=my\\040root /a ext4 defaults
          fstab: PARTUUID="1234-01" /a ext4 defaults
          fstab: /dev/sda1 /a ext4 defaults
          fstab: /dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi0-part1 /a ext4 defaults
          fstab: /dev/disk/by-id/virtio-data /a ext4 defaults
          fstab: /dev/my-vg/home /home ext4 defaults
          fstab: nas:/export /a nfs defaults // fstab: /swap.img none swap sw // fstab: tmpfs /tmp tmpfs
          fstab: /dev/sr0 /media/cdrom0 udf,iso9660 user,noauto
          grub-pc: /dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi0
          lvm-device: t10.QEMU_QEMU_HARDDISK_drive-scsi0
          card: ens18 - dhcp // card: - bc:24:11:00:00:01 - // card: ens18 - -
          cloud-init: drive // device: /dev/sdb LABEL_ENC=cidata TYPE=iso9660
          """)
  void nothingIsWrong(String lines) {
    MoveCheck check = check(CONF, lines + "\n" + SYSTEM);

    assertThat(check.obstacles()).isEmpty();
    assertThat(check.warnings()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          fstab: UUID=bbbb /srv ext4 defaults                                              | has UUID=bbbb for /srv
          fstab: /dev/disk/by-id/scsi-0QEMU_QEMU_HARDDISK_drive-scsi0-part5 /opt ext4 ro   | part5 for /opt
          fstab: /dev/sdb1 /srv ext4 defaults // device: /dev/sda2 TYPE=crypto_LUKS        | /dev/sdb1 for /srv
          fstab: /dev/mapper/my--vg-half /srv xfs defaults                                 | my--vg-half for /srv
          root: /dev/nvme1n1p1                                                             | root=/dev/nvme1n1p1
          drivers: complete virtio_pci virtio_blk                                          | lacks virtio_scsi, sd_mod
          """)
  void whatWouldNotBootIsAnObstacle(String lines, String obstacle) {
    assertThat(check(CONF, lines + "\n" + SYSTEM).obstacles())
        .singleElement()
        .asString()
        .contains(obstacle);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          fstab: /dev/sdc1 /media ext4 noauto                                        | /dev/sdc1 for /media, which the machine lacks; it boots
          fstab: UUID=bbbb none swap sw                                              | it boots without that
          fstab: UUID=bbbb /srv ext4 defaults // device: /dev/sda2 TYPE=crypto_LUKS  | which vmft cannot look for
          fstab: /dev/mapper/secret /srv ext4 defaults                               | which vmft cannot look for
          drivers: virtio_pci                                                        | cannot tell whether
          grub-pc: /dev/disk/by-id/ata-QEMU_HARDDISK_QM00005                         | dpkg-reconfigure grub-pc
          lvm-device: naa.6000c29                                                    | lvmdevices --update
          card: ens19 - 198.51.100.5 // card: ens18 - dhcp                           | and so lacks ens19
          card: ens18 52:54:00:00:00:09 dhcp                                         | add --mac 52:54:00:00:00:09
          cloud-init: drive                                                          | may replace its ssh host keys
          cloud-init: fresh                                                          | add --ssh-key
          """)
  void doubtIsAWarning(String lines, String warning) {
    MoveCheck check = check(CONF, lines + "\n" + SYSTEM);

    assertThat(check.obstacles()).isEmpty();
    assertThat(check.warnings()).singleElement().asString().contains(warning);
  }

  @Test
  void firstCardDoesNotGetTheSettingsOfTheSecond() {
    assertThat(check("", "card: ens18 - dhcp // card: ens19 - 198.51.100.5\n" + SYSTEM).card())
        .isEqualTo(new Card("ens18", "", "dhcp"));
    assertThat(
            check(
                    CONF + "\nnet1: virtio=BC:24:11:00:00:02",
                    "card: ens19 - 198.51.100.5\n" + SYSTEM)
                .card())
        .isEqualTo(new Card("ens18", "bc:24:11:00:00:01", ""));
  }

  @Test
  void systemKnowsTheNameOfItsCardBetterThanItsSlotDoes() {
    assertThat(check(CONF, "card: eth0 - 192.0.2.5\n" + SYSTEM).card())
        .isEqualTo(new Card("eth0", "bc:24:11:00:00:01", "192.0.2.5"));
  }

  @Test
  void encryptedSystemIsNotGuessed() {
    assertThat(check("", SYSTEM.replace("system: read", "")).warnings())
        .singleElement()
        .asString()
        .contains("cannot read its /etc", "--card-name");
  }
}
