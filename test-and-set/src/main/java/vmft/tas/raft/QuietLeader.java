package vmft.tas.raft;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.util.TimeDuration;

/**
 * Raft's timeouts at one server of a cluster. They are long, and so heartbeats are rare, while it
 * leads and all others answer each {@link RollCall} as {@link QuietFollower quiet followers}. They
 * also follow the {@link ElectionBackoff}. Safety depends on no timeout. Thread-safe.
 *
 * <p>A quiet leader sends a heartbeat every 10 s. A missing follower, one of 1.0.0, or 4 s without
 * a roll call bring the usual heartbeats back.
 */
final class QuietLeader implements DivisionProperties {
  /** Ratis sends two heartbeats within it. */
  private static final TimeDuration LONG = TimeDuration.valueOf(20, TimeUnit.SECONDS);

  /** After new members or a failure, more of them are likely. */
  private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Heartbeats resume well before the followers stop waiting. */
  private static final long LEASE_NANOS = QuietFollower.LEASE.toNanos() / 2;

  private final Division own;
  private final DivisionProperties usual;
  private final ElectionBackoff backoff;

  /** The Raft term and the members that the last roll call was for. */
  private volatile long term;

  private long members;

  private long troubledAt = System.nanoTime();
  private long calledAt;
  private volatile boolean quiet;

  /** Until then, the answers to the first heartbeats after a quiet time may be missing. */
  private volatile long awakeAt = troubledAt - LONG.toLong(TimeUnit.NANOSECONDS);

  private QuietLeader(Division own) {
    this.own = own;
    this.usual = own.properties();
    this.backoff = new ElectionBackoff(own.getInfo().getCurrentTerm(), System.nanoTime());
  }

  /** Installs itself at the first call. */
  static synchronized QuietLeader of(Division own) {
    if (!(own.properties() instanceof QuietLeader)) {
      RatisInternals.replaceTimeouts(own, new QuietLeader(own));
    }
    return (QuietLeader) own.properties();
  }

  /**
   * @param calledMembers the index of their log entry
   */
  synchronized void onRollCall(long calledTerm, long calledMembers, boolean allQuiet) {
    calledAt = System.nanoTime();
    if (!allQuiet || calledTerm != term || calledMembers != members) {
      wake();
      term = calledTerm;
      members = calledMembers;
    }
    quiet = calledAt - troubledAt >= SETTLE_NANOS;
  }

  /** Runs periodically. */
  void check() {
    synchronized (this) {
      if (quiet
          && (System.nanoTime() - calledAt > LEASE_NANOS
              || own.getRaftConf().getLogEntryIndex() != members)) {
        wake();
      }
    }
    if (!quiet && System.nanoTime() - awakeAt < LONG.toLong(TimeUnit.NANOSECONDS)) {
      RatisInternals.checkLeadership(own); // its own check may still sleep
    }
  }

  private void wake() {
    troubledAt = System.nanoTime();
    if (quiet) {
      awakeAt = troubledAt + usual.maxRpcTimeout().toLong(TimeUnit.NANOSECONDS);
      quiet = false;
      RatisInternals.sendHeartbeats(own);
    }
  }

  boolean isQuiet() {
    return quiet && leads();
  }

  private boolean leads() {
    return own.getInfo().isLeader() && own.getInfo().getCurrentTerm() == term;
  }

  @Override
  public TimeDuration minRpcTimeout() {
    if (!own.getInfo().isLeader()) {
      return TimeDuration.max(backedOff().multiply(0.5), usual.minRpcTimeout());
    }
    // This sets a leader's heartbeats, which a follower that has just started expects as usual.
    return isQuiet() ? TimeDuration.max(LONG, usual.minRpcTimeout()) : usual.minRpcTimeout();
  }

  @Override
  public TimeDuration maxRpcTimeout() {
    boolean patient = (quiet || System.nanoTime() - awakeAt < 0) && leads();
    return TimeDuration.max(patient ? LONG : backedOff(), usual.maxRpcTimeout());
  }

  private TimeDuration backedOff() {
    int factor = backoff.factor(own.getInfo().getCurrentTerm(), System.nanoTime());
    return TimeDuration.valueOf(
        RaftSettings.LEADER_SILENCE.toMillis() * factor, TimeUnit.MILLISECONDS);
  }

  /** How long a leader may take to answer a follower. */
  Duration usualAnswer() {
    return Duration.ofMillis(usual.minRpcTimeoutMs());
  }

  @Override
  public TimeDuration rpcSleepTime() {
    return usual.rpcSleepTime();
  }

  @Override
  public TimeDuration rpcSlownessTimeout() {
    return usual.rpcSlownessTimeout();
  }
}
