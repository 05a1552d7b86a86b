package vmft.library;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import vmft.api.Device;
import vmft.api.MachineBuilder;
import vmft.api.VirtualMachine;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.device.disk.ImageDisk;
import vmft.engine.CpuEngine;
import vmft.image.DiskFile;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.setup.Engine;
import vmft.setup.GuestFolder;
import vmft.setup.Guests;

/** Creates a machine from the files of its guest. */
public final class Builder implements MachineBuilder {
  private static final Instant VIRTUAL_POWER_ON = Instant.parse("2026-01-01T00:00:00Z");

  private CpuEngine.Factory engines;
  private final MachineConfig.Cpu cpu;
  private final Setup setup = new Setup();
  private int harts = 1;

  // Each is null unless the program has set it.
  private String bootArguments;
  private Integer memoryMiB;
  private Integer diskLimitMiB;

  /** Uses the JIT engine, which needs no file outside the jars. */
  public Builder() {
    this(Engine.DEFAULT.factory(), Engine.DEFAULT.cpu());
  }

  /** Only the JIT engine has virtual time: other engines need {@link #realTime}. */
  public Builder(CpuEngine.Factory engines, MachineConfig.Cpu cpu) {
    this.engines = engines;
    this.cpu = cpu;
  }

  @Override
  public MachineBuilder guest(Path guest) {
    setup.guest = requireNonNull(guest, "guest");
    return this;
  }

  @Override
  public MachineBuilder initrd(Path file) {
    setup.initrd = requireNonNull(file, "file");
    return this;
  }

  @Override
  public MachineBuilder disk(Path image) {
    setup.disk = requireNonNull(image, "image");
    return this;
  }

  @Override
  public MachineBuilder device(String compatible, Device device) {
    setup.devices.add(new CustomDevice.Added(compatible, device));
    return this;
  }

  @Override
  public MachineBuilder seed(long seed) {
    setup.seed = seed;
    return this;
  }

  @Override
  public MachineBuilder realTime() {
    setup.realTime = true;
    return this;
  }

  @Override
  public MachineBuilder withoutWindows() {
    engines = Engine.DEFAULT.factoryWithoutWindows();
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
  public MachineBuilder diskLimitMiB(int size) {
    diskLimitMiB = size;
    return this;
  }

  @Override
  public VirtualMachine start() {
    setup.requireOneClock();
    return Failures.translating(() -> start(setup.folder()));
  }

  private VirtualMachine start(GuestFolder folder) {
    GuestFiles files = folder.files();
    DiskFile disk = files.disk() == null ? null : Guests.openDisk(files.disk());
    try {
      MachineConfig config = config(folder, disk);
      requireUsable(files, config);
      GuestImage image = Guests.load(files, config);
      Machine machine = new Machine(config, image, disk, setup.takeDevices(), engines);
      MachineIdentity identity =
          new MachineIdentity(
              new Term(MachineId.create("library"), 1),
              image.sha256(),
              config.canonicalText(),
              machine.engineIdentity(),
              ChronoUnit.NANOS.between(
                  Instant.EPOCH, setup.realTime ? Instant.now() : VIRTUAL_POWER_ON));
      machine.powerOn(identity.powerOnEpochNanos());
      return setup.live(machine, new Origin(identity, files), 0, disk).forProgram();
    } catch (RuntimeException e) {
      Failures.closeAll(disk);
      throw e;
    }
  }

  private MachineConfig config(GuestFolder folder, DiskFile disk) {
    try {
      MachineConfig config =
          MachineConfig.DEFAULT
              .withCpu(cpu)
              .withHarts(harts)
              .withMemoryMiB(
                  firstOf(memoryMiB, folder.memoryMiB(), MachineConfig.DEFAULT_MEMORY_MIB))
              .withBootArguments(firstOf(bootArguments, folder.append(), ""))
              .withDevices(setup.deviceNames());
      int limit = requireNonNullElse(diskLimitMiB, ImageDisk.DEFAULT_LIMIT_MIB);
      return disk == null
          ? config
          : config.withDisk(
              new ImageDisk(ImageDisk.Mode.COPY_ON_WRITE, disk.bytes(), limit, disk.sha256()));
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
          "guest %s: expected a kernel in its guest.properties, found none", setup.guest);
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
          setup.guest);
    }
  }
}
