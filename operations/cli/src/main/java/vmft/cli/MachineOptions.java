package vmft.cli;

import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.cli.disk.ForeignMachine;
import vmft.cli.disk.VmDescription;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.Term;
import vmft.core.VmftException;
import vmft.device.disk.Drives;
import vmft.host.records.Setting;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.log.MachineIdentity;
import vmft.machine.Architecture;
import vmft.machine.Board;
import vmft.machine.CardName;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.machine.MachineConfig.Cpu;
import vmft.machine.VirtioSlots;
import vmft.net.GatewayPort;
import vmft.net.address.Lan;
import vmft.packet.MacAddress;
import vmft.run.DiskAttachment;
import vmft.run.RemoteDiskArgument;
import vmft.setup.Engine;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;
import vmft.tls.TlsSettings;
import vmft.trace.TraceException;

/**
 * The machine and its guest. Option names follow QEMU's. What a command learns later goes into a
 * copy, so that the order of its steps does not matter.
 */
public final class MachineOptions {

  private static final GuestFolder NO_FOLDER = new GuestFolder(GuestFiles.NONE, null, null);

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "GUEST",
      description =
          "A guest such as hello, kv or linux-redis-server; a folder with a guest.properties; a kernel (Linux Image, ELF or flat binary); or a virtual machine. With --package, --container or --file, a new name.")
  private String guest;

  @Mixin private FileOptions fileOptions;

  @Option(
      names = {"--append", "-append"},
      paramLabel = "TEXT",
      description = "Boot arguments for the guest. Options override guest.properties.")
  private String append;

  @Option(
      names = {"--memory", "-m"},
      paramLabel = "SIZE",
      converter = MemorySizeConverter.class,
      description =
          "Size of RAM in MiB, or with a unit as in 1G (default: what the guest asks for, else "
              + MachineConfig.DEFAULT_MEMORY_MIB
              + ").")
  private Integer memory;

  @Option(
      names = {"--smp", "-smp"},
      paramLabel = "N",
      description =
          "Number of virtual CPUs, up to "
              + MachineConfig.MAX_HARTS
              + " (default ${DEFAULT-VALUE}). They take turns, so more of them are not faster.")
  private int harts = 1;

  @Option(
      names = "--mac",
      paramLabel = "ADDRESS",
      description = "MAC address of the network card (default 52:54:00:12:34:56).")
  private String mac;

  @Option(
      names = "--engine",
      paramLabel = "jit|interpreter|unicorn",
      description =
          "CPU engine: jit, which needs an x86-64 processor; the slow interpreter, which runs riscv64 on any processor; or unicorn, for riscv64 (default: jit where it runs, else interpreter). VMFT_WINDOWS=off keeps jit away from the host's MMU.")
  private Engine engine = Engine.DEFAULT;

  @Option(
      names = "--arch",
      paramLabel = "riscv64|amd64",
      description =
          "Architecture of the machine: with amd64, kv means kv-amd64 (default: that of the guest's kernel; for a new service, $VMFT_ARCH, or amd64 if it can be).")
  private Architecture wanted;

  @Option(
      names = "--cpu",
      paramLabel = "full|crypto|rv64gc",
      description =
          "Instruction set of riscv64: rv64gc, which every engine has; full, which is faster but unknown to unicorn;"
              + " or crypto, which adds AES and GCM for TLS (default: full; on unicorn, rv64gc). amd64 has only x86-64-v3.")
  private String cpu;

  @Option(
      names = "--no-reboot",
      description = "Switch the machine off when the guest reboots, also after a panic.")
  private boolean noReboot;

  @Option(
      names = "--semihosting",
      description =
          "Let the guest print text and exit with a code through semihosting. It gets no file of the host.")
  private boolean semihosting;

  @Mixin private DeviceOptions devices;

  @Mixin private LoaderOptions loaderOptions;

  private GuestFolder folder;

  /** The disk that is the guest, or null unless such a disk has been inspected. */
  private DiskGuest diskGuest;

  /** The name of a disk's machine, once the guest is the loader or none; else null. */
  private String diskName;

  private GuestImage loaded;
  private MachineConfig inside;

  /** See {@link #withUnbuilt}. */
  private Optional<ServiceGuest> unbuilt = Optional.empty();

  /** Returns a copy without what has been read from the guest's files. */
  private MachineOptions copy() {
    MachineOptions copy = new MachineOptions();
    copy.guest = guest;
    copy.fileOptions = fileOptions;
    copy.append = append;
    copy.memory = memory;
    copy.harts = harts;
    copy.mac = mac;
    copy.engine = engine;
    copy.wanted = wanted;
    copy.cpu = cpu;
    copy.noReboot = noReboot;
    copy.semihosting = semihosting;
    copy.devices = devices;
    copy.loaderOptions = loaderOptions;
    copy.diskGuest = diskGuest;
    copy.diskName = diskName;
    copy.unbuilt = unbuilt;
    return copy;
  }

  /** Name or file of the guest; null if options name its files. */
  public String guest() {
    if (guest == null
        || wanted == null
        || GuestFolder.isOne(Path.of(guest))
        || Files.isRegularFile(Path.of(guest))) {
      return guest;
    }
    String version = Guests.nameFor(guest, wanted);
    return Files.exists(Guests.resolve(version)) ? version : guest;
  }

  /** What --arch asks for. */
  public Optional<Architecture> wanted() {
    return Optional.ofNullable(wanted);
  }

  /** The guest has just been built. Its folder has the name that was typed. */
  MachineOptions withGuest(Path built) {
    MachineOptions next = copy();
    next.guest = built.toString();
    next.unbuilt = Optional.empty();
    return next;
  }

  /** The name that was typed means no guest, but a machine that may get these services. */
  MachineOptions withUnbuilt(ServiceGuest services) {
    MachineOptions next = copy();
    next.unbuilt = Optional.of(services);
    return next;
  }

  /** The guest's file, if it is a disk or a description that has not been inspected yet. */
  Optional<Path> foreignMachine() {
    return Optional.ofNullable(guest).map(Path::of).filter(ForeignMachine::isOne);
  }

  /** Refuses wrong options before a disk is copied, which may take long. */
  void checkForDisk() {
    if (wanted == Architecture.RISCV64) {
      throw VmftException.badInput("a disk as the guest needs amd64; leave --arch out");
    }
    var _ = loaderOptions.settings();
  }

  /** The typed disk has been inspected. The loader is the guest from now on. */
  MachineOptions withDisk(DiskGuest found, boolean hasTypedHarts) {
    MachineOptions next = withGuest(found.loader());
    VmDescription described = found.source().description();
    next.diskName = guestName();
    next.diskGuest = found;
    next.memory = memory == null ? described.memoryMiB().orElse(null) : memory;
    next.harts =
        hasTypedHarts ? harts : Math.min(described.processors().orElse(1), MachineConfig.MAX_HARTS);
    next.append = next.bootArguments() + found.source().loaderArguments();
    return found.mac().map(next::orMac).orElse(next);
  }

  /** The typed disk means only the machine that has been made of it. */
  MachineOptions withMachineOfDisk() {
    MachineOptions next = copy();
    next.diskName = guestName();
    next.guest = null;
    next.wanted = wanted == Architecture.AMD64 ? null : wanted;
    return next;
  }

  Optional<DiskGuest> diskGuest() {
    return Optional.ofNullable(diskGuest);
  }

  int harts() {
    return harts;
  }

  /** The copy of a disk that is the guest. */
  Optional<Path> copiedDisk() {
    return diskGuest().map(DiskGuest::image);
  }

  LoaderOptions loaderOptions() {
    return loaderOptions;
  }

  /** The name of the network card, for a guest with PCI. */
  CardName card() {
    return loaderOptions
        .card()
        .or(() -> diskGuest().flatMap(DiskGuest::card))
        .orElse(CardName.USUAL);
  }

  /** Returns what the guest says about its services, or empty unless it has some. */
  Optional<ServiceGuest> services() {
    Optional<ServiceGuest> found =
        unbuilt.or(
            () -> Optional.ofNullable(guest()).map(Guests::resolve).flatMap(ServiceGuest::in));
    found.ifPresent(it -> ServiceGuest.requireMemory(memory));
    return found;
  }

  MachineOptions withBootArguments(String more) {
    MachineOptions next = copy();
    next.append = bootArguments() + " " + more;
    return next;
  }

  MachineOptions withDevices(DeviceOptions others) {
    MachineOptions next = copy();
    next.devices = others;
    return next;
  }

  DeviceOptions devices() {
    return devices;
  }

  /** Whether an option describes the machine, which keeps it for life. */
  static boolean isSetting(OptionSpec option) {
    return belongsTo(MachineOptions.class, option)
        || belongsTo(DeviceOptions.class, option)
        || belongsTo(LoaderOptions.class, option)
        || belongsTo(FurtherDisksOption.class, option);
  }

  /** Whether an option names a file of the guest, or how to start it. */
  static boolean isFile(OptionSpec option) {
    return belongsTo(FileOptions.class, option);
  }

  static boolean belongsTo(Class<?> options, OptionSpec option) {
    return option.userObject() instanceof Field field && field.getDeclaringClass() == options;
  }

  /** The guest's files. A folder's own files give way to those that options name. */
  public GuestFiles files() {
    GuestFiles named = fileOptions.files().withDisk(copiedDisk().orElse(null));
    if (foreignMachine().isPresent()) {
      throw VmftException.badInput(
          Program.named(
              "%s is a disk or a description, which only ./vmft up and ./vmft run boot; or name its kernel with --kernel"),
          guest);
    }
    if (guest != null && !GuestFolder.isOne(Guests.resolve(guest()))) {
      if (named.kernel() != null) {
        throw VmftException.badInput(
            "two kernels given, %s and --kernel %s; leave one out", guest, named.kernel());
      }
      named =
          GuestFiles.of(Guests.existing(guest(), wanted().orElse(Architecture.RISCV64)))
              .overriddenBy(named);
    } else {
      requireFittingKernel(folder().files(), named);
      named = folder().files().overriddenBy(named);
    }
    requireUsable(named);
    return named;
  }

  /** Linux would panic, because it cannot start the guest's first process. */
  private void requireFittingKernel(GuestFiles own, GuestFiles named) {
    if (own.initrd() != null
        && named.initrd() == null
        && Stream.of(own, named).allMatch(it -> it.kernel() != null && Files.exists(it.kernel()))
        && Guests.architectureOf(named) != Guests.architectureOf(own)) {
      throw VmftException.badInput(
          "--kernel %s is for %s, and the programs of %s are for %s; choose a kernel for those",
          named.kernel(), Guests.architectureOf(named), guest, Guests.architectureOf(own));
    }
  }

  /** Takes this guest, unless the options name any. */
  public MachineOptions orGuest(String name) {
    return guest == null && fileOptions.files().equals(GuestFiles.NONE)
        ? withGuest(Path.of(name))
        : this;
  }

  /** Whether the options name a guest that exists on this host. */
  boolean hasGuest() {
    return guest == null
        ? fileOptions.files().isStartable()
        : unbuilt.isEmpty() && Files.exists(Guests.resolve(guest()));
  }

  private void requireUsable(GuestFiles files) {
    if (!files.isStartable()) {
      throw files.initrd() == null
          ? VmftException.badInput("no guest given; name one, such as hello, or use --kernel FILE")
          : VmftException.badInput("--initrd needs a kernel; add --kernel FILE");
    }
    boolean hasArguments = !bootArguments().isEmpty();
    if (files.deviceTree() != null && (hasArguments || files.initrd() != null)) {
      throw VmftException.badInput(
          "%s cannot be combined with --dtb, because the kernel learns about it only from the"
              + " machine's own device tree; leave --dtb out",
          hasArguments ? "--append" : "--initrd");
    }
  }

  private GuestFolder folder() {
    if (folder == null) {
      Path path = guest == null || unbuilt.isPresent() ? null : Guests.resolve(guest());
      folder = path != null && GuestFolder.isOne(path) ? GuestFolder.read(path) : NO_FOLDER;
    }
    return folder;
  }

  private String bootArguments() {
    return firstOf(append, folder().append(), "");
  }

  private static <T> T firstOf(T option, T fromFolder, T otherwise) {
    return Objects.requireNonNullElse(option, Objects.requireNonNullElse(fromFolder, otherwise));
  }

  /** Gives the network card this address unless an option names one. */
  MachineOptions orMac(MacAddress address) {
    MachineOptions next = copy();
    next.mac = mac == null ? address.toString() : mac;
    return next;
  }

  public MachineConfig config() {
    devices = devices.orDisk(copiedDisk().orElse(folder().files().disk()));
    return config(true);
  }

  /** Does not touch a disk on a server, nor the one that a guest boots from. */
  MachineConfig configWithoutOutsideDisk() {
    if (inside == null) {
      inside = config(false);
      loaded = hasGuest() ? Guests.load(files(), inside) : null;
    }
    return inside;
  }

  /** This host's disk, if each replica has its own server. */
  Optional<RemoteDiskArgument> separateDisk() {
    return devices.server().filter(it -> it.mode() == RemoteDiskArgument.Mode.SEPARATE);
  }

  /** Whether the guest says in its guest.properties that it reads a kernel argument. */
  boolean understands(String argument) {
    return folder().files().initrd() != null
        && GuestFolder.understood(Guests.resolve(guest())).contains(argument);
  }

  /** Refuses an option that a Linux guest would ignore, because it was built without it. */
  void requireUnderstood(String argument) {
    if (folder().files().initrd() != null
        && !GuestFolder.understood(Guests.resolve(guest())).contains(argument)) {
      throw VmftException.badInput(
          Program.named(
              "%s would ignore %3$s; build it again with ./vmft image. A guest of your own that reads the kernel argument vmft.%2$s"
                  + " says so in its guest.properties: understands=%2$s"),
          guest(),
          argument,
          argument.equals("address6") ? "an IPv6 --address" : "--" + argument);
    }
  }

  /** The small guests of vmft read no kernel arguments, and always have the same address. */
  void requireReachableAt(Lan lan) {
    String fixed = GatewayPort.GUEST.toString();
    if (hasGuest()
        && namesOnlyItsGuest()
        && !GuestFolder.isOne(Guests.resolve(guest()))
        && !lan.addresses().stream().allMatch(it -> it.toString().equals(fixed))) {
      throw VmftException.badInput(
          "--address: %s always has the address %s; use --publish, or a Linux guest", guest, fixed);
    }
  }

  /** Whether the command names a guest of vmft's, and no file. That word also names a machine. */
  boolean namesOnlyItsGuest() {
    return guest != null
        && fileOptions.files().equals(GuestFiles.NONE)
        && !Guests.resolve(guest()).equals(Path.of(guest()));
  }

  private MachineConfig config(boolean withOutsideDisk) {
    try {
      if (memory != null && fileOptions.files().initrd() == null) {
        folder().requireRoomForInitrd(memory, bootArguments());
      }
      MachineConfig config =
          MachineConfig.DEFAULT
              .withCpu(cpu())
              .withMemoryMiB(
                  firstOf(memory, folder().memoryMiB(), MachineConfig.DEFAULT_MEMORY_MIB))
              .withMac(mac == null ? MachineConfig.DEFAULT_MAC : MacAddress.parse(mac))
              .withBootArguments(
                  bootArguments() + (withOutsideDisk ? loaderOptions.arguments() : ""))
              .withHarts(harts)
              .withSlots(slots())
              .withUuid(diskGuest().flatMap(it -> it.source().uuid()))
              .withSemihosting(semihosting);
      return devices.addTo(noReboot ? config.withoutRestart() : config, withOutsideDisk);
    } catch (IllegalArgumentException e) {
      throw new VmftException(Failure.BAD_INPUT, e.getMessage(), e);
    }
  }

  private VirtioSlots slots() {
    VirtioSlots slots = reportsFreeMemory() ? VirtioSlots.WITH_BALLOON : VirtioSlots.DEFAULT;
    if (loaderOptions.needImport() && diskName == null) {
      throw VmftException.badInput(
          "--disk-file, --cloud-init, --ssh-key and --boot-anyway need a disk or a description as the guest");
    }
    if (understands("pci")) {
      Drives drives = diskGuest().map(DiskGuest::drives).orElse(Drives.NONE);
      return drives.all().isEmpty() ? slots.onPci(card()) : slots.onPci(card()).forDrives(drives);
    }
    for (Setting setting : loaderOptions.settings().keySet()) {
      if (hasGuest()) {
        throw VmftException.badInput("%s needs a disk as the guest", setting.option());
      }
    }
    return slots;
  }

  private Cpu cpu() {
    if (cpu == null
        && !hasGuest()
        && memory != null
        && memory > Architecture.RISCV64.maxMemoryMiB) {
      return Cpu.X86_64_V3; // the options are for a machine that exists, which checks them again
    }
    Cpu chosen = cpu == null ? engine.cpu(architecture()) : Cpu.of(cpu);
    if (chosen.architecture() != architecture() && (hasGuest() || wanted != null)) {
      throw VmftException.badInput(
          "--cpu %s is for %s, and this machine is %s; leave --cpu out",
          cpu, chosen.architecture(), architecture());
    }
    return chosen;
  }

  Architecture architecture() {
    if (!hasGuest()) {
      if (wanted != null && guest != null && unbuilt.isEmpty()) {
        var _ =
            Guests.existing(guest, wanted); // the name of a machine would leave --arch unchecked
      }
      return Objects.requireNonNullElse(wanted, Architecture.RISCV64);
    }
    GuestFiles files = files();
    Architecture found = Guests.architectureOf(files);
    if (wanted == Architecture.AMD64 && guest == null && files.kernel() != null) {
      return wanted; // its loader says what the file is instead
    }
    // A missing kernel gets its own error.
    if (wanted != null
        && wanted != found
        && (files.kernel() == null || Files.exists(files.kernel()))) {
      throw VmftException.badInput(
          Program.named(
              "--arch %s: %s is no guest for %1$s; leave --arch out, or build a Linux with ./vmft image linux --arch %1$s"),
          wanted,
          guest != null ? guest : Objects.requireNonNullElse(files.kernel(), "the firmware"));
    }
    return found;
  }

  /** Refuses another architecture for a command or option that only riscv64 has. */
  public void requireRiscv(String what) {
    if (architecture() != Architecture.RISCV64) {
      throw VmftException.badInput(
          "%s works only with riscv64 guests, and this one is %s", what, architecture());
    }
  }

  private boolean reportsFreeMemory() {
    return devices.hasSpareSlot() && understands("balloon");
  }

  /** The files that options name; null where there is none. */
  GuestFiles namedFiles() {
    return guest == null ? fileOptions.files() : files();
  }

  /** The guest's files with absolute paths, for the header of a trace. */
  public String hint() {
    return files().withDisk(devices.diskPath()).map(Path::toAbsolutePath).text();
  }

  public Machine machine() {
    return engine.machine(config(), image(), devices.diskImage());
  }

  /** Writes the device tree of the machine, which needs no guest for that. */
  void writeDeviceTree(Path file) {
    requireRiscv("--dump-dtb");
    boolean hasGuest = guest != null || fileOptions.files().isStartable();
    GuestImage image = hasGuest ? image() : GuestImage.EMPTY;
    try (Machine machine = engine.machine(config(), image, devices.diskImage());
        DiskAttachment disk = disk()) {
      Files.write(file, machine.board().description());
    } catch (IOException e) {
      throw VmftException.badInput(
          "--dump-dtb: cannot write %s: %s", file, TraceException.reason(e));
    }
  }

  public Engine engine() {
    return engine;
  }

  /** Leaves out the extensions that some engines lack. */
  public MachineOptions withCommonInstructions() {
    requireRiscv("a comparison of engines");
    MachineOptions next = copy();
    next.cpu = "rv64gc";
    return next;
  }

  /** Creates a machine with the instruction set that every engine has. */
  public Machine machine(Board.Factory engines) {
    requireRiscv("a comparison of engines");
    return new Machine(config().withCpu(Cpu.RV64GC), image(), devices.diskImage(), engines);
  }

  /** Returns the TLS settings for every connection of the machine. */
  TlsSettings tls() {
    return devices.tls();
  }

  /** The remote disk, once {@link #machine} has been called. The caller closes it. */
  public DiskAttachment disk() {
    return devices.attachment();
  }

  public GuestImage image() {
    if (loaded == null) {
      loaded = Guests.load(files(), config());
    }
    return loaded;
  }

  /**
   * Describes a machine that is about to be switched on. It is a new machine with terms of its own.
   *
   * @param name display name, to which a unique suffix is added; null for the guest's name
   */
  public MachineIdentity identity(String name, Machine machine) {
    return new MachineIdentity(
        new Term(MachineId.create(name == null ? guestName() : name), 1),
        image().sha256(),
        config().canonicalText(),
        machine.engineIdentity(),
        ChronoUnit.NANOS.between(Instant.EPOCH, Instant.now()));
  }

  /** The name of the guest, or its file, for people. */
  public String guestName() {
    if (diskName != null) {
      return diskName;
    }
    Path file =
        guest == null
            ? null
            : foreignMachine()
                .map(ForeignMachine::nameOf)
                .map(Path::of)
                .orElse(Path.of(guest()).getFileName());
    return file == null
        ? "machine"
        : file.toString().replaceFirst("\\.elf$", "").replaceAll("[^\\w.-]", "_");
  }
}
