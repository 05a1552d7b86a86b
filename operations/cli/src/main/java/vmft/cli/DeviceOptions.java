package vmft.cli;

import com.sun.management.OperatingSystemMXBean;
import java.io.PrintWriter;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;
import vmft.channel.HostAndPort;
import vmft.core.Failure;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.device.disk.DiskImage;
import vmft.device.disk.ImageDisk;
import vmft.device.disk.ImageDisk.Mode;
import vmft.device.disk.RemoteDisk;
import vmft.disk.FileDiskLink;
import vmft.host.files.Blueprints;
import vmft.host.records.Setting;
import vmft.image.DiskFile;
import vmft.machine.MachineConfig;
import vmft.machine.MachineConfig.Console;
import vmft.machine.VirtioSlots;
import vmft.nbd.NbdUri;
import vmft.nbd.store.FileStore;
import vmft.run.DiskAttachment;
import vmft.run.DiskConnection;
import vmft.run.Disks;
import vmft.run.MachineOffer;
import vmft.run.RemoteDiskArgument;
import vmft.setup.Guests;
import vmft.tls.TlsSettings;

/** Options for the machine's optional devices. */
final class DeviceOptions {
  private static final String IMAGE_SYNTAX = "FILE,mode=rw|cow|ro[,limit=MIB]";

  /** The live replica of a machine answers at once or never. */
  private static final Duration PATIENCE = TimeLimit.ofSeconds(5);

  /** Ends the name of an image file that the guest changes. */
  private static final String CHANGES_FILE = ",mode=rw";

  @Mixin private TlsOptions tls;

  @Option(
      names = "--disk",
      paramLabel = IMAGE_SYNTAX + " or " + RemoteDiskArgument.SYNTAX,
      description =
          "Add a disk. FILE is a raw image. With mode=rw the guest changes the file, which works"
              + " only for a machine without a backup. With mode=cow its writes stay in memory, up"
              + " to a limit in MiB (default "
              + ImageDisk.DEFAULT_LIMIT_MIB
              + "), and are dropped at power-off. mode=ro forbids writing."
              + " An NBD export is shared by both replicas;"
              + " with mode=separate, each replica names its own, and from=... copies the"
              + " differences from another export first. A backup that joins a running machine"
              + " copies them from the live replica's disk. See docs/reference/DISK.md.")
  private String disk;

  @Option(
      names = "--disk-reads",
      paramLabel = "log|backup",
      defaultValue = "log",
      description =
          "How the backup of a shared disk gets the data that the guest reads: from the log, or"
              + " from the disk itself, which saves bandwidth but delays writes (default log). Use"
              + " the same value on both hosts.")
  private String diskReads;

  @Option(
      names = "--console-device",
      paramLabel = "uart|virtio",
      defaultValue = "uart",
      description = "Guest device that receives console input (default uart).")
  private String console;

  @Option(
      names = "--virtio",
      paramLabel = VirtioSlots.SYNTAX,
      description =
          "The virtio devices in the order of their addresses: disk, net, rng,"
              + " console, balloon, or none for an empty slot (default disk,net,rng,console, and balloon for the guests of vmft image). With legacy,"
              + " they speak the protocol from before virtio 1.0. With pci=CARD, as in pci=ens3,disk,net, an amd64 machine has them on a PCI bus.")
  private String virtio;

  @Spec(Spec.Target.MIXEE)
  private CommandSpec spec;

  private DiskFile opened;
  private DiskAttachment attached = DiskAttachment.NONE;
  private RemoteDisk remote;

  /** Attaches the disk that the guest comes with, or null, unless an option names another one. */
  DeviceOptions orDisk(Path image) {
    return disk == null && image != null ? withDisk(image + CHANGES_FILE) : this;
  }

  /** Returns these devices with another value of {@code --disk}. */
  DeviceOptions withDisk(String argument) {
    DeviceOptions next = new DeviceOptions();
    next.tls = tls;
    next.disk = argument;
    next.diskReads = diskReads;
    next.console = console;
    next.virtio = virtio;
    next.spec = spec;
    return next;
  }

  /** Returns these devices with disks that are open already. */
  DeviceOptions withDisks(SeveralDisks disks) {
    DeviceOptions next = withDisk(CHANGES_FILE);
    next.remote = next.attach(disks);
    return next;
  }

  /** See {@link TlsOptions#useHostsIn}. */
  void useHostsIn(Path folder) {
    tls.useHostsIn(folder);
  }

  private List<String> furtherDisks() {
    return spec.commandLine()
        .getParseResult()
        .matchedOptionValue(FurtherDisksOption.NAME, List.of());
  }

  /** Further disks may need all slots. */
  boolean hasSpareSlot() {
    return furtherDisks().isEmpty();
  }

  /** Adds the devices to a configuration. */
  MachineConfig addTo(MachineConfig config, boolean withOutsideDisk) {
    try {
      if (disk == null && !furtherDisks().isEmpty() && withOutsideDisk) {
        throw new IllegalArgumentException("--add-disk needs a first disk; name that with --disk");
      }
      MachineConfig placed =
          config.withSlots(
              virtio == null
                  ? config.slots().withMoreDisks(furtherDisks().size())
                  : chosenSlots(config.slots()));
      MachineConfig withConsole = placed.withConsole(Console.of(console));
      return disk == null || (isRemote() && !withOutsideDisk)
          ? withConsole
          : withConsole.withDisk(isRemote() ? remoteDisk() : imageDisk());
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  /** A guest that needs PCI keeps it. */
  private VirtioSlots chosenSlots(VirtioSlots usual) {
    VirtioSlots chosen = VirtioSlots.parse(virtio);
    return chosen.pci().or(usual::pci).map(chosen::onPci).orElse(chosen);
  }

  /** The server of the disk; empty if it has none. */
  Optional<RemoteDiskArgument> server() {
    try {
      return Optional.ofNullable(disk).filter(NbdUri::looksLikeOne).map(RemoteDiskArgument::parse);
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  /** The settings for a disk on a server; empty without one. */
  Map<Setting, String> outsideDisk() {
    if (isRemote() && server().isEmpty()) {
      throw VmftException.badInput(
          "--disk with mode=rw works only without a backup; give each replica a copy: --volume PATH:SIZE --volume-from FILE");
    }
    try {
      return server()
          .map(it -> Blueprints.settings(it.uri(), use(it), it.writable()))
          .orElse(Map.of());
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  private ImageDisk imageDisk() {
    Mode mode = null;
    Integer limit = null;
    List<String> parts = parts();
    for (String part : parts.subList(1, parts.size())) {
      if (part.startsWith("mode=")) {
        mode = Mode.of(part.substring("mode=".length()));
      } else if (part.matches("limit=\\d{1,6}")) {
        limit = Integer.valueOf(part.substring("limit=".length()));
      } else {
        throw new IllegalArgumentException(
            "--disk: expected " + IMAGE_SYNTAX + ", found '" + part + "'");
      }
    }
    if (mode == null) {
      throw lacksMode(parts.getFirst());
    }
    int usual = mode == Mode.READ_ONLY ? 0 : ImageDisk.DEFAULT_LIMIT_MIB;
    requireMemory(limit == null ? usual : limit);
    DiskFile file = file();
    return new ImageDisk(mode, file.bytes(), limit == null ? usual : limit, file.sha256());
  }

  /** No mode is the default: one would drop the guest's writes, and another change the file. */
  static VmftException lacksMode(String file) {
    return VmftException.badInput(
        "disk %s: expected a mode after the name. Add ,mode=rw to keep the guest's writes in the file, ,mode=cow to drop them at power-off, or ,mode=ro to forbid them. A machine with a backup keeps them with --volume PATH:SIZE --volume-from FILE",
        file);
  }

  /** The guest may write up to the limit, and both replicas must be able to keep it. */
  private static void requireMemory(int limitMiB) {
    var host = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    long hostMiB = host.getTotalMemorySize() >> 20;
    if (limitMiB > hostMiB) {
      throw new IllegalArgumentException(
          String.format(
              "--disk: limit=%d is more than this host's memory of %d MiB; choose a smaller one, the"
                  + " same on both replicas",
              limitMiB, hostMiB));
    }
  }

  /** Whether the disk is outside the machine. */
  private boolean isRemote() {
    return disk != null
        && (NbdUri.looksLikeOne(disk) || disk.endsWith(CHANGES_FILE) || !furtherDisks().isEmpty());
  }

  private RemoteDisk remoteDisk() {
    if (remote == null) { // only once, because it computes the disk's digest
      remote =
          !furtherDisks().isEmpty()
              ? severalFiles()
              : disk.endsWith(CHANGES_FILE) ? changingFile() : connect();
    }
    return remote;
  }

  private RemoteDisk severalFiles() {
    return attach(
        SeveralDisks.open(Stream.concat(Stream.of(disk), furtherDisks().stream()).toList()));
  }

  private RemoteDisk attach(SeveralDisks files) {
    attached = new DiskAttachment.ChangingFile(new FileDiskLink(files.store()));
    return files.config();
  }

  private RemoteDisk changingFile() {
    Path path = Path.of(disk.substring(0, disk.length() - CHANGES_FILE.length()));
    FileStore store = Disks.open(() -> FileStore.open(path, false));
    attached = new DiskAttachment.ChangingFile(new FileDiskLink(store));
    String name = path.getFileName().toString().replaceAll("\\s", "-");
    return new RemoteDisk(RemoteDisk.Use.SHARED, store.bytes(), true, name);
  }

  private RemoteDisk connect() {
    RemoteDiskArgument argument = RemoteDiskArgument.parse(disk);
    RemoteDisk.Use use = use(argument);
    HostAndPort live = spec.commandLine().getParseResult().matchedOptionValue("--join", null);
    if (live != null && use == RemoteDisk.Use.SEPARATE) {
      return join(live, argument);
    }
    DiskConnection connection = connect(argument);
    attached = connection;
    return connection.kind(use, argument.writable());
  }

  /**
   * Connects to this host's separate disk for a machine that runs already.
   *
   * @param live replica that runs it
   * @return the machine's disk, which keeps the identity that it started with
   */
  private RemoteDisk join(HostAndPort live, RemoteDiskArgument own) {
    MachineOffer offer = Disks.open(() -> MachineOffer.ask(live, tls.settings(), PATIENCE));
    RemoteDisk expected =
        offer
            .separateDisk()
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "--disk: the machine at %s has no separate disks; leave out mode=separate"
                        .formatted(live)));
    attached = offer.copyOfDisk(live, own, tls.settings());
    return expected;
  }

  private RemoteDisk.Use use(RemoteDiskArgument argument) {
    if (argument.mode() == RemoteDiskArgument.Mode.SEPARATE) {
      return RemoteDisk.Use.SEPARATE;
    }
    return switch (diskReads) {
      case "log" -> RemoteDisk.Use.SHARED;
      case "backup" -> RemoteDisk.Use.SHARED_BACKUP_READS;
      default ->
          throw new IllegalArgumentException(
              "--disk-reads: expected log or backup, found '" + diskReads + "'");
    };
  }

  private DiskConnection connect(RemoteDiskArgument argument) {
    if (argument.mode() != RemoteDiskArgument.Mode.SEPARATE) {
      if (spec.name().equals("primary")) {
        DiskConnection.requireSafeToShare(argument, tls.settings());
      }
      return DiskConnection.toShared(argument.uri(), tls.settings());
    }
    DiskConnection own = DiskConnection.toSeparate(argument.uri(), tls.settings());
    argument.levelWith().ifPresent(from -> level(own, argument.uri(), from));
    return own;
  }

  private void level(DiskConnection own, NbdUri uri, NbdUri from) {
    PrintWriter screen = spec.commandLine().getErr();
    DiskConnection.Copied copied;
    try (DiskProgress progress = DiskProgress.on(screen)) {
      copied = own.levelWith(from, progress);
    }
    screen.printf(
        "vmft: disk %s now equals %s; %s of %s were copied%n",
        uri, from, DiskProgress.size(copied.bytes()), DiskProgress.size(copied.of()));
  }

  TlsOptions tlsOptions() {
    return tls;
  }

  TlsSettings tls() {
    return tls.settings();
  }

  /** The disk outside the machine, after {@link #addTo}. The caller must close it. */
  DiskAttachment attachment() {
    return attached;
  }

  private List<String> parts() {
    return Arrays.asList(disk.split(",", -1));
  }

  private DiskFile file() {
    if (opened == null) {
      opened = Guests.openDisk(diskPath());
    }
    return opened;
  }

  /** The image file; null if there is none. */
  Path diskPath() {
    return disk == null || isRemote() ? null : Path.of(parts().get(0));
  }

  /** The content of the image file; null if there is none. */
  DiskImage diskImage() {
    return disk == null || isRemote() ? null : file();
  }
}
