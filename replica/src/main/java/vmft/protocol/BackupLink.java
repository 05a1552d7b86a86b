package vmft.protocol;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import vmft.channel.Heartbeat;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Members;
import vmft.channel.Message.Welcome;
import vmft.channel.Peer;
import vmft.channel.ReplicaId;
import vmft.core.TimeLimit;
import vmft.engine.GuestClock;
import vmft.log.EntryEncoder;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.protocol.FailureDetector.Signal;
import vmft.protocol.FailureDetector.Suspicion;

/**
 * A live replica's link to one backup: the log that the backup has not acknowledged, its signs of
 * life, and how far it is behind.
 */
final class BackupLink {
  /** The timeout of the pairing. A busy host needs far less to compare two configurations. */
  private static final long PAIRING_TIMEOUT = TimeLimit.ofSeconds(30).toNanos();

  /** Clients hardly notice a takeover that is this much longer. */
  private static final long MAX_LAG_TO_BEGIN = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * The most lag while clients wait for flushes. {@link Throttle} begins below it, and so acts
   * first.
   */
  private static final long MAX_LAG_FOR_CLIENTS = TimeUnit.MILLISECONDS.toNanos(500);

  /** The lag from which clients notice their wait for a flush. A healthy disk needs less. */
  private static final long MAX_FLUSH_LAG = TimeUnit.SECONDS.toNanos(1);

  /**
   * The standstill from which a replay counts as stuck. A healthy backup waits less for its disk.
   */
  private static final long MAX_STANDSTILL = TimeLimit.ofSeconds(10).toNanos();

  /** A longer time between two turns means that this process itself stood still. */
  private static final long MAX_TURN = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * Limit for an upgrade, because the guest may change its memory faster than snapshots are sent.
   */
  private static final int MAX_SNAPSHOTS = 30;

  /** Longest pause for the last snapshot of an upgrade. Early rounds allow less. */
  private static final long MAX_PAUSE = TimeUnit.SECONDS.toNanos(1);

  private static final int SNAPSHOTS_TO_MAX_PAUSE = 10;

  private record Unacknowledged(LogPosition end, int bytes, long horizon, long sentAt) {}

  private final Peer peer;

  /** The machine, with the term in which the channel was opened. */
  private final MachineIdentity identity;

  /** Whether it takes the machine over, and gets further snapshots instead of the log. */
  private final boolean takesOver;

  private final ProtocolSettings settings;
  private final GuestClock clock;
  private final Patience patience;
  private final LagMeter lag = new LagMeter();
  private final Throttle throttle = new Throttle();

  private final BatchSchedule schedule;

  // Null until the backup has accepted the pairing
  private Partner partner;
  private BackupReach reach;
  private Lateness lateness;

  /** What the backup knows of the machine's members. */
  private Members told;

  /** Why it gets no more log, and the next claim leaves it out; null while it stays. */
  private String retirement;

  private final EntryEncoder unsent = new EntryEncoder();
  private final Deque<Unacknowledged> unacknowledged = new ArrayDeque<>();
  private int snapshots;
  private long snapshotAt;

  /** When the backup had restored the last snapshot. */
  private long restoredAt;

  private LogPosition end = LogPosition.START;
  private LogPosition sentEnd = LogPosition.START;
  private LogPosition acknowledgedEnd = LogPosition.START;
  private LogPosition storedEnd = LogPosition.START;

  /** Outputs logged from here on wait for the backup; null before it may take over. */
  private LogPosition protectedFrom;

  /**
   * Whether the backup has the machine's whole state, so that it can replay. If it takes the
   * machine over, that includes the disk.
   */
  private boolean hasState;

  private long unacknowledgedBytes;

  /** The shortest time from a batch to its acknowledgement; 0 until one is known. */
  private long roundTrip;

  /** The time from the newest acknowledged batch to its acknowledgement. */
  private long acknowledgedAfter;

  private long executed;

  /** The time for which the backup has executed nothing although it could. */
  private long standstill;

  private long lastTurnAt;

  private Obstacle obstacle = Obstacle.NONE;

  private long obstacleSince;

  /** The backup's silence limit as it last reported it, in nanoseconds; 0 if it does not. */
  private long silenceLimit;

  /** The backup has received the log at least up to this count. */
  private long acknowledgedHorizon;

  private long pairingDeadline = Long.MIN_VALUE;

  /**
   * @param takesOver see {@link vmft.channel.Message.Hello}
   * @param clock guest time on this host; a successor continues from it
   */
  BackupLink(
      Peer peer,
      MachineIdentity identity,
      boolean takesOver,
      ProtocolSettings settings,
      GuestClock clock,
      Patience patience) {
    this.peer = peer;
    this.told = new Members(identity.term().number(), ReplicaId.NONE);
    this.identity = identity;
    this.takesOver = takesOver;
    this.settings = settings;
    this.clock = clock;
    this.patience = patience;
    this.schedule = new BatchSchedule(settings, unsent, takesOver);
  }

  // ---- pairing ---------------------------------------------------------------------------------

  void onWelcome(Welcome welcome) {}

  /**
   * The backup gets the machine's state and the log from there on.
   *
   * @param logEnd the state includes the effect of every entry before this position
   * @param count where the machine stands
   */
  void onSnapshotTaken(LogPosition logEnd, long count, long now) {
    Invariants.check(
        partner == null || takesOver, "gets one snapshot: machine=%s", identity.machine());
    if (partner == null) {
      pair(now);
    }
    snapshots++;
    snapshotAt = now;
    hasState = false;
    lag.onHorizon(count, now);
    end = logEnd;
    sentEnd = logEnd;
    acknowledgedEnd = logEnd;
    schedule.onSnapshot(now, count);
    lastTurnAt = now;
  }

  private void pair(long now) {
    partner =
        new Partner(Heartbeat.Sender.BACKUP, id(), identity, settings.silence(), patience, now);
    partner.setJoining(true);
    throttle.setJoining(true);
    reach = new BackupReach(settings.networkLimit().toNanos(), now);
    lateness = new Lateness(settings.silence().heartbeatInterval().toNanos(), now);
  }

  boolean takesOver() {
    return takesOver;
  }

  /**
   * Whether the guest can be paused while the next snapshot travels, so that it is the last. That
   * takes about as long as the one before.
   */
  boolean nextMayBeLast() {
    long limit = MAX_PAUSE * Math.min(snapshots, SNAPSHOTS_TO_MAX_PAUSE) / SNAPSHOTS_TO_MAX_PAUSE;
    return restoredAt - snapshotAt <= limit;
  }

  /** Whether a newer release has had enough time to take the machine over. */
  boolean isLate(long nanos, long now) {
    return takesOver && hasState && (snapshots >= MAX_SNAPSHOTS || now - restoredAt >= nanos);
  }

  boolean isPaired() {
    return partner != null;
  }

  void beginProtection() {
    partner.setJoining(false);
    throttle.setJoining(false);
    protectedFrom = end;
    schedule.onProtected();
  }

  /** Whether a takeover by this backup would be quick. */
  boolean isCloseBehind(long now) {
    return hasState && lag(now) <= MAX_LAG_TO_BEGIN;
  }

  /** Starts with the first call, because connecting may have taken longer than the timeout. */
  boolean pairingTimedOut(long now) {
    if (pairingDeadline == Long.MIN_VALUE) {
      pairingDeadline = now + PAIRING_TIMEOUT;
    }
    return now >= pairingDeadline;
  }

  long pairingDeadline() {
    return pairingDeadline;
  }

  ReplicaId id() {
    return peer.id();
  }

  /** The message with these members, unless the backup knows them. */
  Optional<Action> tell(Members members) {
    boolean isNews = !members.equals(told);
    told = members;
    return isNews ? Optional.of(new Action.Send(id(), members)) : Optional.empty();
  }

  void retire(String why) {
    retirement = stays() ? why : retirement;
  }

  boolean stays() {
    return retirement == null;
  }

  String retirement() {
    return retirement;
  }

  // ---- the log ---------------------------------------------------------------------------------

  void append(LogEntry entry) {
    if (takesOver) {
      return;
    }
    unsent.append(entry);
    end = end.plus(1);
    schedule.onEntry(entry);
  }

  BatchSchedule schedule() {
    return schedule;
  }

  /**
   * Takes all unsent entries into a batch. A replica that takes the machine over learns only the
   * time: it must not run the guest.
   *
   * @param count where the guest stands: no later entry has a smaller one
   * @param released outputs with entries before this position have left
   * @param common every other backup has the log up to here
   */
  Batch takeBatch(long now, long count, LogPosition released, LogPosition common) {
    long horizon = takesOver ? schedule.lastHorizon() : count;
    LogPosition releasedEnd = takesOver ? end : released;
    Invariants.checkAtMost(schedule.lastHorizon(), horizon, "replay horizon never shrinks");
    int entries = unsent.entryCount();
    byte[] packed = unsent.take();
    LogPosition commonEnd = common.isAtLeast(end) ? end : common;
    Batch batch =
        new Batch(sentEnd, entries, packed, horizon, releasedEnd, clock.ticksAt(now), commonEnd);
    sentEnd = batch.end();
    Invariants.check(sentEnd.equals(end), "all entries sent: sentEnd=%s end=%s", sentEnd, end);
    if (entries > 0) {
      unacknowledged.addLast(new Unacknowledged(sentEnd, packed.length, horizon, now));
      unacknowledgedBytes += packed.length;
    }
    schedule.onBatch(now, horizon, releasedEnd);
    schedule.onProgress(count, released);
    lag.onHorizon(horizon, now);
    return batch;
  }

  /**
   * @return false if the backup acknowledges entries that were never sent
   */
  boolean acknowledge(Acknowledgement ack, long now) {
    if (ack.receivedEnd().compareTo(sentEnd) > 0) {
      return false;
    }
    if (ack.receivedEnd().compareTo(acknowledgedEnd) > 0) {
      acknowledgedEnd = ack.receivedEnd();
    }
    if (obstacle.needsOnlyTime()) {
      obstacleSince = now; // a backup whose copy stands still gives up itself
    }
    obstacle = Obstacle.of(ack.obstacle());
    silenceLimit = TimeUnit.MILLISECONDS.toNanos(ack.silenceLimitMillis());
    boolean meansLastSnapshot = !takesOver || ack.receivedEnd().equals(end);
    boolean lacksState =
        obstacle == Obstacle.STATE_INCOMPLETE || (takesOver && obstacle.mayLackDisk());
    boolean restored = meansLastSnapshot && !lacksState;
    restoredAt = restored && !hasState ? now : restoredAt;
    hasState = restored;
    while (!unacknowledged.isEmpty()
        && acknowledgedEnd.isAtLeast(unacknowledged.peekFirst().end())) {
      Unacknowledged batch = unacknowledged.removeFirst();
      unacknowledgedBytes -= batch.bytes();
      acknowledgedHorizon = batch.horizon();
      acknowledgedAfter = now - batch.sentAt();
      if (hasState) { // until then, the snapshot delays the log
        roundTrip = roundTrip == 0 ? acknowledgedAfter : Math.min(roundTrip, acknowledgedAfter);
      }
    }
    boolean catchesUp = ack.executedCount() > executed && ack.executedCount() < acknowledgedHorizon;
    if (ack.executedCount() > executed) {
      executed = ack.executedCount();
      standstill = 0;
    }
    lag.onExecuted(executed);
    storedEnd = ack.storedEnd();
    lateness.onHeard(now);
    lateness.onAcknowledged(storedEnd, executed);
    reach.onReport(ack, obstacle != Obstacle.DISK_UNREACHABLE);
    // A backup that catches up may have a full buffer. It receives nothing until it has room.
    boolean stalls = protectedFrom != null && (!catchesUp || delay(now) > Patience.MAXIMUM);
    partner.onMessage(Signal.ACKNOWLEDGEMENTS, stalls ? now - delay(now) : now, now);
    return true;
  }

  /** Returns for how long the oldest unacknowledged batch has waited, in nanoseconds. */
  private long delay(long now) {
    return unacknowledged.isEmpty() ? 0 : now - unacknowledged.peekFirst().sentAt();
  }

  /** Whether the log has stopped arriving, whichever end notices that first. */
  boolean isStalled(long now) {
    return delay(now) > patience.shortestLimit();
  }

  /** Whether the backup holds the whole log. */
  boolean isInStep() {
    return acknowledgedEnd.equals(end);
  }

  /**
   * @param releasedEnd outputs with entries before this position have left
   */
  void checkInvariants(LogPosition releasedEnd, LogPosition logEnd) {
    boolean obeysOutputRule =
        protectedFrom == null
            || protectedFrom.isAtLeast(releasedEnd)
            || acknowledgedEnd.isAtLeast(releasedEnd);
    Invariants.check(
        obeysOutputRule && sentEnd.isAtLeast(acknowledgedEnd) && logEnd.isAtLeast(sentEnd),
        "released <= acknowledged <= sent <= appended: %s %s %s %s",
        releasedEnd,
        acknowledgedEnd,
        sentEnd,
        logEnd);
  }

  // ---- signs of life ---------------------------------------------------------------------------

  void onHeartbeat(Heartbeat heartbeat, long now) {
    if (partner != null) {
      partner.onHeartbeat(heartbeat, now);
      lateness.onHeard(now);
    }
  }

  Optional<Suspicion> suspicion(long now) {
    return partner.suspicion(now);
  }

  /** The longer silence limit of both ends, in nanoseconds. */
  long silenceLimit(long now) {
    return Math.max(silenceLimit, patience.limit(now));
  }

  BackupReach reach() {
    return reach;
  }

  /** Why the backup could not take over now. */
  Obstacle obstacle() {
    return isStuck() ? Obstacle.REPLAY_STUCK : obstacle;
  }

  /** Whether something has kept the backup from taking over for at least this long. */
  boolean isUselessFor(long nanos, long now) {
    return obstacle != Obstacle.NONE && now - obstacleSince >= nanos;
  }

  /** Whether the backup's replay is stuck, so that no takeover would ever end. */
  boolean isStuck() {
    return standstill >= MAX_STANDSTILL;
  }

  /**
   * Why outputs have waited for so long that clients notice, in one line; null if they do not.
   *
   * @param awaitFlush whether they wait until the backup has replayed a flush
   */
  String reasonForDelay(boolean awaitFlush, long now) {
    if (delay(now) > patience.limit(now)) {
      return String.format(
          Locale.ROOT, "the backup has not acknowledged the log for %.1f s", delay(now) / 1e9);
    }
    return awaitFlush && lag(now) > MAX_FLUSH_LAG
        ? String.format(
            Locale.ROOT,
            "the backup has not flushed its disk, and is %.1f s behind",
            lag(now) / 1e9)
        : null;
  }

  Action heartbeat() {
    return partner.heartbeat();
  }

  Optional<Action> heartbeatIfDue(long now) {
    return partner.heartbeatIfDue(now);
  }

  // ---- pace ------------------------------------------------------------------------------------

  /**
   * Starts a turn: adjusts the guest's share of its CPU to the backup's lag. A backup without the
   * machine's state cannot replay, however slow the guest is, and neither can one that is stuck.
   */
  void onTurn(long now) {
    boolean behind = hasState && lag.lag(now) > 0;
    standstill = behind ? standstill + Math.min(now - lastTurnAt, MAX_TURN) : 0;
    lastTurnAt = now;
    throttle.onTurn(now, behind && !isStuck() ? lag(now) : 0, schedule.lastHorizon(), executed);
  }

  void onOutput(LogPosition entry, long awaitedCount) {
    lateness.onOutput(entry, awaitedCount);
  }

  /** See {@link Lateness#onTurn}. */
  void judgePace(long now, boolean guestIsSlowed, LogPosition ownStoreEnd) {
    lateness.onTurn(
        now,
        roundTrip,
        guestIsSlowed && !isCloseBehind(now),
        ownStoreEnd,
        patience.longestSilence(now));
  }

  void onFrame() {
    throttle.onFrame();
  }

  void onGuestRan() {
    throttle.onRun();
  }

  /** Whether the guest is paused in this turn, because the backup is behind. */
  boolean restsGuest() {
    return throttle.rests();
  }

  /**
   * Whether the backup replays, but is too far behind for clients that wait for its flushes. A
   * smaller share of the CPU does not slow down a guest that is bound by its disk.
   */
  boolean isTooSlow(long now) {
    return lag(now) > MAX_LAG_FOR_CLIENTS && standstill < MAX_FLUSH_LAG;
  }

  /** Whether the unacknowledged log exceeds its limit. */
  boolean isFull() {
    return unacknowledgedBytes() > settings.log().maxUnacknowledgedBytes();
  }

  long nextDeadline() {
    return Math.min(Math.min(partner.nextDeadline(), throttle.restsUntil()), schedule.dueAt());
  }

  // ---- figures ---------------------------------------------------------------------------------

  LogPosition acknowledgedEnd() {
    return acknowledgedEnd;
  }

  Roster.Entry entry() {
    return new Roster.Entry(
        id().text(), peer.host(), obstacle() == Obstacle.NONE, lateness.pace(), reach.isCutOff());
  }

  /** Returns the position before which outputs may leave, as far as this backup is concerned. */
  LogPosition storedEnd() {
    return storedEnd;
  }

  LogPosition sentEnd() {
    return sentEnd;
  }

  /** Packed bytes that the backup has not acknowledged, sent or not. */
  long unacknowledgedBytes() {
    return unacknowledgedBytes + unsent.sizeInBytes();
  }

  /** Instructions that the backup had retired when it last reported. */
  long executed() {
    return executed;
  }

  /**
   * How long the backup needs to replay what it has received, in nanoseconds. News of its progress
   * is always a round trip old, which is no lag.
   */
  long lag(long now) {
    return Math.max(0, lag.lag(now) - roundTrip);
  }

  /** How long the newest acknowledged batch has waited, in nanoseconds. */
  long acknowledgedAfter() {
    return acknowledgedAfter;
  }

  double cpuShare() {
    return throttle.share();
  }
}
