package vmft.replica.runtime;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Converts the host's monotonic time to that of its wall clock. Confined to one thread. */
final class WallClock {
  /** The distance of the clocks changes only if the host's is set, or the host is suspended. */
  private static final long INTERVAL = TimeUnit.MILLISECONDS.toNanos(100);

  /** A reading that takes longer was interrupted, and would move the guest's clock for nothing. */
  private static final long MAX_READING = TimeUnit.MILLISECONDS.toNanos(2);

  private static final int ATTEMPTS = 3;

  private final LongSupplier monotonic;
  private final Supplier<Instant> wall;
  private boolean known;
  private long distance;
  private long measuredAt;

  WallClock(LongSupplier monotonic, Supplier<Instant> wall) {
    this.monotonic = monotonic;
    this.wall = wall;
  }

  /** Nanoseconds since 1970 UTC at a recent monotonic time; empty until a reading has succeeded. */
  OptionalLong at(long now) {
    for (int i = 0; i < ATTEMPTS && (!known || now - measuredAt >= INTERVAL); i++) {
      long before = monotonic.getAsLong();
      Instant time = wall.get();
      if (monotonic.getAsLong() - before <= MAX_READING) {
        known = true;
        distance = ChronoUnit.NANOS.between(Instant.EPOCH, time) - before;
        measuredAt = now;
      }
    }
    return known ? OptionalLong.of(now + distance) : OptionalLong.empty();
  }
}
