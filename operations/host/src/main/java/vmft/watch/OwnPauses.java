package vmft.watch;

import java.util.concurrent.TimeUnit;

/**
 * Notices that the watching host was frozen. Its answers are then old, and every replica seems
 * silent. Times are monotonic nanoseconds. Not thread-safe.
 */
final class OwnPauses {
  /** The shortest pause that matters. After a shorter one, no replica counts as silent yet. */
  private static final long PAUSE = TimeUnit.SECONDS.toNanos(4);

  /** The time after a pause until the arbiter and the replicas have answered again. */
  private static final long CATCH_UP = TimeUnit.SECONDS.toNanos(3);

  private long lastTick;
  private long currentFrom;

  OwnPauses(long now) {
    lastTick = now;
    currentFrom = now;
  }

  /** Call this several times a second. */
  void tick(long now) {
    if (now - lastTick > PAUSE) {
      currentFrom = now + CATCH_UP;
    }
    lastTick = now;
  }

  boolean isOutdated(long now) {
    return now - lastTick > PAUSE || now - currentFrom < 0;
  }
}
