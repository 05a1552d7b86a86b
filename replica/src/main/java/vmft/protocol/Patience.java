package vmft.protocol;

import java.util.concurrent.TimeUnit;
import vmft.protocol.ProtocolSettings.Silence;

/**
 * How long a replica waits for signs of life before it suspects its partner. The limit follows what
 * these hosts and their network have shown: several times the longest silence that was no failure,
 * or could have been none.
 *
 * <p>A replica cannot tell a false alarm from a real one, so the silence that raised a suspicion
 * counts too. The next partner gets more time, and a host that stalls again and again does not
 * cause a takeover each time.
 *
 * <p>Times are monotonic nanoseconds.
 */
final class Patience {
  /** On a host that gets busy, each silence may be a few times longer than those before. */
  private static final int MARGIN = 4;

  /** Stalls that return within twice this time find a replica that still expects them. */
  private static final long HALF_LIFE = TimeUnit.MINUTES.toNanos(10);

  /** However much a host stalls, clients should not wait longer for the takeover. */
  static final long MAXIMUM = TimeUnit.SECONDS.toNanos(10);

  private final long minimum;
  private long longestSilence;

  /** The first time that this was asked, or a multiple of the half-life later. */
  private long halvedAt = Long.MIN_VALUE;

  Patience(Silence limits) {
    minimum = limits.limit().toNanos();
    longestSilence = limits.firstLimit().toNanos() / MARGIN;
  }

  /** The partner was silent for so long, and may be alive. */
  void onSilence(long nanos, long now) {
    if (nanos > longestSilence(now)) {
      longestSilence = nanos;
      halvedAt = now;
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

  /** Longer silence is suspicious. */
  long limit(long now) {
    return Math.max(minimum, Math.min(MARGIN * longestSilence(now), MAXIMUM));
  }
}
