package vmft.machine;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import vmft.core.Note;
import vmft.device.Finisher;
import vmft.device.StateWriter;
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
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.OutputKind;
import vmft.log.MalformedDataException;
import vmft.log.StateDigest;
import vmft.packet.MacAddress;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replay.ReplayableMachine;
import vmft.snapshot.DecodedPart;
import vmft.snapshot.SnapshotWriter;

/**
 * The machine. After every call, the devices have done all requested work and the harts see their
 * current interrupt levels.
 *
 * <p>Confined to one thread, except {@link #requestStop}.
 */
public final class Machine implements ReplayableMachine, AutoCloseable {
  /**
   * How long the UART collects bytes, in instructions: some microseconds. A kernel writes a line
   * character by character, and each output needs a log entry and an acknowledgement.
   */
  private static final long UART_DELAY = 20_000;

  /**
   * How long the guest runs, in instructions, before its devices continue work that is too much for
   * one stop.
   */
  private static final long WORK_DISTANCE = 20_000;

  private final Architecture architecture;
  private final Board<?> board;
  private final Devices devices;
  private final CpuEngine<?> engine;
  private final Harts<?> harts;

  /** Whether it was created with its guest in RAM. */
  private final boolean boots;

  private final Function<Board.Factory, Machine> blanks;

  private final RemoteDisk.Use diskUse;
  private final MacAddress mac;

  /** Whether a reset starts the guest again, rather than switching the machine off. */
  private final boolean restarts;

  private final PageChecksums checksums;
  private final CheckpointMemory checkpoints;

  /** Pages whose checksums are to be updated. */
  private final BitSet unsummed = new BitSet();

  private final Products products = new Products();
  private final Edits edits;

  /** Whether a debugger has stopped the hart within a run, where devices are not serviced. */
  private boolean observed;

  /**
   * The count at which the UART sends what it has collected; {@link Long#MAX_VALUE} for nothing.
   */
  private long uartSendsAt = Long.MAX_VALUE;

  /**
   * The count at which devices do work that they have postponed; {@link Long#MAX_VALUE} for none.
   * They do it after all events of that count and before the guest runs on, so the machine may
   * stand there until the host has the data.
   */
  private long worksAt = Long.MAX_VALUE;

  /** The count at which {@link Command#STEP} ends the next run; {@link Long#MAX_VALUE} for none. */
  private long stepEnd = Long.MAX_VALUE;

  /**
   * Whether power-on or a checkpoint is the last thing that has happened, here or before this was
   * restored.
   */
  private boolean atCheckpoint;

  private int snapshotsTaken;

  private final Restorer restorer;
  private boolean restored;
  private boolean poweredOff;
  private boolean dead;
  private int exitCode;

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
    restorer = new Restorer(engine.memory(), devices, this::restoreRegisters);
    checksums = new PageChecksums(engine.memory());
    checkpoints = new CheckpointMemory(engine.memory());
    edits = new Edits(board);
    restarts = config.restarts();
    diskUse =
        config.disk().orElse(null) instanceof RemoteDisk remote
            ? remote.use()
            : RemoteDisk.Use.SHARED;
    this.boots = boots;
    if (boots) {
      board.boot();
    }
    board.updateInterrupts();
    harts.chooseNext();
  }

  private void produce(OutputKind kind, byte[] data) {
    products.add(new Output(count(), kind, data));
  }

  @Override
  public void powerOn(long epochNanos) {
    Invariants.check(count() == 0, "power-on: expected at count 0, found count=%d", count());
    Invariants.check(boots || restored, "power-on: expected a guest in RAM, found none");
    board.clock().powerOn(epochNanos);
    atCheckpoint = true;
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
    Invariants.check(!poweredOff, "machine: expected to be on when it is run, found powered off");
    if (waiting()) {
      return StopReason.WAIT_FOR_INTERRUPT;
    }
    if (count() >= limit && !observed) {
      return StopReason.LIMIT;
    }
    boolean works = count() >= worksAt && !observed;
    if (works && !devices.preparePostponed()) {
      return StopReason.ATTENTION;
    }
    atCheckpoint = false;
    StopReason reason = works ? workAndRun(limit) : runHarts(limit);
    observed = reason == StopReason.DEBUGGER;
    if (observed) {
      return reason;
    }
    stepEnd = reason == StopReason.REQUESTED ? stepEnd : Long.MAX_VALUE;
    if (reason == StopReason.DEAD) {
      dead = true;
      poweredOff = true;
      exitCode = 1;
    }
    settle();
    boolean calls = reason == StopReason.FIRMWARE_CALL || reason == StopReason.HOST_CALL;
    if (calls) {
      board.answerCall(reason);
      settle();
    }
    if (!poweredOff) { // a crash is that of the present hart
      harts.chooseNext();
    }
    if (calls) {
      return waiting() ? StopReason.WAIT_FOR_INTERRUPT : StopReason.ATTENTION;
    }
    return reason == StopReason.LIMIT && count() < limit ? StopReason.ATTENTION : reason;
  }

  private StopReason runHarts(long limit) {
    if (stepEnd != Long.MAX_VALUE) {
      return harts.runExactly(stepEnd, stepEnd);
    }
    long devicesAt = Math.min(Math.min(uartSendsAt, worksAt), devices.net.pollsAt());
    long usual = Math.min(limit, devicesAt);
    long end = edits.stopsAt();
    long near = end - engine.longestBlock();
    return count() < near
        ? harts.run(Math.min(usual, near))
        : harts.runExactly(Math.min(usual, Math.min(harts.turnEnd(), end)), end);
  }

  /**
   * Lets devices do postponed work and a hart retire at least one instruction, because no event may
   * take effect between the two: a replay applies all events of a count first.
   */
  private StopReason workAndRun(long limit) {
    devices.servicePostponed();
    board.updateInterrupts();
    harts.chooseNext();
    long start = count();
    worksAt = devices.hasPostponed() ? start + WORK_DISTANCE : Long.MAX_VALUE;
    StopReason reason = runHarts(limit);
    while (reason == StopReason.REQUESTED && count() == start) {
      reason = runHarts(start + 1); // the stop is still due, at the next possible place
    }
    return reason;
  }

  /** Does everything that had to wait for the harts to stop. */
  private void settle() {
    devices.service();
    Finisher.Request request = devices.finisher.takeRequest();
    switch (request.kind()) {
      case POWER_OFF -> {
        poweredOff = true;
        exitCode = request.exitCode();
      }
      case RESET -> reset();
      case NEXT_KERNEL -> bootAgain();
      case NONE -> {}
    }
    settleUart();
    devices.net.poll(count(), harts.areSuspended() || poweredOff);
    schedulePostponed();
    board.updateInterrupts();
  }

  /** Work starts where it is requested, and continues later or when the guest has nothing to do. */
  private void schedulePostponed() {
    if (!devices.hasPostponed()) {
      worksAt = Long.MAX_VALUE;
    } else if (worksAt == Long.MAX_VALUE || harts.areSuspended() || atCheckpoint) {
      worksAt = count();
    }
  }

  /**
   * Depends only on the guest, so that both replicas produce the same outputs at the same counts.
   */
  private void settleUart() {
    if (harts.areSuspended() || poweredOff || count() >= uartSendsAt) {
      devices.uart.send();
    }
    if (!devices.uart.isSending()) {
      uartSendsAt = Long.MAX_VALUE;
    } else if (uartSendsAt == Long.MAX_VALUE) {
      uartSendsAt = count() + UART_DELAY;
    }
  }

  private void reset() {
    if (!restarts) {
      poweredOff = true;
    } else {
      bootAgain();
    }
  }

  private void bootAgain() {
    board.reset();
    clearMemory();
    board.boot();
  }

  private void clearMemory() {
    engine.clearMemory();
    checksums.clear();
    unsummed.clear();
    checkpoints.clear();
  }

  @Override
  public void requestStop() {
    engine.requestStop();
  }

  @Override
  public void apply(LogEntry.Event event) {
    if (event.count() != count()) {
      throw new IllegalStateException(
          "event: expected count " + count() + ", found " + event.count());
    }
    if (LogEntry.isRevival(event)) {
      if (!dead) {
        throw new IllegalStateException("event: expected a guest that has crashed");
      }
      switchOn();
    } else if (poweredOff) {
      throw new IllegalStateException("event: expected a machine that is on, found powered off");
    }
    atCheckpoint = false;
    if (event instanceof LogEntry.TimerExpired) {
      board.expireTimers();
    } else if (event instanceof LogEntry.WallClockSet set) {
      board.clock().setEpoch(set.epochNanos());
    } else if (event instanceof LogEntry.ConsoleInput input) {
      devices.consoleInput.receive(input.value());
    } else if (event instanceof LogEntry.FrameReceived received) {
      devices.net.receive(received.frame(), received.segmentBytes());
    } else if (event instanceof LogEntry.RandomBytes random) {
      devices.rng.supply(random.bytes());
    } else if (event instanceof LogEntry.DiskData data) {
      remoteDisk()
          .awaiting(data.request())
          .receiveData(data.request(), data.offset(), data.bytes());
    } else if (event instanceof LogEntry.DiskDone done) {
      remoteDisk().awaiting(done.request()).complete(done.request(), done.ok());
    } else if (event instanceof LogEntry.Edit edit) {
      edits.apply(edit);
    } else if (event instanceof LogEntry.Control control) {
      stepEnd = Long.MAX_VALUE;
      switch (control.command()) {
        case POWER_OFF -> poweredOff = true;
        case RESET, REVIVE -> reset();
        case POWER_BUTTON -> board.pressPowerButton();
        case CHECKPOINT -> engine.dropCaches();
        case NEXT_HART -> harts.endTurn();
        case STEP -> stepEnd = count() + 1;
      }
      atCheckpoint = control.command() == Command.CHECKPOINT;
    } else {
      throw new AssertionError("event of unknown kind: " + event);
    }
    settle();
    harts.chooseNext();
  }

  private RemoteDisks remoteDisk() {
    return devices.remoteDisk.orElseThrow(
        () -> new IllegalStateException("disk: expected a remote disk, found none"));
  }

  @Override
  public boolean waiting() {
    return worksAt == Long.MAX_VALUE && harts.areWaiting();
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
    return poweredOff;
  }

  /** The exit code that the guest reported when it powered off; 1 if it crashed. */
  public int exitCode() {
    return exitCode;
  }

  @Override
  public boolean dead() {
    return dead;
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
        atCheckpoint, "snapshot: expected a checkpoint in the log right before count=%d", count());
    return snapshotForUpgrade(since);
  }

  @Override
  public MachineSnapshot snapshotForUpgrade(int since) {
    Invariants.check(
        products.outputsWaiting() == 0,
        "snapshot: expected no outputs, found outputs=%d",
        products.outputsWaiting());
    StateWriter state = new StateWriter();
    harts.save(state);
    state.putLong(uartSendsAt);
    state(devices.save()).save(state);
    snapshotsTaken++;
    return new SnapshotWriter(
        engine.snapshotMemory(since),
        devices.diskSnapshot(since),
        state.toBytes(),
        snapshotsTaken,
        since > 0);
  }

  @Override
  public boolean restore(byte[] part) throws MalformedDataException {
    return restore(restorer.decode(part));
  }

  @Override
  public PreparedPart prepare(byte[] part) throws MalformedDataException {
    DecodedPart decoded = restorer.decode(part);
    engine.reservePages(decoded.pages());
    return () -> restore(decoded);
  }

  private boolean restore(DecodedPart part) throws MalformedDataException {
    if (!restorer.isWithinSnapshot()) {
      Invariants.check(
          restored ? atCheckpoint : count() == 0,
          "restore: expected a machine that has not run, found count=%d",
          count());
      if (!restored && boots) {
        clearMemory();
      }
    }
    restored = restorer.accept(part);
    return restored;
  }

  private void restoreRegisters(ByteBuffer in) {
    harts.restore(in);
    uartSendsAt = in.getLong();
    restoreHartsAndDevices(board, in, false);
    if (uartSendsAt <= count()) {
      throw new IllegalArgumentException("expected a UART that sends later");
    }
    atCheckpoint = true;
    schedulePostponed();
  }

  /**
   * Restores what {@link MachineState#save} wrote.
   *
   * @param returns see {@link CpuEngine#returnTo}
   */
  private static <S extends CpuState> void restoreHartsAndDevices(
      Board<S> board, ByteBuffer in, boolean returns) {
    Harts<S> harts = board.harts();
    List<S> states = Stream.generate(() -> board.readState(in)).limit(harts.number()).toList();
    if (states.stream().anyMatch(state -> state.count() != states.get(0).count())) {
      throw new IllegalArgumentException("harts have different counts");
    }
    harts.load(states, returns ? harts.engine::returnTo : harts.engine::importState);
    board.devices().restore(in);
    board.onRestored();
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
    return observed;
  }

  /**
   * Keeps the present state. The guest notices nothing.
   *
   * @param previous the checkpoint before this one, or null
   */
  public MachineCheckpoint checkpoint(MachineCheckpoint previous) {
    Invariants.check(
        !observed && !poweredOff && products.outputsWaiting() == 0,
        "checkpoint: expected a machine between two runs, found observed=%s off=%s outputs=%d",
        observed,
        poweredOff,
        products.outputsWaiting());
    StateWriter state = new StateWriter();
    harts.save(state);
    state.putBoolean(atCheckpoint).putLong(uartSendsAt).putLong(worksAt).putLong(stepEnd);
    state.putLong(guestTicks());
    edits.save(state);
    products.save(state);
    state(devices.save()).save(state);
    collectChanges();
    byte[][] pages = checkpoints.save();
    long disk = devices.diskVersion();
    boolean sameDisk = previous != null && previous.disk() == disk;
    return new MachineCheckpoint(
        count(),
        products.outputsAt(count()),
        state.toBytes(),
        pages,
        checkpoints.takeChanged(),
        sameDisk ? previous.blocks() : devices.diskBlocks(previous),
        disk);
  }

  /** The most RAM that a {@link #checkpoint} would copy now. Only between two runs. */
  public long bytesToCheckpoint() {
    collectChanges();
    return checkpoints.changedBytes();
  }

  /**
   * Returns to a checkpoint of this machine or an equal one. Page table walks may then set other
   * accessed bits than they did the first time.
   */
  public void returnTo(MachineCheckpoint checkpoint) {
    collectChanges();
    checkpoints.restore(checkpoint.pages());
    collectChanges();
    checkpoints.takeChanged();
    devices.restoreDisk(checkpoint);
    ByteBuffer in = ByteBuffer.wrap(checkpoint.registers());
    harts.restore(in);
    atCheckpoint = in.get() != 0;
    uartSendsAt = in.getLong();
    worksAt = in.getLong();
    stepEnd = in.getLong();
    engine.restoreLastClock(in.getLong());
    edits.restore(in);
    board.reset();
    products.restore(checkpoint, in);
    restoreHartsAndDevices(board, in, true);
    observed = false;
    switchOn();
  }

  private void switchOn() {
    poweredOff = false;
    dead = false;
    exitCode = 0;
  }

  // ---- What others see -------------------------------------------------------------------------

  private MachineState state() {
    return state(devices.fingerprints());
  }

  private MachineState state(Map<Place, byte[]> states) {
    return new MachineState(harts.exportStates(), harts.turn(), states);
  }

  @Override
  public StateDigest digest(boolean full) {
    if (full) {
      updateChecksums();
    }
    return state().digest(full ? checksums : null);
  }

  /** Checksums of RAM, to find the pages in which two machines differ. */
  public PageChecksums pageChecksums() {
    updateChecksums();
    return checksums.copy();
  }

  private void updateChecksums() {
    collectChanges();
    checksums.update(unsummed);
    unsummed.clear();
  }

  private void collectChanges() {
    BitSet changed = engine.takeChangedPages();
    unsummed.or(changed);
    checkpoints.changed(changed);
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
