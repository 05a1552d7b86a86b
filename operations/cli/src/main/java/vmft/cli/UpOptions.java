package vmft.cli;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.commands.Operator;
import vmft.host.decisions.UpRequest;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.records.Blueprint;
import vmft.host.records.BootWish;
import vmft.host.records.DiskSizes;
import vmft.host.records.SearchDomains;
import vmft.host.records.Setting;
import vmft.host.records.TimeSpan;
import vmft.host.records.VolumeSetting;
import vmft.image.GuestFiles;
import vmft.local.LocalMachine;
import vmft.local.LocalVolume;
import vmft.net.PortRange;
import vmft.net.Publication;
import vmft.net.tap.HostNetwork;
import vmft.protocol.Roster;
import vmft.run.Disks;
import vmft.run.MachineOffer.Services;
import vmft.service.ArchitectureChoice;
import vmft.store.SnapshotFile;

/** What {@code vmft up} describes besides the machine itself, and what it may replace. */
final class UpOptions {
  static final String NEW = "--new";
  static final String PUBLISH = "--publish";

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description =
          "Name the machine, so that two machines can have one guest (default: the guest's name).")
  private String name;

  @Option(
      names = {"--detach", "-d"},
      description = "Return when the machine is protected, and leave its replicas to the hosts.")
  private boolean detach;

  @Option(
      names = "--backups",
      paramLabel = "N",
      description =
          "Number of backups, 1 or 2. The default is as before, or 1. With 2 and five hosts, any two may fail. It can change while the machine runs.")
  private Integer backups;

  @Option(
      names = PUBLISH,
      paramLabel = "[HOST:]PORT:GUESTPORT[/udp]",
      converter = PublicationConverter.class,
      description =
          "Forward a port of every host to the guest, or a range as in 8000-8002:80-82. Repeatable. HOST is an address that the hosts"
              + " listen on (default: all; on one computer, 127.0.0.1). A machine without this option has no network, unless"
              + " --address, --bridge or --switch names one.")
  private List<String> typedPorts = List.of();

  @Mixin private HostPortOption hostPorts;

  @Mixin private ReleaseOptions release;
  @Mixin private ArchiveOptions archives;

  @Option(
      names = "--address",
      paramLabel = "IP[/BITS]|dhcp",
      description =
          "Give the machine a free address in the network of the hosts, such as 192.168.1.50."
              + " Its connections then survive the loss of any host. Repeat it for IPv6. dhcp needs --bridge.")
  private List<String> addresses = List.of();

  @Option(
      names = "--gateway",
      paramLabel = "IP",
      description = "With --address, the guest's router (default without a bridge: this host's).")
  private List<String> gateways = List.of();

  @Option(
      names = "--dns",
      paramLabel = "IP",
      description =
          "With --address, the guest's name server. Repeatable (default without a bridge: this host's).")
  private List<String> dns = List.of();

  @Option(
      names = "--volume",
      paramLabel = "PATH:SIZE",
      description =
          "Add a disk that is a file on the host of each replica, such as /data:2G. A small Linux"
              + " guest mounts it at PATH. A disk or a Debian guest becomes the volume; /:8G enlarges that. A machine with services always has one: /volume:4G.")
  private VolumeSetting volume;

  @Option(
      names = "--disk-size",
      paramLabel = "DISK=SIZE",
      description =
          "Enlarge a disk of a machine that has come with a description, as in scsi1=50G. Repeatable.")
  private List<String> diskSizes = List.of();

  @Option(
      names = "--volume-from",
      paramLabel = "FILE",
      description = "Fill the volume from this raw image, such as a backup of '${vmft} disk copy'.")
  private Path content;

  @Option(
      names = "--durable",
      description =
          "Keep the machine on the disks of its hosts, so that it survives a power cut of all of"
              + " them with its memory. Each answer waits for one sync.")
  private boolean durable;

  @Option(
      names = "--no-durable",
      description = "With --new, boot a durable machine without stores.")
  private boolean notDurable;

  @Option(
      names = "--keep",
      paramLabel = "TIME",
      description =
          "With --durable, keep so much of the past for 'replay NAME' and 'snapshot --at' (default "
              + Blueprint.DEFAULT_KEEP
              + ").")
  private TimeSpan keep;

  @Option(
      names = NEW,
      description =
          "Boot the machine if it is off, stopped or lost. It keeps its disk, and every setting that"
              + " no option replaces.")
  private boolean anew;

  @Option(
      names = ArchitectureChoice.CHANGE_OPTION,
      description =
          "Let a machine with services get the architecture of --arch. It keeps its volume, whose"
              + " databases may need a dump and a restore.")
  private boolean changesArchitecture;

  @Option(
      names = "--discard-memory",
      description = "With --new, give up the memory of a saved or durable machine.")
  private boolean discardsMemory;

  @Option(
      names = "--discard-disk",
      paramLabel = "HOST",
      split = ",",
      description =
          "With --new, give up the newest disk on these hosts. The machine boots from this host's"
              + " older copy, or from a new disk if there is none or this host is named.")
  private List<String> discardedDisks = List.of();

  @Option(
      names = "--dry-run",
      description =
          "Only say which services would get new containers, or that the machine would boot.")
  private boolean isDry;

  /**
   * What a command has learnt about a machine that exists.
   *
   * @param hasAddress whether it has one of its own, which the ports of a Compose file leave alone
   * @param volume the default for a guest with services, in the place of its own
   */
  record Known(boolean hasAddress, Optional<VolumeSetting> volume) {
    static final Known NOTHING = new Known(false, Optional.empty());
  }

  /**
   * Checks a publication, and leaves it as text, because the address that it leaves out depends on
   * the hosts.
   */
  static final class PublicationConverter implements ITypeConverter<String> {
    @Override
    public String convert(String text) {
      var _ = new Main.Parser<>(PortRange::expand).convert(text);
      return text;
    }
  }

  /** The clients of a list are on other hosts, so a port without an address is for all of them. */
  private static Publication publication(String text, boolean local) {
    Publication parsed = new Main.Parser<>(Publication::parse).convert(text);
    return local || text.split(":", -1).length >= 3
        ? parsed
        : new Publication(
            Publication.ALL_ADDRESSES, parsed.port(), parsed.guestPort(), parsed.protocol());
  }

  /** A request, and the files that belong to it. */
  record Order(UpRequest request, Operator.Sources sources) {}

  boolean detaches() {
    return detach;
  }

  boolean isDry() {
    return isDry;
  }

  ArchiveOptions archives() {
    return archives;
  }

  ReleaseOptions release() {
    return release;
  }

  /** Whether the options give up the volume, with its releases. */
  boolean discardsVolume() {
    return discardsDisk() || content != null;
  }

  /** Whether the options give up the disk of a machine that exists. */
  boolean discardsDisk() {
    return !discardedDisks.isEmpty();
  }

  /** Whether the options give the machine anything that outlives its replicas. */
  boolean keepsData() {
    return volume != null || durable || content != null;
  }

  /**
   * Checks the options against the volume that an earlier command has left on this computer.
   * Returns its setting, if the services get that.
   */
  Optional<VolumeSetting> volumeOf(LocalMachine machine, Optional<ServiceGuest> services) {
    LocalVolume left = machine.volume();
    if (left.exists() && (content != null || !discardedDisks.isEmpty())) {
      throw VmftException.badInput(
          Program.named(
              "%s has the volume %s. To restore a backup, copy it over that file; to start without it: ./vmft remove %1$s --discard"),
          machine.name(),
          left.image());
    }
    if (volume != null) {
      services.ifPresent(it -> it.check(volume));
      left.check(volume, services.filter(it -> !it.routed()).isPresent());
    }
    return volume == null && left.exists() && services.isPresent()
        ? left.setting()
        : Optional.empty();
  }

  /** Whether the guest has ports to publish, and no option names another way in. */
  boolean takesPortsOf(ServiceGuest guest, Services network) {
    return !guest.ports().isEmpty()
        && typedPorts.isEmpty()
        && addresses.isEmpty()
        && !network.hasNetwork();
  }

  String name(MachineOptions machine) {
    return ListedHosts.requireName(name == null ? machine.guestName() : name);
  }

  /**
   * @param network what options name as switch or bridge
   * @param local whether the hosts are those of one computer, which run every machine detached
   * @param isGiven whether the command has an option
   */
  Order order(
      MachineOptions machine,
      Services network,
      Known known,
      boolean local,
      Predicate<String> isGiven) {
    Optional<ServiceGuest> services = machine.services();
    List<Publication> ports =
        services.map(it -> portsWith(it, network, known)).orElse(typedPorts).stream()
            .flatMap(it -> PortRange.expand(it).stream())
            .map(it -> publication(it, local))
            .toList();
    check(ports, network, isGiven);
    AddressOptions own = AddressOptions.parse(addresses, gateways, dns);

    Map<Setting, String> settings =
        Blueprints.settings(machine.configWithoutOutsideDisk(), machine.engine());
    settings.putAll(machine.devices().outsideDisk());
    settings.putAll(machine.loaderOptions().settings());
    putIfGiven(settings, Setting.VOLUME, volume);
    putIfGiven(
        settings, Setting.DISK_SIZES, diskSizes.isEmpty() ? null : String.join(" ", diskSizes));
    putIfGiven(settings, Setting.SWITCH, network.network());
    putIfGiven(settings, Setting.BRIDGE, network.bridge());
    settings.putAll(own.settings(!local && !network.hasNetwork()));
    putIfGiven(settings, Setting.DURABLE, durable ? Setting.YES : null);
    putIfGiven(settings, Setting.KEEP, keep);
    putIfGiven(settings, Setting.KEEP_DEAD, isGiven.test(DeathOption.NAME) ? Setting.YES : null);
    if (!ports.isEmpty()) {
      settings.put(
          Setting.PUBLISH,
          ports.stream().map(Object::toString).distinct().collect(Collectors.joining(" ")));
    }
    Map<Setting, String> given = new TreeMap<>(settings);
    given.keySet().removeIf(setting -> !isGiven.test(setting.option()));
    if (!ports.isEmpty()) {
      given.put(Setting.PUBLISH, settings.get(Setting.PUBLISH));
    }
    if (notDurable) {
      given.put(Setting.DURABLE, Setting.NO);
    }
    if (isGiven.test(Setting.DISK_READS.option()) && !given.containsKey(Setting.DISK_READS)) {
      throw VmftException.badInput("--disk-reads needs a shared disk; name it with --disk");
    }
    Path diskImage = machine.devices().diskPath();
    if (!machine.hasGuest()) {
      return order(
          given, Optional.empty(), GuestFiles.NONE.withDisk(diskImage), content, local, machine);
    }
    GuestFiles files = machine.files();
    Path image = content;
    if (files.disk() != null && !settings.containsKey(Setting.DISK)) {
      image = content == null ? files.disk() : content;
      settings.put(Setting.VOLUME, rootVolume(image).toString());
    } else if (volume != null && volume.isRoot()) {
      throw VmftException.badInput(
          "the guest does not boot from a disk; name a folder, as in --volume /data:2G");
    }
    machine
        .diskGuest()
        .map(it -> it.drives().text())
        .filter(it -> !it.isEmpty())
        .ifPresent(it -> settings.put(Setting.DRIVES, it));
    if (volume != null && !volume.isRoot()) {
      machine.requireUnderstood("volume");
    }
    if (!addresses.isEmpty()) {
      machine.requireUnderstood(own.has(/* ipv6= */ true) ? "address6" : "address");
    }
    settings.put(Setting.GUEST, machine.image().sha256());
    services.ifPresent(it -> {
      settings.put(Setting.SERVICES, it.images());
      if (!settings.containsKey(Setting.DISK)) {
        settings.putIfAbsent(Setting.VOLUME, known.volume().orElse(it.volume()).toString());
      }
    });
    if (name != null
        || isGiven.test("--arch")
        || !machine.namesOnlyItsGuest()
        || services.isPresent()) {
      given.put(Setting.GUEST, settings.get(Setting.GUEST));
    }
    if (settings.containsKey(Setting.LAN)) {
      settings.computeIfPresent(
          Setting.APPEND, (key, typed) -> SearchDomains.add(typed, HostNetwork.searchDomains()));
    }
    if (machine.understands("base") && !isGiven.test(Setting.APPEND.option())) {
      // If this guest of vmft 1.3 boots, it ignores the updates on the volume, even those of an
      // equal guest.
      settings.merge(Setting.APPEND, " vmft.base=" + MachineFolder.newId(), String::concat);
    }
    String names = files.withDisk(null).map(Path::toAbsolutePath).text();
    Set<Setting> chosen = new TreeSet<>(given.keySet());
    chosen.remove(Setting.DISK_SIZES);
    Blueprint guest =
        DiskSizes.apply(
            given, new Blueprint(MachineFolder.newId(), List.of(), names, settings, chosen));
    if (machine.understands("wish")) {
      boolean isDescribed =
          Stream.of("--package", "--copy", "--container", "--file").anyMatch(isGiven);
      guest =
          (isDescribed ? release.built(guest.life()) : BootWish.offered(guest.life())).in(guest);
    }
    return order(given, Optional.of(guest), files.withDisk(diskImage), image, local, machine);
  }

  private Order order(
      Map<Setting, String> given,
      Optional<Blueprint> guest,
      GuestFiles files,
      Path image,
      boolean local,
      MachineOptions machine) {
    return new Order(
        new UpRequest(
                given,
                guest,
                detach || local,
                anew,
                discardsMemory,
                Set.copyOf(discardedDisks),
                content != null || machine.copiedDisk().isPresent())
            .withBackups(backups(local))
            .withHostPorts(hostPorts.given())
            .changingArchitecture(changesArchitecture),
        new Operator.Sources(
            files, image, machine.separateDisk(), machine.copiedDisk().isPresent()));
  }

  /** 0 without the option. */
  private int backups(boolean local) {
    if (backups == null) {
      return 0;
    }
    Ranges.require("--backups", backups, 1, Roster.MAX_BACKUPS);
    if (local && backups > 1) {
      throw VmftException.badInput(
          Program.named(
              "--backups 2 needs a list of hosts, which './vmft host init' begins; to see it on one computer: ./vmft demo --backups 2"));
    }
    return backups;
  }

  /** Checks the options against a guest with services, and returns the ports to publish. */
  private List<String> portsWith(ServiceGuest guest, Services network, Known known) {
    guest.check(volume);
    boolean usesAddress =
        !network.hasNetwork()
            && (!addresses.isEmpty() || (known.hasAddress && typedPorts.isEmpty()));
    if (network.bridge() != null || usesAddress) {
      guest.requireNoPrivatePorts();
    }
    return takesPortsOf(guest, network) && !known.hasAddress ? guest.ports() : typedPorts;
  }

  private VolumeSetting rootVolume(Path image) {
    if (volume == null) {
      return new VolumeSetting(VolumeSetting.ROOT, Disks.open(() -> Files.size(image)));
    }
    if (!volume.isRoot()) {
      throw VmftException.badInput(
          "the guest boots from its only disk; to enlarge that: --volume /:SIZE");
    }
    return volume;
  }

  private static void putIfGiven(Map<Setting, String> settings, Setting setting, Object value) {
    if (value != null) {
      settings.put(setting, value.toString());
    }
  }

  private void check(List<Publication> ports, Services network, Predicate<String> isGiven) {
    long networks = Stream.of(network.network(), network.bridge()).filter(Objects::nonNull).count();
    if (networks + (ports.isEmpty() ? 0 : 1) > 1) {
      throw VmftException.badInput(
          "choose one of --publish, --bridge and --switch; the guest has one network card");
    }
    if (!addresses.isEmpty() && !ports.isEmpty()) {
      throw VmftException.badInput(
          "choose one of --publish and --address; at its own address, clients reach the guest's ports directly");
    }
    if (volume != null && isGiven.test("--disk")) {
      throw VmftException.badInput("choose one of --volume and --disk; the guest has one disk");
    }
    if (notDurable && (durable || keep != null)) {
      throw VmftException.badInput("--no-durable cannot be combined with --durable or --keep");
    }
    Ranges.require("the number of published ports", ports.size(), 0, Blueprint.MAX_PORTS);
    if (!anew && (discardsMemory || !discardedDisks.isEmpty())) {
      throw VmftException.badInput("--discard-memory and --discard-disk need --new");
    }
    if (content != null && !Files.isRegularFile(content)) {
      throw VmftException.badInput("--volume-from: %s is no file", content);
    }
    if (content != null && SnapshotFile.isSnapshot(content)) {
      throw VmftException.badInput(
          "--volume-from: expected a raw image, found a saved machine; its volume would be %s",
          SnapshotFile.volumeOf(content));
    }
  }
}
