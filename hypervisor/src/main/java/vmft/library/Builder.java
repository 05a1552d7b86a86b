package vmft.library;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import vmft.api.MachineBuilder;
import vmft.api.VirtualMachine;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.device.disk.ImageDisk;
import vmft.image.DiskFile;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.log.MachineIdentity;
import vmft.machine.Board;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.setup.Engine;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/** Creates a machine from the files of its guest. */
public final class Builder extends Setup<MachineBuilder> implements MachineBuilder {
  private static final Instant VIRTUAL_POWER_ON = Instant.parse("2026-01-01T00:00:00Z");

  private final MachineConfig.Cpu cpu;
  private int harts = 1;
  private boolean discardsDiskWrites;

  // Each is null unless the program has set it.
  private String bootArguments;
  private Integer memoryMiB;
  private Integer diskLimitMiB;

  /** Uses the JIT engine, which needs no file outside the jars. */
  public Builder() {
    this(Engine.DEFAULT.factory(), Engine.DEFAULT.cpu());
  }

  /**
   * Creates a builder for these engines. Only the JIT engine has virtual time, so other engines
   * need {@link #realTime}.
   */
  public Builder(Board.Factory engines, MachineConfig.Cpu cpu) {
    super(engines);
    this.cpu = cpu;
  }

  @Override
  MachineBuilder self() {
    return this;
  }

  @Override
  public MachineBuilder bootArguments(String arguments) {
    bootArguments = requireNonNull(arguments, "arguments");
    return this;
  }

  @Override
  public MachineBuilder memoryMiB(int size) {
    memoryMiB = size;
    return this;
  }

  @Override
  public MachineBuilder harts(int number) {
    harts = number;
    return this;
  }

  @Override
  public MachineBuilder discardDiskWrites() {
    discardsDiskWrites = true;
    return this;
  }

  @Override
  public MachineBuilder diskLimitMiB(int size) {
    diskLimitMiB = size;
    return this;
  }

  @Override
  public VirtualMachine start() {
    requireOneClock();
    return Failures.translating(() -> start(folder()));
  }

  private VirtualMachine start(GuestFolder folder) {
    GuestFiles files = folder.files();
    if (files.disk() != null && !discardsDiskWrites) {
      throw Failures.badInput(
          "disk %s: the library never changes an image. Call discardDiskWrites() to drop the guest's writes at the end; the command vmft keeps them with --disk FILE,mode=rw",
          files.disk());
    }
    DiskFile opened = files.disk() == null ? null : Guests.openDisk(files.disk());
    try {
      MachineConfig config = config(folder, opened);
      requireUsable(files, config);
      GuestImage image = Guests.load(files, config);
      Machine machine = new Machine(config, image, opened, takeDevices(), engines);
      MachineIdentity identity =
          new MachineIdentity(
              new Term(MachineId.create("library"), 1),
              image.sha256(),
              config.canonicalText(),
              machine.engineIdentity(),
              ChronoUnit.NANOS.between(Instant.EPOCH, realTime ? Instant.now() : VIRTUAL_POWER_ON));
      machine.powerOn(identity.powerOnEpochNanos());
      return live(machine, new Origin(identity, files), 0, opened).forProgram();
    } catch (RuntimeException e) {
      Failures.closeAll(opened);
      throw e;
    }
  }

  private MachineConfig config(GuestFolder folder, DiskFile opened) {
    try {
      MachineConfig config =
          MachineConfig.DEFAULT
              .withCpu(
                  Guests.architectureOf(folder.files()) == cpu.architecture()
                      ? cpu
                      : MachineConfig.Cpu.X86_64_V3)
              .withHarts(harts)
              .withMemoryMiB(
                  firstOf(memoryMiB, folder.memoryMiB(), MachineConfig.DEFAULT_MEMORY_MIB))
              .withBootArguments(firstOf(bootArguments, folder.append(), ""))
              .withDevices(deviceNames());
      int limit = requireNonNullElse(diskLimitMiB, ImageDisk.DEFAULT_LIMIT_MIB);
      return opened == null
          ? config
          : config.withDisk(
              new ImageDisk(ImageDisk.Mode.COPY_ON_WRITE, opened.bytes(), limit, opened.sha256()));
    } catch (IllegalArgumentException e) {
      throw Failures.badInput("%s", e.getMessage());
    }
  }

  private static <T> T firstOf(T set, T fromFolder, T otherwise) {
    return requireNonNullElse(set, requireNonNullElse(fromFolder, otherwise));
  }

  private void requireUsable(GuestFiles files, MachineConfig config) {
    if (!files.isStartable()) {
      throw Failures.badInput(
          "guest %s: expected a kernel in its guest.properties, found none", guest);
    }
    if (diskLimitMiB != null && files.disk() == null) {
      throw Failures.badInput("diskLimitMiB needs a disk; add one, or leave it out");
    }
    boolean needsTree =
        !config.bootArguments().isEmpty() || files.initrd() != null || !config.devices().isEmpty();
    if (files.deviceTree() != null && needsTree) {
      throw Failures.badInput(
          "guest %s has its own device tree, so it would not learn about boot arguments, an initrd"
              + " or devices; remove dtb from its guest.properties",
          guest);
    }
  }
}
