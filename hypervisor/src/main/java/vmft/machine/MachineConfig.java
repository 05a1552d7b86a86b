package vmft.machine;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import vmft.device.Words;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.Drive;
import vmft.device.disk.Drives;
import vmft.device.disk.RemoteDisk;
import vmft.engine.AddressRange;
import vmft.packet.MacAddress;

/**
 * The settings of a machine. Replicas can pair only if theirs are equal.
 *
 * @param memoryMiB size of RAM
 * @param mac address of the network card
 * @param bootArguments the command line of the kernel; printable ASCII
 * @param console the device that receives console input
 * @param cpu the instruction set
 * @param slots where the virtio devices are
 * @param harts number of virtual CPUs
 * @param restarts whether a reset starts the guest again, rather than switching the machine off
 * @param devices the names of those on the {@link PlatformBus}, in order
 * @param semihosting whether the guest may call the host by semihosting
 * @param uuid in lower case. A machine that has one describes itself by SMBIOS
 */
public record MachineConfig(
    int memoryMiB,
    MacAddress mac,
    String bootArguments,
    Console console,
    Optional<DiskConfig> disk,
    Cpu cpu,
    VirtioSlots slots,
    int harts,
    boolean restarts,
    List<String> devices,
    boolean semihosting,
    Optional<String> uuid) {

  /** The instruction set that the guest may use. */
  public enum Cpu {
    /** What all engines have, so that a guest runs alike on each of them. */
    RV64GC,
    /** The instruction set with bit manipulation, Sstc and more. */
    FULL,
    /**
     * {@link #FULL} plus AES and carry-less multiplication. Not every release of this board has it.
     */
    CRYPTO,
    /** The only one of amd64 machines. */
    X86_64_V3;

    public Architecture architecture() {
      return this == X86_64_V3 ? Architecture.AMD64 : Architecture.RISCV64;
    }

    /**
     * @param word {@code rv64gc}, {@code full}, {@code crypto} or {@code x86-64-v3}, as on the
     *     command line
     * @throws IllegalArgumentException with a message for the user
     */
    public static Cpu of(String word) {
      return Words.parse("CPU", Cpu.class, word);
    }
  }

  /** The device that receives console input. The output of all of them is shown. */
  public enum Console {
    UART,
    VIRTIO;

    /**
     * @param word {@code uart} or {@code virtio}, as on the command line
     * @throws IllegalArgumentException with a message for the user
     */
    public static Console of(String word) {
      return Words.parse("console device", Console.class, word);
    }
  }

  public static final int MIN_MEMORY_MIB = 4;

  public static final int DEFAULT_MEMORY_MIB = 64;
  public static final int MAX_HARTS = 8;
  public static final MacAddress DEFAULT_MAC = MacAddress.parse("52:54:00:12:34:56");
  public static final int MAX_BOOT_ARGUMENTS = 1024;

  /** The pattern of a {@link #uuid}. */
  public static final String UUID = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";

  public static final MachineConfig DEFAULT =
      new MachineConfig(
          DEFAULT_MEMORY_MIB,
          DEFAULT_MAC,
          "",
          Console.UART,
          Optional.empty(),
          Cpu.RV64GC,
          VirtioSlots.DEFAULT,
          1,
          true,
          List.of(),
          false,
          Optional.empty());

  /**
   * @throws IllegalArgumentException with a message for the user
   */
  public MachineConfig {
    if (memoryMiB < MIN_MEMORY_MIB || memoryMiB > cpu.architecture().maxMemoryMiB) {
      throw new IllegalArgumentException(
          String.format(
              "memory: expected %d to %d MiB, found %d",
              MIN_MEMORY_MIB, cpu.architecture().maxMemoryMiB, memoryMiB));
    }
    if (mac.isMulticast()) {
      throw new IllegalArgumentException(
          "MAC address: expected an individual address, found the group address " + mac);
    }
    if (bootArguments.length() > MAX_BOOT_ARGUMENTS
        || !bootArguments.chars().allMatch(c -> c >= ' ' && c <= '~')) {
      throw new IllegalArgumentException(
          "boot arguments: expected at most "
              + MAX_BOOT_ARGUMENTS
              + " printable ASCII characters, found '"
              + bootArguments.replaceAll("[^ -~]", "?")
              + "'");
    }
    if (harts < 1 || harts > MAX_HARTS) {
      throw new IllegalArgumentException(
          "number of harts: expected 1 to " + MAX_HARTS + ", found " + harts);
    }
    devices = List.copyOf(devices);
    if (devices.size() > PlatformBus.MAX_DEVICES
        || !devices.stream().allMatch(name -> name.matches("[\\w,.+-]{1,64}"))) {
      throw new IllegalArgumentException(
          ("devices: expected at most %d names such as acme,counter, each of 1 to 64 letters,"
                  + " digits or ',._+-', found %s")
              .formatted(PlatformBus.MAX_DEVICES, devices));
    }
    if (cpu.architecture() != Architecture.RISCV64 && (semihosting || !devices.isEmpty())) {
      throw new IllegalArgumentException(
          (semihosting ? "semihosting" : "devices of a Java program")
              + ": expected a riscv64 guest, found one for "
              + cpu.architecture());
    }
    if (slots.pci().isPresent() && cpu.architecture() != Architecture.AMD64) {
      throw new IllegalArgumentException(
          "PCI: expected an amd64 guest, found one for " + cpu.architecture());
    }
    Drives drives = disk.orElse(null) instanceof RemoteDisk whole ? whole.drives() : Drives.NONE;
    requireSlot(VirtioSlots.Kind.DISK, disk.isPresent() && drives.all().isEmpty(), slots);
    requireSlot(VirtioSlots.Kind.SCSI, !drives.on(Drive.Bus.SCSI).isEmpty(), slots);
    if (drives.on(Drive.Bus.VIRTIO).size() > slots.disks().size()) {
      throw new IllegalArgumentException(
          "virtio slots: expected %d for disks, found %s"
              .formatted(drives.on(Drive.Bus.VIRTIO).size(), slots.text()));
    }
    if (uuid.isPresent() && (!uuid.get().matches(UUID) || slots.pci().isEmpty())) {
      throw new IllegalArgumentException(
          "UUID: expected 32 hexadecimal digits in five groups, for a machine with PCI");
    }
    requireSlot(VirtioSlots.Kind.CONSOLE, console == Console.VIRTIO, slots);
  }

  private static void requireSlot(VirtioSlots.Kind kind, boolean needed, VirtioSlots slots) {
    if (needed && slots.of(kind) < 0) {
      throw new IllegalArgumentException(
          "virtio slots: expected one for the " + Words.of(kind) + ", found " + slots.text());
    }
  }

  public MachineConfig withMemoryMiB(int value) {
    return with(copy -> copy.memoryMiB = value);
  }

  public MachineConfig withMac(MacAddress value) {
    return with(copy -> copy.mac = value);
  }

  public MachineConfig withBootArguments(String value) {
    return with(copy -> copy.bootArguments = value);
  }

  public MachineConfig withConsole(Console value) {
    return with(copy -> copy.console = value);
  }

  public MachineConfig withDisk(DiskConfig value) {
    return with(copy -> copy.disk = Optional.of(value));
  }

  public MachineConfig withCpu(Cpu value) {
    return with(copy -> copy.cpu = value);
  }

  public MachineConfig withSlots(VirtioSlots value) {
    return with(copy -> copy.slots = value);
  }

  public MachineConfig withHarts(int value) {
    return with(copy -> copy.harts = value);
  }

  public MachineConfig withDevices(List<String> value) {
    return with(copy -> copy.devices = value);
  }

  /** A reset switches the machine off. */
  public MachineConfig withoutRestart() {
    return with(copy -> copy.restarts = false);
  }

  public MachineConfig withSemihosting(boolean value) {
    return with(copy -> copy.semihosting = value);
  }

  public MachineConfig withUuid(Optional<String> value) {
    return with(copy -> copy.uuid = value);
  }

  private MachineConfig with(Consumer<Copy> change) {
    Copy copy = new Copy();
    change.accept(copy);
    return copy.toConfig();
  }

  /** A mutable copy of the settings. */
  private final class Copy {
    int memoryMiB = memoryMiB();
    MacAddress mac = mac();
    String bootArguments = bootArguments();
    Console console = console();
    Optional<DiskConfig> disk = disk();
    Cpu cpu = cpu();
    VirtioSlots slots = slots();
    int harts = harts();
    boolean restarts = restarts();
    List<String> devices = devices();
    boolean semihosting = semihosting();
    Optional<String> uuid = uuid();

    MachineConfig toConfig() {
      return new MachineConfig(
          memoryMiB,
          mac,
          bootArguments,
          console,
          disk,
          cpu,
          slots,
          harts,
          restarts,
          devices,
          semihosting,
          uuid);
    }
  }

  public long memoryBytes() {
    return (long) memoryMiB << 20;
  }

  public Architecture architecture() {
    return cpu.architecture();
  }

  /** The part of RAM that a guest image may fill. */
  public AddressRange imageRange() {
    return new AddressRange(architecture().ramBase(), memoryBytes() - architecture().reservedBytes);
  }

  /**
   * Parses what {@link #canonicalText} returned.
   *
   * @throws IllegalArgumentException with a message for the user, if the text is malformed or
   *     describes a machine of another version
   */
  public static MachineConfig parse(String canonicalText) {
    Map<String, String> values = new HashMap<>();
    for (String line : canonicalText.lines().toList()) {
      int equals = Math.max(0, line.indexOf('='));
      values.put(line.substring(0, equals), line.substring(Math.min(line.length(), equals + 1)));
    }
    try {
      MachineConfig config =
          new MachineConfig(
              Integer.parseInt(values.getOrDefault("memory-mib", "")),
              MacAddress.parse(values.getOrDefault("mac", "")),
              values.getOrDefault("boot-arguments", ""),
              Console.of(values.getOrDefault("console", Words.of(Console.UART))),
              Optional.ofNullable(values.get("disk")).map(DiskConfig::parse),
              Cpu.of(values.getOrDefault("cpu", Words.of(Cpu.RV64GC))),
              Optional.ofNullable(values.get("virtio"))
                  .map(VirtioSlots::parse)
                  .orElse(VirtioSlots.DEFAULT),
              Integer.parseInt(values.getOrDefault("harts", "1")),
              !values.containsKey("reset"),
              values.containsKey("devices")
                  ? List.of(values.get("devices").split(" ", -1))
                  : List.of(),
              values.containsKey("semihosting"),
              Optional.ofNullable(values.get("uuid")));
      if (config.canonicalText().equals(canonicalText)) {
        return config;
      }
    } catch (IllegalArgumentException e) {
      // reported below, like settings that this version does not know
    }
    throw new IllegalArgumentException(
        "configuration: expected that of a "
            + architectureOf(canonicalText).boardName()
            + " machine, found '"
            + canonicalText.replace("\n", ", ")
            + "'");
  }

  /** The machine's version, such as {@code riscv-virt-5}; empty if the text names none. */
  public static String boardOf(String canonicalText) {
    return canonicalText
        .lines()
        .findFirst()
        .filter(line -> line.startsWith("board="))
        .map(line -> line.substring("board=".length()))
        .orElse("");
  }

  /** The architecture of the machine that a text of any version describes. */
  public static Architecture architectureOf(String canonicalText) {
    return Architecture.ofBoard(boardOf(canonicalText));
  }

  /** Whether the text describes a machine of this version, which alone gives the same results. */
  public static boolean isOfThisBoard(String canonicalText) {
    return boardOf(canonicalText).equals(architectureOf(canonicalText).boardName());
  }

  /**
   * Describes how a machine that an older version has saved continues in this one.
   *
   * @throws IllegalArgumentException with a message for the user, if this version cannot restore it
   */
  public static String continued(String canonicalText) {
    String board = boardOf(canonicalText);
    Architecture kind = Architecture.ofBoard(board);
    for (int version = kind.oldestSavedBoard; version <= kind.board(); version++) {
      if (board.equals(kind.boardName(version))) {
        return canonicalText.replaceFirst(Pattern.quote(board), kind.boardName());
      }
    }
    throw new IllegalArgumentException(
        "expected a machine of version %s to %s, found '%s'"
            .formatted(kind.boardName(kind.oldestSavedBoard), kind.boardName(), board));
  }

  /**
   * Lines of {@code name=value} in fixed order, which the pairing handshake compares. Omits
   * optional devices that the machine does not have.
   */
  public String canonicalText() {
    List<String> lines = new ArrayList<>();
    lines.add("board=" + architecture().boardName());
    lines.add("memory-mib=" + memoryMiB);
    lines.add("mac=" + mac);
    lines.add("boot-arguments=" + bootArguments);
    if (console != Console.UART) {
      lines.add("console=" + Words.of(console));
    }
    if (cpu != Cpu.RV64GC) {
      lines.add("cpu=" + Words.of(cpu));
    }
    if (!slots.equals(VirtioSlots.DEFAULT)) {
      lines.add("virtio=" + slots.text());
    }
    if (harts != 1) {
      lines.add("harts=" + harts);
    }
    if (!restarts) {
      lines.add("reset=off");
    }
    if (!devices.isEmpty()) {
      lines.add("devices=" + String.join(" ", devices));
    }
    if (semihosting) {
      lines.add("semihosting=on");
    }
    uuid.ifPresent(it -> lines.add("uuid=" + it));
    disk.ifPresent(settings -> lines.add("disk=" + settings.canonicalText()));
    return String.join("\n", lines);
  }
}
