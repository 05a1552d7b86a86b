package vmft.tas.raft;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.util.TimeDuration;

/**
 * Raft's timeouts at one server of a cluster. They are long, and so heartbeats are rare, while it
 * leads and all others answer each {@link RollCall} as {@link QuietFollower quiet followers}. They
 * also follow the {@link ElectionBackoff}. Safety depends on no timeout. Thread-safe.
 *
 * <p>A quiet leader sends a heartbeat every 10 s. A missing follower, or 4 s without a roll call
 * bring the usual heartbeats back.
 */
final class QuietLeader implements DivisionProperties {
  /** Ratis sends two heartbeats within it. */
  private static final TimeDuration LONG = TimeDuration.valueOf(20, TimeUnit.SECONDS);

  /** The time after new members or a failure in which more of them are likely. */
  private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(5);

  /** Heartbeats resume well before the followers stop waiting. */
  private static final long LEASE_NANOS = QuietFollower.LEASE.toNanos() / 2;

  private final Division own;
  private final Runnable writeEntry;
  private final DivisionProperties usual;
  private final ElectionBackoff backoff;

  /** The Raft term and the members that the last roll call was for. */
  private volatile long term;

  private long members;

  private long troubledAt = System.nanoTime();
  private long calledAt;
  private volatile boolean quiet;

  /** The time until which the answers to the first heartbeats after a quiet time may be missing. */
  private volatile long awakeAt = troubledAt - LONG.toLong(TimeUnit.NANOSECONDS);

  private QuietLeader(Division own, Runnable writeEntry) {
    this.own = own;
    this.writeEntry = writeEntry;
    this.usual = own.properties();
    this.backoff = new ElectionBackoff(own.getInfo().getCurrentTerm(), System.nanoTime());
  }

  /**
   * Installs itself at the first call.
   *
   * @param writeEntry appends an entry without effect to the log, and does not block
   */
  static synchronized QuietLeader of(
      Division own, RatisInternals.Elections elections, Runnable writeEntry) {
    if (!(own.properties() instanceof QuietLeader)) {
      elections.replaceTimeouts(own, new QuietLeader(own, writeEntry));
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
  void check() throws IOException {
    synchronized (this) {
      if (quiet
          && (System.nanoTime() - calledAt > LEASE_NANOS
              || own.getRaftConf().getLogEntryIndex() != members)) {
        wake();
      }
    }
    // After a quiet time, Ratis's own check of the majority may still sleep for the long timeout.
    if (!quiet
        && System.nanoTime() - awakeAt < LONG.toLong(TimeUnit.NANOSECONDS)
        && leads()
        && hasLostMajority()) {
      stepDown();
    }
  }

  private boolean hasLostMajority() {
    RaftConfiguration voters = own.getRaftConf();
    long timeoutMillis = maxRpcTimeoutMs();
    long answering =
        own.getInfo().getRoleInfoProto().getLeaderInfo().getFollowerInfoList().stream()
            .filter(it -> voters.getPeer(RaftPeerId.valueOf(it.getId().getId())) != null)
            .filter(it -> it.getLastRpcElapsedTimeMs() <= timeoutMillis)
            .count();
    return answering < voters.getCurrentPeers().size() / 2;
  }

  /** Ratis takes a transfer without a successor as the request to step down. */
  private void stepDown() throws IOException {
    var _ =
        own.getRaftServer()
            .transferLeadershipAsync(
                new TransferLeadershipRequest(
                    ClientId.randomId(),
                    own.getId(),
                    own.getMemberId().getGroupId(),
                    0,
                    null,
                    usual.maxRpcTimeoutMs()));
  }

  private void wake() {
    troubledAt = System.nanoTime();
    if (quiet) {
      awakeAt = troubledAt + usual.maxRpcTimeout().toLong(TimeUnit.NANOSECONDS);
      quiet = false;
      writeEntry.run(); // wakes the senders of heartbeats, which then read the short timeout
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

  @Override
  public TimeDuration rpcSleepTime() {
    return usual.rpcSleepTime();
  }

  @Override
  public TimeDuration rpcSlownessTimeout() {
    return usual.rpcSlownessTimeout();
  }
}
