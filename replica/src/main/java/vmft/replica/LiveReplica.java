package vmft.replica;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.console.ConsoleState;
import vmft.console.ConsoleState.Phase;
import vmft.core.Note;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.engine.GuestClock;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.net.AddressObserver;
import vmft.protocol.Action;
import vmft.protocol.GuestMotion;
import vmft.protocol.LiveFigures;
import vmft.protocol.LiveProtocol;
import vmft.protocol.Objection;
import vmft.protocol.Rejection;
import vmft.protocol.ReplicaState;
import vmft.replay.DigestSchedule;
import vmft.replay.InputQueue;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replay.Recorder;
import vmft.replay.ReplayableMachine;
import vmft.replay.RunLoop;
import vmft.snapshot.Checkpoint;
import vmft.store.Store;

/**
 * A replica that runs its guest from live events and records them. With a backup it obeys the
 * output rule; without one, outputs leave at once.
 *
 * <p>{@link LiveStart} or a takeover creates it. This class is the duty cycle; it calls {@link
 * SnapshotSender}, {@link DiskHandOver} and {@link DebugControl} in each turn.
 */
public final class LiveReplica extends Replica {
  private static final long ANNOUNCE_INTERVAL = TimeUnit.SECONDS.toNanos(1);

  private static final long NOT_RUNNING = Long.MIN_VALUE;

  /** How soon a guest that waits for the host's files and pipes is tried again. */
  private static final long HOST_POLL = TimeUnit.MILLISECONDS.toNanos(5);

  private final LiveProtocol protocol;
  private LiveDisk disk;
  private final InputQueue inputs = new InputQueue(this::tellOperator);
  private final Recorder recorder;
  private final RunLoop loop;
  private final LiveRun run;
  private final GuestClock clock;
  final DiskHandOver diskHandOver;
  private final SnapshotSender snapshots;
  private final DebugControl debugging;
  private final OrderedReset reset = new OrderedReset();

  /** The watchdog, or null if the host does not watch its guest. */
  private final Watchdog watchdog;

  private final Watchdog.Guest watched = new WatchedGuest();
  private final AddressObserver address;
  private final LoggedFrames loggedFrames;

  /**
   * The time of the next announcement, from which the network learns after a takeover where the
   * machine runs.
   */
  private long announceAt = Long.MAX_VALUE;

  /** Waits for {@link Action.ChangeDecided}; null if no request is pending. */
  private Consumer<Optional<Objection>> operator;

  /** Why the machine is off, while a debugger keeps it; otherwise null. */
  private String offReason;

  /** Whether the guest was allowed to run in the last turn, and had nothing to do. */
  private boolean guestIsIdle;

  /** Whether the guest was allowed to run in the last turn. */
  private boolean wasAllowed;

  private boolean hasTurned;

  /** Whether the host has kept the guest from its first instruction in the last turn. */
  private boolean waitsToStart;

  /** When the last turn began, if the guest has run on since. */
  private long runningSince = NOT_RUNNING;

  /**
   * What the machine has exchanged with the outside before this replica runs it.
   *
   * @param disk knows the outstanding requests
   * @param frames those in the log, which the network may deliver again after a takeover
   * @param address where the network has seen the machine
   */
  record Past(LiveDisk disk, LoggedFrames frames, AddressObserver address, long consoleTaken) {}

  LiveReplica(
      GuardedMachine machine,
      ReplicaPorts ports,
      Milestones milestones,
      LiveProtocol protocol,
      GuestClock clock,
      DigestSchedule digests,
      Past past) {
    super(machine, ports, milestones);
    this.protocol = protocol;
    this.clock = clock;
    this.disk = past.disk();
    this.loggedFrames = past.frames();
    this.address = past.address();
    this.recorder =
        new Recorder(inputs, clock, ports::randomBytes, this::record, digests, machine.count());
    this.loop = new RunLoop(machine, recorder, this::onOutput, past.consoleTaken());
    this.run = new LiveRun(machine, ports, protocol);
    this.diskHandOver = new DiskHandOver(machine, ports, protocol, this::onDiskAnswer);
    this.snapshots = new SnapshotSender(this, protocol, recorder, address);
    this.debugging = new DebugControl(this, recorder, loop, inputs, clock);
    this.watchdog =
        ports.watchdog().map(it -> new Watchdog(it, () -> consoleTail().last())).orElse(null);
    machine.answerLive(clock);
  }

  private final class WatchedGuest implements Watchdog.Guest {
    @Override
    public long count() {
      return machine.count();
    }

    @Override
    public long diskRequestsMade() {
      return machine.diskRequestsMade();
    }

    @Override
    public boolean wasFree() {
      return wasAllowed && machine.diskRequests().isEmpty();
    }

    @Override
    public boolean isIdle() {
      return guestIsIdle;
    }

    @Override
    public boolean runsKernel() {
      return machine.runsKernel();
    }
  }

  /**
   * Continues a machine that a follower has replayed to the end of the log.
   *
   * @param unlogged outputs of the machine that the log does not have
   */
  void takeOver(Iterable<Output> unlogged, FollowerDisk followerDisk, long now) {
    loggedFrames.onTakeover(now);
    recordOutputs(unlogged);
    var _ = reviveIfCrashed(now);
    int resubmitted = disk.takeOver();
    followerDisk.takeUnusedAnswers().forEach(diskHandOver::onAnswer);
    if (resubmitted > 0) {
      milestones.report(
          Milestone.Kind.DISK_REQUESTS_REISSUED,
          Integer.toString(resubmitted),
          Facts.reissued(resubmitted));
    }
    if (announce(now)) {
      milestones.report(Milestone.Kind.ADDRESS_ANNOUNCED, "");
    }
    advanceStore(now);
    protocol.afterRun(
        now, machine.count(), GuestMotion.STANDS); // releases what the old primary held
    carryOutActions();
  }

  /** Continues a machine that a debugger has set back, maybe to before its power-off. */
  void resume(Iterable<Output> unlogged) {
    offReason = null;
    disk = LiveDisk.of(machine, ports);
    var _ = disk.takeOver();
    recordOutputs(unlogged);
  }

  /** Lets a backup join a machine that was started without one. */
  public void acceptBackup(MachineIdentity identity) {
    protocol.acceptBackup(identity);
  }

  // ---- what arrives ----------------------------------------------------------------------------

  @Override
  public Optional<Rejection> refusalOf(Message first) {
    return offReason == null
        ? super.refusalOf(first)
        : Optional.of(new Rejection(Rejection.Cause.TAKES_NO_BACKUP, offReason));
  }

  @Override
  public void onInput(Input input) {
    switch (input) {
      case Input.Frame frame -> {
        if (!loggedFrames.take(frame.bytes(), milestones.now)) {
          inputs.addFrame(frame.bytes());
        }
      }
      case Input.ConsoleByte console -> inputs.addConsoleBytes(new byte[] {console.value()});
      case Input.ConsoleText text -> {
        if (text.position() == loop.consoleTaken() + inputs.consoleWaiting()) {
          inputs.addConsoleBytes(text.bytes());
        }
      }
      case Input.DiskAnswered answered -> diskHandOver.onAnswer(answered.answer());
      case Input.Operator operator -> command(operator.command(), milestones.now);
    }
  }

  private void command(Command command, long now) {
    inputs.addCommand(command);
    if (watchdog != null) {
      watchdog.onCommand(command, now);
    }
    if (command == Command.POWER_OFF) {
      ports.tether().onPowerOff();
    }
  }

  /**
   * Presses the reset button.
   *
   * @param answer learns when no takeover can undo that; never, if this replica ends first
   */
  public void reset(Consumer<Optional<Objection>> answer) {
    if (reset.order(answer)) {
      command(Command.RESET, milestones.now);
    }
  }

  /**
   * Lets the backup continue the machine, as an operator wants; see {@link LiveProtocol#handOver}.
   *
   * @param answer learns, within seconds, why that is given up; empty if it has begun
   */
  public void handOver(Consumer<Optional<Objection>> answer) {
    change(() -> protocol.handOver("an operator or its host asked for it"), answer);
  }

  /**
   * See {@link LiveProtocol#unprotect}.
   *
   * @param answer as in {@link #handOver}
   */
  public void unprotect(Consumer<Optional<Objection>> answer) {
    change(protocol::unprotect, answer);
  }

  /** See {@link LiveProtocol#dropBackups}. */
  public void dropBackups(Consumer<Optional<Objection>> answer) {
    change(protocol::dropBackups, answer);
  }

  /** See {@link LiveProtocol#dismiss}. */
  public void dismiss(ReplicaId backup, Consumer<Optional<Objection>> answer) {
    change(() -> protocol.dismiss(backup), answer);
  }

  /** The answer comes at once, or with {@link Action.ChangeDecided}. */
  private void change(Supplier<Optional<Objection>> plan, Consumer<Optional<Objection>> answer) {
    Optional<Objection> objection = plan.get();
    if (objection.isPresent()) {
      answer.accept(objection);
    } else {
      operator = answer;
    }
  }

  /** See {@link LiveProtocol#reprotect}. */
  public void reprotect(Consumer<Optional<Objection>> answer) {
    answer.accept(protocol.reprotect());
  }

  /** A request that both replicas submitted around a takeover may be answered twice. */
  private void onDiskAnswer(DiskAnswer answer) {
    disk.onAnswer(answer.request());
    machine
        .diskRequest(answer.request())
        .ifPresent(request -> inputs.addDiskAnswer(diskHandOver.adjust(answer, request)));
  }

  @Override
  public void onDiskOpened(long now) {
    diskHandOver.onOpened(disk);
  }

  // ---- the duty cycle --------------------------------------------------------------------------

  @Override
  long takeTurn(long start) {
    long now = start;
    if (!hasTurned) {
      hasTurned = true;
      advanceStore(now); // or the outputs of this turn would leave without waiting for the store
    }
    if (waitsToStart) { // or the guest would begin with a backlog of timer interrupts
      clock.standStill(now - clock.originNanos());
      machine.answerLive(clock);
    }
    tickProtocol(now);
    boolean sending = snapshots.sendPart();
    boolean ran = runIfAllowed(now);
    now = protocol.now(); // later after a shared run
    if (protocol.mayRun() && now >= announceAt) {
      announce(now);
    }
    diskHandOver.flushForBackup();
    passOnLog(now, ran);
    reset.confirmIf(protocol::isPermanent);
    ports.tether().afterTurn(this);
    diskHandOver.openOncePaired();
    if (ran || sending) {
      return start;
    }
    return Math.min(Math.min(protocol.nextDeadline(), durability.nextDeadline(now)), guestDue(now));
  }

  /** Carries out what has become due with the time, or with the state of the disk. */
  private void tickProtocol(long now) {
    protocol.onDiskSick(diskHandOver.isSick());
    protocol.onTick(now);
    diskHandOver.stayOrLeave(disk);
    if (state().isLive()) { // while it claims the next term, nothing has changed for clients
      milestones.onClientsWait(protocol.figures().clientsWait(now));
    }
    carryOutActions();
    disk.onBackupExecuted(protocol.backupExecuted(), protocol.snapshotChannel().isPresent());
  }

  /** Returns whether the guest has run, and may run on at once. */
  private boolean runIfAllowed(long now) {
    debugging.updateHold(now);
    if (watchdog != null && !machine.poweredOff()) {
      watchdog.onTurn(watched, now).ifPresent(it -> command(it, now));
    }
    boolean allowed = mayRun();
    wasAllowed = allowed;
    waitsToStart =
        !allowed && machine.count() == 0 && !ports.hostKeepsUp() && !debugging.holdsGuest();
    if (allowed && !protocol.isUpgrading() && durability.isCheckpointDue(now)) {
      checkpoint();
    }
    boolean ran = allowed && runGuest(now);
    durability.onWork(runningSince == NOT_RUNNING ? 0 : now - runningSince);
    runningSince = ran ? now : NOT_RUNNING;
    guestIsIdle = allowed && !ran && offReason == null;
    if (offReason != null && !debugging.keepsMachine()) {
      protocol.onMachineOff(machine.count(), offReason);
      offReason = null;
    }
    return ran;
  }

  /** The backup comes first if outputs wait for both stores, because its way is the longer one. */
  private void passOnLog(long now, boolean ran) {
    boolean waitsForStore = durability.isBinding();
    if (!waitsForStore) {
      advanceStore(now);
    }
    protocol.afterRun(now, machine.count(), ran ? run.motion() : GuestMotion.STANDS);
    carryOutActions();
    if (waitsForStore) {
      onStore(now);
    }
  }

  @Override
  public void onStore(long now) {
    milestones.now = now;
    advanceStore(now);
    carryOutActions();
  }

  private void advanceStore(long now) {
    if (durability.exists()) {
      long ticks = Math.max(clock.ticksAt(now), clock.seenTicks());
      protocol.onStored(durability.advance(now, protocol.logEnd(), machine.horizon(), ticks));
    }
  }

  /**
   * An acknowledgement has released its outputs already. Only a guest that is held waits for one.
   */
  @Override
  public boolean needsTurn(long now) {
    return state() != ReplicaState.PRIMARY || (!guestIsIdle && !machine.isShared());
  }

  private long guestDue(long now) {
    if (mayRun()) {
      return timersDue();
    }
    if (isDead()) {
      return watchdog.nextDeadline();
    }
    boolean waitsForHost = protocol.mayRun() && state() != ReplicaState.PRIMARY;
    return waitsForHost ? now + HOST_POLL : Long.MAX_VALUE;
  }

  /** When the guest's timer or this class needs the next turn, while the guest may run. */
  private long timersDue() {
    long own = watchdog == null ? announceAt : Math.min(announceAt, watchdog.nextDeadline());
    return Math.min(recorder.timerDue(machine), own);
  }

  private boolean isDead() {
    return watchdog != null && watchdog.holdsGuest();
  }

  /**
   * A full channel makes a protected guest wait. Without a backup, nothing that the guest writes to
   * the host's files and pipes should be lost, so the guest waits for them.
   */
  private boolean mayRun() {
    return protocol.mayRun()
        && !debugging.holdsGuest()
        && !isDead()
        && offReason == null
        && diskHandOver.isOpen()
        && (state() == ReplicaState.PRIMARY
            ? protocol.allChannels(ports::channelWritable)
            : ports.hostKeepsUp());
  }

  private void tellOperator(Note note) {
    milestones.report(Milestone.Kind.of(note), note.text());
  }

  private boolean runGuest(long now) {
    boolean follows = !debugging.keepsMachine();
    recorder.followWallClock(follows ? ports.wallClockAt(now) : OptionalLong.empty(), now);
    markTime(now);
    RunLoop.Turn turn = loop.turn(now, Long.MAX_VALUE, limit -> run.until(limit, timersDue(), now));
    if (machine.poweredOff()) {
      markTime(ports.marks().timeAfter(now));
    }
    disk.submitNew();
    if (disk.takeFlushRequested()) {
      protocol.onFlushRequested();
    }
    machine.takeNotes().forEach(this::tellOperator);
    if (reviveIfCrashed(now)) {
      return true;
    }
    if (turn == RunLoop.Turn.POWERED_OFF) {
      recorder.recordLastDigest(machine);
      offReason = "the machine was switched off";
    } else if (turn == RunLoop.Turn.DEAD) {
      offReason = "the guest is dead";
    }
    return turn == RunLoop.Turn.RAN;
  }

  /** Resets a crashed machine at once, because no snapshot or backup could continue from it. */
  private boolean reviveIfCrashed(long now) {
    if (!machine.dead() || watchdog == null || !watchdog.onCrash(machine.stopDetail(), now)) {
      return false;
    }
    LogEntry.Control revival = new LogEntry.Control(machine.count(), Command.REVIVE);
    record(revival);
    machine.apply(revival);
    recorder.settle(machine, this::onOutput);
    return true;
  }

  private void markTime(long now) {
    long ticks = recorder.readClock(machine, now);
    ports.marks().clock(machine.count(), ticks);
    ports.tether().onClock(machine.count(), ticks);
  }

  @Override
  public long duringRun(long now) {
    milestones.now = now;
    long next = run.sendBatches(now);
    carryOutActions();
    return next;
  }

  /** Whether the machine is on, and no backup follows it that is ready to continue it. */
  public boolean mayShutDown() {
    return !machine.poweredOff()
        && (state().isUnprotected()
            || state() == ReplicaState.CLAIMING_TO_STAY_LIVE
            || protocol.figures().weakness() != null);
  }

  /**
   * Captures the machine between two turns.
   *
   * @param since see {@link ReplayableMachine#snapshot(int)}; 0 for the whole machine
   * @param receiver takes the snapshot, which can be read while the guest runs on, and closes it
   * @return what the receiver returned
   */
  public boolean save(int since, BiPredicate<Checkpoint, MachineSnapshot> receiver) {
    MachineSnapshot taken = snapshotAtCheckpoint(since);
    return receiver.test(at(), taken);
  }

  Checkpoint at() {
    return new Checkpoint(machine.count(), recorder.guestTicks(), loop.consoleTaken());
  }

  MachineSnapshot snapshotAtCheckpoint(int since) {
    if (state() != ReplicaState.PAIRING) { // a new machine stands at a checkpoint
      checkpoint();
    }
    return machine.snapshot(since);
  }

  private void checkpoint() {
    LogEntry.Control checkpoint = new LogEntry.Control(machine.count(), Command.CHECKPOINT);
    record(checkpoint);
    machine.apply(checkpoint);
    durability.onCheckpoint(machine, at(), this::consoleTail, true, true);
  }

  /**
   * Ends the log of a durable machine with a checkpoint, which any later release can continue.
   *
   * @return the store, which is writing it; empty if no store is kept
   */
  public Optional<Store> saveInStore(long now) {
    if (durability.kept().isPresent()) {
      checkpoint();
      onStore(now);
    }
    return durability.kept();
  }

  LogPosition record(LogEntry entry) {
    LogPosition position = protocol.append(entry, disk.forBackup(entry));
    reset.onRecorded(entry, position);
    return position;
  }

  private void recordOutputs(Iterable<Output> unlogged) {
    for (Output output : unlogged) {
      onOutput(output, record(output.entry()));
    }
  }

  void onOutput(Output output, LogPosition entry) {
    if (output.kind() == OutputKind.FRAME) {
      address.observe(output.data());
    }
    if (watchdog != null) {
      watchdog.onOutput(output);
    }
    milestones.outputs.onProduced(output, entry, logEnd());
    protocol.onOutput(output, entry, disk.awaitedCount());
  }

  /**
   * Announces the machine's address by gratuitous ARP. It is repeated, because an announcement can
   * get lost or be undone by a late frame of the old primary, and a guest that only answers would
   * then be unreachable. A replica that claims the next term stays silent: its successor may
   * announce.
   *
   * @return whether the address is known
   */
  private boolean announce(long now) {
    announceAt = now + ANNOUNCE_INTERVAL;
    if (state().isLive()) {
      address.announcement().ifPresent(ports::announceAddress);
    }
    return address.announcement().isPresent();
  }

  /** A restored guest that only answers sends nothing until the network has found it. */
  void announceConfiguredAddress(long now) {
    machine.mac().ifPresent(address::assume);
    announceAt = now;
  }

  @Override
  void carryOut(Action action) {
    switch (action) {
      case Action.Release release -> {
        if (!ports.tether().takes(release.output())) {
          transmit(release.output());
        }
      }
      case Action.TakeSnapshot wanted -> snapshots.takeSnapshot(wanted.onlyChanges());
      case Action.ChangeDecided decided -> {
        if (operator != null) {
          operator.accept(decided.objection());
          operator = null;
        }
      }
      default -> throw new IllegalStateException("live replica: action=" + action);
    }
  }

  void transmit(Output output) {
    if (output.kind() == OutputKind.DISK) {
      disk.release(DiskRequest.parse(output.data())); // the disk's own fence rejects late requests
    } else {
      ports.transmit(output);
    }
  }

  @Override
  LiveProtocol protocol() {
    return protocol;
  }

  @Override
  LogPosition logEnd() {
    return protocol.logEnd();
  }

  LiveDisk disk() {
    return disk;
  }

  // ---- what others see -------------------------------------------------------------------------

  public ReplayableMachine machine() {
    return machine.stopped();
  }

  public DebugControl debugging() {
    return debugging;
  }

  @Override
  public ConsoleState console() {
    Phase phase =
        switch (state()) {
          case POWERED_OFF -> Phase.OFF;
          case HALTED -> Phase.WAITING;
          default -> Phase.LIVE;
        };
    long taken = loop.consoleTaken();
    return new ConsoleState(phase, taken, taken + inputs.consoleWaiting());
  }

  @Override
  public ReplicaStatus status(long now) {
    boolean isProtected = state() == ReplicaState.PRIMARY;
    MachineIdentity identity = protocol.identity();
    LiveFigures figures = protocol.figures();
    return new ReplicaStatus(
        state(),
        reason(),
        protocol.haltCause(),
        isProtected,
        machine.count(),
        new ReplicaStatus.Pace(
            isProtected ? machine.count() - protocol.backupExecuted() : 0,
            figures.lagNanos(now),
            protocol.cpuShare(),
            figures.holdNanos()),
        new ReplicaStatus.Log(protocol.logEnd().value(), figures.sentLogBytes(), 0),
        new ReplicaStatus.Pending(
            figures.heldOutputs(), figures.unacknowledgedBytes(), machine.diskRequests().size()),
        new ReplicaStatus.Work(figures.sentBatches(), machine.returnsToJava()),
        identity == null ? null : identity.machine().name(),
        identity == null ? 0 : identity.term().number(),
        protocol.protectionOff(),
        figures.clientsWait(now),
        figures.weakness(),
        new ReplicaStatus.Tolerance(figures.silenceLimitNanos(now), protocol.silenceCapNanos()),
        figures.roster());
  }
}
