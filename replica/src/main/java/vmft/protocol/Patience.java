package vmft.protocol;

import java.util.concurrent.TimeUnit;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.protocol.ProtocolSettings.Silence;

/**
 * How long a replica waits for signs of life before it suspects its partner. The limit is several
 * times the longest silence that this replica has observed, and at most the operator's cap.
 *
 * <p>A silence that has raised a suspicion counts once it ends. So a host that stalls repeatedly
 * does not cause a takeover each time, and a real failure does not delay the next takeover.
 *
 * <p>Times are monotonic nanoseconds.
 *
 * <p>With the default limit, the replicas of {@code vmft host} send a heartbeat every 125 ms
 * instead of every 25 ms. The additional 100 ms say nothing about the hosts, so they are subtracted
 * from each silence before it raises the limit. While the guest is idle, an empty batch and an
 * acknowledgement accompany only every third or fourth heartbeat.
 */
final class Patience {
  /**
   * The factor between the longest silence so far and the limit. On a host that gets busy, each
   * silence may be a few times longer than those before.
   */
  private static final int MARGIN = 4;

  /** The margin still covers a stall that recurs within two half-lives. */
  private static final long HALF_LIFE = TimeUnit.MINUTES.toNanos(10);

  /** However much a host stalls, clients should not wait longer for the takeover. */
  static final long MAXIMUM = TimeUnit.SECONDS.toNanos(10);

  private static final long NO_CAP = Long.MAX_VALUE;

  /** No replica accepts a longer cap as an option, and much longer ones would overflow. */
  private static final long LONGEST_CAP = TimeUnit.HOURS.toNanos(1);

  private final long minimum;

  /** A shorter cap would expire between the heartbeats of a healthy partner. */
  private final long shortestCap;

  /** The part of each silence that comes from rare heartbeats, and says nothing about the hosts. */
  private final long planned;

  private long cap = NO_CAP;
  private long longestSilence;

  /** The term of a suspected partner that has not been heard since; null if there is none. */
  private Term suspected;

  private ReplicaId suspect = ReplicaId.NONE;

  /** When the last silence that raised a suspicion began; unset before the first one. */
  private long suspectedSince = Long.MIN_VALUE;

  /** When {@link #longestSilence} was last set or halved; unset before its first use. */
  private long halvedAt = Long.MIN_VALUE;

  Patience(Silence limits) {
    minimum = limits.limit().toNanos();
    longestSilence = limits.firstLimit().toNanos() / MARGIN;
    shortestCap = 3 * limits.heartbeatInterval().toNanos();
    planned =
        Math.max(
            0, limits.heartbeatInterval().minus(ProtocolSettings.HEARTBEAT_INTERVAL).toNanos());
    capAt(limits.cap().toNanos());
  }

  /** Adopts a cap unless a lower one applies already; 0 means none. */
  void capAt(long nanos) {
    if (nanos > 0) {
      cap = Math.min(cap, Math.max(shortestCap, Math.min(nanos, LONGEST_CAP)));
    }
  }

  /** The cap that applies; 0 if there is none. */
  long cap() {
    return cap == NO_CAP ? 0 : cap;
  }

  /** The limit between quiet hosts. */
  long shortestLimit() {
    return Math.min(minimum, cap);
  }

  /** Records a silence of a partner that is alive. */
  void onSilence(long nanos, long now) {
    if (nanos - planned > longestSilence(now)) {
      longestSilence = nanos - planned;
      halvedAt = now;
    }
  }

  /** The partner of this term has been silent for too long. */
  void onSuspicion(Term term, ReplicaId channel, long silentSince) {
    suspect = channel;
    suspected = term;
    suspectedSince = silentSince;
  }

  long suspectedSince() {
    return suspectedSince;
  }

  /** Any heartbeat of another replica. No limit would cover a very long silence. */
  void onHeartbeat(Term term, ReplicaId channel, long now) {
    if (term.equals(suspected) && channel.equals(suspect)) {
      suspected = null;
      if (now - suspectedSince <= MAXIMUM) {
        onSilence(now - suspectedSince, now);
      }
    }
  }

  /** The silence to expect; old ones count less and less. */
  long longestSilence(long now) {
    halvedAt = halvedAt == Long.MIN_VALUE ? now : halvedAt;
    while (now - halvedAt >= HALF_LIFE) {
      longestSilence /= 2;
      halvedAt += HALF_LIFE;
    }
    return longestSilence;
  }

  /** The longest silence that raises no suspicion now. */
  long limit(long now) {
    return Math.min(cap, Math.max(minimum, Math.min(MARGIN * longestSilence(now), MAXIMUM)));
  }
}
