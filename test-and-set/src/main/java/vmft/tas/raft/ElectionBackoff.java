package vmft.tas.raft;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Lengthens the election timeout while one Raft term follows another. On overloaded hosts, a new
 * leader would otherwise lose its followers before they have heard from it, again and again. A
 * single election changes nothing. Thread-safe.
 *
 * <p>From the second election within 15 s on, each one doubles the timeout, up to 4.8 s.
 */
final class ElectionBackoff {
  private static final long MEMORY_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The most terms in a row that count, so the timeout doubles up to three times. */
  private static final int MAX_TERMS = 4;

  /** When this server has seen the latest terms begin. */
  private final Deque<Long> beginnings = new ArrayDeque<>();

  private long term;
  private long halvedAt;

  ElectionBackoff(long term, long nowNanos) {
    this.term = term;
    this.halvedAt = nowNanos;
  }

  /** What {@link RaftSettings#LEADER_SILENCE} is multiplied by. */
  synchronized int factor(long presentTerm, long nowNanos) {
    if (presentTerm > term) {
      term = presentTerm;
      beginnings.add(nowNanos);
    }
    if (beginnings.size() > MAX_TERMS) {
      beginnings.remove();
    }
    // Ratis reads the lower bound, and then needs an upper one that is no less. So this halves
    // slowly.
    if (!beginnings.isEmpty()
        && nowNanos - beginnings.peek() > MEMORY_NANOS
        && nowNanos - halvedAt >= STEP_NANOS) {
      beginnings.remove();
      halvedAt = nowNanos;
    }
    return 1 << Math.max(0, beginnings.size() - 1);
  }
}
