package vmft.protocol;

import static vmft.protocol.ReplicaState.PAIRING;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.Message.Begin;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Join;
import vmft.channel.Message.Rejoin;
import vmft.channel.Peer;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.core.TimeLimit;
import vmft.engine.GuestClock;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.replay.Output;
import vmft.replay.Replayer;

/**
 * The backup's half of the FT protocol. It receives and acknowledges the log. When it suspects the
 * primary, it takes over, but only after it has won the next term and replayed every entry that it
 * received.
 *
 * <p>It waits for a new machine, or {@linkplain #join joins} one that runs already. It can claim
 * nothing before the live replica has sent {@link Begin}.
 *
 * <p>Each state is a subclass of {@link FollowerState}. The states share the package-private
 * members.
 */
public final class FollowerProtocol extends ReplicaProtocol {
  /** A live replica answers within milliseconds, unless its process or host stands still. */
  private static final long JOIN_TIMEOUT = TimeLimit.ofSeconds(10).toNanos();

  final MachineIdentity own;
  final Consumer<LogEntry> trace;
  final Replayer log;
  final boolean takesDiskOver;
  final LagMeter lag = new LagMeter();
  final LogTail tail = new LogTail();

  FollowerState current = new Waiting(this);

  /** The primary's offer; null before pairing. */
  MachineIdentity identity;

  ReplicaId primaryId = ReplicaId.NONE;

  /** The other backup of this replica's term, which its claim would keep. */
  ReplicaId sibling = ReplicaId.NONE;

  /** See {@link Hello#takesOver}. */
  boolean takesOver;

  long newestTicks;
  long newestTicksAt;
  long receivedLogBytes;

  /** Whether a separate disk has all data of the live replica's. */
  boolean diskComplete = true;

  /** Outputs may leave up to here; null if they do not wait for a store of this replica. */
  LogPosition storedEnd;

  /** See {@link #onStored}. */
  boolean storeIsSound = true;

  /**
   * @param own what this replica would run
   * @param trace receives every log entry, in order
   * @param takesDiskOver whether a takeover includes a shared disk
   */
  public FollowerProtocol(
      MachineIdentity own,
      ProtocolSettings settings,
      Replayer log,
      boolean takesDiskOver,
      Consumer<LogEntry> trace,
      Lifecycle.Listener listener) {
    super(new Shared(new Lifecycle(PAIRING, "waiting for a primary", listener), settings));
    this.own = own;
    this.log = log;
    this.takesDiskOver = takesDiskOver;
    this.trace = trace;
  }

  /**
   * Asks a running machine for its state, instead of waiting for a primary; before the first turn.
   *
   * @param second see {@link Join}
   */
  public void join(boolean second, long now) {
    current = new Asking(this, now + JOIN_TIMEOUT);
    act(new Action.Send(new Join(shared.arbiter().servers(), own.machineVersion(), self, second)));
    checkInvariants();
  }

  // ---- what arrives ----------------------------------------------------------------------------

  @Override
  public Optional<Rejection> refusalOf(Message first) {
    if (first instanceof Rejoin
        && first.channel().isNamed()
        && first.channel().equals(awaitedHeir())) {
      return Optional.empty();
    }
    if (!(first instanceof Hello)) {
      return Optional.of(
          new Rejection(Rejection.Cause.WRONG_ROLE, "it is a backup, not a live replica"));
    }
    return current instanceof Waiting
        ? Optional.empty()
        : Optional.of(
            new Rejection(Rejection.Cause.HAS_PARTNER, "it already follows another primary"));
  }

  private ReplicaId awaitedHeir() {
    if (current instanceof AwaitingHeir winner && winner.other == null) {
      return winner.channel;
    }
    return claiming().map(it -> it.claim().heir()).orElse(ReplicaId.NONE);
  }

  @Override
  void receive(ReplicaId channel, Message message, long now) {
    if (channel.isNamed()) {
      current.onHeirMessage(message, now);
    } else {
      current.onMessage(message, now);
    }
  }

  @Override
  void receive(Heartbeat heartbeat, long now) {
    current.onHeartbeat(heartbeat, now);
  }

  @Override
  void handleClosed(ReplicaId channel, String reason) {
    if (channel.isNamed()) {
      current.onHeirClosed(reason);
    } else {
      current.onChannelClosed(reason);
    }
  }

  /**
   * The arbiter has answered an {@link Action.ReadHolder}.
   *
   * @param holder empty if no majority has answered
   */
  public void onHolder(Optional<TermHolder> holder, long now) {
    advance(now);
    if (current instanceof ClaimingToTakeOver loser) {
      loser.onHolder(holder);
    }
    checkInvariants();
  }

  /** The machine's state is complete: replay may start. */
  public void onRestored() {
    if (current instanceof Joining joining) {
      joining.onRestored();
    }
    checkInvariants();
  }

  /** The machine's state cannot be used. */
  public void onRestoreFailed(String reason) {
    halt(HaltCause.FAULT, "cannot restore the machine's state: " + reason);
  }

  /** See {@link Hello#takesOver}. */
  public boolean takesOver() {
    return takesOver;
  }

  /** The shared disk now belongs to this replica. */
  public void onDiskOpened() {
    if (current instanceof CatchingUp winner) {
      winner.diskReady = true;
    }
    checkInvariants();
  }

  /**
   * Whether a separate disk has all data. Until then, this replica must not protect the machine.
   */
  public void onOwnDisk(boolean complete) {
    if (takesOver && complete && !diskComplete && current instanceof Following following) {
      following.acknowledgeAtOnce = true; // the guest may be paused for it
    }
    diskComplete = complete;
    checkInvariants();
  }

  /**
   * News of the store of a durable machine; precedes {@link #onTick}.
   *
   * @param end it holds the log up to here
   * @param binding whether outputs wait for it
   * @param sound whether this replica may protect the machine, and claim it
   */
  public void onStored(LogPosition end, boolean binding, boolean sound) {
    LogPosition awaited = binding ? end : null;
    if (current instanceof Following following && !Objects.equals(awaited, storedEnd)) {
      following.acknowledgeAtOnce = true;
    }
    storedEnd = awaited;
    storeIsSound = sound;
    shared.outputs().onStored(end);
    checkInvariants();
  }

  /** The primary's guest time at its last batch, in ticks of 100 ns. */
  public long newestTicks() {
    return newestTicks;
  }

  /**
   * The guest has run past a flush of its separate disk. The primary's outputs wait for that. One
   * that is still to be received gets an acknowledgement of its own.
   */
  public void onFlushPassed() {
    if (current instanceof Following following
        && !shared.outputs().releasedEnd().isAtLeast(log.lastOutputEnd())) {
      following.acknowledgeAtOnce = true;
    }
    checkInvariants();
  }

  /**
   * Takes the machine from a primary that is alive, if this backup is fit and still in that term.
   *
   * @param why one line
   */
  public void depose(long term, String why) {
    if (current instanceof Backup backup
        && identity.term().number() == term
        && backup.obstacle() == Obstacle.NONE
        && !hasLostNetwork()) {
      backup.succeed(why);
    }
    checkInvariants();
  }

  /** Machine and log disagree: this replica must never go live. */
  public void onDivergence(String what) {
    halt(HaltCause.DIVERGED, what);
  }

  // ---- what the guest does ---------------------------------------------------------------------

  /** The replayed guest produced an output, whose log entry is at {@code entry}. */
  public void onOutput(Output output, LogPosition entry) {
    shared.outputs().hold(output, entry);
    discardReleased(shared.outputs().releasedEnd());
    checkInvariants();
  }

  void discardReleased(LogPosition releasedEnd) {
    for (Output output : shared.outputs().discardReleased(releasedEnd)) {
      act(new Action.Discard(output));
    }
  }

  /** Whether there may be something to replay. */
  public boolean mayRun() {
    return current.hasState() && !state().isFinal();
  }

  // ---- the duty cycle --------------------------------------------------------------------------

  /**
   * Does what is due once per turn, after messages and before the guest runs, so that
   * acknowledgements never wait for the guest.
   *
   * @param count instructions retired
   */
  public void onTick(long now, long count) {
    advance(now);
    current.onTick(now, count);
    askArbiterIfDue(now);
    checkInvariants();
  }

  /**
   * Does what is due once per turn, after the guest has run.
   *
   * @param now from before the guest ran
   * @param count instructions retired
   * @param replayed whether the machine has consumed every entry received
   * @param off whether the machine is off
   */
  public void afterRun(long now, long count, boolean replayed, boolean off) {
    lag.onExecuted(count);
    if (replayed) {
      current.onReplayed(off);
    }
    checkInvariants();
  }

  /**
   * The protocol of the live replica that takes the machine over, after {@link Action.TakeOver}.
   * This one is not used any more.
   *
   * @param clock the {@linkplain #continuingClock continuing clock}
   */
  public LiveProtocol takeOver(GuestClock clock, Consumer<LogEntry> liveTrace) {
    Invariants.check(diskReady(), "won and ready: state=%s", state());
    return LiveProtocol.afterTakeover((CatchingUp) current, clock, liveTrace);
  }

  /**
   * Guest time after a takeover: continues from the latest time that the log has shown, and catches
   * up with where the primary's clock would be by now.
   *
   * @param count instructions that the machine has retired
   */
  public GuestClock continuingClock(long now, long count) {

    GuestClock clock = new GuestClock(Math.max(ticksAt(now), log.lastTicks()), now);
    clock.resume(log.lastTicks(), count);
    return clock;
  }

  /** Where the primary's clock would be. */
  long ticksAt(long now) {
    return newestTicks + (now - newestTicksAt) / GuestClock.NANOS_PER_TICK;
  }

  /**
   * Whether the channel should not be read, because too much of the log waits for replay. After the
   * end of the log only release marks arrive, and they are needed. Before the machine's state is
   * complete, the rest of it must be read.
   */
  public boolean receiveBufferFull() {
    return current.hasState()
        && log.waitingBytes() > shared.settings().log().maxWaitingBytes()
        && !log.endSeen();
  }

  /** Whether a takeover need not wait for the shared disk. */
  public boolean diskReady() {
    return current instanceof CatchingUp winner && winner.diskReady;
  }

  /** When the next turn is due, in monotonic nanoseconds. */
  public long nextDeadline() {
    return Math.min(nextQuestionAt(), current.nextDeadline());
  }

  @Override
  void checkInvariants() {
    Invariants.check(current.name == state(), "one state: %s %s", current.name, state());
  }

  // ---- figures ---------------------------------------------------------------------------------

  /** Packed bytes of all log entries received, without framing. */
  public long receivedLogBytes() {
    return receivedLogBytes;
  }

  public Roster roster() {
    return new Roster(
        self.id().text(),
        sibling.text(),
        List.of(),
        false,
        primaryId.isNamed() ? Roster.Second.POSSIBLE : Roster.Second.UNSUPPORTED,
        "",
        "");
  }

  public int heldOutputs() {
    return shared.outputs().heldCount();
  }

  /** What the pair has in common; null before pairing. */
  public MachineIdentity identity() {
    return identity;
  }

  /** How long a silent primary is tolerated now; 0 unless this replica protects the machine. */
  public long silenceLimitNanos(long now) {
    return current instanceof Backup backup ? backup.primary.silenceLimit(now) : 0;
  }

  /** How long ago the primary stood where this replica stands, in nanoseconds. */
  public long lagNanos(long now) {
    return current instanceof Backup ? lag.lag(now) : 0;
  }

  // ---- the states ------------------------------------------------------------------------------

  @Override
  Optional<Claiming> claiming() {
    return current instanceof Claiming claiming ? Optional.of(claiming) : Optional.empty();
  }

  @Override
  void closeChannels(String reason) {
    act(new Action.CloseChannel(reason));
  }

  /** Begins to watch a primary, in the present term. */
  Partner follow(Peer primary) {
    primaryId = primary.id();
    return new Partner(
        Heartbeat.Sender.PRIMARY,
        self.id(),
        identity,
        shared.settings().silence(),
        shared.patience().with(primary),
        now());
  }

  /**
   * A backup of an earlier term may have missed outputs since, so term and sibling change together.
   */
  void enterTerm(long term, ReplicaId other) {
    identity = identity.in(new Term(identity.machine(), term));
    sibling = other;
  }

  Claim nextClaim() {
    return claimAfter(identity.term(), sibling);
  }

  void enter(FollowerState next, String why) {
    current = next;
    shared.lifecycle().transition(next.name, why);
  }

  @Override
  void end(ReplicaState name, String why) {
    enter(new FollowerEnded(this, name, current.hasState()), why);
  }

  void cannotJoin(String reason) {
    halt(HaltCause.FAULT, "cannot join the machine: " + reason);
  }
}
