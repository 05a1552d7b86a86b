package vmft.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;
import vmft.channel.Message;
import vmft.console.ConsoleState;
import vmft.console.ConsoleState.Phase;
import vmft.core.ByteRange;
import vmft.core.Note;
import vmft.core.Term;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.RemoteDisk.Use;
import vmft.engine.GuestClock;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.net.AddressObserver;
import vmft.protocol.Action;
import vmft.protocol.LiveProtocol;
import vmft.protocol.Objection;
import vmft.protocol.ProtocolSettings;
import vmft.protocol.Rejection;
import vmft.protocol.ReplicaProtocol;
import vmft.protocol.ReplicaState;
import vmft.replay.DigestSchedule;
import vmft.replay.InputQueue;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replay.Recorder;
import vmft.replay.ReplayableMachine;
import vmft.replay.RunLoop;
import vmft.snapshot.Checkpoint;
import vmft.store.ConsoleTail;
import vmft.store.Store;

/**
 * A replica that runs its guest from live events and records them. With a backup it obeys the
 * output rule; without one, outputs leave at once.
 */
public final class LiveReplica extends Replica {
  private static final long ANNOUNCE_INTERVAL = TimeUnit.SECONDS.toNanos(1);

  private static final long NOT_HELD = Long.MIN_VALUE;

  /** How soon a guest that waits for the host's files and pipes is tried again. */
  private static final long HOST_POLL = TimeUnit.MILLISECONDS.toNanos(5);

  private final LiveProtocol protocol;
  private LiveDisk disk;
  private final InputQueue inputs = new InputQueue(this::tellOperator);
  private final Recorder recorder;
  private final RunLoop loop;

  private final AddressObserver address;

  /** Frames that the machine has received before a takeover. */
  private final LoggedFrames loggedFrames;

  /** After a takeover the network must learn where the machine runs now. */
  private long announceAt = Long.MAX_VALUE;

  /** What a joining backup has not been sent yet; null if there is nothing. */
  private MachineSnapshot snapshot;

  /** Number of the last snapshot for a joining backup. */
  private int snapshotNumber;

  /** Waits for {@link Action.ChangeDecided}; null if no request is pending. */
  private Consumer<Optional<Objection>> operator;

  /** The shared disk, to be opened once the backup has accepted the new machine; null if it is. */
  private Term diskToOpen;

  private boolean diskOpening;

  private final HandOverFlush handOverFlush = new HandOverFlush();

  /** Failures of a sick disk. The guest never sees them if the backup takes over. */
  private final List<DiskAnswer> withheld = new ArrayList<>();

  private final GuestClock clock;

  /** When a debugger began to hold the guest, in monotonic nanoseconds. */
  private long heldSince = NOT_HELD;

  /** Why the machine is off, while a debugger keeps it; otherwise null. */
  private String offReason;

  /** Whether the guest was allowed to run in the last turn, and had nothing to do. */
  private boolean guestIsIdle;

  private boolean hasTurned;

  /** When the last turn began, if the guest has run on since. */
  private long runningSince = NOT_HELD;

  private LiveReplica(
      ReplayableMachine machine,
      ReplicaPorts ports,
      Milestones milestones,
      LiveProtocol protocol,
      LiveDisk disk,
      GuestClock clock,
      DigestSchedule digests,
      LoggedFrames loggedFrames,
      AddressObserver address,
      long consoleTaken) {
    super(machine, ports, milestones);
    this.loggedFrames = loggedFrames;
    this.protocol = protocol;
    this.disk = disk;
    this.address = address;
    this.clock = clock;
    this.recorder =
        new Recorder(inputs, clock, ports::randomBytes, this::record, digests, machine.count());
    this.loop = new RunLoop(machine, recorder, this::onOutput, consoleTaken);
    machine.answerLive(clock);
  }

  /** A machine that starts on this host instead of being taken over. */
  private LiveReplica(
      ReplayableMachine machine,
      ReplicaPorts ports,
      Milestones milestones,
      LiveProtocol protocol,
      GuestClock clock,
      DigestSchedule digests,
      long consoleTaken) {
    this(
        machine,
        ports,
        milestones,
        protocol,
        LiveDisk.of(machine, ports),
        clock,
        digests,
        new LoggedFrames(),
        new AddressObserver(),
        consoleTaken);
  }

  /**
   * Powers on a machine without a backup.
   *
   * @param epochNanos wall clock now, in nanoseconds since 1970 UTC
   * @param trace receives every log entry, in order
   * @param now guest time starts here
   */
  public static LiveReplica unprotected(
      ReplayableMachine machine,
      long epochNanos,
      ReplicaPorts ports,
      Consumer<LogEntry> trace,
      DigestSchedule digests,
      long now) {
    machine.powerOn(epochNanos);
    Milestones milestones = new Milestones(ports);
    GuestClock clock = new GuestClock(0, now);
    return new LiveReplica(
        machine,
        ports,
        milestones,
        LiveProtocol.unprotected(clock, stored(trace, ports), milestones),
        clock,
        digests,
        0);
  }

  /**
   * Powers on a machine that this replica has won the right to run; see {@link
   * LiveProtocol#elected}.
   *
   * @param protectedFirst whether the guest starts only once a backup protects it
   * @param trace receives every log entry, in order
   * @param now guest time starts here
   */
  public static LiveReplica elected(
      boolean protectedFirst,
      ReplayableMachine machine,
      MachineIdentity identity,
      String servers,
      ProtocolSettings settings,
      ReplicaPorts ports,
      Consumer<LogEntry> trace,
      long now) {
    machine.powerOn(identity.powerOnEpochNanos());
    Milestones milestones = new Milestones(ports);
    GuestClock clock = new GuestClock(0, now);
    LiveReplica live =
        new LiveReplica(
            machine,
            ports,
            milestones,
            LiveProtocol.elected(
                protectedFirst,
                identity,
                servers,
                settings,
                clock,
                stored(trace, ports),
                milestones),
            clock,
            DigestSchedule.OFF,
            0);
    live.diskToOpen = live.sharesDisk() ? identity.term() : null;
    return live;
  }

  /**
   * Continues a machine that has been restored from a snapshot, and that this replica has won the
   * right to run. The rest is as in {@link #elected}.
   *
   * @param from where the machine stands
   */
  public static LiveReplica electedFrom(
      Checkpoint from,
      ReplayableMachine machine,
      MachineIdentity identity,
      String servers,
      ProtocolSettings settings,
      ReplicaPorts ports,
      Consumer<LogEntry> trace,
      long now) {
    Milestones milestones = new Milestones(ports);
    GuestClock clock = clockAt(from, now);
    LiveReplica live =
        new LiveReplica(
            machine,
            ports,
            milestones,
            LiveProtocol.elected(
                false, identity, servers, settings, clock, stored(trace, ports), milestones),
            clock,
            DigestSchedule.OFF,
            from.consoleTaken());
    live.diskToOpen = live.sharesDisk() ? identity.term() : null;
    // A guest that only answers sends nothing until the network has found it.
    machine.mac().ifPresent(live.address::assume);
    live.announceAt = now;
    return live;
  }

  private static GuestClock clockAt(Checkpoint from, long now) {
    GuestClock clock = new GuestClock(from.guestTicks(), now);
    clock.resume(from.guestTicks(), from.count());
    return clock;
  }

  /**
   * Continues a machine without a backup that has been restored from a snapshot.
   *
   * @param from where the machine stands
   * @param trace receives every log entry, in order
   */
  public static LiveReplica restored(
      ReplayableMachine machine,
      Checkpoint from,
      ReplicaPorts ports,
      Consumer<LogEntry> trace,
      DigestSchedule digests,
      long now) {
    Milestones milestones = new Milestones(ports);
    GuestClock clock = clockAt(from, now);
    return new LiveReplica(
        machine,
        ports,
        milestones,
        LiveProtocol.unprotected(clock, stored(trace, ports), milestones),
        clock,
        digests,
        from.consoleTaken());
  }

  /**
   * Continues a machine that {@code follower} has replayed to the end of the log.
   *
   * @param protocol of the follower's {@linkplain vmft.protocol.FollowerProtocol#takeOver takeover}
   * @param unlogged outputs of the machine that the log does not have
   * @param loggedFrames frames that it does have
   * @param address where the network has seen the machine
   */
  static LiveReplica takeOver(
      FollowerReplica follower,
      LiveProtocol protocol,
      FollowerDisk followerDisk,
      Iterable<Output> unlogged,
      LoggedFrames loggedFrames,
      AddressObserver address,
      GuestClock clock,
      DigestSchedule digests,
      long consoleTaken,
      long now) {
    LiveDisk disk = followerDisk.toLive();
    LiveReplica live =
        new LiveReplica(
            follower.machine,
            follower.ports,
            follower.milestones,
            protocol,
            disk,
            clock,
            digests,
            loggedFrames,
            address,
            consoleTaken);
    loggedFrames.onTakeover(now);
    for (Output output : unlogged) {
      live.onOutput(output, live.record(output.entry()));
    }
    int resubmitted = disk.takeOver();
    followerDisk.takeUnusedAnswers().forEach(live::onDiskAnswer);
    if (resubmitted > 0) {
      live.milestones.report(
          Milestone.Kind.DISK_REQUESTS_REISSUED,
          Integer.toString(resubmitted),
          Facts.reissued(resubmitted));
    }
    if (live.announce(now)) {
      live.milestones.report(Milestone.Kind.ADDRESS_ANNOUNCED, "");
    }
    live.advanceStore(now);
    protocol.afterRun(now, live.machine.count(), false); // releases what the old primary held
    live.carryOutActions();
    return live;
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
    if (input instanceof Input.Frame frame) {
      if (!loggedFrames.take(frame.bytes(), milestones.now)) {
        inputs.addFrame(frame.bytes());
      }
    } else if (input instanceof Input.ConsoleByte console) {
      inputs.addConsoleBytes(new byte[] {console.value()});
    } else if (input instanceof Input.ConsoleText text) {
      if (text.position() == loop.consoleTaken() + inputs.consoleWaiting()) {
        inputs.addConsoleBytes(text.bytes());
      }
    } else if (input instanceof Input.DiskAnswered answered) {
      onDiskAnswer(answered.answer());
    } else if (input instanceof Input.Operator operator) {
      inputs.addCommand(operator.command());
      if (operator.command() == Command.POWER_OFF) {
        ports.tether().onPowerOff();
      }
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
    if (handOverFlush.takes(answer)) {
      return;
    }
    if (!answer.ok() && ports.diskSick()) {
      withheld.add(answer);
    } else {
      accept(answer);
    }
  }

  private void accept(DiskAnswer answer) {
    disk.onAnswer(answer.request());
    machine
        .diskRequest(answer.request())
        .ifPresent(request -> inputs.addDiskAnswer(handOverFlush.adjust(answer, request)));
  }

  private boolean sharesDisk() {
    return machine.hasRemoteDisk() && machine.diskUse() != Use.SEPARATE;
  }

  /** A machine that its backup refuses must not take the disk from the one that has it. */
  private void openDiskOncePaired() {
    if (diskToOpen != null && state().isLive()) {
      diskOpening = true;
      ports.openDisk(diskToOpen);
      diskToOpen = null;
    }
  }

  private boolean isDiskOpen() {
    return diskToOpen == null && !diskOpening;
  }

  /** A machine from a snapshot may have outstanding requests; a new one has none. */
  @Override
  public void onDiskOpened(long now) {
    if (diskOpening && machine.diskRequestsMade() > 0) {
      var unused = disk.takeOver();
    }
    diskOpening = false;
  }

  // ---- the duty cycle --------------------------------------------------------------------------

  @Override
  long takeTurn(long now) {
    if (!hasTurned) {
      hasTurned = true;
      advanceStore(now); // or the outputs of this turn would leave without waiting for the store
    }
    protocol.onDiskSick(ports.diskSick() || !withheld.isEmpty());
    protocol.onTick(now);
    if (!withheld.isEmpty() && !protocol.isLeavingDisk()) {
      withheld.forEach(this::accept);
      withheld.clear();
    }
    if (diskOpening && protocol.hasLostDisk()) {
      // The guest has not started, so the backup can start it where the disk is.
      protocol.onDiskLost("only the backup reaches the disk");
    }
    if (state().isLive()) { // while it claims the next term, nothing has changed for clients
      milestones.onClientsWait(protocol.clientsWait(now));
    }
    carryOutActions();
    disk.onBackupExecuted(protocol.backupExecuted());
    boolean sending = sendSnapshot();
    holdClock(now);
    boolean allowed = mayRun();
    if (allowed && !protocol.isUpgrading() && durability.isCheckpointDue(now)) {
      checkpoint();
    }
    boolean ran = allowed && runGuest(now);
    durability.onWork(runningSince == NOT_HELD ? 0 : now - runningSince);
    runningSince = ran ? now : NOT_HELD;
    guestIsIdle = allowed && !ran && offReason == null;
    if (offReason != null
        && !(state() == ReplicaState.UNPROTECTED && ports.tether().keepsMachine())) {
      protocol.onMachineOff(machine.count(), offReason);
      offReason = null;
    }
    if (protocol.mayRun() && now >= announceAt) {
      announce(now);
    }
    boolean flushed =
        handOverFlush.isDone(protocol.guestRests() && sharesDisk() && isDiskOpen(), ports::submit);
    // A disk that is not open yet would refuse the backup.
    protocol.onDiskFlushed(isDiskOpen() && (flushed || protocol.hasLostDisk()));
    passOnLog(now, ran);
    ports.tether().afterTurn(this);
    openDiskOncePaired();
    if (ran || sending) {
      return now;
    }
    return Math.min(Math.min(protocol.nextDeadline(), durability.nextDeadline(now)), guestDue(now));
  }

  /** The backup comes first if outputs wait for both stores, because its way is the longer one. */
  private void passOnLog(long now, boolean ran) {
    boolean waitsForStore = durability.isBinding();
    if (!waitsForStore) {
      advanceStore(now);
    }
    protocol.afterRun(now, machine.count(), ran);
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
      protocol.onStored(durability.advance(now, protocol.logEnd(), machine.count(), ticks));
    }
  }

  /** An acknowledgement has released its outputs already, and an idle guest waits for none. */
  @Override
  public boolean needsTurn(long now) {
    return state() != ReplicaState.PRIMARY || !guestIsIdle;
  }

  private long guestDue(long now) {
    if (mayRun()) {
      return Math.min(recorder.timerDue(machine), announceAt);
    }
    boolean waitsForHost = protocol.mayRun() && state() != ReplicaState.PRIMARY;
    return waitsForHost ? now + HOST_POLL : Long.MAX_VALUE;
  }

  private void holdClock(long now) {
    boolean held = state() == ReplicaState.UNPROTECTED && ports.tether().holdsGuest();
    if (held && heldSince == NOT_HELD) {
      heldSince = now;
    } else if (!held && heldSince != NOT_HELD) {
      clock.standStill(now - heldSince);
      machine.answerLive(clock);
      heldSince = NOT_HELD;
    }
  }

  /**
   * A full channel makes a protected guest wait. Without a backup, nothing that the guest writes to
   * the host's files and pipes should be lost, so the guest waits for them.
   */
  private boolean mayRun() {
    return protocol.mayRun()
        && heldSince == NOT_HELD
        && offReason == null
        && isDiskOpen()
        && (state() == ReplicaState.PRIMARY ? ports.channelWritable() : ports.hostKeepsUp());
  }

  private void tellOperator(Note note) {
    milestones.report(Milestone.Kind.of(note), note.text());
  }

  /**
   * @return whether the guest may run on at once
   */
  private boolean runGuest(long now) {

    boolean debugged = state() == ReplicaState.UNPROTECTED && ports.tether().keepsMachine();
    boolean follows = protocol.maySetWallClock() && !debugged;
    recorder.followWallClock(follows ? ports.wallClockAt(now) : OptionalLong.empty(), now);
    RunLoop.Turn turn = loop.turn(now, Long.MAX_VALUE, () -> limitRun(now));
    disk.submitNew();
    if (disk.takeFlushRequested()) {
      protocol.onFlushRequested();
    }
    machine.takeNotes().forEach(this::tellOperator);
    if (turn == RunLoop.Turn.POWERED_OFF) {
      recorder.recordLastDigest(machine);
      offReason = "the machine was switched off";
    } else if (turn == RunLoop.Turn.DEAD) {
      offReason = "the guest is dead";
    }
    return turn == RunLoop.Turn.RAN;
  }

  private void limitRun(long now) {
    long deadline = Math.min(protocol.runDeadline(now), recorder.timerDue(machine));
    ports.stopGuestAt(Math.min(deadline, announceAt));
  }

  /** Whether the machine writes to a disk that is not part of a snapshot. */
  public boolean hasRemoteDisk() {
    return machine.hasRemoteDisk();
  }

  /** Whether the machine is on, and no backup follows it that is ready to continue it. */
  public boolean mayShutDown() {
    return !machine.poweredOff()
        && (state().isUnprotected()
            || state() == ReplicaState.CLAIMING_TO_STAY_LIVE
            || protocol.weakness() != null);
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

  private Checkpoint at() {
    return new Checkpoint(machine.count(), recorder.guestTicks(), loop.consoleTaken());
  }

  private MachineSnapshot snapshotAtCheckpoint(int since) {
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

  /**
   * Sends the next part of the snapshot between two runs of the guest, so that the transfer takes
   * only a share of its time.
   *
   * @return whether there is more to send at once
   */
  private boolean sendSnapshot() {
    if (!protocol.sendsSnapshot()) { // perhaps the next backup has said Hello already
      dropSnapshot();
      disk.onNoUpgrade();
    }
    if (snapshot == null || !snapshot.isReady() || !ports.channelWritable()) {
      return false;
    }
    byte[] part;
    try {
      part = snapshot.nextPart();
    } catch (IllegalStateException e) { // the machine runs on without this backup
      dropSnapshot();
      ports.closeChannel(e.getMessage());
      return false;
    }
    if (part == null) {
      dropSnapshot();
      return false;
    }
    protocol.onSnapshotPart(part);
    return true;
  }

  private void dropSnapshot() {
    if (snapshot != null) {
      snapshot.close();
      snapshot = null;
    }
  }

  private void takeSnapshot(boolean onlyChanges) {
    ports.tether().onJoin();
    dropSnapshot();
    recorder.startDigests(protocol.digests(), machine.count());
    int since = onlyChanges ? snapshotNumber : 0;
    MachineSnapshot taken;
    List<ByteRange> changedOnDisk = List.of();
    if (protocol.isUpgrading()) {
      changedOnDisk = disk.onUpgradeSnapshot();
      recorder.recordDigest(machine); // acknowledgements name a snapshot by its place in the log
      taken = machine.snapshotForUpgrade(since);
    } else {
      taken = snapshotAtCheckpoint(since);
    }
    snapshotNumber = taken.number();
    snapshot = ports.readAhead(taken);
    ConsoleTail console = consoleTail();
    protocol.onSnapshotTaken(
        new Message.Snapshot(
            protocol.logEnd(),
            machine.count(),
            recorder.guestTicks(),
            loop.consoleTaken(),
            console.written(),
            address.announcement().orElse(new byte[0]),
            console.newest(ports.consoleOutput().length),
            changedOnDisk),
        milestones.now);
  }

  private LogPosition record(LogEntry entry) {
    return protocol.append(entry, disk.forBackup(entry));
  }

  private void onOutput(Output output, LogPosition entry) {
    if (output.kind() == OutputKind.FRAME) {
      address.observe(output.data());
    }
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

  @Override
  void carryOut(Action action) {
    if (action instanceof Action.TakeSnapshot wanted) {
      takeSnapshot(wanted.onlyChanges());
      return;
    }
    if (action instanceof Action.ChangeDecided decided) {
      if (operator != null) {
        operator.accept(decided.objection());
        operator = null;
      }
      return;
    }
    if (!(action instanceof Action.Release release)) {
      throw new IllegalStateException("live replica: action=" + action);
    }
    if (!ports.tether().takes(release.output())) {
      transmit(release.output());
    }
  }

  /** Lets an output leave that the output rule has released. */
  public void release(Output output) {
    transmit(output);
    ports.flushOutputs();
  }

  private void transmit(Output output) {
    if (output.kind() == OutputKind.DISK) {
      disk.release(DiskRequest.parse(output.data())); // the disk's own fence rejects late requests
    } else {
      ports.transmit(output);
    }
  }

  @Override
  ReplicaProtocol protocol() {
    return protocol;
  }

  // ---- for a debugger, between two turns
  // ---------------------------------------------------------

  public ReplayableMachine machine() {
    return machine;
  }

  public Tether tether() {
    return ports.tether();
  }

  /** Records a point up to which a copy can follow the machine. */
  public void recordDigest() {
    recorder.recordDigest(machine);
  }

  /** Chooses how far apart such points are at most. */
  public void useDigests(DigestSchedule schedule) {
    recorder.useDigests(schedule, machine.count());
  }

  /** Number of disk requests whose answers have not arrived. */
  public int unansweredDiskRequests() {
    return machine.diskRequests().size() - inputs.diskAnswersWaiting();
  }

  /**
   * Continues a machine without a backup that has been set back.
   *
   * @param logged what has led there, and replaces the end of the log
   * @param unlogged outputs at the present count
   * @param undone entries whose input nobody has seen the guest take
   * @param ticks the last time that the guest has seen
   */
  public void setBack(
      List<LogEntry> logged, List<Output> unlogged, List<LogEntry> undone, long ticks, long now) {
    Invariants.check(state() == ReplicaState.UNPROTECTED, "set back alone: state=%s", state());
    logged.forEach(protocol::append);
    loop.untakeConsole(inputs.takeBack(undone));
    recorder.setBack(machine.count());
    clock.setBack(ticks, machine.count(), now);
    machine.answerLive(clock);
    heldSince = now;
    offReason = null;
    disk = LiveDisk.of(machine, ports);
    var unused = disk.takeOver();
    unlogged.forEach(output -> onOutput(output, record(output.entry())));
  }

  /** Records an event, and lets it take effect at once. */
  public void apply(LogEntry.Event event) {
    record(event);
    machine.apply(event);
    recorder.settle(machine, this::onOutput);
    disk.submitNew();
  }

  // ---- what others see -------------------------------------------------------------------------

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
    return new ReplicaStatus(
        state(),
        reason(),
        protocol.haltCause(),
        isProtected,
        machine.count(),
        new ReplicaStatus.Pace(
            isProtected ? machine.count() - protocol.backupExecuted() : 0,
            protocol.lagNanos(now),
            protocol.cpuShare(),
            protocol.holdNanos()),
        new ReplicaStatus.Log(protocol.logEnd().value(), protocol.sentLogBytes(), 0),
        new ReplicaStatus.Pending(
            protocol.heldOutputs(), protocol.unacknowledgedBytes(), machine.diskRequests().size()),
        identity == null ? null : identity.machine().name(),
        identity == null ? 0 : identity.term().number(),
        protocol.protectionOff(),
        protocol.clientsWait(now),
        protocol.weakness(),
        new ReplicaStatus.Tolerance(protocol.silenceLimitNanos(now), protocol.silenceCapNanos()));
  }
}
