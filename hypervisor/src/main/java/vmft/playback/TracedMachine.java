package vmft.playback;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.device.disk.ImageDisk;
import vmft.image.DiskFile;
import vmft.image.GuestFiles;
import vmft.image.GuestImage;
import vmft.machine.Board;
import vmft.machine.Machine;
import vmft.machine.MachineConfig;
import vmft.machine.PlatformBus;
import vmft.replay.DivergenceException;
import vmft.setup.Engine;
import vmft.setup.Guests;
import vmft.store.ImageIdentity;
import vmft.store.SnapshotFile;
import vmft.trace.TraceHeader;
import vmft.trace.TraceReader;

/**
 * Creates the machine of a trace, a snapshot or another replica again. Image, disk and
 * configuration must be the same.
 */
public final class TracedMachine {
  private final Path source;
  private final TraceHeader header;
  private final Caller caller;
  private final MachineConfig config;
  private final GuestImage image;
  private final DiskFile disk;
  private final GuestFiles files;

  /** Where the machine starts; null for power-on. */
  private final SnapshotFile snapshot;

  /**
   * Who loads the machine.
   *
   * @param devices names of the devices that it brings
   * @param option how it names a file, given the option of the command line without its dashes
   */
  public record Caller(List<String> devices, UnaryOperator<String> option) {
    private static final Caller COMMAND = new Caller(List.of(), name -> "--" + name);
  }

  private TracedMachine(Path source, TraceHeader header, GuestFiles named, Caller caller) {
    this.source = source;
    this.header = header;
    this.caller = caller;
    this.config = config();
    requireDevices();
    GuestFiles recorded = withMovedStart(recordedFiles());
    boolean imageNamed = !named.withDisk(null).withSnapshot(null).equals(GuestFiles.NONE);
    Found found = imageNamed ? load(recorded.overriddenBy(named)) : findImage(recorded);
    this.image = found.image();
    GuestFiles chosen = found.files().withDisk(recorded.disk()).overriddenBy(named);
    requireSame(
        "guest image", image.name(), ImageIdentity.of(header.identity()).image(), image.sha256());
    // The log contains all data from a remote disk, so only a disk image is needed.
    this.disk =
        config.disk().orElse(null) instanceof ImageDisk expected
            ? findDisk(expected, chosen, named.disk() == null)
            : null;
    this.files = disk == null ? chosen : chosen.withDisk(disk.path());
    this.snapshot =
        ImageIdentity.of(header.identity()).snapshot() != null
            ? openSnapshot(files.snapshot())
            : null;
  }

  private void requireDevices() {
    if (!config.devices().equals(caller.devices)) {
      throw failure(
          Failure.MISSING,
          "the machine had the custom devices %s, but got %s; add the same ones in this order with"
              + " MachineLoader.device in a Java program (docs/reference/LIBRARY.md)",
          config.devices(),
          caller.devices.isEmpty() ? "none" : caller.devices);
    }
  }

  private SnapshotFile openSnapshot(Path path) {
    if (path == null || Files.notExists(path)) {
      throw failure(
          Failure.BAD_INPUT,
          "it starts from a snapshot, but there is no such file%s; name it with %s",
          path == null ? "" : " at " + path,
          caller.option.apply("snapshot"));
    }
    SnapshotFile found = SnapshotFile.open(path);
    if (!found.description().identity().imageDigest().equals(header.identity().imageDigest())) {
      throw failure(
          Failure.BAD_INPUT,
          "it starts from a snapshot that %s has replaced; name the old one with %s",
          path,
          caller.option.apply("snapshot"));
    }
    return found;
  }

  /**
   * @param source the file or the replica that the header is from
   * @param named files chosen by the user. Others are taken from the {@link KeptGuest}, from where
   *     the recording found them, or from the guests included in vmft.
   * @throws OtherRelease if only another release can replay the trace
   */
  public static TracedMachine of(Path source, TraceHeader header, GuestFiles named) {
    return of(source, header, named, Caller.COMMAND);
  }

  /** Finds the machine of a header for a Java program. */
  public static TracedMachine of(Path source, TraceHeader header, GuestFiles named, Caller caller) {
    if (!MachineConfig.isOfThisBoard(header.identity().configuration())) {
      throw new OtherRelease(source, header);
    }
    return new TracedMachine(source, header, named, caller);
  }

  /** The disk image that all machines from here share; null if there is none. */
  public DiskFile disk() {
    return disk;
  }

  /** Where the guest was found, as far as files were named. */
  public GuestFiles files() {
    return files;
  }

  /** Creates a new machine that can continue what the other did. May be called repeatedly. */
  public Machine create(Engine engine) {
    return create(engine.factory(), List.of());
  }

  /** Creates a new machine with the caller's devices. */
  public Machine create(Board.Factory engines, List<PlatformBus.Plug> plugs) {
    Machine machine = new Machine(config, image, disk, plugs, engines);
    if (snapshot != null) {
      snapshot.restore(machine);
    }
    return machine;
  }

  /** Creates an equal machine whose state is yet to be restored. May be called repeatedly. */
  public Machine blank(Engine engine) {
    return engine.machine(config, image, disk);
  }

  /** See {@link Machine#toRestore}. */
  public Machine toRestore(Engine engine) {
    return Machine.toRestore(config, image, disk, engine.factory());
  }

  /** Creates a new machine on the engine that recorded the trace. May be called repeatedly. */
  public Machine start() {
    return start(null);
  }

  /**
   * Creates a new machine on the given engine.
   *
   * @param chosen null for the one that recorded the trace
   */
  public Machine start(Engine chosen) {
    String expected = header.identity().engine();
    Engine recorded = Engine.of(expected);
    Engine engine = chosen == null ? recorded.here() : chosen;
    Machine machine = create(engine);
    String found = machine.engineIdentity();
    boolean related = (engine == Engine.UNICORN) == (recorded == Engine.UNICORN);
    if (related && !versionIn(found).equals(versionIn(expected))) {
      machine.close();
      if (engine != Engine.UNICORN) {
        throw new OtherRelease(source, header);
      }
      throw failure(
          Failure.MISSING,
          "recorded with engine %s, but this is engine %s; install that version, or use another"
              + " --engine",
          expected,
          found);
    }
    return machine;
  }

  private static String versionIn(String identity) {
    return identity.substring(identity.indexOf(' ') + 1);
  }

  /** The engine on which a debugger looks at this machine. */
  public Engine forDebugger() {
    return Engine.of(header.identity().engine()).forDebugger();
  }

  /** Where replays of this trace can start. */
  public TraceStarts starts(TraceReader trace) throws IOException {
    return new TraceStarts(trace, () -> start(forDebugger()), () -> blank(forDebugger()));
  }

  /** Saves the machine as it was at a moment of its trace. */
  public void save(TraceReader trace, Moment moment, Path file) throws IOException {
    if (snapshot != null && moment.isBefore(snapshot.at().count(), snapshot.at().guestTicks())) {
      throw failure(
          Failure.BAD_INPUT,
          "it begins at %s; choose a later moment with --at",
          Moment.text(snapshot.at().count(), snapshot.at().guestTicks()));
    }
    TraceStarts starts = starts(trace);
    long count = moment.in(Recording.of(trace));
    int start = starts.counts().size() - 1;
    while (start > 0 && starts.counts().get(start) > count) {
      start--;
    }
    try (OfflineReplay replay = starts.replay(start)) {
      Machine machine = replay.machine();
      replay.runTo(count);
      if (machine.hasRemoteDisk()) {
        throw failure(
            Failure.BAD_INPUT,
            "its disk has changed since then: it is on a server, has mode=rw, or is one of several; record with one disk with mode=cow, or QEMU's -snapshot");
      }
      if (machine.poweredOff()) {
        throw failure(
            Failure.BAD_INPUT,
            "the machine is off at count %d; choose an earlier moment with --at",
            machine.count());
      }
      SnapshotFile.write(file, header.identity(), files.map(Path::toAbsolutePath).text(), machine);
    } catch (DivergenceException e) {
      throw failure(Failure.DIVERGED, "%s", e.getMessage());
    }
  }

  private MachineConfig config() {
    try {
      return MachineConfig.parse(header.identity().configuration());
    } catch (IllegalArgumentException e) {
      throw failure(Failure.BAD_INPUT, "%s; use the vmft version that recorded it", e.getMessage());
    }
  }

  private GuestFiles recordedFiles() {
    try {
      return GuestFiles.parse(header.guestFiles());
    } catch (InvalidPathException e) {
      return GuestFiles.NONE; // recorded on another operating system
    }
  }

  /** A trace may have moved together with the state from which it starts. */
  private GuestFiles withMovedStart(GuestFiles recorded) {
    if (recorded.snapshot() == null || Files.exists(recorded.snapshot())) {
      return recorded;
    }
    Path beside = SnapshotFile.startOf(source);
    return Files.exists(beside) ? recorded.withSnapshot(beside) : recorded;
  }

  private record Found(GuestFiles files, GuestImage image) {}

  private Found load(GuestFiles candidate) {
    return new Found(candidate, Guests.load(candidate, config));
  }

  /** Loads a candidate. Returns nothing if its files have become something that is no guest. */
  private Stream<Found> tryToLoad(GuestFiles candidate) {
    try {
      return Stream.of(load(candidate));
    } catch (VmftException e) {
      return Stream.empty();
    }
  }

  /** The original files come first, because symbols and sources lie beside them. */
  private Found findImage(GuestFiles recorded) {
    GuestFiles included = recorded.map(path -> Guests.resolve(path.toFile().getName()));
    return Stream.of(
            recorded, KeptGuest.of(source, recorded), included.withSnapshot(recorded.snapshot()))
        .filter(files -> files.isStartable() && files.exist())
        .flatMap(this::tryToLoad)
        .filter(found -> found.image().sha256().equals(ImageIdentity.of(header.identity()).image()))
        .findFirst()
        .orElseThrow(() ->
            failure(
                Failure.BAD_INPUT,
                "cannot find the guest image, recorded from %s with sha256 %s; name it with"
                    + " %s",
                header.guestFiles().replace("\n", ", "),
                ImageIdentity.of(header.identity()).image(),
                caller.option.apply(
                    source.toAbsolutePath().equals(recorded.snapshot()) ? "kernel" : "image")));
  }

  private DiskFile findDisk(ImageDisk recorded, GuestFiles chosen, boolean mayBeKept) {
    Path kept = KeptGuest.of(source, chosen).disk();
    if (mayBeKept && kept != null && Files.isRegularFile(kept)) {
      try {
        return openDisk(recorded, kept);
      } catch (VmftException e) {
        // It belongs to an earlier trace of this name.
      }
    }
    return openDisk(recorded, chosen.disk());
  }

  private DiskFile openDisk(ImageDisk recorded, Path path) {
    if (path == null) {
      throw failure(
          Failure.BAD_INPUT,
          "the machine had a disk with sha256 %s; name it with %s",
          recorded.sha256(),
          caller.option.apply("disk"));
    }
    DiskFile found = Guests.reopenDisk(path);
    requireSame("disk", path.toString(), recorded.sha256(), found.sha256());
    return found;
  }

  private void requireSame(String what, String name, String expected, String found) {
    if (!expected.equals(found)) {
      throw failure(
          Failure.BAD_INPUT,
          "expected the %s with sha256 %s, found one with %s in %s",
          what,
          expected,
          found,
          name);
    }
  }

  private VmftException failure(Failure failure, String message, Object... values) {
    return new VmftException(failure, source + ": " + message.formatted(values));
  }
}
