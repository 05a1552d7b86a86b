package vmft.machine;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.device.disk.ImageDisk;
import vmft.device.disk.RemoteDisk;
import vmft.machine.MachineConfig.Console;
import vmft.machine.MachineConfig.Cpu;
import vmft.packet.MacAddress;
import vmft.testing.HostileInput;

class MachineConfigTest {

  @Test
  void canonicalTextListsSharedSettings() {
    MachineConfig config = MachineConfig.DEFAULT.withMemoryMiB(128).withBootArguments("quiet");
    assertThat(config.canonicalText().lines())
        .containsExactly(
            "board=riscv-virt-9",
            "memory-mib=128",
            "mac=52:54:00:12:34:56",
            "boot-arguments=quiet");
  }

  @ParameterizedTest
  @ValueSource(ints = {Integer.MIN_VALUE, 0, 3, 4097})
  void rejectsMemorySizeOutOfRange(int memoryMiB) {
    assertThatThrownBy(() -> MachineConfig.DEFAULT.withMemoryMiB(memoryMiB))
        .hasMessage("memory: expected 4 to 4096 MiB, found " + memoryMiB);
  }

  @Test
  void largestMemorySizeDoesNotOverflow() {
    MachineConfig config = MachineConfig.DEFAULT.withMemoryMiB(4096);
    assertThat(config.memoryBytes()).isEqualTo(4L << 30);
    assertThat(config.imageRange().end()).isEqualTo(0x8000_0000L + (4L << 30) - 0x1_0000);
  }

  @Test
  void rejectsGroupMacAddress() {
    assertThatThrownBy(() -> MachineConfig.DEFAULT.withMac(MacAddress.BROADCAST))
        .hasMessageContaining("group address ff:ff:ff:ff:ff:ff");
  }

  @Test
  void rejectsMultilineBootArguments() {
    assertThatThrownBy(() -> MachineConfig.DEFAULT.withBootArguments("a\nmemory-mib=1"))
        .hasMessageContaining("printable ASCII")
        .hasMessageContaining("'a?memory-mib=1'");
  }

  @Test
  void canonicalTextRoundTrips() {
    MachineConfig config =
        MachineConfig.DEFAULT.withMemoryMiB(128).withBootArguments("a=b c").withCpu(Cpu.FULL);
    assertThat(config.canonicalText().lines()).contains("cpu=full");
    assertThat(MachineConfig.parse(config.canonicalText())).isEqualTo(config);
  }

  @Test
  void survivesHostileText() {
    ImageDisk disk = new ImageDisk(ImageDisk.Mode.COPY_ON_WRITE, 4096, 16, "0f".repeat(32));
    RemoteDisk remote = new RemoteDisk(RemoteDisk.Use.SEPARATE, 4096, true, "a");
    HostileInput.from(
            MachineConfig.DEFAULT.withDisk(disk).withBootArguments("a=b c").canonicalText(),
            MachineConfig.DEFAULT.withDisk(remote).withoutRestart().canonicalText(),
            MachineConfig.DEFAULT.withSlots(VirtioSlots.parse("legacy,none,net")).canonicalText())
        .feedTo(bytes -> {
          String text = new String(bytes, UTF_8);
          assertThat(MachineConfig.parse(text).canonicalText()).isEqualTo(text);
          MachineConfig.continued(text);
        });
  }

  @Test
  void rejectsTextOfOtherBoard() {
    String other = MachineConfig.DEFAULT.canonicalText().replaceFirst("virt-\\d+", "virt-10");
    assertThatThrownBy(() -> MachineConfig.parse(other))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(
            "expected that of a riscv-virt-9 machine, found 'board=riscv-virt-10");
    assertThatThrownBy(() -> MachineConfig.parse("nonsense")).hasMessageContaining("'nonsense'");
  }

  @Test
  void continuesMachinesThatOlderVersionsSaved() {
    String current = MachineConfig.DEFAULT.canonicalText();
    String older = current.replaceFirst("virt-\\d+", "virt-5");
    assertThat(MachineConfig.isOfThisBoard(older)).isFalse();
    assertThat(MachineConfig.continued(older)).isEqualTo(current);
    for (String board : List.of("virt-4", "virt-10", "virt-55", "virt-")) {
      assertThatThrownBy(() -> MachineConfig.continued(older.replace("virt-5", board)))
          .hasMessageEndingWith("to riscv-virt-9, found 'riscv-" + board + "'");
    }
  }

  @Test
  void canonicalTextOmitsMissingDevices() {
    ImageDisk disk = new ImageDisk(ImageDisk.Mode.COPY_ON_WRITE, 4096, 16, "0f".repeat(32));
    MachineConfig config = MachineConfig.DEFAULT.withConsole(Console.VIRTIO).withDisk(disk);
    assertThat(config.canonicalText().lines())
        .contains("console=virtio", "disk=cow bytes:4096 limit-mib:16 sha256:" + "0f".repeat(32));
    assertThat(MachineConfig.parse(config.canonicalText())).isEqualTo(config);
    assertThat(MachineConfig.DEFAULT.canonicalText()).doesNotContain("disk", "console", "cpu");
  }

  @Test
  void usersPlaceVirtioDevices() {
    VirtioSlots slots = VirtioSlots.parse("legacy,none,net");
    MachineConfig config = MachineConfig.DEFAULT.withSlots(slots);
    assertThat(slots.of(VirtioSlots.Kind.NET)).isEqualTo(1);
    assertThat(config.canonicalText().lines()).contains("virtio=legacy,none,net");
    assertThat(MachineConfig.parse(config.canonicalText())).isEqualTo(config);
    assertThatThrownBy(() -> config.withConsole(Console.VIRTIO))
        .hasMessage("virtio slots: expected one for the console, found legacy,none,net");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "disk,", "net,net", "sound", "none,none,none,none,none,none,none,none,rng"})
  void rejectsImpossibleVirtioSlots(String text) {
    assertThatThrownBy(() -> VirtioSlots.parse(text)).hasMessageStartingWith("virtio slots: ");
  }

  @Test
  void machineThatMustNotRestartIsAnotherMachine() {
    MachineConfig config = MachineConfig.DEFAULT.withoutRestart();
    assertThat(config.canonicalText()).isNotEqualTo(MachineConfig.DEFAULT.canonicalText());
    assertThat(MachineConfig.parse(config.canonicalText())).isEqualTo(config);
  }
}
