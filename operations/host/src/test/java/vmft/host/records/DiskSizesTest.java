package vmft.host.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import vmft.host.decisions.UpRequest;

class DiskSizesTest {
  private static final Blueprint TWO =
      Situation.blueprint(Map.of(Setting.VOLUME, "/:24M"))
          .with(Setting.DRIVES, "scsi0:8388608rw,scsi scsi1:16777216rw,scsi");

  private static UpRequest request(
      Map<Setting, String> given, Optional<Blueprint> guest, boolean restores) {
    return new UpRequest(given, guest, true, true, false, Set.of(), restores);
  }

  @Test
  void diskGrowsAtTheEndOfTheVolumeOnce() {
    UpRequest grow = request(Map.of(Setting.DISK_SIZES, "scsi0=16M"), Optional.empty(), false);
    Blueprint grown = grow.applyTo(TWO, false);

    assertThat(grow.differences(TWO)).containsExactly(Setting.DISK_SIZES);
    assertThat(grown.get(Setting.DRIVES))
        .contains("scsi0:8388608rw,scsi scsi1:16777216rw,scsi scsi0:8388608rw");
    assertThat(grown.get(Setting.VOLUME)).contains("/:32M");
    assertThat(grow.differences(grown)).isEmpty();
    assertThat(grow.applyTo(grown, false)).isEqualTo(grown);
  }

  @Test
  void sizeOfTheVolumeNeedsTheNameOfADisk() {
    assertThatThrownBy(
            () -> request(Map.of(Setting.VOLUME, "/:1G"), Optional.empty(), false).differences(TWO))
        .hasMessageContaining("--disk-size scsi0=");
  }

  @Test
  void divisionChangesOnlyWithTheContent() {
    Optional<Blueprint> bare = Optional.of(Situation.blueprint(Map.of(Setting.VOLUME, "/:1G")));

    assertThat(request(Map.of(), bare, false).applyTo(TWO, true).drives()).isEqualTo(TWO.drives());
    assertThat(request(Map.of(), bare, true).applyTo(TWO, true).settings())
        .isEqualTo(bare.get().settings());
    assertThat(request(Map.of(), Optional.of(TWO), true).applyTo(bare.get(), true).settings())
        .isEqualTo(TWO.settings());
  }
}
