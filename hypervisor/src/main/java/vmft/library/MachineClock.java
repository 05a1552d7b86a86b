package vmft.library;

import vmft.engine.GuestClock;

/** The time and the random numbers of a {@link LiveMachine}. Times are ticks of 100 ns. */
public abstract class MachineClock extends GuestClock {
  /** Starts where the guest has seen {@code ticks} at {@code count}. */
  @SuppressWarnings("this-escape") // resume only sets fields of GuestClock
  protected MachineClock(long ticks, long count, long originNanos) {
    super(ticks, originNanos);
    resume(ticks, count);
  }

  @Override
  public boolean followsHost(long nowNanos) {
    return false;
  }

  /** The time of a guest that stands at this count. */
  protected abstract long ticks(long count);

  /** How far a guest may run from this count without missing that time. Above the count. */
  protected abstract long boundFor(long ticks, long count);

  /** Lets time pass for a guest that waits at this count. May return early. */
  protected abstract void waitUntil(long ticks, long count);

  /** Bytes for a guest that asks for them at this count. */
  protected abstract byte[] randomBytes(int length, long count);
}
