package vmft.host.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.DurableFile;
import vmft.host.decisions.Change;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.records.Inventory;
import vmft.host.records.Setting;
import vmft.image.GuestFiles;
import vmft.machine.MachineConfig;
import vmft.riscv64.boot.RiscvImages;
import vmft.setup.Engine;
import vmft.setup.TestGuests;
import vmft.tls.TlsSettings;

class SeedingTest {
  @TempDir private Path path;

  @Test
  void hostKeepsTheGuestWhenItsFileIsBuiltAgain() throws Exception {
    Path original = Files.copy(TestGuests.path("kv"), path.resolve("kv.elf"));
    GuestFiles files = GuestFiles.of(original);
    MachineConfig config = MachineConfig.DEFAULT;
    Map<Setting, String> settings = Blueprints.settings(config, Engine.JIT);
    settings.put(Setting.GUEST, RiscvImages.load(files, config.imageRange()).sha256());
    Blueprint blueprint = new Blueprint("life", List.of(), files.text(), settings, Set.of());
    MachineFolder folder = new MachineFolder("a", path.resolve("machine"));
    Inventory before = folder.inventory(blueprint, Optional.empty());
    assertThat(before.hasGuest()).isFalse();

    Operator.Sources sources = new Operator.Sources(files, null, Optional.empty());
    new Seeding(folder, TlsSettings.LOCAL_ONLY, blueprint, sources)
        .prepare(Change.Seed.NONE, before);
    Files.writeString(original, "another guest");

    assertThat(folder.inventory(blueprint, Optional.empty()).hasGuest()).isTrue();
    assertThat(folder.guest(blueprint).resolve(Blueprints.guestFiles(blueprint).get(0).sha256()))
        .hasSameBinaryContentAs(TestGuests.path("kv"));
  }

  @Test
  @Tag("slow")
  void backupThatIsCutShortIsRefusedAndLeavesNoCopy() throws Exception {
    Path backup = path.resolve("backup.img");
    assertThat(
            new ProcessBuilder(
                    "sh", "-c", "PATH=$PATH:/sbin mke2fs -qt ext4 \"$0\" 8M", "" + backup)
                .start()
                .waitFor())
        .isZero();
    GuestFiles files = GuestFiles.of(TestGuests.path("kv"));
    Map<Setting, String> settings = Blueprints.settings(MachineConfig.DEFAULT, Engine.JIT);
    settings.put(
        Setting.GUEST, RiscvImages.load(files, MachineConfig.DEFAULT.imageRange()).sha256());
    settings.put(Setting.VOLUME, "/data:16M");
    Blueprint blueprint = new Blueprint("life", List.of(), files.text(), settings, Set.of());
    MachineFolder folder = new MachineFolder("a", path.resolve("machine"));
    Seeding seeding =
        new Seeding(
            folder,
            TlsSettings.LOCAL_ONLY,
            blueprint,
            new Operator.Sources(files, backup, Optional.empty()));
    String whole = seeding.prepare(Change.Seed.FRESH, Inventory.empty("a")).orElseThrow().id();

    DurableFile.resize(backup, 4 << 20);

    assertThatThrownBy(() -> seeding.prepare(Change.Seed.FRESH, Inventory.empty("a")))
        .hasMessageContaining("is cut short: its file system or partition table has 8388608 bytes");
    assertThat(folder.inventory(blueprint, Optional.empty()).copies()).containsExactly(whole);
  }
}
