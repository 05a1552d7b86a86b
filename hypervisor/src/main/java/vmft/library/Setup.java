package vmft.library;

import static java.util.Objects.requireNonNull;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import vmft.api.Device;
import vmft.image.GuestFiles;
import vmft.machine.Board;
import vmft.machine.Machine;
import vmft.machine.PlatformBus;
import vmft.replay.DigestSchedule;
import vmft.setup.Engine;
import vmft.setup.GuestFolder;
import vmft.store.SnapshotFile;
import vmft.trace.TraceReader;

/**
 * What a new machine and a loaded one both get from the program.
 *
 * @param <B> the interface of the subclass; the public methods here implement it
 */
abstract class Setup<B> {
  /**
   * The schedule of digests. Short runs get one every 250 instructions. Those with memory take
   * about 1 % of a run.
   */
  private static final DigestSchedule DIGESTS =
      DigestSchedule.growingFrom(250).withFullEach(16).withFullDistance(250_000_000);

  private final List<CustomDevice.Added> devices = new ArrayList<>();

  Board.Factory engines;

  // Each is null unless the program has set it.
  Path guest;
  private Path initrd;
  Path disk;
  Long seed;

  boolean realTime;

  Setup(Board.Factory engines) {
    this.engines = engines;
  }

  abstract B self();

  public B guest(Path guest) {
    this.guest = requireNonNull(guest, "guest");
    return self();
  }

  public B initrd(Path file) {
    initrd = requireNonNull(file, "file");
    return self();
  }

  public B disk(Path image) {
    disk = requireNonNull(image, "image");
    return self();
  }

  public B device(String compatible, Device device) {
    devices.add(new CustomDevice.Added(compatible, device));
    return self();
  }

  public B seed(long seed) {
    this.seed = seed;
    return self();
  }

  public B realTime() {
    realTime = true;
    return self();
  }

  public B withoutWindows() {
    engines = Engine.DEFAULT.factoryWithoutWindows();
    return self();
  }

  List<String> deviceNames() {
    return devices.stream().map(CustomDevice.Added::name).toList();
  }

  /** Returns the devices, and marks them as used, because only one machine may get them. */
  List<PlatformBus.Plug> takeDevices() {
    UsedDevices.take(devices);
    return List.copyOf(devices);
  }

  /** The guest's own files and settings, except the files that the program has named. */
  GuestFolder folder() {
    GuestFolder own = new GuestFolder(GuestFiles.of(guest), null, null);
    if (guest != null && GuestFolder.isOne(guest)) {
      own = GuestFolder.read(guest);
    } else if (guest != null && !Files.isRegularFile(guest)) {
      throw Failures.badInput(
          "guest %s: expected a kernel file or a folder with a guest.properties, found %s",
          guest.toAbsolutePath(),
          Files.isDirectory(guest)
              ? "a folder without one"
              : Files.exists(guest) ? "a pipe or a device" : "nothing");
    } else if (guest != null && (SnapshotFile.isSnapshot(guest) || TraceReader.isTrace(guest))) {
      throw Failures.badInput(
          "guest %s: expected a kernel, found a %s; open it with VirtualMachine.from",
          guest, TraceReader.isTrace(guest) ? "trace" : "snapshot");
    }
    if (initrd != null && !Files.isRegularFile(initrd)) {
      throw Failures.badInput(
          "initrd %s: expected a file, found %s",
          initrd.toAbsolutePath(), Files.exists(initrd) ? "a folder or a device" : "nothing");
    }
    GuestFiles named = new GuestFiles(null, initrd, null, null, disk, null);
    return new GuestFolder(
        own.files().overriddenBy(named).map(Path::toAbsolutePath), own.append(), own.memoryMiB());
  }

  void requireOneClock() {
    if (realTime && seed != null) {
      throw Failures.badInput("seed has no effect with realTime; leave one out");
    }
  }

  /**
   * @param ticks guest time at which the machine stands
   */
  LiveMachine live(Machine machine, Origin origin, long ticks, AutoCloseable diskFile) {
    MachineClock clock =
        realTime
            ? new HostClock(ticks, machine.count())
            : new VirtualClock(ticks, machine.count(), seed == null ? 0 : seed);
    return new LiveMachine(machine, origin, clock, DIGESTS, diskFile);
  }
}
