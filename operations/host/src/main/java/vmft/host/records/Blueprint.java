package vmft.host.records;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import vmft.device.Words;
import vmft.device.disk.Drives;
import vmft.json.Json;
import vmft.machine.Architecture;
import vmft.machine.MachineConfig;
import vmft.nbd.NbdUri;
import vmft.net.PortRange;
import vmft.net.Publication;
import vmft.net.address.IpAddress;
import vmft.net.address.Lan;

/**
 * What a machine is made of.
 *
 * @param life distinguishes the machine from removed ones of the same name, and from its copies
 *     that are set aside
 * @param formerLives of the last removed ones, whose files a host may still have
 * @param files names of the guest's files; see {@link vmft.image.GuestFiles#text}
 * @param settings each in the syntax of its option; a missing one has no value
 * @param chosen the settings that an operator has given; the others came with the guest
 */
public record Blueprint(
    String life,
    List<String> formerLives,
    String files,
    Map<Setting, String> settings,
    Set<Setting> chosen) {
  /** Bounds the size of a blueprint. */
  public static final int MAX_PORTS = PortRange.MAX_PORTS;

  public static final String DEFAULT_KEEP = "10m";

  /** The most room for a service's output, whatever its guest reports. */
  private static final long MAX_LOG_MIB = 256;

  /** Where a machine keeps what it writes to its disk. */
  public enum Storage {
    /** The machine's data is only in the replicas' memory, so it cannot boot again by itself. */
    MEMORY,
    /**
     * The machine's disk is on a server that fences old replicas, so any host can start it again.
     */
    SHARED,
    /**
     * The machine's disk is on each replica's host, so only a current {@link Copy} can start it
     * again.
     */
    COPIES
  }

  /** Sorts, so that equal blueprints have equal texts. */
  public Blueprint {
    formerLives = List.copyOf(formerLives);
    settings = Collections.unmodifiableMap(new TreeMap<>(settings));
    chosen = Collections.unmodifiableSet(new TreeSet<>(chosen));
  }

  /** Parses a blueprint. Returns empty unless this release can use its settings. */
  public static Optional<Blueprint> parse(String json) {
    return Json.read(json, Blueprint.class).filter(Blueprint::isValid);
  }

  /** Lives become names of folders, and settings appear in terminals. */
  private boolean isValid() {
    try {
      return life != null
          && files != null
          && Stream.concat(Stream.of(life), formerLives.stream())
              .allMatch(it -> it.matches("[0-9a-z]{1,32}"))
          && settings.values().stream().allMatch(it -> it != null && it.matches("[ -~]*"))
          && memoryMiB() >= 0
          && !keep().isNegative()
          && lan().map(Lan::mtu).orElse(1) > 0
          && ports().size() <= MAX_PORTS
          && (drives().all().isEmpty()
              || drives().bytes() == volume().map(VolumeSetting::bytes).orElse(0L))
          && volume().map(VolumeSetting::bytes).orElse(1L) > 0;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  public Optional<String> get(Setting setting) {
    return Optional.ofNullable(settings.get(setting));
  }

  /**
   * @param value null for none
   */
  public Blueprint with(Setting setting, String value) {
    Map<Setting, String> changed = new TreeMap<>(settings);
    changed.compute(setting, (key, old) -> value);
    return new Blueprint(life, formerLives, files, changed, chosen);
  }

  public Blueprint withLife(String other) {
    return new Blueprint(other, formerLives, files, settings, chosen);
  }

  public Storage storage() {
    if (settings.containsKey(Setting.VOLUME) || hasSeparateDisks()) {
      return Storage.COPIES;
    }
    return sharedDisk().filter(disk -> !disk.endsWith(",mode=ro")).isPresent()
        ? Storage.SHARED
        : Storage.MEMORY;
  }

  /** Whether each replica keeps a store, from which the machine can be recovered. */
  public boolean isDurable() {
    return Setting.YES.equals(settings.get(Setting.DURABLE));
  }

  /** Whether its replicas write to their hosts' disks while it runs. */
  public boolean needsHostDisk() {
    return isDurable() || settings.containsKey(Setting.VOLUME);
  }

  /** How far back its stores reach. */
  public Duration keep() {
    return TimeSpan.parse(get(Setting.KEEP).orElse(DEFAULT_KEEP)).duration();
  }

  public Optional<VolumeSetting> volume() {
    return get(Setting.VOLUME).map(VolumeSetting::parse);
  }

  /** Returns the disks that its volume consists of; none if it is one disk. */
  public Drives drives() {
    return Drives.parse(get(Setting.DRIVES).orElse(""));
  }

  public Architecture architecture() {
    return Stream.of(MachineConfig.Cpu.values())
        .filter(cpu -> Words.of(cpu).equals(settings.get(Setting.CPU)))
        .map(MachineConfig.Cpu::architecture)
        .findFirst()
        .orElse(Architecture.RISCV64);
  }

  /** Whether its guest is a disk with a kernel of its own. Such a machine has a power button. */
  public boolean bootsDisk() {
    return get(Setting.VIRTIO).filter(it -> it.startsWith("pci=")).isPresent();
  }

  /** Such a machine can be told to power off, and {@code vmft up} may replace its guest. */
  public boolean hasServices() {
    return settings.containsKey(Setting.SERVICES);
  }

  /** Whether a machine can get from this blueprint to another one by updates, without a boot. */
  public boolean runsLike(Blueprint other) {
    return withoutUpdates().equals(other.withoutUpdates());
  }

  private Blueprint withoutUpdates() {
    return hasServices()
        ? with(Setting.SERVICES, "")
            .with(Setting.PUBLISH, usesGateways() ? "" : settings.get(Setting.PUBLISH))
        : this;
  }

  public List<String> serviceNames() {
    return get(Setting.SERVICES).stream()
        .flatMap(it -> Stream.of(it.split(" ")))
        .map(it -> it.replaceFirst("=.*", ""))
        .toList();
  }

  /** Returns the room that a service's {@code logging} gives its output on each host. */
  public Optional<Long> logBytesOf(String service) {
    return get(Setting.SERVICES).stream()
        .flatMap(it -> Stream.of(it.split(" ")))
        .filter(it -> it.startsWith(service + "=") && it.matches(".*,logs=[1-9]\\d{0,5}M"))
        .map(it -> Math.min(MAX_LOG_MIB, Long.parseLong(it.replaceAll(".*=|M$", ""))) << 20)
        .findFirst();
  }

  public boolean hasSeparateDisks() {
    return Setting.SEPARATE_DISKS.equals(settings.get(Setting.DISK));
  }

  /** Returns the address of the shared disk, as in {@code --disk}. */
  public Optional<String> sharedDisk() {
    return get(Setting.DISK).filter(NbdUri::looksLikeOne);
  }

  public List<Publication> ports() {
    return get(Setting.PUBLISH).stream()
        .flatMap(ports -> Stream.of(ports.split(" ")))
        .map(Publication::parse)
        .toList();
  }

  /** Whether every host publishes its ports. A stored machine may still name a switch for them. */
  public boolean usesGateways() {
    return settings.containsKey(Setting.PUBLISH) && !settings.containsKey(Setting.SWITCH);
  }

  /**
   * Returns this blueprint without the switch of an older release, so that every host publishes its
   * ports.
   */
  public Blueprint withGateways() {
    return settings.containsKey(Setting.PUBLISH) ? with(Setting.SWITCH, null) : this;
  }

  /** Whether the machine has its address at the network card of its host, without a bridge. */
  public boolean sharesCard() {
    return settings.containsKey(Setting.LAN);
  }

  /** Returns the guest's network, or empty unless it has fixed addresses. */
  public Optional<Lan> lan() {
    return get(Setting.LAN)
        .map(Lan::parse)
        .or(() -> get(Setting.ADDRESS).filter(it -> !it.equals(Setting.DHCP)).map(Lan::of))
        .map(it -> it.preferring(get(Setting.GATEWAY).orElse(""), get(Setting.DNS).orElse("")));
  }

  public List<IpAddress> addresses() {
    return lan().map(Lan::addresses).orElse(List.of());
  }

  public int memoryMiB() {
    return get(Setting.MEMORY).map(Integer::parseInt).orElse(0);
  }
}
