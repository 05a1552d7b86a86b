package vmft.library;

import java.security.SecureRandom;
import java.util.concurrent.locks.LockSupport;

/** The host's time and random numbers. */
final class HostClock extends MachineClock {
  /** No thread interrupts the guest, so it stops this often to look at the time: some 0.2 ms. */
  private static final long INSTRUCTIONS_PER_LOOK = 100_000;

  private static final SecureRandom RANDOM = new SecureRandom();

  HostClock(long ticks, long count) {
    super(ticks, count, System.nanoTime());
  }

  @Override
  protected long ticks(long count) {
    return ticksAt(System.nanoTime());
  }

  @Override
  protected long boundFor(long ticks, long count) {
    return count + INSTRUCTIONS_PER_LOOK;
  }

  @Override
  protected void waitUntil(long ticks, long count) {
    LockSupport.parkNanos((ticks - ticks(count)) * NANOS_PER_TICK);
  }

  @Override
  protected byte[] randomBytes(int length, long count) {
    byte[] bytes = new byte[length];
    RANDOM.nextBytes(bytes);
    return bytes;
  }
}
