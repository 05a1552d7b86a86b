package vmft.host.files;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.MachineId;
import vmft.core.MachineId.Reader;
import vmft.core.Term;
import vmft.device.Words;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.ImageDisk;
import vmft.device.disk.RemoteDisk;
import vmft.host.records.Blueprint;
import vmft.host.records.Obstacle;
import vmft.host.records.Setting;
import vmft.host.records.VolumeSetting;
import vmft.image.GuestFiles;
import vmft.log.MachineIdentity;
import vmft.machine.Architecture;
import vmft.machine.CardName;
import vmft.machine.MachineConfig;
import vmft.machine.VirtioSlots;
import vmft.nbd.NbdUri;
import vmft.net.address.Lan;
import vmft.packet.MacAddress;
import vmft.run.GuestFile;
import vmft.run.MachineOffer;
import vmft.run.MachineOffer.Services;
import vmft.run.RemoteDiskArgument;
import vmft.setup.Engine;

/** Converts between a {@link Blueprint} and what a replica is made of. */
public final class Blueprints {
  /** The name of a disk image among the guest's files. Hosts find it by its digest. */
  private static final Path IMAGE = Path.of("disk.img");

  private static final String BACKUP_READS = "backup";

  private Blueprints() {}

  /** The settings of a machine, without a disk that is outside it. */
  public static Map<Setting, String> settings(MachineConfig config, Engine engine) {
    Map<Setting, String> settings = new EnumMap<>(Setting.class);
    settings.put(Setting.MEMORY, Integer.toString(config.memoryMiB()));
    settings.put(Setting.HARTS, Integer.toString(config.harts()));
    settings.put(Setting.CPU, Words.of(config.cpu()));
    settings.put(Setting.ENGINE, word(engine));
    settings.put(Setting.MAC, config.mac().toString());
    settings.put(Setting.APPEND, config.bootArguments());
    settings.put(Setting.CONSOLE_DEVICE, word(config.console()));
    settings.put(Setting.VIRTIO, config.slots().text());
    if (!config.restarts()) {
      settings.put(Setting.NO_REBOOT, Setting.YES);
    }
    if (config.semihosting()) {
      settings.put(Setting.SEMIHOSTING, Setting.YES);
    }
    config.uuid().ifPresent(it -> settings.put(Setting.UUID, it));
    if (config.disk().orElse(null) instanceof ImageDisk image) {
      settings.put(Setting.DISK, image.canonicalText());
    }
    return settings;
  }

  private static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT);
  }

  /** The settings for a disk on a server. */
  public static Map<Setting, String> settings(NbdUri server, RemoteDisk.Use use, boolean writable) {
    return use == RemoteDisk.Use.SEPARATE
        ? Map.of(Setting.DISK, Setting.SEPARATE_DISKS)
        : Map.of(
            Setting.DISK,
            server + (writable ? "" : ",mode=ro"),
            Setting.DISK_READS,
            use == RemoteDisk.Use.SHARED ? "log" : BACKUP_READS);
  }

  /**
   * Describes a machine that an older release has started.
   *
   * @param ports that its switch publishes; empty if it has none
   * @throws IllegalArgumentException with one line if the offer is incomplete
   */
  public static Blueprint of(MachineOffer offer, String ports) {
    Map<Setting, String> settings = settings(offer.config(), Engine.of(offer.machine().engine()));
    settings.put(Setting.GUEST, offer.machine().imageDigest());
    Services services = offer.services();
    if (offer.config().disk().orElse(null) instanceof RemoteDisk disk) {
      NbdUri server = RemoteDiskArgument.parse(String.valueOf(services.disk())).uri();
      settings.putAll(settings(server, disk.use(), disk.writable()));
    }
    settings.compute(Setting.SWITCH, (key, none) -> services.network());
    settings.compute(Setting.BRIDGE, (key, none) -> services.bridge());
    if (services.network() != null && !ports.isEmpty()) {
      settings.put(Setting.PUBLISH, ports);
    }
    String files = offer.files().withDisk(null).text();
    return new Blueprint(MachineFolder.newId(), List.of(), files, settings, settings.keySet());
  }

  public static RemoteDisk.Use sharedUse(Blueprint blueprint) {
    return blueprint.get(Setting.DISK_READS).filter(BACKUP_READS::equals).isPresent()
        ? RemoteDisk.Use.SHARED_BACKUP_READS
        : RemoteDisk.Use.SHARED;
  }

  /**
   * The machine without a disk that is outside it.
   *
   * @throws IllegalArgumentException with one line if the settings do not fit together
   */
  public static MachineConfig config(Blueprint blueprint) {
    Optional<DiskConfig> image =
        blueprint
            .get(Setting.DISK)
            .filter(it -> !blueprint.hasSeparateDisks() && blueprint.sharedDisk().isEmpty())
            .map(DiskConfig::parse);
    MachineConfig config =
        MachineConfig.DEFAULT
            .withCpu(MachineConfig.Cpu.of(text(blueprint, Setting.CPU)))
            .withMemoryMiB(blueprint.memoryMiB())
            .withMac(MacAddress.parse(text(blueprint, Setting.MAC)))
            .withBootArguments(bootArguments(blueprint))
            .withSemihosting(blueprint.get(Setting.SEMIHOSTING).isPresent())
            .withHarts(Integer.parseInt(text(blueprint, Setting.HARTS)))
            .withSlots(slots(blueprint))
            .withUuid(blueprint.get(Setting.UUID))
            .withConsole(MachineConfig.Console.of(text(blueprint, Setting.CONSOLE_DEVICE)));
    config = image.map(config::withDisk).orElse(config);
    return blueprint.get(Setting.NO_REBOOT).isPresent() ? config.withoutRestart() : config;
  }

  private static VirtioSlots slots(Blueprint blueprint) {
    for (Setting setting : List.of(Setting.BOOT_ENTRY, Setting.CARD_NAME)) {
      if (blueprint.get(setting).isPresent() && !blueprint.bootsDisk()) {
        throw new IllegalArgumentException(setting.option() + " needs a disk as the guest");
      }
    }
    VirtioSlots slots = VirtioSlots.parse(text(blueprint, Setting.VIRTIO));
    return blueprint.get(Setting.CARD_NAME).map(CardName::new).map(slots::onPci).orElse(slots);
  }

  /** The kernel argument that tells the loader of a disk which entry to start. */
  public static String entryArgument(String entry) {
    return "vmft.entry=" + entry;
  }

  /**
   * Why this host cannot run the machine's architecture.
   *
   * @param obstacles as {@link Engine#obstacleTo}
   */
  public static Optional<Obstacle> processorObstacle(
      Blueprint blueprint, Function<Architecture, Optional<String>> obstacles) {
    return obstacles
        .apply(blueprint.architecture())
        .map(why -> new Obstacle(Obstacle.Kind.PROCESSOR, why));
  }

  private static String text(Blueprint blueprint, Setting setting) {
    return blueprint.get(setting).orElse("");
  }

  /** The guests of {@code vmft image} read their address and their volume from these. */
  private static String bootArguments(Blueprint blueprint) {
    return Stream.of(
            blueprint.get(Setting.APPEND).filter(it -> !it.isEmpty()),
            blueprint.get(Setting.BOOT_ENTRY).map(Blueprints::entryArgument),
            blueprint.lan().map(Lan::kernelArguments).or(() -> dhcpArguments(blueprint)),
            blueprint.volume().filter(it -> !it.isRoot()).map(it -> "vmft.volume=" + it.path()),
            blueprint
                .sharedDisk()
                .filter(it ->
                    blueprint.hasServices()
                        && !text(blueprint, Setting.APPEND).contains("vmft.volume="))
                .map(it -> "vmft.volume=" + VolumeSetting.ONLY_SIZE))
        .flatMap(Optional::stream)
        .collect(Collectors.joining(" "));
  }

  private static Optional<String> dhcpArguments(Blueprint blueprint) {
    return Stream.of(Setting.ADDRESS, Setting.GATEWAY, Setting.DNS)
        .flatMap(key -> blueprint.get(key).map(it -> "vmft." + word(key) + "=" + it).stream())
        .reduce((one, other) -> one + " " + other);
  }

  /**
   * The machine as it is about to be switched on.
   *
   * @param outside its disk, if that is outside it
   */
  public static MachineOffer offer(
      Blueprint blueprint, MachineId id, Optional<RemoteDisk> outside) {
    MachineConfig config = config(blueprint);
    GuestFiles files = GuestFiles.parse(blueprint.files());
    MachineIdentity identity =
        new MachineIdentity(
            new Term(id, 1),
            text(blueprint, Setting.GUEST),
            outside.map(config::withDisk).orElse(config).canonicalText(),
            text(blueprint, Setting.ENGINE) + " ",
            ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now()));
    return new MachineOffer(
        identity,
        files.withDisk(config.disk().isPresent() ? IMAGE : null).text(),
        Services.NONE,
        "");
  }

  public static List<GuestFile> guestFiles(Blueprint blueprint) {
    return offer(blueprint, MachineId.of("any"), Optional.empty()).contents();
  }

  /**
   * @param disk where other hosts find the replica's disk; null if it has none
   */
  public static Services services(Blueprint blueprint, String disk) {
    return new Services(
        disk,
        blueprint.get(Setting.SWITCH).orElse(null),
        blueprint.get(Setting.BRIDGE).orElse(null),
        blueprint.usesGateways());
  }

  /** Machines can share a network, so each has its own address, of the kind for local use. */
  public static MacAddress macOf(MachineId machine) {
    byte[] hash = new byte[Long.BYTES];
    System.arraycopy(machine.keyFor(Reader.SWITCH), 0, hash, 3, 5);
    hash[2] = 0x02;
    return new MacAddress(ByteBuffer.wrap(hash).getLong());
  }
}
