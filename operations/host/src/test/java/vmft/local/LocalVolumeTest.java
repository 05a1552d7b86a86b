package vmft.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.core.DurableFile;
import vmft.host.files.Blueprints;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Holder;
import vmft.host.records.MachineRecord;
import vmft.host.records.Setting;
import vmft.image.GuestFiles;
import vmft.machine.MachineConfig;
import vmft.riscv64.boot.RiscvImages;
import vmft.setup.Engine;

class LocalVolumeTest {
  private static final Copy ON_A = new Copy("a", "1");
  private static final Copy ON_B = new Copy("b", "2");
  private static final Holder OFF_ON_B = new Holder.Off(List.of(ON_B));
  private static final Holder BOOTING_ON_B = new Holder.Boot("command", 1, List.of(ON_B));
  private static final Holder.Running RUNNING_ON_A =
      Holder.running("replica", "a", Optional.of(ON_A), true);

  private LocalMachine machine;
  private LocalVolume volume;
  private Blueprint blueprint;

  @BeforeEach
  void createTwoCopies(@TempDir Path folder) throws Exception {
    GuestFiles files =
        GuestFiles.of(Files.write(folder.resolve("kernel"), new byte[] {0x13, 0, 0, 0}));
    Map<Setting, String> settings = Blueprints.settings(MachineConfig.DEFAULT, Engine.JIT);
    settings.put(
        Setting.GUEST, RiscvImages.load(files, MachineConfig.DEFAULT.imageRange()).sha256());
    settings.put(Setting.VOLUME, "/data:16M");
    blueprint = new Blueprint("life", List.of(), files.text(), settings, Set.of());
    machine = new LocalMachine("shop", folder.resolve("machine-shop"));
    machine.createHosts();
    volume = machine.volume();
    write(fileOf(ON_A), "older");
    write(fileOf(ON_B), "newer");
  }

  @Test
  void imageOfAMachineThatIsOffIsItsCurrentCopy() throws IOException {
    volume.takeFromHosts(record(OFF_ON_B));
    assertThat(read(volume.image())).isEqualTo("newer");
    assertThat(volume.setting().orElseThrow().path()).isEqualTo("/data");

    write(volume.image(), "changed by run");
    volume.giveToHosts(record(BOOTING_ON_B));

    assertThat(read(fileOf(ON_B))).isEqualTo("changed by run");
    assertThat(volume.image()).as("it could become an old copy").doesNotExist();
  }

  @Test
  void changedOrReplacedImageIsNamed() throws IOException {
    machine.setState(LocalMachine.State.OFF);
    machine.replicaFolders().get(0).remember(blueprint);
    volume.takeFromHosts(record(OFF_ON_B));
    assertThat(volume.noteOnChange()).isEmpty();

    Files.setLastModifiedTime(volume.image(), FileTime.fromMillis(1));
    assertThat(volume.noteOnChange().orElseThrow()).contains("volume.img was changed");

    Files.delete(volume.image());
    write(volume.image(), "from a backup");
    assertThat(volume.noteOnChange()).isPresent();
  }

  @Test
  void machineWithMemoryShowsNoImage() throws IOException {
    volume.takeFromHosts(record(RUNNING_ON_A));
    volume.takeFromHosts(record(RUNNING_ON_A.saved()));

    assertThat(volume.image()).doesNotExist();
  }

  @Test
  void fileOfItsOwnBecomesTheCurrentCopy() throws IOException {
    write(volume.image(), "from a backup");

    volume.takeFromHosts(record(OFF_ON_B));
    volume.requireNoConflict(record(OFF_ON_B));
    volume.giveToHosts(record(BOOTING_ON_B));

    assertThat(read(fileOf(ON_B))).isEqualTo("from a backup");
    assertThat(read(fileOf(ON_A))).isEqualTo("older");
    assertThat(volume.image()).doesNotExist();
  }

  @Test
  void smallerImageOfAnOperatorIsNoCopyThatIsCutShort() throws IOException {
    ByteBuffer whole = ByteBuffer.allocate(4096).order(ByteOrder.LITTLE_ENDIAN);
    whole.putInt(1024 + 4, 4).putChar(1024 + 56, (char) 0xef53); // 4 KiB of ext4
    Files.write(volume.image(), whole.array());

    volume.fit(record(OFF_ON_B));

    assertThat(volume.image()).hasSize(16 << 20);
  }

  @Test
  void interruptedRestoreIsRefused() throws IOException {
    ByteBuffer start = ByteBuffer.allocate(4096).order(ByteOrder.LITTLE_ENDIAN);
    start.putInt(1024 + 4, 16 << 10).putChar(1024 + 56, (char) 0xef53); // 16 MiB of ext4
    Files.write(volume.image(), start.array());

    assertThatThrownBy(() -> volume.fit(record(OFF_ON_B))).hasMessageContaining("is cut short");

    assertThat(volume.image()).hasSize(4096);
  }

  @Test
  void backupReplacesARefusedImageThatWasWrittenOverTheCopy() throws IOException {
    volume.takeFromHosts(record(OFF_ON_B));
    write(volume.image(), "cut short");
    assertThatThrownBy(() -> volume.fit(record(OFF_ON_B))).hasMessageContaining("cut short");
    Files.delete(volume.image());
    write(volume.image(), "from a backup");
    DurableFile.resize(volume.image(), 16 << 20);

    volume.fit(record(OFF_ON_B));

    assertThat(fileOf(ON_B)).hasSize(16 << 20);
    assertThat(read(fileOf(ON_B))).startsWith("from a backup");
    assertThat(Files.isSameFile(volume.image(), fileOf(ON_B))).isTrue();
  }

  @Test
  void fileThatAppearsBesideSavedMemoryReplacesNothing() throws IOException {
    write(volume.image(), "from a backup");
    MachineRecord saved = record(RUNNING_ON_A.saved());

    assertThatThrownBy(() -> volume.requireNoConflict(saved)).hasMessageContaining("two volumes");
    assertThatThrownBy(() -> volume.giveToHosts(saved)).hasMessageContaining("two volumes");

    assertThat(read(volume.image())).isEqualTo("from a backup");
    assertThat(read(fileOf(ON_A))).isEqualTo("older");
  }

  @Test
  void nextOwnerDeletesOnlyTheHostsOfATemporaryMachine() throws Exception {
    machine.setState(LocalMachine.State.STARTED);
    machine.lock().orElseThrow().close();
    assertThat(fileOf(ON_B)).exists();
    assertThatThrownBy(() -> machine.remove(false)).hasMessageContaining("--discard");

    machine.setState(LocalMachine.State.TEMPORARY);
    write(volume.image(), "of an earlier machine");
    machine.lock().orElseThrow().close();

    assertThat(machine.hosts()).isEmpty();
    assertThat(volume.image()).exists();
  }

  private MachineRecord record(Holder holder) {
    Description description = new Description(1, Description.Wanted.RUNNING, true, blueprint);
    return MachineRecord.unclaimed("shop", Optional.of(description)).claimed(1, holder);
  }

  private Path fileOf(Copy copy) {
    return machine
        .replicaFolders()
        .get(LocalMachine.HOSTS.indexOf(copy.host()))
        .volume(blueprint, copy.id());
  }

  /** An image has whole sectors. */
  private static void write(Path image, String text) throws IOException {
    Files.createDirectories(image.getParent());
    Files.writeString(image, "%-4096s".formatted(text));
  }

  private static String read(Path image) throws IOException {
    return Files.readString(image).strip();
  }
}
