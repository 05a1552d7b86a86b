package vmft.protocol;

import static vmft.protocol.ReplicaState.ADDING_BACKUP;
import static vmft.protocol.ReplicaState.PAIRING;
import static vmft.protocol.ReplicaState.POWERED_OFF;
import static vmft.protocol.ReplicaState.UNPROTECTED;

import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.Message.Join;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Snapshot;
import vmft.channel.Message.SnapshotPart;
import vmft.channel.Message.Welcome;
import vmft.channel.Peer;
import vmft.channel.ReplicaId;
import vmft.core.Program;
import vmft.core.Term;
import vmft.engine.GuestClock;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogEntry.PoweredOff;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.replay.DigestSchedule;
import vmft.replay.LogAppender;
import vmft.replay.Output;

/**
 * The live half of the FT protocol. It sends the log to its {@link Backups}, and releases outputs
 * once all of them have acknowledged. To continue without one, it must win the next term. Without
 * any, outputs leave at once.
 *
 * <p>A machine can take a new backup while it runs, the {@link Newcomer}. That gets the machine's
 * state and the log from there on, and counts once it is close behind.
 *
 * <p>Each state is a subclass of {@link LiveState}. It changes this object only through the methods
 * under "transitions". {@link LiveFigures} has what is only reported.
 */
public final class LiveProtocol extends ReplicaProtocol implements LogAppender {

  static final String LOST = "lost the claim: the backup has taken the machine over";

  private static final String COPYING = "a new backup is copying the machine";

  private final GuestClock clock;
  private final Consumer<LogEntry> trace;

  final Backups backups = new Backups(this);
  final LogSender log = new LogSender(this);
  private final LiveFigures figures = new LiveFigures(this);
  private LiveState current = new Unprotected(this, UNPROTECTED);

  /** Null unless a backup is joining. */
  private Newcomer newcomer;

  /** What this replica and its present or next backup have in common; null if it takes none. */
  private MachineIdentity identity;

  private LogPosition logEnd;
  private boolean completedWritesStay = true;
  private boolean diskSick;

  /** The earliest time at which a primary plans a change by itself. */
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
    protocol.advance(clock.originNanos());
    shared.arbiter().use(servers, clock.originNanos());
    shared.arbiter().onWon(identity.term(), ReplicaId.NONE, clock.originNanos());
    if (protectedFirst) {
      protocol.current = new Unprotected(protocol, PAIRING);
      protocol.newcomer = new Newcomer(protocol, Peer.UNNAMED, false);
    } else {
      protocol.act(new Action.ShowTerm(identity.term()));
    }
    return protocol;
  }

  /**
   * The successor of a {@link FollowerProtocol} that won the next term and has replayed everything.
   */
  static LiveProtocol afterTakeover(CatchingUp winner, GuestClock clock, Consumer<LogEntry> trace) {
    FollowerProtocol follower = winner.follower;
    LiveProtocol live = new LiveProtocol(follower.shared, follower.log.receivedEnd(), clock, trace);
    live.advance(follower.now());
    live.self = follower.self;
    live.identity = follower.identity.in(winner.term);
    live.offReason = follower.log.endSeen() ? "the machine was switched off" : null;
    winner.heir.ifPresent(heir -> {
      BackupLink backup = live.linkTo(heir.peer(), false);
      backup.onWelcome(new Welcome());
      backup.onSnapshotTaken(live.logEnd, follower.log.horizon(), live.now());
      var _ = backup.acknowledge(heir.acknowledgement(), live.now());
      live.backups.add(backup);
    });
    live.goLive(winner.why);

    return live;
  }

  // ---- what arrives ----------------------------------------------------------------------------

  @Override
  public Optional<Rejection> refusalOf(Message first) {
    if (!(first instanceof Join join)) {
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
              Program.named(
                      "an operator has turned its protection off; to allow a backup again, type there:"
                          + " ./vmft reprotect ")
                  + identity.machine().name()));
    }
    boolean hasRoom = backups.size() == 0 || fitsBesideBackup(join);
    return hasRoom && newcomer == null && current.admitsBackup()
        ? Optional.empty()
        : Optional.of(
            new Rejection(
                Rejection.Cause.HAS_PARTNER,
                "its machine has a backup already, or is about to get one"));
  }

  private boolean fitsBesideBackup(Join join) {
    return join.second()
        && figures.roster().hasRoomForSecond()
        && join.channel().isNamed()
        && backups.at(join.channel()).isEmpty()
        && shared.arbiter().names(join.arbiter());
  }

  @Override
  void receive(ReplicaId channel, Message message, long now) {
    Optional<BackupLink> backup = backups.at(channel);
    if (backup.isPresent()) {
      LogSender.receive(backup.get(), message, now)
          .ifPresent(it -> current.suspect(backup.get(), it));
      backups.applyAcknowledgements();
      release();
    } else if (isNewcomer(channel)) {
      newcomer.onMessage(message, now);
    } else if (message instanceof Join join && refusalOf(join).isEmpty()) {
      admit(join, now);
    } // other messages are left over from a closed channel
  }

  @Override
  void receive(Heartbeat heartbeat, long now) {
    backups.at(heartbeat.backup()).ifPresent(it -> it.onHeartbeat(heartbeat, now));
    if (isNewcomer(heartbeat.backup())) {
      newcomer.backup.onHeartbeat(heartbeat, now);
    }
  }

  private void admit(Join join, long now) {
    if (backups.size() == 0) {
      shared.arbiter().use(join.arbiter(), now);
      newcomer = new Newcomer(this, join.sender(), isNewerRelease(join));
      enter(new Unprotected(this, ADDING_BACKUP), COPYING);
      return;
    }
    boolean isOtherRelease = join.machineVersion() != identity.machineVersion();
    figures.onSecondJoins(isOtherRelease);
    if (isOtherRelease) {
      String why = "its release has other guest behaviour, so the two cannot share a log";
      act(new Action.Send(join.channel(), new Refusal(why)));
      act(new Action.CloseChannel(join.channel(), why));
    } else {
      newcomer = new Newcomer(this, join.sender(), false);
    }
  }

  @Override
  void handleClosed(ReplicaId channel, String reason) {
    String why = "logging channel closed: " + reason;
    partnerSilent |= backups.at(channel).filter(it -> it.isStalled(now())).isPresent();
    boolean isDone = offReason != null && shared.outputs().heldCount() == 0;
    backups
        .at(channel)
        .filter(it -> !(isDone && it.isInStep()))
        .ifPresent(it -> current.suspect(it, why));
    if (isNewcomer(channel)) {
      newcomer.fail(why);
    }
  }

  private boolean isNewcomer(ReplicaId channel) {
    return newcomer != null && newcomer.backup.id().equals(channel);
  }

  /** The newcomer's link, once its snapshot has been taken. */
  Optional<BackupLink> copying() {
    return newcomer != null && newcomer.backup.isPaired()
        ? Optional.of(newcomer.backup)
        : Optional.empty();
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

    Invariants.check(snapshot.logEnd().equals(logEnd), "taken now: logEnd=%s", logEnd);
    newcomer.onSnapshotTaken(snapshot, now);
    checkInvariants();
  }

  /** The channel of the backup that may still need the last snapshot taken. */
  public Optional<ReplicaId> snapshotChannel() {
    return copying().map(BackupLink::id);
  }

  /** Whether a newer release copies the machine to take it over. It gets no log. */
  public boolean isUpgrading() {
    return newcomer != null && newcomer.backup.takesOver();
  }

  /** The next part of the captured state. */
  public void onSnapshotPart(byte[] data) {
    newcomer.send(new SnapshotPart(data));
    checkInvariants();
  }

  /** Servers that a new backup has named may know another machine; they end only the attempt. */
  @Override
  void handleReplaced() {
    if (state() == ADDING_BACKUP) {
      newcomer.fail(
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
    return request(PlannedChange.Kind.HAND_OVER, Optional.empty(), why);
  }

  /** Continues without the backup; the rest is as in {@link #handOver}. */
  public Optional<Objection> unprotect() {
    return request(PlannedChange.Kind.UNPROTECT, Optional.empty(), "protection is turned off");
  }

  /** The same, but a new backup is welcome. */
  public Optional<Objection> dropBackups() {
    return request(PlannedChange.Kind.DROP_ALL, Optional.empty(), "its backup has left");
  }

  /** Continues with only the other backup; the rest is as in {@link #handOver}. */
  public Optional<Objection> dismiss(ReplicaId backup) {
    return backups.at(backup).isEmpty()
        ? Optional.of(
            new Objection(Objection.Cause.NOT_PROTECTED, "the machine has no such backup"))
        : request(PlannedChange.Kind.DISMISS, backups.at(backup), "one of its backups has left");
  }

  private Optional<Objection> request(
      PlannedChange.Kind kind, Optional<BackupLink> backup, String why) {
    if (offReason != null) {
      return Optional.of(new Objection(Objection.Cause.MACHINE_OFF, offReason));
    }
    Optional<Objection> objection =
        current instanceof Primary primary
            ? primary.plan(kind, backup.orElseGet(primary::best), why, false)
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
    for (BackupLink backup : backups) {
      backup.append(forBackup);
    }
    copying().ifPresent(it -> it.append(forBackup));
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
    for (BackupLink backup : backups) {
      backup.onOutput(entry, awaitedCount);
    }
    if (newcomer != null
        && output.kind() != OutputKind.CONSOLE
        && output.kind() != OutputKind.DISK) {
      newcomer.backup.onFrame();
    }
    checkInvariants();
  }

  /** The guest has requested a flush of a separate disk, which the backup should start now, too. */
  public void onFlushRequested() {
    backups.forEach(it -> it.schedule().onFlushRequested());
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
    return current.beforeEnd().guestRests() || (newcomer != null && newcomer.guestRests());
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

  /** Whether an entry survives a takeover and a recovery, so that the world may learn of it. */
  public boolean isPermanent(LogPosition entry) {
    return state().isLive() && shared.outputs().covers(entry);
  }

  /** Whether the guest may run now. */
  public boolean mayRun() {
    boolean full =
        shared.outputs().waitsForStore()
            && shared.outputs().heldBytes() > shared.settings().log().maxHeldOutputBytes();
    return offReason == null
        && !full
        && current.mayRun()
        && (newcomer == null || newcomer.mayRun());
  }

  /** Whether the channel of each backup that counts has this property. */
  public boolean allChannels(Predicate<ReplicaId> property) {
    return !backups.any(it -> !property.test(it.id()));
  }

  // ---- the duty cycle --------------------------------------------------------------------------

  /** Does what is due once per turn, before the guest runs. */
  public void onTick(long now) {
    advance(now);
    current.onTick(now);
    if (newcomer != null) {
      newcomer.onTick(now);
    }
    askArbiterIfDue(now);
    for (BackupLink backup : backups) {
      if (backup.stays()) {
        backup.heartbeatIfDue(now).ifPresent(this::act);
      }
    }
    copying().flatMap(it -> it.heartbeatIfDue(now)).ifPresent(this::act);
    checkInvariants();
  }

  /**
   * Sends what is due, once per turn after the guest has run.
   *
   * @param now from before the guest ran
   * @param count where the guest stands
   * @param guest what it does next
   */
  public void afterRun(long now, long count, GuestMotion guest) {
    release();
    current.afterRun(now, count, guest);
    if (newcomer != null) {
      newcomer.afterRun(now, count, guest);
    }
    if (offReason != null && shared.outputs().heldCount() == 0) {
      current.powerOff(now, count);
    }
    checkInvariants();
  }

  /**
   * Whether other threads may pass acknowledgements and call {@link #duringRun} while the guest
   * runs. That spares the guest's thread the stops and the system calls of each batch. It is
   * limited to a plain primary, because nothing that it does then needs the machine.
   */
  public boolean mayShareRun() {
    return current instanceof Primary primary
        && !primary.plansChange()
        && newcomer == null
        && offReason == null;
  }

  /** Whether batches wait for {@link #duringRun}; see {@link BatchSchedule#isBusy}. */
  public boolean isBusy() {
    return backups.any(it -> it.schedule().isBusy());
  }

  /**
   * Sends the batches that are due during a shared run.
   *
   * @param count where the run has begun
   * @return when to call this again
   */
  public long duringRun(long now, long count) {
    advance(now);
    if (!mayShareRun()) {
      return now;
    }
    long before = log.sentBatches();
    current.afterRun(now, count, GuestMotion.RUNS);
    checkInvariants();
    // A further batch is likely, and to ask for an earlier call would cost the guest a system call.
    long next = now + shared.settings().log().busyInterval().toNanos();
    return log.sentBatches() > before ? Math.min(next, nextDeadline()) : nextDeadline();
  }

  void release() {
    if (state().isLive()) {
      shared.outputs().release(output -> act(new Action.Release(output)));
    }
  }

  /** When the next turn is due while the guest is paused, in monotonic nanoseconds. */
  public long nextDeadline() {
    long due = Math.min(nextQuestionAt(), current.nextDeadline());
    return newcomer == null ? due : Math.min(due, newcomer.nextDeadline());
  }

  /** When a run that begins now must end, so that the backup learns how far it may replay. */
  public long runDeadline(long now) {
    return current instanceof WithBackup || newcomer != null
        ? now + shared.settings().log().flushInterval().toNanos()
        : Long.MAX_VALUE;
  }

  @Override
  void checkInvariants() {
    Invariants.check(current.name == state(), "one state: %s %s", current.name, state());
    Invariants.check(
        current.beforeEnd() instanceof WithBackup == (backups.size() > 0),
        "outputs wait while a backup counts: %s",
        state());
    for (BackupLink backup : backups) {
      backup.checkInvariants(shared.outputs().releasedEnd(), logEnd);
    }
  }

  /** When the log contains digests that a backup compares. */
  public DigestSchedule digests() {
    return shared.settings().digests();
  }

  // ---- queries ---------------------------------------------------------------------------------

  /** What the replicas of the machine have in common; null if it takes no backup. */
  public MachineIdentity identity() {
    return identity;
  }

  /** Whether the operator has turned protection off. */
  public boolean protectionOff() {
    return protectionOff;
  }

  public LogPosition logEnd() {
    return logEnd;
  }

  public LiveFigures figures() {
    return figures;
  }

  /**
   * Instructions that the slowest backup had retired when it last reported; {@link Long#MAX_VALUE}
   * for an unprotected machine, so that nothing waits for it.
   */
  public long backupExecuted() {
    return backups.min(BackupLink::executed);
  }

  /** The guest's share of its CPU, above 0 and at most 1; less while the backup is behind. */
  public double cpuShare() {
    double share = copying().map(BackupLink::cpuShare).orElse(1.0);
    for (BackupLink backup : backups) {
      share = backup.stays() ? Math.min(share, backup.cpuShare()) : share;
    }
    return share;
  }

  LiveState current() {
    return current;
  }

  boolean isJoining() {
    return newcomer != null;
  }

  /** See {@link #onDiskFlushed}. */
  boolean completedWritesStay() {
    return completedWritesStay;
  }

  boolean isDiskSick() {
    return diskSick;
  }

  /** Returns why the machine is off, or null while it is on. */
  String offReason() {
    return offReason;
  }

  boolean mayPlanOwnChange(long now) {
    return now >= nextOwnPlanAt;
  }

  // ---- transitions -----------------------------------------------------------------------------

  @Override
  Optional<Claiming> claiming() {
    return current instanceof Claiming claiming ? Optional.of(claiming) : Optional.empty();
  }

  void enter(LiveState next, String why) {
    current = next;
    shared.lifecycle().transition(next.name, why);
  }

  @Override
  void end(ReplicaState name, String why) {
    newcomer = null;
    backups.forEach(it -> it.retire(why));
    enter(new LiveEnded(this, name, current), why);
  }

  /** This replica has won its term, and continues with the backups that its claim has kept. */
  void goLive(String why) {
    partnerSilent = false;
    figures.onPartnersChanged();
    if (backups.size() > 0) {
      enter(new Primary(this), why);
      return;
    }
    shared.outputs().stopWaiting();
    enter(new Unprotected(this, UNPROTECTED), why);
    if (newcomer != null) {
      enter(new Unprotected(this, ADDING_BACKUP), COPYING);
    }
  }

  /** This replica has won the next term. */
  void onTermWon(Term term) {
    identity = identity.in(term);
    act(new Action.ShowTerm(term));
  }

  /** A backup that counts has been silent for too long. */
  void onSilent(BackupLink backup, String why) {
    partnerSilent = true;
    current.suspect(backup, why);
  }

  /**
   * The newcomer is gone.
   *
   * @param choseArbiter whether the machine had adopted the arbiter that the newcomer named
   */
  void onJoinFailed(String why, boolean choseArbiter) {
    newcomer = null;
    if (state() == PAIRING) {
      enterHalted(HaltCause.FAULT, why); // no client has seen this machine
    } else if (state() == ADDING_BACKUP) {
      if (choseArbiter) {
        shared.arbiter().useAgain(now());
      }
      enter(new Unprotected(this, UNPROTECTED), why);
    }
  }

  /**
   * The newcomer counts from now on.
   *
   * @param silenceCap that its host has asked for
   */
  void onJoined(long silenceCap) {
    BackupLink backup = newcomer.backup;
    newcomer = null;
    if (backups.size() == 0) {
      shared.outputs().startWaiting();
    }
    figures.onPartnersChanged();
    backups.add(backup);
    shared.patience().capAt(silenceCap);
    act(new Action.ShowTerm(identity.term()));
  }

  /**
   * A planned change begins, or is given up.
   *
   * @param objection why it is given up
   */
  void onChangeDecided(PlannedChange change, Optional<Objection> objection) {
    protectionOff |= objection.isEmpty() && change.kind() == PlannedChange.Kind.UNPROTECT;
    if (protectionOff && newcomer != null) {
      newcomer.fail(change.why());
    }
    act(new Action.ChangeDecided(objection));
  }

  void pauseOwnChanges(long until) {
    nextOwnPlanAt = until;
  }

  BackupLink linkTo(Peer peer, boolean takesOver) {
    return new BackupLink(
        peer, identity, takesOver, shared.settings(), clock, shared.patience().with(peer));
  }

  @Override
  void closeChannels(String reason) {
    backups.forEach(it -> act(new Action.CloseChannel(it.id(), reason)));
    if (newcomer != null) {
      act(new Action.CloseChannel(newcomer.backup.id(), reason));
    }
  }

  void closeAndPowerOff() {
    closeChannels("the machine is switched off");
    end(POWERED_OFF, offReason);
  }
}
