package vmft.machine;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import vmft.core.Note;
import vmft.device.disk.DiskImage;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.ImageDisk;
import vmft.device.disk.RemoteDisk;
import vmft.device.virtio.RemoteDisks;
import vmft.engine.Answers;
import vmft.engine.CpuEngine;
import vmft.engine.CpuState;
import vmft.engine.DebugStops;
import vmft.engine.GuestClock;
import vmft.engine.GuestMemory;
import vmft.engine.StopReason;
import vmft.engine.Watchpoint;
import vmft.image.GuestImage;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputKind;
import vmft.log.MalformedDataException;
import vmft.log.StateDigest;
import vmft.packet.MacAddress;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replay.ReplayableMachine;
import vmft.snapshot.DecodedPart;

/**
 * The machine. After every call, the devices have done all requested work and the harts see their
 * current interrupt levels.
 *
 * <p>It delegates its jobs: {@code Runner} advances it, {@code Snapshots} and {@code Checkpoints}
 * save and restore it, and {@code ChangedRam} tracks its pages.
 *
 * <p>Confined to one thread, except {@link #requestStop}.
 */
public final class Machine implements ReplayableMachine, AutoCloseable {
  private final Architecture architecture;
  private final Board<?> board;
  private final Devices devices;
  private final CpuEngine<?> engine;
  private final Harts<?> harts;

  private final Function<Board.Factory, Machine> blanks;

  private final RemoteDisk.Use diskUse;
  private final MacAddress mac;

  private final Products products = new Products();
  private final Edits edits;
  private final ChangedRam changedRam;
  private final Runner runner;
  private final Snapshots snapshots;
  private final Checkpoints checkpoints;

  /** Creates a machine without an image disk. */
  public Machine(MachineConfig config, GuestImage image, Board.Factory engines) {
    this(config, image, null, engines);
  }

  /**
   * Creates a machine at instruction count 0.
   *
   * @param image parsed for {@link MachineConfig#imageRange}
   * @param disk content of the {@link ImageDisk} in the configuration; null if there is none
   */
  public Machine(MachineConfig config, GuestImage image, DiskImage disk, Board.Factory engines) {
    this(config, image, disk, List.of(), engines);
  }

  /**
   * @param plugs one for each of the configuration's {@link MachineConfig#devices}
   */
  public Machine(
      MachineConfig config,
      GuestImage image,
      DiskImage disk,
      List<PlatformBus.Plug> plugs,
      Board.Factory engines) {
    this(config, image, disk, plugs, engines, true);
  }

  /** Creates a machine that can only be {@linkplain #restore restored}, so its RAM stays empty. */
  public static Machine toRestore(
      MachineConfig config, GuestImage image, DiskImage disk, Board.Factory engines) {
    return new Machine(config, image, disk, List.of(), engines, false);
  }

  private Machine(
      MachineConfig config,
      GuestImage image,
      DiskImage disk,
      List<PlatformBus.Plug> plugs,
      Board.Factory engines,
      boolean boots) {
    Invariants.check(
        plugs.size() == config.devices().size(),
        "devices: expected %s, found %d",
        config.devices(),
        plugs.size());
    Invariants.check(
        config.disk().filter(ImageDisk.class::isInstance).isPresent() == (disk != null),
        "disk: expected an image if one is configured, found config=%s image=%s",
        config.disk(),
        disk);
    blanks = other -> new Machine(config, image, disk, other);
    board =
        engines.create(new Board.Parts(config, image, disk, plugs, this::produce, products::add));
    architecture = config.architecture();
    mac = config.mac();
    devices = board.devices();
    harts = board.harts();
    engine = harts.engine;
    changedRam = new ChangedRam(engine);
    edits = new Edits(board);
    runner = new Runner(board, edits, changedRam, config.restarts());
    snapshots = new Snapshots(board, runner, products, boots);
    checkpoints = new Checkpoints(board, runner, products, edits, changedRam);
    diskUse =
        config.disk().orElse(null) instanceof RemoteDisk remote
            ? remote.use()
            : RemoteDisk.Use.SHARED;
    if (boots) {
      board.boot();
    }
    board.updateInterrupts();
    harts.chooseNext();
  }

  /**
   * Sets what learns of each further boot, on the machine's thread. It must not use the machine.
   */
  public void onBoot(Runnable listener) {
    runner.onBoot = listener;
  }

  private void produce(OutputKind kind, byte[] data) {
    products.add(new Output(count(), kind, data));
  }

  @Override
  public void powerOn(long epochNanos) {
    Invariants.check(count() == 0, "power-on: expected at count 0, found count=%d", count());
    Invariants.check(snapshots.hasGuest(), "power-on: expected a guest in RAM, found none");
    runner.powerOn(epochNanos);
  }

  @Override
  public long epochNanos() {
    return board.clock().epoch();
  }

  @Override
  public long count() {
    return engine.count();
  }

  @Override
  public long returnsToJava() {
    return engine.returnsToJava();
  }

  @Override
  public StopReason run(long limit) {
    return runner.run(limit);
  }

  @Override
  public void requestStop() {
    engine.requestStop();
  }

  @Override
  public void apply(LogEntry.Event event) {
    runner.apply(event);
  }

  @Override
  public boolean waiting() {
    return runner.waiting();
  }

  @Override
  public List<Output> takeOutputs() {
    return products.takeOutputs();
  }

  @Override
  public List<Note> takeNotes() {
    return products.takeNotes();
  }

  @Override
  public boolean poweredOff() {
    return runner.poweredOff();
  }

  /** The exit code that the guest reported when it powered off; 1 if it crashed. */
  public int exitCode() {
    return runner.exitCode();
  }

  @Override
  public boolean dead() {
    return runner.dead();
  }

  @Override
  public boolean runsKernel() {
    return harts.exportStates().get(harts.current()).pc() < 0;
  }

  /** The registers that explain a crash, in a few lines. */
  public List<String> registerDump() {
    return state().registerDump();
  }

  @Override
  public long timerDeadline() {
    return board.timerDeadline();
  }

  @Override
  public int randomBytesWanted() {
    return devices.rng.bytesWanted();
  }

  @Override
  public boolean hasRemoteDisk() {
    return devices.remoteDisk.isPresent();
  }

  @Override
  public RemoteDisk.Use diskUse() {
    return diskUse;
  }

  @Override
  public long diskRequestsMade() {
    return devices.remoteDisk.map(RemoteDisks::requestsMade).orElse(0L);
  }

  @Override
  public List<DiskRequest> diskRequests() {
    return devices.remoteDisk.map(RemoteDisks::outstanding).orElse(List.of());
  }

  @Override
  public Optional<MacAddress> mac() {
    return Optional.of(mac);
  }

  @Override
  public boolean acceptsFrame() {
    return devices.net.acceptsFrame();
  }

  @Override
  public boolean needsMoreBuffers(int frameBytes) {
    return devices.net.needsMoreBuffers(frameBytes);
  }

  @Override
  public int largeFrameRoom() {
    return devices.net.largeFrameRoom();
  }

  @Override
  public boolean acceptsConsoleInput() {
    return devices.consoleInput.acceptsInput();
  }

  @Override
  public void answerLive(GuestClock clock) {
    engine.answerLive(clock);
  }

  @Override
  public void answerFromLog() {
    engine.answerFromLog();
  }

  @Override
  public void drainAnswers(Answers consumer) {
    engine.drainAnswers(consumer);
  }

  @Override
  public boolean offerAnswer(Answers.Kind kind, long count, long value) {
    return engine.offerAnswer(kind, count, value);
  }

  @Override
  public int answersQueued() {
    return engine.answersQueued();
  }

  @Override
  public String stopDetail() {
    return engine.stopDetail();
  }

  // ---- Snapshots -------------------------------------------------------------------------------

  @Override
  public MachineSnapshot snapshot(int since) {
    Invariants.check(
        runner.atCheckpoint(),
        "snapshot: expected a checkpoint in the log right before count=%d",
        count());
    return snapshotForUpgrade(since);
  }

  @Override
  public MachineSnapshot snapshotForUpgrade(int since) {
    return snapshots.take(since);
  }

  @Override
  public boolean restore(byte[] part) throws MalformedDataException {
    return snapshots.restore(snapshots.decode(part));
  }

  @Override
  public PreparedPart prepare(byte[] part) throws MalformedDataException {
    DecodedPart decoded = snapshots.decode(part);
    engine.reservePages(decoded.pages());
    return () -> snapshots.restore(decoded);
  }

  // ---- Debugging -------------------------------------------------------------------------------

  /**
   * Creates an equal machine that can {@linkplain #returnTo return to} this one's checkpoints. It
   * shares the guest image and the disk image. For any thread; not with custom devices.
   */
  public Machine blank(Board.Factory engines) {
    return blanks.apply(engines);
  }

  /** See {@link CpuEngine#stopAt}. */
  public void stopAt(DebugStops stops) {
    harts.endRunsWithTurns();
    engine.stopAt(stops);
  }

  /** See {@link CpuEngine#longestBlock}. */
  public long longestBlock() {
    return engine.longestBlock();
  }

  /** See {@link CpuEngine#takeWatched}. */
  public Watchpoint takeWatched() {
    return engine.takeWatched();
  }

  /** See {@link CpuEngine#trapsTaken}. */
  public int trapsTaken() {
    return engine.trapsTaken();
  }

  /** The hart that has made the last step, or has ended the last run. */
  public int ranLast() {
    return harts.ranLast();
  }

  /**
   * @throws IllegalStateException with one line if {@link #apply} would refuse the edit
   */
  public void check(LogEntry.Edit edit) {
    edits.check(edit);
  }

  public OutputTotals outputTotals() {
    return products.totals();
  }

  public Architecture architecture() {
    return architecture;
  }

  /** The board, for a debugger that looks at it and changes nothing. */
  public Board<?> board() {
    return board;
  }

  /** The last time that the guest has seen, in ticks of 100 ns since power-on. */
  public long guestTicks() {
    return engine.lastClock();
  }

  /** Whether a debugger has stopped the guest where it could not stop otherwise. */
  public boolean observed() {
    return runner.observed();
  }

  /**
   * Keeps the present state. The guest notices nothing.
   *
   * @param previous the checkpoint before this one, or null
   */
  public MachineCheckpoint checkpoint(MachineCheckpoint previous) {
    return checkpoints.take(previous);
  }

  /**
   * Returns the most RAM that a {@link #checkpoint} would copy now. Call it only between two runs.
   */
  public long bytesToCheckpoint() {
    return changedRam.bytesToSave();
  }

  /**
   * Returns to a checkpoint of this machine or an equal one. Page table walks may then set other
   * accessed bits than they did the first time.
   */
  public void returnTo(MachineCheckpoint checkpoint) {
    checkpoints.returnTo(checkpoint);
  }

  // ---- What others see -------------------------------------------------------------------------

  private MachineState state() {
    return MachineState.of(harts, devices.fingerprints());
  }

  @Override
  public StateDigest digest(boolean full) {
    PageChecksums ram = full ? changedRam.checksums() : null;
    return state().digest(ram);
  }

  /** Checksums of RAM, to find the pages in which two machines differ. */
  public PageChecksums pageChecksums() {
    return changedRam.checksums().copy();
  }

  /** The registers of the hart whose turn it is, to inspect a stopped machine. */
  public CpuState hart() {
    return engine.exportState();
  }

  /** The registers of each hart. */
  public List<CpuState> harts() {
    return List.copyOf(harts.exportStates());
  }

  /** Number of the hart whose turn it is. */
  public int running() {
    return harts.current();
  }

  /** The count at which another hart runs; {@link Long#MAX_VALUE} if none is ready. */
  public long turnEnd() {
    return harts.turnEnd();
  }

  /** Whether a hart has something to do. */
  public boolean isReady(int hart) {
    return harts.isReady(hart);
  }

  public GuestMemory memory() {
    return engine.memory();
  }

  /** Registers and device states by name, in hexadecimal, to show how two machines differ. */
  public Map<String, String> listing() {
    return state().listing();
  }

  /** Name and version of the engine, for the pairing handshake. */
  public String engineIdentity() {
    return engine.identity();
  }

  /** Frees the guest's memory. */
  @Override
  public void close() {
    engine.close();
  }
}
