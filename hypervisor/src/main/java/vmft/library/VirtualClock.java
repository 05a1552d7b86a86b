package vmft.library;

import java.util.SplittableRandom;
import java.util.function.LongSupplier;

/**
 * Time and random numbers that depend only on the guest and a seed. Neither depends on where a run
 * was stopped, and a restored machine continues like the saved one.
 */
public final class VirtualClock extends MachineClock {
  /** 500 million instructions a second, as on a fast host. */
  private static final long INSTRUCTIONS_PER_TICK = 50;

  /** Keeps counts from overflowing. */
  private static final long MAX_TICKS_AHEAD = 1L << 40;

  private final long seed;

  /** The time in which the guest has waited. */
  private long waited;

  private SplittableRandom random;
  private long randomCount = -1;

  /** Starts at the time {@code ticks} for a guest that stands at {@code count}. */
  public VirtualClock(long ticks, long count, long seed) {
    super(ticks, count, 0);
    this.seed = seed;
    waited = ticks - count / INSTRUCTIONS_PER_TICK;
  }

  @Override
  protected long ticks(long count) {
    return waited + count / INSTRUCTIONS_PER_TICK;
  }

  @Override
  protected long boundFor(long ticks, long count) {
    long missing = Math.max(1, Math.min(ticks - ticks(count), MAX_TICKS_AHEAD));
    return (count / INSTRUCTIONS_PER_TICK + missing) * INSTRUCTIONS_PER_TICK;
  }

  @Override
  protected void waitUntil(long ticks, long count) {
    waited += Math.max(0, ticks - ticks(count));
  }

  @Override
  public long read(long nowNanos, long count) {
    resume(ticks(count), count);
    return seenTicks();
  }

  @Override
  public long readWaiting(long nowNanos, long count) {
    return read(nowNanos, count);
  }

  @Override
  public long ticksAt(long nowNanos) {
    return seenTicks();
  }

  @Override
  protected byte[] randomBytes(int length, long count) {
    byte[] bytes = new byte[length];
    randomAt(count).nextBytes(bytes);
    return bytes;
  }

  @Override
  public long seed(long count, LongSupplier host) {
    return randomAt(count).nextLong();
  }

  private SplittableRandom randomAt(long count) {
    if (count != randomCount) {
      random = new SplittableRandom(new SplittableRandom(seed).nextLong() + count);
      randomCount = count;
    }
    return random;
  }
}
