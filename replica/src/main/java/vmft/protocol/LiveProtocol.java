package vmft.protocol;

import static vmft.protocol.ReplicaState.ADDING_BACKUP;
import static vmft.protocol.ReplicaState.CLAIMING_TO_STAY_LIVE;
import static vmft.protocol.ReplicaState.HANDING_OVER;
import static vmft.protocol.ReplicaState.PAIRING;
import static vmft.protocol.ReplicaState.POWERED_OFF;
import static vmft.protocol.ReplicaState.PRIMARY;
import static vmft.protocol.ReplicaState.UNPROTECTED;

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
 * are acknowledged. When the backup falls silent it must win the next term before it continues
 * unprotected. Without a backup, by choice or after a takeover, outputs leave at once.
 *
 * <p>An unprotected machine can take a new backup while it runs. The backup gets the machine's
 * state and the log from there on. Once it is close behind, {@link Begin} lets it take over. Up to
 * then it can claim nothing, so any failure just ends the attempt.
 */
public final class LiveProtocol extends ReplicaProtocol implements LogAppender {
  /** Much longer than a backup that is close behind needs to win the next term. */
  private static final long HAND_OVER_TIMEOUT = TimeUnit.SECONDS.toNanos(3);

  /**
   * How long a new backup may lack something that it needs for a takeover. On a very busy host its
   * first question to the arbiter takes many seconds.
   */
  private static final long JOIN_TIMEOUT = TimeUnit.SECONDS.toNanos(30);

  /** The primary's own plans wait for this long after one was given up. */
  private static final long REPLAN_PAUSE = TimeUnit.SECONDS.toNanos(10);

  private static final String NOT_TAKEN_OVER = "the other replica has not taken over within 3 s";
  private static final String LOST = "lost the claim: the backup has taken the machine over";

  private final GuestClock clock;
  private final Consumer<LogEntry> trace;

  private State current = new Unprotected();

  /** What this replica and its present or next backup have in common; null if it takes none. */
  private MachineIdentity identity;

  private LogPosition logEnd;

  private long sentLogBytes;

  private boolean completedWritesStay = true;

  private long nextOwnPlanAt = Long.MIN_VALUE;

  /** Whether the operator has turned protection off. */
  private boolean protectionOff;

  /** Why the machine is off; null while it is on. */
  private String offReason;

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
    protocol.useArbiter(servers, clock.originNanos());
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
        shared.outputs().heldCount() == 0,
        "every output has left: %s",
        shared.outputs().heldCount());
    Invariants.check(snapshot.logEnd().equals(logEnd), "taken now: logEnd=%s", logEnd);
    ((AddingBackup) current).backup.onSnapshotTaken(logEnd, snapshot.count(), now);
    act(new Action.Send(snapshot));
  }

  /** Whether the last snapshot taken is for the present backup, which may still need it. */
  public boolean sendsSnapshot() {
    return current instanceof AddingBackup adding && adding.isFollowed();
  }

  /** Whether a newer release copies the machine to take it over. It gets no log. */
  public boolean isUpgrading() {
    return current instanceof AddingBackup adding && adding.backup.takesOver();
  }

  /** The next part of the captured state. */
  public void onSnapshotPart(byte[] data) {
    act(new Action.Send(new SnapshotPart(data)));
  }

  /** Servers that a new backup has named may know another machine; they end only the attempt. */
  @Override
  void handleReplaced() {
    if (state() == ADDING_BACKUP) {
      current.suspect(
          "the arbiter at " + shared.arbiter().servers() + " knows another holder of the machine");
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
    return current instanceof Primary primary
        ? primary.plan(kind, why, false)
        : Optional.of(
            new Objection(Objection.Cause.NOT_PROTECTED, "the machine is not protected now"));
  }

  /** A new backup is welcome again. It must be started by the operator or by 'vmft protect'. */
  public Optional<Objection> reprotect() {
    if (!protectionOff) {
      return Optional.of(
          new Objection(
              Objection.Cause.PROTECTION_NOT_OFF, "its protection has not been turned off"));
    }
    protectionOff = false;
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
    shared.outputs().hold(output, entry);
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
  }

  /** Whether the guest stands still, because the backup shall continue it. */
  public boolean guestRests() {
    return current.beforeEnd().guestRests();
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
  }

  /** Whether the guest may run now. */
  public boolean mayRun() {
    return offReason == null && current.mayRun();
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

  private void release() {
    if (state().isLive()) {
      shared.outputs().release(output -> act(new Action.Release(output)));
    }
  }

  /** When the next turn is due while the guest rests, in monotonic nanoseconds. */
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
        ? primary.backup.reasonForDelay(now)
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

  private void enter(State next, String why) {
    current = next;
    shared.lifecycle().transition(next.name, why);
  }

  @Override
  void end(ReplicaState name, String why) {
    enter(new Ended(name, current), why);
  }

  private void continueUnprotected(String why, MachineIdentity next) {
    identity = next;
    shared.outputs().stopWaiting();
    enter(new Unprotected(), why);
  }

  private AddingBackup greetBackup(ReplicaState name, boolean takesOver, long now) {
    long silence = shared.patience().longestSilence(now);
    act(new Action.Send(new Hello(identity, silence, shared.arbiter().servers(), takesOver)));
    return new AddingBackup(
        name, new BackupLink(identity, takesOver, shared.settings(), clock, shared.patience()));
  }

  /** Owns what exists only in this state, and has its part of the public methods above. */
  private abstract static sealed class State implements Handler {
    final ReplicaState name;

    State(ReplicaState name) {
      this.name = name;
    }

    void onTick(long now) {}

    void afterRun(long now, long count, boolean running) {}

    /** The machine is off, and every output has left: ends the replica if this state may. */
    void powerOff(long now, long count) {}

    boolean mayRun() {
      return false;
    }

    boolean guestRests() {
      return false;
    }

    long nextDeadline() {
      return Long.MAX_VALUE;
    }

    /** This state, or the one in which the replica ended. */
    State beforeEnd() {
      return this;
    }
  }

  private final class Unprotected extends State {
    Unprotected() {
      super(UNPROTECTED);
    }

    /** Other messages are left over from a closed channel. */
    @Override
    public void onMessage(Message message, long now) {
      if (message instanceof Join join && refusalOf(join).isEmpty()) {
        shared.arbiter().use(join.arbiter(), now);
        enter(
            greetBackup(ADDING_BACKUP, isNewerRelease(join), now),
            "a new backup asks for the machine's state");
      }
    }

    @Override
    void powerOff(long now, long count) {
      end(POWERED_OFF, offReason);
    }

    @Override
    boolean mayRun() {
      return true;
    }
  }

  /** What the four states with a backup have in common. */
  private abstract sealed class WithBackup extends State {
    final BackupLink backup;

    WithBackup(ReplicaState name, BackupLink backup) {
      super(name);
      this.backup = backup;
    }

    /** Whether the backup receives the log. */
    boolean isFollowed() {
      return false;
    }

    @Override
    public void onMessage(Message message, long now) {
      if (message instanceof Acknowledgement ack) {
        onAcknowledgement(ack, now);
      } else {
        suspect("the backup sent an unexpected " + message.getClass().getSimpleName());
      }
    }

    private void onAcknowledgement(Acknowledgement ack, long now) {
      if (!backup.acknowledge(ack, now)) {
        suspect(
            String.format(
                "the backup acknowledged %s entries of %s sent",
                ack.receivedEnd(), backup.sentEnd()));
        return;
      }
      shared.outputs().acknowledge(ack.receivedEnd());
      release();
    }

    @Override
    public void onHeartbeat(Heartbeat heartbeat, long now) {
      backup.onHeartbeat(heartbeat, now);
    }

    @Override
    public void onChannelClosed(String reason) {
      if (!backupNeedsNothing()) {
        suspect("logging channel closed: " + reason);
      }
    }

    /** The machine is off, every output has left, and the backup holds the whole log. */
    final boolean backupNeedsNothing() {
      return offReason != null && shared.outputs().heldCount() == 0 && backup.isInStep();
    }

    /** Whether the guest may produce more log and outputs. */
    final boolean hasRoom() {
      return !backup.isFull() && shared.outputs().heldBytes() <= backup.maxHeldOutputBytes();
    }

    /**
     * Sends a batch if one is due.
     *
     * @param wantsChange whether the pair changes once the backup is close behind
     * @return whether it changes now; the whole log has been sent then
     */
    final boolean sendLog(long now, long count, boolean running, boolean wantsChange) {
      if (running) {
        backup.onGuestRan();
      }
      boolean changes = wantsChange && offReason == null && backup.isCloseBehind(now);
      if (changes || backup.flushDue(now, count, running)) {
        flush(now, count);
      }
      return changes;
    }

    final void flush(long now, long count) {
      Batch batch = backup.takeBatch(now, count, shared.outputs().releasedEnd());
      sentLogBytes += batch.entries().length;
      act(new Action.Send(batch));
    }

    /**
     * The backup has been sent the whole log. It may claim the next term at once, because this
     * replica releases no output any more, unless it wins the next term itself.
     */
    final void leaveToBackup(String why, long now) {
      act(new Action.Send(new HandOver(why)));
      enter(new HandingOver(backup, now + HAND_OVER_TIMEOUT), why);
    }

    /** The backup could claim the next term, so this replica must win it first. */
    final void closeAndClaim(String why) {
      act(new Action.CloseChannel(why));
      enter(new ClaimingToStayLive(backup, why), why);
    }

    final void closeAndPowerOff() {
      act(new Action.CloseChannel("the machine is switched off"));
      end(POWERED_OFF, offReason);
    }
  }

  /**
   * A backup receives the machine's state and cannot take over yet. The state is called {@code
   * PAIRING} if the guest has not started.
   */
  private final class AddingBackup extends WithBackup {
    /** Whether the guest stands still, so that a newer release can continue it. */
    private boolean guestRests;

    private long handOverDeadline;

    AddingBackup(ReplicaState name, BackupLink backup) {
      super(name, backup);
    }

    @Override
    boolean isFollowed() {
      return backup.isPaired();
    }

    @Override
    public void onMessage(Message message, long now) {
      if (backup.isPaired()) {
        super.onMessage(message, now);
      } else if (message instanceof Welcome) {
        act(new Action.TakeSnapshot(false));
      } else if (message instanceof Refusal refusal) {
        suspect("the backup refused to pair: " + refusal.reason());
      } else {
        String found = message.getClass().getSimpleName();
        suspect("expected Welcome or Refusal from the backup, found " + found);
      }
    }

    @Override
    public void suspect(String why) {
      act(new Action.Send(new Refusal(why)));
      act(new Action.CloseChannel(why));
      if (name == PAIRING) {
        enterHalted(HaltCause.FAULT, why); // nobody has seen this machine
      } else {
        shared.arbiter().useAgain(now());
        enter(new Unprotected(), why);
      }
    }

    @Override
    void onTick(long now) {
      if (backup.isPaired()) {
        backup.onTurn(now);
        onSuspicion(backup.suspicion(now));
      } else if (backup.pairingTimedOut(now)) {
        suspect(
            "the backup has not answered for 30 s; is a backup running there, and its host alive?");
      }
      if (current == this) {
        giveUpIfJoinFails(now);
      }
    }

    private void giveUpIfJoinFails(long now) {
      if (backup.isFull()) {
        suspect("the new backup cannot keep up with the log; is its host or the network too slow?");
      } else if (shared.arbiter().silence(now) >= JOIN_TIMEOUT) {
        suspect(shared.arbiter().describeSilence());
      } else if (backup.isLate(JOIN_TIMEOUT, now) && !guestRests) {
        suspect(
            reachesClients()
                ? "the guest's memory changes faster than the newer release can copy it"
                : "the newer release does not reach the clients' network");
      } else if (backup.isStuck() || backup.isUselessFor(JOIN_TIMEOUT, now)) {
        suspect("the new backup could not take over: " + backup.obstacle().text());
      } else if (guestRests && now >= handOverDeadline) {
        suspect(NOT_TAKEN_OVER);
      }
    }

    @Override
    void afterRun(long now, long count, boolean running) {
      if (!backup.isPaired()
          || !sendLog(
              now, count, running, guestRests ? completedWritesStay : mayBeginProtection())) {
        return;
      }
      if (guestRests) {
        beginProtection();
        leaveToBackup("a newer release continues the machine", now);
      } else if (backup.takesOver()) {
        copyChanges(now);
      } else {
        beginProtection();
        enter(new Primary(backup), "the new backup has the machine's state and log");
      }
    }

    /** From then on each replica needs the arbiter to continue without the other. */
    private boolean mayBeginProtection() {
      return shared.arbiter().answers()
          && backup.obstacle() == Obstacle.NONE
          && (!backup.takesOver() || reachesClients());
    }

    /** Whether the machine would not lose its clients if it moved to the backup. */
    private boolean reachesClients() {
      return backup.networkConnected() || !networkConnected();
    }

    /**
     * The guest has run on since its last snapshot. It rests once the next one can be the last, so
     * that a newer release continues exactly there.
     */
    private void copyChanges(long now) {
      guestRests = backup.nextMayBeLast();
      handOverDeadline = now + HAND_OVER_TIMEOUT;
      act(new Action.TakeSnapshot(true));
    }

    /**
     * Makes the new backup count. Everything logged so far has been sent before {@link Begin}, and
     * no output logged later leaves without an acknowledgement. So whenever the backup claims the
     * next term, it can repeat all that clients have seen.
     */
    private void beginProtection() {
      act(new Action.Send(new Begin(logEnd)));
      shared.outputs().startWaiting();
      backup.beginProtection();
      act(new Action.ShowTerm(backup.identity().term()));
    }

    @Override
    void powerOff(long now, long count) {
      if (name.isLive()) {
        closeAndPowerOff();
      }
    }

    @Override
    boolean mayRun() {
      return name.isLive() && !guestRests && !backup.restsGuest();
    }

    @Override
    boolean guestRests() {
      return guestRests;
    }

    @Override
    long nextDeadline() {
      return backup.isPaired() ? backup.nextDeadline() : backup.pairingDeadline();
    }
  }

  private final class Primary extends WithBackup {
    /** What shall change about this healthy pair; null if nothing. */
    private PlannedChange change;

    /** Whether the guest stands still, so that the backup can replay the rest and continue it. */
    private boolean guestRests;

    /** Whether only the backup has reached the disk for a while. */
    private boolean diskLost;

    Primary(BackupLink backup) {
      super(PRIMARY, backup);
    }

    @Override
    boolean isFollowed() {
      return true;
    }

    @Override
    public void suspect(String why) {
      decide(Optional.empty());
      closeAndClaim(why);
    }

    @Override
    void onTick(long now) {
      backup.onTurn(now);
      onSuspicion(backup.suspicion(now));
      if (current == this) {
        planOwnChange(now);
        pursueChange(now);
      }
    }

    Optional<Objection> plan(PlannedChange.Kind kind, String why, boolean servesNobody) {
      if (change != null) {
        return Optional.of(
            new Objection(
                Objection.Cause.CHANGE_PENDING, "it is about to change already: " + change.why()));
      }
      change = new PlannedChange(kind, why, servesNobody, now());
      shared.arbiter().askAtOnce(now());
      pursueChange(now());
      return Optional.empty();
    }

    /** Moves the machine, or drops its backup, if the pair is healthy but serves nobody so. */
    private void planOwnChange(long now) {
      boolean clientsLost = backup.aloneReachesClients(networkConnected(), now);
      diskLost = backup.aloneReachesDisk(diskReachable(), now);
      if (change != null || offReason != null || now < nextOwnPlanAt) {
        return;
      }
      if (clientsLost || diskLost) {
        String what = clientsLost ? "the clients' network" : "the disk";
        plan(PlannedChange.Kind.HAND_OVER, "its host has lost " + what, true);
      } else if (backup.isStuck()) {
        plan(PlannedChange.Kind.DROP_BACKUP, "it has replayed nothing for 10 s", false);
      }
    }

    private void pursueChange(long now) {
      if (change == null) {
        return;
      }
      if (offReason != null) {
        decide(Optional.of(new Objection(Objection.Cause.MACHINE_OFF, offReason)));
        return;
      }
      boolean handsOver = change.kind() == PlannedChange.Kind.HAND_OVER;
      Optional<Objection> objection =
          change.objection(shared.arbiter(), backup, networkConnected(), diskReachable(), now);
      guestRests = handsOver && objection.isEmpty();
      if (objection.isEmpty() && !handsOver) {
        String why = change.why();
        decide(objection);
        enter(new ClaimingToStayLive(backup, why), why);
      } else if (change.isOverdue(now)) {
        nextOwnPlanAt = now + REPLAN_PAUSE;
        decide(objection.or(() -> Optional.of(whyStillWaiting(now))));
      }
    }

    private Objection whyStillWaiting(long now) {
      return completedWritesStay
          ? PlannedChange.lagOf(backup, now)
          : new Objection(
              Objection.Cause.DISK_NOT_FLUSHED,
              "the disk server does not confirm that it keeps all writes");
    }

    /**
     * @param objection why the change is given up; empty if it begins
     */
    private void decide(Optional<Objection> objection) {
      guestRests = false;
      if (change != null) {
        protectionOff |= objection.isEmpty() && change.kind() == PlannedChange.Kind.UNPROTECT;
        change = null;
        act(new Action.ChangeDecided(objection));
      }
    }

    @Override
    void afterRun(long now, long count, boolean running) {
      if (sendLog(now, count, running, guestRests && completedWritesStay)) {
        String why = change.why();
        decide(Optional.empty());
        leaveToBackup(why, now);
      }
    }

    @Override
    void powerOff(long now, long count) {
      if (backupNeedsNothing()) {
        flush(now, count); // tells the backup that every output has left
        decide(Optional.of(new Objection(Objection.Cause.MACHINE_OFF, offReason)));
        closeAndPowerOff();
      }
    }

    @Override
    boolean mayRun() {
      return !guestRests && !backup.restsGuest() && hasRoom();
    }

    @Override
    boolean guestRests() {
      return guestRests;
    }

    @Override
    long nextDeadline() {
      return backup.nextDeadline();
    }
  }

  private final class HandingOver extends WithBackup {
    private final long deadline;

    HandingOver(BackupLink backup, long deadline) {
      super(HANDING_OVER, backup);
      this.deadline = deadline;
    }

    @Override
    public void suspect(String why) {
      closeAndClaim(why);
    }

    @Override
    void onTick(long now) {
      if (now >= deadline) {
        suspect(NOT_TAKEN_OVER);
      }
    }

    @Override
    long nextDeadline() {
      return deadline;
    }
  }

  private final class ClaimingToStayLive extends WithBackup implements Claiming {
    private final Claim claim;
    private final String why;

    ClaimingToStayLive(BackupLink backup, String why) {
      super(CLAIMING_TO_STAY_LIVE, backup);
      this.claim = backup.newClaim();
      this.why = why;
    }

    @Override
    public Claim claim() {
      return claim;
    }

    @Override
    public void onWon() {
      act(new Action.ShowTerm(claim.term()));
      continueUnprotected(
          protectionOff ? why : "its backup has failed: " + why, identity.in(claim.term()));
      release();
    }

    @Override
    public void onLost() {
      enterHalted(HaltCause.REPLACED, LOST);
    }

    @Override
    boolean mayRun() {
      return hasRoom();
    }
  }

  /** Halted or powered off. The figures stay as they were. */
  private static final class Ended extends State {
    private final State last;

    Ended(ReplicaState name, State last) {
      super(name);
      this.last = last;
    }

    @Override
    State beforeEnd() {
      return last;
    }
  }
}
