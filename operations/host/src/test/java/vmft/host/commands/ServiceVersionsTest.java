package vmft.host.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.records.Setting;
import vmft.image.GuestFiles;
import vmft.machine.MachineConfig;
import vmft.riscv64.boot.RiscvImages;
import vmft.setup.Engine;
import vmft.setup.TestGuests;

class ServiceVersionsTest {
  @TempDir private Path path;

  /** Each version is built at the same path, as a guest that is built again is. */
  private ServiceVersions deploy(String guest, String volume, boolean healthy) throws Exception {
    Path original = path.resolve("guest.elf");
    Files.deleteIfExists(original);
    GuestFiles files = GuestFiles.of(Files.copy(TestGuests.path(guest), original));
    Map<Setting, String> settings = Blueprints.settings(MachineConfig.DEFAULT, Engine.JIT);
    settings.put(
        Setting.GUEST, RiscvImages.load(files, MachineConfig.DEFAULT.imageRange()).sha256());
    settings.put(Setting.VOLUME, volume);
    Blueprint blueprint =
        new Blueprint("life", List.of(), files.text(), settings, Set.of(Setting.VOLUME));
    ServiceVersions versions =
        new ServiceVersions(new MachineFolder("a", path.resolve("machine")), blueprint);
    versions.addPresent(files);
    if (!healthy) {
      versions.forgetPresent();
    }
    return versions;
  }

  @Test
  void rollbackSkipsVersionsThatWereNeverHealthyAndKeepsTheLargerVolume() throws Exception {
    assertThat(deploy("kv", "/data:1G", true).previous()).isEmpty();
    deploy("bank", "/data:1G", false);
    ServiceVersions versions = deploy("torture", "/data:2G", false);

    Blueprint previous = versions.previous().orElseThrow();

    assertThat(versions.guestOf(previous).kernel()).hasSameBinaryContentAs(TestGuests.path("kv"));
    assertThat(versions.requestFor(previous).differences(versions.present()))
        .containsExactly(Setting.GUEST);
  }

  @Test
  void versionSharesTheFilesOfItsMachineIfTheOriginalsCannotBeLinked() throws Exception {
    ServiceVersions versions = deploy("kv", "/data:1G", false);
    Path original = path.resolve("guest.elf");
    Path own = versions.folder().guest(versions.present());
    Seeding.stock(own, versions.present(), List.of(original));

    versions.addPresent(GuestFiles.of(original));

    Path kept = versions.guestOf(versions.present()).kernel();
    assertThat(Files.isSameFile(kept, own.resolve(kept.getFileName()))).isTrue();
  }

  @Test
  void repeatedUpKeepsThePreviousVersionAndAThirdOneDeletesTheFirst() throws Exception {
    Blueprint first = deploy("kv", "/data:1G", true).present();
    Blueprint second = deploy("bank", "/data:1G", true).present();
    assertThat(deploy("bank", "/data:1G", true).previous()).contains(first);

    ServiceVersions versions = deploy("torture", "/data:1G", true);

    assertThat(versions.previous()).contains(second);
    assertThatThrownBy(() -> versions.guestOf(first)).hasMessageContaining("is missing");
  }
}
