package vmft.replica;

import java.lang.invoke.MethodHandles;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.console.ConsoleState;
import vmft.console.ConsoleState.Phase;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.RemoteDisk;
import vmft.engine.GuestClock;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogEntry.StateDigested;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.log.MalformedDataException;
import vmft.net.AddressObserver;
import vmft.protocol.Action;
import vmft.protocol.FollowerProtocol;
import vmft.protocol.LiveProtocol;
import vmft.protocol.ProtocolSettings;
import vmft.protocol.ReplicaProtocol;
import vmft.protocol.ReplicaState;
import vmft.protocol.TermHolder;
import vmft.replay.DivergenceException;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replay.Recorder;
import vmft.replay.ReplayableMachine;
import vmft.replay.Replayer;
import vmft.replay.Replayer.DigestCheck;
import vmft.replay.RunLoop;
import vmft.snapshot.Checkpoint;

/**
 * A backup: replays the primary's log. When it has won the next term and replayed everything, it
 * hands its machine to a {@link LiveReplica}, its {@link #successor}.
 */
public final class FollowerReplica extends Replica {
  static {
    // Compiled code assumes that no other subclasses exist. Loading these during a takeover would
    // make the JVM discard it.
    initialize(LiveReplica.class);
    initialize(LiveProtocol.class);
    initialize(FollowerProtocol.class);
    initialize(Recorder.class);
  }

  /**
   * Batches wait this long for further ones before they are replayed. A wake-up for each would take
   * a processor from the request that a client waits for. A takeover replays the rest during its
   * claim.
   */
  private static final long REPLAY_INTERVAL = TimeUnit.MILLISECONDS.toNanos(2);

  private final ProtocolSettings settings;
  private final Consumer<LogEntry> trace;
  private final LoggedFrames loggedFrames = new LoggedFrames();
  private final FollowerDisk disk;
  private final Replayer log;
  private final FollowerProtocol protocol;
  private RunLoop loop;
  private final AddressObserver address = new AddressObserver();
  private LiveReplica successor;
  private boolean reading = true;
  private long turnAt;
  private long digestsCompared;

  /** Receives the state with which this replica joined a machine; null if it is not wanted. */
  private BiConsumer<Checkpoint, MachineSnapshot> origin;

  private Checkpoint joinedAt;

  /**
   * Outputs from before {@link Message.Begin} have not waited for this replica's disk. This is the
   * first replay horizon after that message; {@link Long#MAX_VALUE} before it.
   */
  private long protectsFrom = Long.MAX_VALUE;

  private boolean diskCurrent;

  /** Why this replica's disk is unfit for a backup; null while it works. */
  private String diskFault;

  /** Whether the store has been told of {@link Message.Begin}. */
  private boolean begun;

  /**
   * @param own what this replica would run, to be compared with the primary's offer
   * @param trace receives every log entry, in order, also after a takeover
   */
  public FollowerReplica(
      ReplayableMachine machine,
      MachineIdentity own,
      ProtocolSettings settings,
      ReplicaPorts ports,
      Consumer<LogEntry> trace) {
    this(new GuardedMachine(machine), own, settings, ports, trace);
  }

  private FollowerReplica(
      GuardedMachine machine,
      MachineIdentity own,
      ProtocolSettings settings,
      ReplicaPorts ports,
      Consumer<LogEntry> trace) {
    super(machine, ports, new Milestones(machine, ports));
    this.settings = settings;
    this.trace = stored(trace, ports);
    this.disk = new FollowerDisk(machine, ports);
    this.log = new Replayer(LogPosition.START, this::compareDigest, disk);
    boolean takesDiskOver = machine.hasRemoteDisk() && machine.diskUse() != RemoteDisk.Use.SEPARATE;
    this.protocol =
        new FollowerProtocol(
            own,
            settings,
            log,
            takesDiskOver,
            this.trace
                .andThen(this::afterReceived)
                .andThen(loggedFrames::observe)
                .andThen(disk::onReceived),
            milestones);
    startLoop(0);
    machine.answerFromLog();
  }

  private static void initialize(Class<?> type) {
    try {
      MethodHandles.lookup().ensureInitialized(type);
      var _ = type.getNestMembers(); // loads the nested classes
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(e); // they are public
    }
  }

  /** See {@link FollowerProtocol#join}. */
  public void join(boolean second, long now) {
    protocol.join(second, now);
    carryOutActions();
  }

  @Override
  public void depose(long term, String why) {
    protocol.depose(term, why);
  }

  @Override
  public void onHolder(Optional<TermHolder> holder, long now) {
    milestones.now = now;
    protocol.onHolder(holder, now);
    leaveIfDiskHasFailed(now);
    carryOutActions();
  }

  /**
   * Passes on the state of a machine that this replica {@linkplain #join joins}, from which the
   * trace can be replayed.
   *
   * @param receiver can read the snapshot while the replica runs on, and closes it
   */
  public void passOnOrigin(BiConsumer<Checkpoint, MachineSnapshot> receiver) {
    origin = receiver;
  }

  @Override
  public void onDiskOpened(long now) {
    milestones.now = now;
    disk.onOpened();
    protocol.onDiskOpened();
    milestones.report(Milestone.Kind.DISK_OPENED, "");
  }

  /** A batch follows its entries closely, so its time counts for all of them. */
  @Override
  void receive(ReplicaId channel, Message message, long now) {
    if (message instanceof Message.Batch batch && batch.first().equals(logEnd())) {
      long ticks = Math.max(0, batch.guestTicks());
      ports.marks().clock(log.horizon(), ticks);
      super.receive(channel, message, now);
      ports.marks().clock(log.horizon(), ticks);
    } else {
      super.receive(channel, message, now);
    }
  }

  private void afterReceived(LogEntry entry) {
    milestones.outputs.onLogged(log.lastOutputEnd());
    if (entry instanceof LogEntry.Control control && control.command() == LogEntry.Command.RESET) {
      ports.watchdog().ifPresent(it -> it.listener().onResetByPrimary());
    }
  }

  @Override
  void beforeSending(Message message) {
    if (message instanceof Message.Acknowledgement acknowledgement) {
      milestones.outputs.onAcknowledged(acknowledgement.receivedEnd(), logEnd());
    }
  }

  @Override
  LogPosition logEnd() {
    return log.receivedEnd();
  }

  /** Handles only the answers of the disk. The primary gets the same frames and console bytes. */
  @Override
  public void onInput(Input input) {
    if (input instanceof Input.DiskAnswered answered) {
      onDiskAnswer(answered.answer());
    }
  }

  /**
   * A disk reports lost writes only once, so a repeated flush proves nothing. The backup leaves the
   * machine to its primary. Once that is gone, the guest is better off with this disk than with
   * none.
   */
  private void onDiskAnswer(DiskAnswer answer) {
    if (!answer.ok() && disk.isFlush(answer.request())) {
      diskFault = "its disk has failed a flush and may have lost writes; check the storage";
    } else if (!answer.ok() && ports.diskSick()) {
      diskFault = "its disk has failed a request; check the storage";
    }
    leaveIfDiskHasFailed(turnAt);
    if (!state().isFinal()) {
      disk.onAnswer(answer, turnAt);
    }
  }

  /** A backup that was claiming when its disk failed may get a new primary. */
  private void leaveIfDiskHasFailed(long now) {
    boolean hasPrimary =
        state() == ReplicaState.JOINING
            || state() == ReplicaState.BACKUP
            || state() == ReplicaState.REJOINING;
    if (diskFault != null && hasPrimary) {
      onDiskLost(diskFault, now);
    }
  }

  // ---- the duty cycle --------------------------------------------------------------------------

  @Override
  public void acknowledge(long now) {
    protocol.onOwnDisk(disk.isComplete());
    advanceStore(now);
    protocol.onTick(now, machine.count());
    carryOutActions();
  }

  @Override
  public void onStore(long now) {
    milestones.now = now;
    acknowledge(now);
  }

  private void advanceStore(long now) {
    if (!durability.exists()) {
      return;
    }
    if (!begun && state() != ReplicaState.PAIRING && state() != ReplicaState.JOINING) {
      begun = true;
      durability.catchUp();
    }
    LogPosition stored =
        durability.advance(now, log.receivedEnd(), log.horizon(), protocol.newestTicks());
    protocol.onStored(stored, durability.isBinding(), durability.isSound());
  }

  @Override
  public boolean needsTurn(long now) {
    return state() != ReplicaState.BACKUP
        || disk.needsPromptReplay()
        || log.endSeen()
        || now - turnAt >= REPLAY_INTERVAL;
  }

  @Override
  long takeTurn(long now) {
    turnAt = now;
    acknowledge(now);
    boolean ran = protocol.mayRun() && replay(now);
    reportCurrentDisk();
    boolean flushPassed = disk.takeFlushPassed();
    if (flushPassed) {
      protocol.onFlushPassed();
    }
    protocol.afterRun(now, machine.count(), log.isReplayed(machine), machine.poweredOff());
    carryOutActions();
    regulateReading();
    return ran || flushPassed || successor != null
        ? now
        : Math.min(deadline(), durability.nextDeadline(now));
  }

  /**
   * @return whether there may be more to replay at once
   */
  private boolean replay(long now) {
    try {

      disk.retryIfDue(now);
      RunLoop.Turn turn =
          loop.turn(
              now,
              Long.MAX_VALUE,
              limit -> {
                ports.stopGuestAt(protocol.nextDeadline());
                return machine.run(limit);
              });
      if (!protocol.takesOver()) { // otherwise the successor repeats the outstanding requests
        disk.submitNew();
      }
      machine.takeNotes(); // the primary has told its operator
      return turn == RunLoop.Turn.RAN || (machine.poweredOff() && !log.isReplayed(machine));
    } catch (DivergenceException e) {
      protocol.onDivergence(e.getMessage());
      return false;
    }
  }

  private void reportCurrentDisk() {
    if (diskCurrent
        || state() == ReplicaState.PAIRING
        || state() == ReplicaState.JOINING
        || state().isFinal()) {
      return;
    }
    protectsFrom = Math.min(protectsFrom, log.horizon());
    if (disk.isComplete()
        && durability.isSound()
        && (machine.count() > protectsFrom || log.isReplayed(machine))) {
      diskCurrent = true;
      List<DiskRequest> outstanding = machine.diskRequests();
      ports.onDiskCurrent(
          outstanding.isEmpty() ? machine.diskRequestsMade() : outstanding.get(0).number());
    }
  }

  private long deadline() {
    if (!protocol.mayRun()) {
      return protocol.nextDeadline();
    }
    boolean waitsOnlyForDisk =
        state() == ReplicaState.CATCHING_UP && (!protocol.diskReady() || !log.isReplayed(machine));
    return waitsOnlyForDisk
        ? disk.nextDeadline()
        : Math.min(protocol.nextDeadline(), disk.nextDeadline());
  }

  /** The channel's flow control tells the primary that the receive buffer is full. */
  private void regulateReading() {
    boolean read = !protocol.receiveBufferFull();
    if (read != reading) {
      reading = read;
      ports.readChannel(read);
    }
  }

  private void compareDigest(StateDigested expected, ReplayableMachine standing) {
    DigestCheck.strict(expected, standing);
    digestsCompared++;
  }

  private void onOutput(Output output, LogPosition entry) {
    if (output.kind() == OutputKind.FRAME) {
      address.observe(output.data());
    }
    milestones.outputs.onProduced(output, entry, logEnd());
    protocol.onOutput(output, entry);
  }

  @Override
  void carryOut(Action action) {
    switch (action) {
      case Action.StartFrom start -> startFrom(start.snapshot());
      case Action.RestorePart part -> restore(part.data());
      case Action.Discard discard -> ports.transmittedByPrimary(discard.output());
      case Action.OpenDisk open -> ports.openDisk(open.term());
      case Action.ReadHolder read -> ports.readHolder(read.machine());
      case Action.Connect connect -> ports.connect(connect);
      case Action.TakeOver _ -> takeOver();
      default -> throw new IllegalStateException("follower: action=" + action);
    }
  }

  private void startFrom(Message.Snapshot snapshot) {
    joinedAt = new Checkpoint(snapshot.count(), snapshot.guestTicks(), snapshot.consoleTaken());
    address.observe(snapshot.announcement());
    ports.continueConsole(snapshot.consoleWritten(), snapshot.consoleOutput());
    startLoop(snapshot.consoleTaken());
    durability.begin();
    disk.copyAgain(snapshot.changedOnDisk());
    protocol.onOwnDisk(disk.isComplete());
  }

  private void startLoop(long consoleTaken) {
    loop = new RunLoop(machine, log, this::onOutput, consoleTaken);
    if (durability.exists()) {
      loop.afterEachEvent(this::storeIfCheckpoint);
    }
  }

  private void storeIfCheckpoint(LogEntry.Event event) {
    if (event instanceof LogEntry.Control control
        && control.command() == LogEntry.Command.CHECKPOINT) {
      log.settle(machine, this::onOutput);
      carryOutActions(); // the console gets what the primary has released
      Checkpoint at = new Checkpoint(machine.count(), protocol.newestTicks(), loop.consoleTaken());
      durability.onCheckpoint(machine, at, this::consoleTail, false, diskCurrent);
    }
  }

  private void restore(byte[] part) {
    try {
      if (machine.restore(part)) {
        if (protocol.takesOver()) {
          disk.copyOnce();
        } else {
          passOrigin();
        }
        durability.onRestored(machine, joinedAt, consoleTail());
        protocol.onRestored();
      }
    } catch (MalformedDataException e) {
      protocol.onRestoreFailed(e.getMessage());
    }
  }

  private void passOrigin() {
    if (origin != null) {
      origin.accept(joinedAt, machine.snapshot());
    }
  }

  private void takeOver() {
    if (protocol.takesOver()) { // the last of several snapshots is the origin
      passOrigin();
    }
    GuestClock clock = protocol.continuingClock(turnAt, machine.count());
    LiveProtocol live = protocol.takeOver(clock, trace);
    Iterable<Output> unlogged = log.unloggedOutputs();
    var past = new LiveReplica.Past(disk.toLive(), loggedFrames, address, loop.consoleTaken());
    successor = new LiveReplica(machine, ports, milestones, live, clock, settings.digests(), past);
    successor.takeOver(unlogged, disk, turnAt);
  }

  @Override
  public Replica successor() {
    return successor == null ? this : successor;
  }

  @Override
  ReplicaProtocol protocol() {
    return protocol;
  }

  // ---- what others see -------------------------------------------------------------------------

  /** What the pair has in common; null before pairing. */
  public MachineIdentity identity() {
    return protocol.identity();
  }

  @Override
  public ConsoleState console() {
    long taken = loop.consoleTaken();
    Phase phase = state() == ReplicaState.POWERED_OFF ? Phase.OFF : Phase.WAITING;
    return new ConsoleState(phase, taken, taken);
  }

  @Override
  public ReplicaStatus status(long now) {
    return new ReplicaStatus(
        state(),
        reason(),
        protocol.haltCause(),
        state() == ReplicaState.BACKUP,
        machine.count(),
        new ReplicaStatus.Pace(
            Math.max(0, log.horizon() - machine.count()), protocol.lagNanos(now), 1, 0),
        new ReplicaStatus.Log(
            log.receivedEnd().value(), protocol.receivedLogBytes(), digestsCompared),
        new ReplicaStatus.Pending(protocol.heldOutputs(), 0, machine.diskRequests().size()),
        ReplicaStatus.Work.NONE,
        identity() == null ? null : identity().machine().name(),
        identity() == null ? 0 : identity().term().number(),
        false,
        null,
        null,
        new ReplicaStatus.Tolerance(protocol.silenceLimitNanos(now), protocol.silenceCapNanos()),
        protocol.roster());
  }
}
