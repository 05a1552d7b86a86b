package vmft.replica.runtime;

import java.util.concurrent.TimeUnit;

/**
 * Notices a partner's silence long before the silence limit. It is only a hint for the arbiter.
 * Thread-safe.
 */
final class OverdueHeartbeat {
  private static final long OVERDUE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private boolean expected;
  private long heardAt;
  private long sentSince;

  synchronized void onHeard(long now) {
    expected = true;
    heardAt = now;
    sentSince = 0;
  }

  /**
   * Returns true once for each silence. Both replicas have the same interval, so one own heartbeat
   * proves nothing.
   */
  synchronized boolean onSent(long now) {
    sentSince++;
    boolean overdue = expected && sentSince > 1 && now - heardAt >= OVERDUE_NANOS;
    expected &= !overdue;
    return overdue;
  }
}
