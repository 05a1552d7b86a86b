package vmft.protocol;

import static vmft.protocol.ReplicaState.ADDING_BACKUP;
import static vmft.protocol.ReplicaState.PAIRING;
import static vmft.protocol.ReplicaState.UNPROTECTED;

import java.util.Optional;
import java.util.function.Consumer;
import vmft.channel.Message;
import vmft.channel.Message.Begin;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Join;
import vmft.channel.Message.Snapshot;
import vmft.channel.Message.SnapshotPart;
import vmft.engine.GuestClock;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogEntry.PoweredOff;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.replay.DigestSchedule;
import vmft.replay.LogAppender;
import vmft.replay.Output;

/**
 * The live half of the FT protocol. With a backup it sends the log and releases outputs once they
 * are acknowledged. When it suspects the backup, it must win the next term before it continues
 * unprotected. Without a backup, by choice or after a takeover, outputs leave at once.
 *
 * <p>An unprotected machine can take a new backup while it runs. The backup gets the machine's
 * state and the log from there on. Once it is close behind, {@link Begin} lets it take over. Up to
 * then it can claim nothing, so any failure just ends the attempt.
 *
 * <p>Each state is a subclass of {@link LiveState}. The states share the package-private members.
 */
public final class LiveProtocol extends ReplicaProtocol implements LogAppender {

  static final String LOST = "lost the claim: the backup has taken the machine over";

  private final GuestClock clock;
  private final Consumer<LogEntry> trace;

  LiveState current = new Unprotected(this);

  /** What this replica and its present or next backup have in common; null if it takes none. */
  MachineIdentity identity;

  LogPosition logEnd;

  long sentLogBytes;

  boolean completedWritesStay = true;
  boolean diskSick;

  long nextOwnPlanAt = Long.MIN_VALUE;

  /** Whether the operator has turned protection off. */
  boolean protectionOff;

  /** Why the machine is off; null while it is on. */
  String offReason;

  private LiveProtocol(
      Shared shared, LogPosition logEnd, GuestClock clock, Consumer<LogEntry> trace) {
    super(shared);
    this.clock = clock;
    this.trace = trace;
    this.logEnd = logEnd;
  }

  /**
   * A machine that was started without a backup and takes none before {@link #acceptBackup}.
   *
   * @param trace receives every log entry, in order
   */
  public static LiveProtocol unprotected(
      GuestClock clock, Consumer<LogEntry> trace, Lifecycle.Listener listener) {
    Lifecycle lifecycle = new Lifecycle(UNPROTECTED, "started without a backup", listener);
    Shared shared = new Shared(lifecycle, ProtocolSettings.defaults());
    shared.outputs().stopWaiting();
    return new LiveProtocol(shared, LogPosition.START, clock, trace);
  }

  /** Lets a backup join a machine that was started without one. */
  public void acceptBackup(MachineIdentity machine) {
    identity = machine;
  }

  /**
   * A machine that starts now, because this replica has won the right to run it. Backups can join
   * it at once.
   *
   * @param protectedFirst whether a backup waits on the open channel, and the guest starts only
   *     once that one protects it
   * @param identity in the term that this replica has won
   * @param servers of the arbiter, in the form of {@code --tas}
   * @param clock guest time on this host
   * @param trace receives every log entry, in order
   */
  public static LiveProtocol elected(
      boolean protectedFirst,
      MachineIdentity identity,
      String servers,
      ProtocolSettings settings,
      GuestClock clock,
      Consumer<LogEntry> trace,
      Lifecycle.Listener listener) {
    Lifecycle lifecycle =
        protectedFirst
            ? new Lifecycle(PAIRING, "contacting the backup", listener)
            : new Lifecycle(UNPROTECTED, "no backup has joined it yet", listener);
    Shared shared = new Shared(lifecycle, settings);
    LiveProtocol protocol = new LiveProtocol(shared, LogPosition.START, clock, trace);
    shared.outputs().stopWaiting();
    protocol.acceptBackup(identity);
    protocol.advance(clock.originNanos());
    shared.arbiter().use(servers, clock.originNanos());
    shared.arbiter().onWon(identity.term(), clock.originNanos());
    if (protectedFirst) {
      protocol.current = protocol.greetBackup(PAIRING, false, clock.originNanos());
    } else {
      protocol.act(new Action.ShowTerm(identity.term()));
    }
    return protocol;
  }

  /**
   * The successor of a {@link FollowerProtocol} that won the next term and has replayed everything.
   *
   * @param why the reason for the takeover, in one line
   * @param next what this replica and its next backup have in common
   * @param logEnd end of the replayed log; this replica's own entries follow
   * @param off whether that log ends with power-off
   */
  static LiveProtocol afterTakeover(
      Shared shared,
      String why,
      MachineIdentity next,
      LogPosition logEnd,
      boolean off,
      GuestClock clock,
      Consumer<LogEntry> trace) {
    LiveProtocol protocol = new LiveProtocol(shared, logEnd, clock, trace);
    protocol.offReason = off ? "the machine was switched off" : null;
    protocol.continueUnprotected(why, next);
    return protocol;
  }

  // ---- what arrives ----------------------------------------------------------------------------

  @Override
  public Optional<Rejection> refusalOf(Message first) {
    if (!(first instanceof Join)) {
      return Optional.of(
          new Rejection(
              Rejection.Cause.WRONG_ROLE,
              "it already runs a machine. To protect that machine, start a backup there with --join"));
    }
    if (identity == null || offReason != null) {
      return Optional.of(
          new Rejection(Rejection.Cause.TAKES_NO_BACKUP, "its machine takes no backup"));
    }
    if (protectionOff) {
      return Optional.of(
          new Rejection(
              Rejection.Cause.PROTECTION_OFF,
              "an operator has turned its protection off; to allow a backup again, type there:"
                  + " ./vmft reprotect "
                  + identity.machine().name()));
    }
    return current instanceof Unprotected
        ? Optional.empty()
        : Optional.of(
            new Rejection(
                Rejection.Cause.HAS_PARTNER,
                "its machine has a backup already, or is about to get one"));
  }

  /** Whether the new replica cannot replay this machine's log, but continue the machine. */
  public boolean isNewerRelease(Join join) {
    return join.machineVersion() > identity.machineVersion();
  }

  /**
   * The machine's state has been captured for the new backup, right after {@link
   * Action.TakeSnapshot}.
   *
   * @param snapshot taken at {@link #logEnd}
   */
  public void onSnapshotTaken(Snapshot snapshot, long now) {
    Invariants.check(
        shared.outputs().isDrained(), "every output has left: %s", shared.outputs().heldCount());
    Invariants.check(snapshot.logEnd().equals(logEnd), "taken now: logEnd=%s", logEnd);
    ((AddingBackup) current).backup.onSnapshotTaken(logEnd, snapshot.count(), now);
    act(new Action.Send(snapshot));
    checkInvariants();
  }

  /** Whether the last snapshot taken is for the present backup, which may still need it. */
  public boolean sendsSnapshot() {
    return current instanceof AddingBackup adding && adding.isFollowed();
  }

  /** Whether a newer release copies the machine to take it over. It gets no log. */
  public boolean isUpgrading() {
    return current instanceof AddingBackup adding && adding.backup.takesOver();
  }

  /** Whether the log may have a {@link LogEntry.WallClockSet}, which older backups cannot read. */
  public boolean maySetWallClock() {
    return !(current instanceof WithBackup paired) || paired.backup.knowsWallClock();
  }

  /** The next part of the captured state. */
  public void onSnapshotPart(byte[] data) {
    act(new Action.Send(new SnapshotPart(data)));
    checkInvariants();
  }

  /** Servers that a new backup has named may know another machine; they end only the attempt. */
  @Override
  void handleReplaced() {
    if (state() == ADDING_BACKUP) {
      current.suspect(
          "the arbiter at "
              + shared.arbiter().servers()
              + " says that another replica runs the machine");
    } else {
      halt(HaltCause.REPLACED, LOST);
    }
  }

  // ---- planned changes -------------------------------------------------------------------------

  /**
   * Lets the backup continue the machine. {@link Action.ChangeDecided} tells whether that begins.
   *
   * @param why one line
   * @return why that is impossible; empty if it is tried
   */
  public Optional<Objection> handOver(String why) {
    return request(PlannedChange.Kind.HAND_OVER, why);
  }

  /** Continues without the backup; the rest is as in {@link #handOver}. */
  public Optional<Objection> unprotect() {
    return request(PlannedChange.Kind.UNPROTECT, "protection is turned off");
  }

  private Optional<Objection> request(PlannedChange.Kind kind, String why) {
    if (offReason != null) {
      return Optional.of(new Objection(Objection.Cause.MACHINE_OFF, offReason));
    }
    Optional<Objection> objection =
        current instanceof Primary primary
            ? primary.plan(kind, why, false)
            : Optional.of(
                new Objection(Objection.Cause.NOT_PROTECTED, "the machine is not protected now"));
    checkInvariants();
    return objection;
  }

  /** A new backup is welcome again. It must be started by the operator or by 'vmft protect'. */
  public Optional<Objection> reprotect() {
    if (!protectionOff) {
      return Optional.of(
          new Objection(
              Objection.Cause.PROTECTION_NOT_OFF, "its protection has not been turned off"));
    }
    protectionOff = false;
    checkInvariants();
    return Optional.empty();
  }

  // ---- what the guest does ---------------------------------------------------------------------

  @Override
  public LogPosition append(LogEntry entry) {
    return append(entry, entry);
  }

  /**
   * Appends an entry to the log.
   *
   * @param forBackup the entry in the form that the backup gets
   */
  public LogPosition append(LogEntry entry, LogEntry forBackup) {
    Invariants.check(offReason == null, "log is open: entry=%s", entry);
    trace.accept(entry);
    if (current instanceof WithBackup pair && pair.backup.isPaired()) {
      pair.backup.append(forBackup);
    }
    LogPosition position = logEnd;
    logEnd = logEnd.plus(1);
    return position;
  }

  /** The guest produced an output, whose log entry is at {@code entry}. */
  public void onOutput(Output output, LogPosition entry) {
    onOutput(output, entry, 0);
  }

  /**
   * @param awaitedCount see {@link OutputRule#hold(Output, LogPosition, long)}
   */
  public void onOutput(Output output, LogPosition entry, long awaitedCount) {
    shared.outputs().hold(output, entry, awaitedCount);
    checkInvariants();
  }

  /** The guest has requested a flush of a separate disk, which the backup should start now, too. */
  public void onFlushRequested() {
    if (current instanceof Primary primary) {
      primary.backup.onFlushRequested();
    }
    checkInvariants();
  }

  /**
   * The machine is off. The replica ends once every output has left and the backup knows it all.
   *
   * @param reason one line
   */
  public void onMachineOff(long count, String reason) {
    if (offReason == null) {
      append(new PoweredOff(count));
      offReason = reason;
    }
    checkInvariants();
  }

  /** Whether the guest is paused for a handover to the backup. */
  public boolean guestRests() {
    return current.beforeEnd().guestRests();
  }

  /** Whether this host's own disk fails or hangs, so that the backup should continue at once. */
  public void onDiskSick(boolean sick) {
    diskSick = sick;
  }

  /** Whether the backup is about to continue the machine, because of this host's disk. */
  public boolean isLeavingDisk() {
    return current instanceof Primary primary ? primary.isLeavingDisk() : !state().isLive();
  }

  /** Whether the machine moves without a last flush of its disk, because that is impossible. */
  public boolean hasLostDisk() {
    return current instanceof Primary primary && primary.diskLost;
  }

  /**
   * Whether a shared disk keeps all writes that the guest has seen complete. If its server lost
   * power, only this replica can repeat them, so the machine stays here until then.
   */
  public void onDiskFlushed(boolean complete) {
    completedWritesStay = complete;
    checkInvariants();
  }

  /** See {@link OutputRule#onStored}. */
  public void onStored(LogPosition end) {
    shared.outputs().onStored(end);
    release();
    checkInvariants();
  }

  /** Whether the guest may run now. */
  public boolean mayRun() {
    boolean full =
        shared.outputs().waitsForStore()
            && shared.outputs().heldBytes() > shared.settings().log().maxHeldOutputBytes();
    return offReason == null && !full && current.mayRun();
  }

  // ---- the duty cycle --------------------------------------------------------------------------

  /** Once per turn, before the guest runs. */
  public void onTick(long now) {
    advance(now);
    current.onTick(now);
    askArbiterIfDue(now);
    if (current instanceof WithBackup pair && pair.isFollowed()) {
      pair.backup.heartbeatIfDue(now).ifPresent(beat -> act(new Action.SendHeartbeat(beat)));
    }
    checkInvariants();
  }

  /**
   * Once per turn, after the guest has run: sends what is due.
   *
   * @param now from before the guest ran
   * @param count where the guest stands
   * @param running whether the guest runs on at once
   */
  public void afterRun(long now, long count, boolean running) {
    release();
    current.afterRun(now, count, running);
    if (offReason != null && shared.outputs().heldCount() == 0) {
      current.powerOff(now, count);
    }
    checkInvariants();
  }

  void release() {
    if (state().isLive()) {
      shared.outputs().release(output -> act(new Action.Release(output)));
    }
  }

  /** When the next turn is due while the guest is paused, in monotonic nanoseconds. */
  public long nextDeadline() {
    return Math.min(nextQuestionAt(), current.nextDeadline());
  }

  /** When a running guest must stop, so that the backup learns how far it may replay. */
  public long runDeadline(long now) {
    long due = nextDeadline();
    return current instanceof WithBackup pair
        ? Math.min(due, now + pair.backup.flushInterval())
        : due;
  }

  @Override
  void checkInvariants() {
    Invariants.check(current.name == state(), "one state: %s %s", current.name, state());
    if (current.beforeEnd() instanceof WithBackup pair && pair.backup.isPaired()) {
      pair.backup.checkInvariants(shared.outputs().releasedEnd(), logEnd);
    }
  }

  /** When the log contains digests that a backup compares. */
  public DigestSchedule digests() {
    return shared.settings().digests();
  }

  // ---- figures ---------------------------------------------------------------------------------

  /** What the replicas of the machine have in common; null if it takes no backup. */
  public MachineIdentity identity() {
    return identity;
  }

  /** Whether the operator has turned protection off. */
  public boolean protectionOff() {
    return protectionOff;
  }

  public int heldOutputs() {
    return shared.outputs().heldCount();
  }

  /** Why clients get no answers, in one line; null if nothing keeps them waiting. */
  public String clientsWait(long now) {
    return current instanceof Primary primary && shared.outputs().heldCount() > 0
        ? primary.backup.reasonForDelay(shared.outputs().waitsForReplay(), now)
        : null;
  }

  /**
   * Why the machine would not survive the loss of its host, although it has a backup; one line, or
   * null if it would.
   */
  public String weakness() {
    if (!(current instanceof Primary primary)) {
      return null;
    }
    if (primary.backup.obstacle() != Obstacle.NONE) {
      return primary.backup.obstacle().text();
    }
    return shared.arbiter().answers() ? null : "the arbiter has no majority";
  }

  /** The longer silence limit of the two replicas; 0 unless the machine is protected. */
  public long silenceLimitNanos(long now) {
    return current instanceof Primary primary
        ? Math.max(shared.patience().limit(now), primary.backup.silenceLimit())
        : 0;
  }

  public LogPosition logEnd() {
    return logEnd;
  }

  /** Packed bytes of all log entries sent, without framing. */
  public long sentLogBytes() {
    return sentLogBytes;
  }

  /** Packed bytes of log entries that the backup has not acknowledged. */
  public long unacknowledgedBytes() {
    return current.beforeEnd() instanceof WithBackup pair ? pair.backup.unacknowledgedBytes() : 0;
  }

  /**
   * Instructions that the backup had retired when it last reported; {@link Long#MAX_VALUE} for an
   * unprotected machine, so that nothing waits for it.
   */
  public long backupExecuted() {
    return current.beforeEnd() instanceof WithBackup pair && !(current instanceof AddingBackup)
        ? pair.backup.executed()
        : Long.MAX_VALUE;
  }

  /** Upper bound of the backup's lag, in nanoseconds. */
  public long lagNanos(long now) {
    return current instanceof WithBackup pair && pair.isFollowed() ? pair.backup.lag(now) : 0;
  }

  /** How long outputs were held lately, in nanoseconds: until their log was acknowledged. */
  public long holdNanos() {
    return current instanceof WithBackup pair && pair.isFollowed()
        ? pair.backup.acknowledgedAfter()
        : 0;
  }

  /** The guest's share of its CPU, above 0 and at most 1; less while the backup is behind. */
  public double cpuShare() {
    return current instanceof WithBackup pair && pair.isFollowed() ? pair.backup.cpuShare() : 1;
  }

  // ---- the states ------------------------------------------------------------------------------

  @Override
  Handler handler() {
    return current;
  }

  void enter(LiveState next, String why) {
    current = next;
    shared.lifecycle().transition(next.name, why);
  }

  @Override
  void end(ReplicaState name, String why) {
    enter(new LiveEnded(this, name, current), why);
  }

  void continueUnprotected(String why, MachineIdentity next) {
    identity = next;
    shared.outputs().stopWaiting();
    enter(new Unprotected(this), why);
  }

  AddingBackup greetBackup(ReplicaState name, boolean takesOver, long now) {
    long silence = shared.patience().longestSilence(now);
    act(
        new Action.Send(
            new Hello(
                identity,
                silence,
                shared.arbiter().servers(),
                takesOver,
                shared.patience().cap())));
    return new AddingBackup(
        this,
        name,
        new BackupLink(identity, takesOver, shared.settings(), clock, shared.patience()));
  }
}
