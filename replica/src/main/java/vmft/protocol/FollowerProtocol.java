package vmft.protocol;

import static vmft.protocol.ReplicaState.BACKUP;
import static vmft.protocol.ReplicaState.CATCHING_UP;
import static vmft.protocol.ReplicaState.CLAIMING_TO_TAKE_OVER;
import static vmft.protocol.ReplicaState.JOINING;
import static vmft.protocol.ReplicaState.PAIRING;
import static vmft.protocol.ReplicaState.POWERED_OFF;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Begin;
import vmft.channel.Message.HandOver;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Join;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Snapshot;
import vmft.channel.Message.SnapshotPart;
import vmft.channel.Message.Welcome;
import vmft.core.Term;
import vmft.engine.GuestClock;
import vmft.log.EntryDecoder;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.LogEntry.PoweredOff;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.log.MalformedDataException;
import vmft.protocol.FailureDetector.Signal;
import vmft.replay.DivergenceException;
import vmft.replay.Output;
import vmft.replay.Replayer;

/**
 * The backup's half of the FT protocol. It receives and acknowledges the log. When the primary
 * falls silent it takes over, but only after it has won the next term and replayed every entry that
 * it received.
 *
 * <p>It waits for a new machine, or {@linkplain #join joins} one that runs already. It can claim
 * nothing before the live replica has sent {@link Begin}.
 */
public final class FollowerProtocol extends ReplicaProtocol {
  /** A live replica answers within milliseconds, unless its process or host stands still. */
  private static final long JOIN_TIMEOUT = TimeUnit.SECONDS.toNanos(10);

  /**
   * A backup that would have to wait for its disk, or reach no client, lets its primary claim the
   * next term first. If both are alive, the better one then continues.
   */
  private static final long COURTESY = TimeUnit.MILLISECONDS.toNanos(200);

  /**
   * The same for a primary that waits until its backup has taken the machine over. It has compared
   * both connections to the clients.
   */
  private static final long HANDED_OVER_COURTESY = TimeUnit.SECONDS.toNanos(5);

  private final MachineIdentity own;
  private final Consumer<LogEntry> trace;
  private final Replayer log;
  private final boolean takesDiskOver;
  private final LagMeter lag = new LagMeter();

  private State current = new Waiting();

  /** The primary's offer; null before pairing. */
  private MachineIdentity identity;

  /** Whether it joins a machine of an older release. */
  private boolean newerRelease;

  /** See {@link Hello#takesOver}. */
  private boolean takesOver;

  private long newestTicks;
  private long newestTicksAt;
  private long receivedLogBytes;

  /** Whether a separate disk has all data of the live replica's. */
  private boolean diskComplete = true;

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
   */
  public void join(long now) {
    current = new Asking(now + JOIN_TIMEOUT);
    act(new Action.Send(new Join(shared.arbiter().servers(), own.machineVersion())));
  }

  // ---- what arrives ----------------------------------------------------------------------------

  @Override
  public Optional<Rejection> refusalOf(Message first) {
    if (!(first instanceof Hello)) {
      return Optional.of(
          new Rejection(Rejection.Cause.WRONG_ROLE, "it is a backup, not a live replica"));
    }
    return current instanceof Waiting
        ? Optional.empty()
        : Optional.of(
            new Rejection(Rejection.Cause.HAS_PARTNER, "it already follows another primary"));
  }

  /** The machine's state is complete: replay may start. */
  public void onRestored() {
    if (current instanceof Joining joining) {
      joining.onRestored();
    }
  }

  /** The machine's state cannot be used. */
  public void onRestoreFailed(String reason) {
    halt(HaltCause.FAULT, "cannot restore the machine's state: " + reason);
  }

  /** See {@link Hello#takesOver}. */
  public boolean takesOver() {
    return takesOver;
  }

  /**
   * Whether the log is from an older release that cannot hand its machine over. This replica then
   * follows it, which works as long as both produce the same outputs. Digests may differ, because
   * devices can have more state.
   */
  public boolean followsOlderRelease() {
    return newerRelease && !takesOver;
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
    diskComplete = complete;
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
  }

  private void discardReleased(LogPosition releasedEnd) {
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
   * Once per turn, after messages and before the guest runs, so that acknowledgements never wait
   * for the guest.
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
   * Once per turn, after the guest has run.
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
    CatchingUp winner = (CatchingUp) current;
    return LiveProtocol.afterTakeover(
        shared,
        winner.why,
        identity.in(winner.term),
        log.receivedEnd(),
        log.endSeen(),
        clock,
        liveTrace);
  }

  /**
   * Guest time after a takeover: continues from the latest time that the log has shown, and catches
   * up with where the primary's clock would be by now.
   *
   * @param count instructions that the machine has retired
   */
  public GuestClock continuingClock(long now, long count) {
    long estimate = newestTicks + (now - newestTicksAt) / GuestClock.NANOS_PER_TICK;
    GuestClock clock = new GuestClock(Math.max(estimate, log.lastTicks()), now);
    clock.resume(log.lastTicks(), count);
    return clock;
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

  public int heldOutputs() {
    return shared.outputs().heldCount();
  }

  /** What the pair has in common; null before pairing. */
  public MachineIdentity identity() {
    return identity;
  }

  /** How long ago the primary stood where this replica stands, in nanoseconds. */
  public long lagNanos(long now) {
    return current instanceof Backup ? lag.lag(now) : 0;
  }

  // ---- the states ------------------------------------------------------------------------------

  @Override
  Handler handler() {
    return current;
  }

  private void enter(State next, String why) {
    current = next;
    shared.lifecycle().transition(next.name, why);
  }

  @Override
  void end(ReplicaState name, String why) {
    enter(new Ended(name, current.hasState()), why);
  }

  private void cannotJoin(String reason) {
    halt(HaltCause.FAULT, "cannot join the machine: " + reason);
  }

  /** Owns what exists only in this state, and has its part of the public methods above. */
  private abstract static sealed class State implements Handler {
    final ReplicaState name;

    State(ReplicaState name) {
      this.name = name;
    }

    /** Whether the machine's state has arrived completely. */
    boolean hasState() {
      return false;
    }

    void onTick(long now, long count) {}

    /** The machine has consumed every entry received. */
    void onReplayed(boolean off) {}

    long nextDeadline() {
      return Long.MAX_VALUE;
    }
  }

  /** Expects a primary's {@link Hello}. */
  private abstract sealed class Unpaired extends State {
    Unpaired() {
      super(PAIRING);
    }

    @Override
    public void onMessage(Message message, long now) {
      if (message instanceof Hello hello) {
        onHello(hello, now);
      } else {
        refuse("expected Hello, found " + message.getClass().getSimpleName());
      }
    }

    private void onHello(Hello hello, long now) {
      newerRelease =
          this instanceof Asking && own.machineVersion() > hello.identity().machineVersion();
      takesOver = newerRelease && hello.takesOver();
      MachineIdentity machine = newerRelease ? hello.identity().continuedBy(own) : hello.identity();
      List<String> differences = own.differencesFrom(machine);
      if (!shared.arbiter().names(hello.arbiter())) {
        differences.add(
            "arbiter: primary has '%s', backup has '%s'"
                .formatted(hello.arbiter(), shared.arbiter().servers()));
      }
      if (!differences.isEmpty()) {
        refuse(String.join("; ", differences));
      } else {
        accept(machine, hello.longestSilence(), now);
      }
    }

    private void accept(MachineIdentity machine, long longestSilence, long now) {
      identity = machine;
      shared.patience().onSilence(longestSilence, now);
      Partner primary =
          Partner.primary(identity, shared.settings().silence(), shared.patience(), now);
      primary.setJoining(true);
      newestTicksAt = now;
      act(new Action.Send(new Welcome()));
      enter(new Joining(primary, now), "receives the machine's state");
    }

    abstract void refuse(String reason);
  }

  /** Waits for a primary, and keeps waiting after one that does not fit. */
  private final class Waiting extends Unpaired {
    @Override
    void refuse(String reason) {
      act(new Action.Send(new Refusal(reason)));
      act(new Action.CloseChannel(reason));
    }
  }

  /** Has asked a running machine for its state, and halts if that fails. */
  private final class Asking extends Unpaired {
    private final long deadline;

    Asking(long deadline) {
      this.deadline = deadline;
    }

    @Override
    public void onMessage(Message message, long now) {
      if (message instanceof Refusal refusal) {
        cannotJoin(refusal.reason());
      } else {
        super.onMessage(message, now);
      }
    }

    @Override
    void refuse(String reason) {
      act(new Action.Send(new Refusal(reason)));
      cannotJoin(reason);
    }

    @Override
    public void onChannelClosed(String reason) {
      cannotJoin(reason);
    }

    @Override
    void onTick(long now, long count) {
      if (now >= deadline) {
        cannotJoin("its replica has not answered for 10 s; does its host respond?");
      }
    }

    @Override
    long nextDeadline() {
      return deadline;
    }
  }

  /** Hears the primary's heartbeats. After a suspicion they show how long the silence was. */
  private abstract static sealed class WithPrimary extends State {
    final Partner primary;

    WithPrimary(ReplicaState name, Partner primary) {
      super(name);
      this.primary = primary;
    }

    @Override
    public void onHeartbeat(Heartbeat heartbeat, long now) {
      primary.onHeartbeat(heartbeat, now);
    }

    @Override
    boolean hasState() {
      return true;
    }
  }

  /** Receives and acknowledges the log. */
  private abstract sealed class Following extends WithPrimary {
    boolean acknowledgeAtOnce;
    long lastAcknowledgementAt;

    Following(ReplicaState name, Partner primary, long lastAcknowledgementAt) {
      super(name, primary);
      this.lastAcknowledgementAt = lastAcknowledgementAt;
    }

    /** Whether the primary is no longer needed. */
    boolean primaryIsDone() {
      return false;
    }

    @Override
    public void onMessage(Message message, long now) {
      if (message instanceof Batch batch) {
        onBatch(batch, now);
      } else {
        suspect("the primary sent an unexpected " + message.getClass().getSimpleName());
      }
    }

    private void onBatch(Batch batch, long now) {
      primary.onMessage(Signal.LOG_TRAFFIC, now, now);
      if (!batch.first().equals(log.receivedEnd()) || batch.horizon() < log.horizon()) {
        suspect(
            String.format(
                "batch out of order: expected entry %s and a horizon of at least %d, found %s and %d",
                log.receivedEnd(), log.horizon(), batch.first(), batch.horizon()));
        return;
      }
      try {
        receive(decode(batch), batch.horizon());
      } catch (MalformedDataException e) {
        suspect("malformed batch: " + e.getMessage());
        return;
      } catch (DivergenceException e) {
        onDivergence(e.getMessage());
        return;
      }
      receivedLogBytes += batch.entries().length;
      newestTicks = batch.guestTicks();
      newestTicksAt = now;
      lag.onHorizon(batch.horizon(), now);
      discardReleased(batch.releasedEnd());
      if (!hasState() && log.waitingBytes() > shared.settings().log().maxWaitingBytes()) {
        halt(
            HaltCause.FAULT,
            "the log grew too long before the machine's state had arrived; use a faster network");
      }
    }

    private static List<LogEntry> decode(Batch batch) throws MalformedDataException {
      List<LogEntry> entries = new ArrayList<>(Math.min(batch.entryCount(), 4096));
      EntryDecoder decoder = new EntryDecoder(batch.entries());
      while (decoder.hasNext()) {
        entries.add(decoder.next());
      }
      if (entries.size() != batch.entryCount()) {
        throw new MalformedDataException(
            "expected " + batch.entryCount() + " entries, found " + entries.size());
      }
      return entries;
    }

    /** Receives the whole batch or nothing of it. */
    private void receive(List<LogEntry> entries, long horizon) throws MalformedDataException {
      for (LogEntry entry : entries) {
        if (entry.count() < log.horizon() || entry.count() > horizon) {
          throw new MalformedDataException(
              String.format(
                  "expected counts of %d to %d, found %s", log.horizon(), horizon, entry));
        }
      }
      for (LogEntry entry : entries) {
        acknowledgeAtOnce |= entry instanceof OutputProduced || entry instanceof PoweredOff;
        log.receive(entry);
        trace.accept(entry);
      }
      log.extendHorizon(horizon);
    }

    @Override
    public void onChannelClosed(String reason) {
      if (!primaryIsDone()) {
        suspect("logging channel closed: " + reason);
      }
    }

    @Override
    void onTick(long now, long count) {
      if (receiveBufferFull()) {
        primary.onSignal(Signal.LOG_TRAFFIC, now); // silent because this replica does not read
      }
      if (!primaryIsDone()) {
        onSuspicion(primary.suspicion(now));
      }
      if (current == this) {
        if (acknowledgeAtOnce || now >= keepAliveAt()) {
          acknowledge(now, hasState() ? count : 0);
        }
        primary.heartbeatIfDue(now).ifPresent(beat -> act(new Action.SendHeartbeat(beat)));
      }
    }

    private void acknowledge(long now, long count) {
      act(
          new Action.Send(
              new Acknowledgement(
                  log.receivedEnd(), count, networkConnected(), obstacle().wireText())));
      acknowledgeAtOnce = false;
      lastAcknowledgementAt = now;
    }

    final Obstacle obstacle() {
      if (!hasState()) {
        return Obstacle.STATE_INCOMPLETE;
      }
      if (!diskReachable()) {
        return Obstacle.DISK_UNREACHABLE;
      }
      if (!diskComplete) {
        return Obstacle.DISK_INCOMPLETE;
      }
      return shared.arbiter().answers() ? Obstacle.NONE : Obstacle.ARBITER_UNREACHABLE;
    }

    private long keepAliveAt() {
      return lastAcknowledgementAt + shared.settings().log().keepAliveInterval().toNanos();
    }

    @Override
    long nextDeadline() {
      return Math.min(
          primaryIsDone() ? primary.nextHeartbeatAt() : primary.nextDeadline(), keepAliveAt());
    }
  }

  private final class Joining extends Following {
    private boolean hasState;

    Joining(Partner primary, long now) {
      super(JOINING, primary, now);
    }

    @Override
    public void onMessage(Message message, long now) {
      boolean snapshotDue = hasState ? takesOver : log.horizon() == 0;
      if (message instanceof Snapshot snapshot && snapshotDue) {
        hasState = false;
        log.startAt(snapshot.logEnd(), snapshot.count(), snapshot.guestTicks());
        act(new Action.StartFrom(snapshot));
      } else if (message instanceof SnapshotPart part && !hasState) {
        act(new Action.RestorePart(part.data()));
      } else if (message instanceof Refusal refusal) {
        cannotJoin(refusal.reason());
      } else if (message instanceof Begin begin
          && hasState
          && begin.position().equals(log.receivedEnd())) {
        primary.setJoining(false);
        enter(new Backup(this), "has the machine's state and log");
      } else {
        super.onMessage(message, now);
      }
    }

    void onRestored() {
      hasState = true;
      acknowledgeAtOnce = true;
    }

    /** Before {@link Begin}, this replica must not succeed the primary. */
    @Override
    public void suspect(String why) {
      halt(HaltCause.FAULT, "stopped before it could protect the machine: " + why);
    }

    @Override
    boolean hasState() {
      return hasState;
    }
  }

  private final class Backup extends Following {
    Backup(Joining before) {
      super(BACKUP, before.primary, before.lastAcknowledgementAt);
      acknowledgeAtOnce = before.acknowledgeAtOnce;
    }

    @Override
    public void onMessage(Message message, long now) {
      if (message instanceof HandOver handOver) {
        String why = "its primary has handed it over: " + handOver.reason();
        Claim claim = newClaim(HANDED_OVER_COURTESY, !diskReachable() || !diskComplete);
        enter(new ClaimingToTakeOver(primary, claim, why), why);
      } else {
        super.onMessage(message, now);
      }
    }

    @Override
    public void suspect(String why) {
      Claim claim = newClaim(COURTESY, obstacle() != Obstacle.NONE || hasLostNetwork());
      act(new Action.CloseChannel(why));
      enter(new ClaimingToTakeOver(primary, claim, "its primary has failed: " + why), why);
    }

    /**
     * @param courtesy how long the primary may claim first
     * @param hampered whether it would serve clients better
     */
    private Claim newClaim(long courtesy, boolean hampered) {
      Claim claim =
          new Claim(identity.term().next(), shared.settings().questions().pause().toNanos());
      if (hampered) {
        claim.postpone(now() + courtesy);
      }
      return claim;
    }

    /** The log has ended, and every output of it has left. */
    @Override
    boolean primaryIsDone() {
      return log.endSeen() && shared.outputs().releasedEnd().isAtLeast(log.lastOutputEnd());
    }

    @Override
    void onReplayed(boolean off) {
      if (off && primaryIsDone()) {
        act(new Action.CloseChannel("the machine is switched off"));
        end(POWERED_OFF, "the machine was switched off");
      }
    }
  }

  private final class ClaimingToTakeOver extends WithPrimary implements Claiming {
    private final Claim claim;
    private final String why;

    ClaimingToTakeOver(Partner primary, Claim claim, String why) {
      super(CLAIMING_TO_TAKE_OVER, primary);
      this.claim = claim;
      this.why = why;
    }

    @Override
    public Claim claim() {
      return claim;
    }

    @Override
    public void onWon() {
      enter(new CatchingUp(primary, claim.term(), why), "won the next term");
      if (takesDiskOver) {
        act(new Action.OpenDisk(claim.term()));
      }
    }

    @Override
    public void onLost() {
      enterHalted(HaltCause.PRIMARY_STAYS_LIVE, "lost the claim: the primary is still live");
    }
  }

  private final class CatchingUp extends WithPrimary {
    private final Term term;
    private final String why;

    /** Whether this replica may use the shared disk, if there is one. */
    private boolean diskReady = !takesDiskOver;

    CatchingUp(Partner primary, Term term, String why) {
      super(CATCHING_UP, primary);
      this.term = term;
      this.why = why;
    }

    @Override
    void onReplayed(boolean off) {
      if (diskReady) {
        act(new Action.ShowTerm(term));
        act(new Action.TakeOver());
      }
    }
  }

  /** Halted or powered off. */
  private static final class Ended extends State {
    private final boolean hasState;

    Ended(ReplicaState name, boolean hasState) {
      super(name);
      this.hasState = hasState;
    }

    @Override
    boolean hasState() {
      return hasState;
    }
  }
}
