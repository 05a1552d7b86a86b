package vmft.device.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import vmft.device.disk.Drive.Range;

class DrivesTest {
  private static final Drives TWO =
      Drives.parse("scsi0:1024rw,scsi,id=drive-scsi0 virtio0:2048rw,serial=x");

  @Test
  void enlargementMovesNoData() {
    Drives grown = TWO.enlarged("virtio0", 4096).enlarged("scsi0", 2048).enlarged("scsi0", 3072);

    assertThat(grown.text())
        .isEqualTo("scsi0:1024rw,scsi,id=drive-scsi0 virtio0:4096rw,serial=x scsi0:2048rw");
    assertThat(Drives.parse(grown.text())).isEqualTo(grown);
    assertThat(grown.all().getFirst().from(512)).isEqualTo(new Range(512, 512));
    assertThat(grown.all().getFirst().from(1536)).isEqualTo(new Range(5632, 1536));
    assertThat(grown.all()).extracting(grown::deviceOf).containsExactly("sda", "vda");
  }

  @Test
  void diskDoesNotShrink() {
    assertThatThrownBy(() -> TWO.enlarged("virtio0", 1024)).hasMessageContaining("can only grow");
    assertThatThrownBy(() -> TWO.enlarged("sda", 4096)).hasMessageContaining("scsi0, virtio0");
  }

  @Test
  void copyOfTheFirstDiskIsNoVolume() {
    assertThat(TWO.canBe(1024)).isFalse();
    assertThat(TWO.enlarged("scsi0", 2048).canBe(TWO.bytes())).isTrue();
  }

  @Test
  void disksOfEarlierTracesKeepTheirTextAndSerials() {
    String text = "remote shared bytes:1536 rw identity:files part:512ro part:1024rw";
    RemoteDisk disk = RemoteDisk.parse(text);

    assertThat(disk.canonicalText()).isEqualTo(text);
    assertThat(disk.forGuest())
        .extracting(disk::serialOf)
        .containsExactly("vmft-0-files", "vmft-1-files");
  }
}
