package vmft.tas.raft;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.server.RaftServer.Division;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.core.Daemon;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tls.TlsSettings;

/**
 * Lets a follower do without the heartbeats of a {@link QuietLeader}. Each {@link RollCall}
 * suspends its election timeout. A client turns to a follower when the leader is late. The follower
 * then asks the leader itself, and stands for election at once if that fails. Thread-safe.
 *
 * <p>An answer that takes over 0.3 s counts as a failure. A replica causes this check as soon as
 * its partner's heartbeat is overdue, so the election overlaps the silence limit.
 */
final class QuietFollower implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(QuietFollower.class);

  /**
   * The time for which one roll call suspends the timeout. Each host causes one at least every two
   * seconds.
   */
  static final Duration LEASE = Duration.ofSeconds(8);

  /** The delay between two candidates, which would otherwise split the votes. */
  private static final long TURN_MILLIS = 100;

  /**
   * The interval between two attempts to reach a leader that is cut off, or runs an earlier
   * release.
   */
  private static final Duration RETRY = Duration.ofSeconds(2);

  private final ArbiterGroup cluster;
  private final TlsSettings tls;

  /**
   * The access to Ratis's elections. It is empty if this server runs ordinary Raft, and so never
   * suspends its timeout.
   */
  private final Optional<RatisInternals.Elections> elections;

  /** All changes happen on it. Its tasks are short, and each request adds one at most. */
  private final ScheduledExecutorService thread =
      new ScheduledThreadPoolExecutor(
          1, Daemon.threads("test-and-set-follower"), new DiscardPolicy());

  /** The leader that was asked last. This field and the next are null before the first question. */
  private Member leader;

  private ServerConnection connection;

  private boolean asking;
  private long askedAt = System.nanoTime() - RETRY.toNanos();
  private volatile long calledAt;

  /** The present suspension, or null while the timeout applies. */
  private volatile Suspension suspension;

  private record Suspension(long term, AtomicInteger blockers) {}

  QuietFollower(
      ArbiterGroup cluster, TlsSettings tls, Optional<RatisInternals.Elections> elections) {
    this.elections = elections;
    this.cluster = cluster;
    this.tls = tls;
  }

  /** Returns whether this follower needs no heartbeats for {@link #LEASE}. */
  boolean onRollCall(Division own) {
    calledAt = System.nanoTime();
    if (isQuiet(own)) {
      return true;
    }
    later(
        0,
        () -> {
          if (System.nanoTime() - askedAt >= RETRY.toNanos()) {
            ask(own);
          }
        });
    return false;
  }

  /** A client has asked this server for something that only the leader does. */
  void onMisdirectedRequest(Division own) {
    if (suspension != null) {
      later(0, () -> ask(own));
    }
  }

  /** Runs periodically. */
  void check(Division own) {
    Suspension present = suspension;
    if (present != null
        && (!isCurrent(present, own) || System.nanoTime() - calledAt > LEASE.toNanos())) {
      later(0, this::resumeTimeout);
    }
  }

  boolean isQuiet(Division own) {
    Suspension present = suspension;
    return present != null && isCurrent(present, own);
  }

  private Optional<Suspension> possibleSuspension(Division own) {
    long term = own.getInfo().getCurrentTerm();
    return elections.flatMap(it -> it.blockers(own)).map(it -> new Suspension(term, it));
  }

  private boolean isCurrent(Suspension candidate, Division own) {
    return possibleSuspension(own).equals(Optional.of(candidate));
  }

  /** Runs a task on the thread. If it fails, the ordinary election timeout applies again. */
  private void later(long delayMillis, Runnable task) {
    Runnable guarded =
        () -> {
          try {
            task.run();
          } catch (RuntimeException e) {
            LOG.warn("a quiet follower returns to its election timeout", e);
            resumeTimeout();
          }
        };
    var _ = thread.schedule(guarded, delayMillis, TimeUnit.MILLISECONDS);
  }

  private void ask(Division own) {
    if (!isQuiet(own)) {
      resumeTimeout();
    }
    Optional<Suspension> wanted = possibleSuspension(own);
    ArbiterGroup members = RaftSettings.cluster(own.getRaftConf().getAllPeers(), cluster);
    Optional<Member> present = members.member(String.valueOf(own.getInfo().getLeaderId()));
    if (asking || wanted.isEmpty() || present.isEmpty()) {
      return;
    }
    List<String> candidates =
        members.without(present.get().id()).members().stream().map(Member::id).sorted().toList();
    int turn = candidates.indexOf(own.getId().toString());
    var _ =
        connectionTo(present.get(), own)
            .send(Frame.Kind.LEADS, own.getMemberId().getGroupId().getUuid(), new byte[0])
            .handle((answer, failure) -> failure == null && answer.code() == Frame.Status.DONE)
            .thenAccept(leads -> later(0, () -> onAnswer(own, wanted.get(), leads, turn)));
    asking = true;
    askedAt = System.nanoTime();
  }

  private ServerConnection connectionTo(Member server, Division own) {
    if (!server.equals(leader) || connection.hasEnded(Duration.ZERO)) {
      disconnect();
      Duration timeout =
          Duration.ofMillis(
              RaftServerConfigKeys.Rpc.timeoutMin(own.getRaftServer().getProperties())
                  .toLong(TimeUnit.MILLISECONDS));
      connection = new ServerConnection(server, cluster.isProtectedBy(tls), tls, timeout);
      leader = server;
    }
    return connection;
  }

  private void onAnswer(Division own, Suspension wanted, boolean leads, int turn) {
    asking = false;
    if (leads && suspension == null && isCurrent(wanted, own)) {
      wanted.blockers.incrementAndGet();
      suspension = wanted;
    } else if (!leads && wanted.equals(suspension)) {
      suspension = null;
      later(turn * TURN_MILLIS, () -> stand(own, wanted));
    }
  }

  private void stand(Division own, Suspension ended) {
    ended.blockers.decrementAndGet();
    elections.orElseThrow().stand(own, ended.term);
  }

  private void resumeTimeout() {
    if (suspension != null) {
      suspension.blockers.decrementAndGet();
      suspension = null;
    }
  }

  private void disconnect() {
    if (connection != null) {
      connection.close();
    }
  }

  @Override
  public void close() {
    thread.execute(this::disconnect);
    thread.shutdown();
  }
}
