package vmft.engine;

import java.util.function.LongSupplier;

/**
 * Guest time: ticks of 100 ns since power-on, driven by the host's monotonic clock. A takeover
 * creates a new clock that continues the old one, so guest time never goes back.
 *
 * <p>A host that is busy or stalls would make guest time jump, and a timer could expire a few
 * instructions after the guest has set it. So a running guest sees time advance by at most 1 µs per
 * instruction until it has caught up with the host. For a waiting guest time passes as on the host.
 *
 * <p>Confined to the thread of its machine.
 */
public class GuestClock {
  public static final long NANOS_PER_TICK = 100;
  public static final long MAX_TICKS_PER_INSTRUCTION = 10;

  private final long ticksAtOrigin;
  private long originNanos;
  private long seenTicks;
  private long seenCount;

  /**
   * @param ticksAtOrigin guest time at {@code originNanos}
   * @param originNanos monotonic nanoseconds, as {@link System#nanoTime()}
   */
  public GuestClock(long ticksAtOrigin, long originNanos) {
    this.ticksAtOrigin = ticksAtOrigin;
    this.originNanos = originNanos;
    this.seenTicks = ticksAtOrigin;
  }

  /** The guest has seen {@code ticks} at {@code count}, on another host or in another process. */
  public void resume(long ticks, long count) {
    seenTicks = ticks;
    seenCount = count;
  }

  /** The machine has been set back to where it had seen {@code ticks}. Time goes on from there. */
  public void setBack(long ticks, long count, long nowNanos) {
    resume(Math.max(ticks, ticksAtOrigin), count);
    originNanos = nowNanos - (seenTicks - ticksAtOrigin) * NANOS_PER_TICK;
  }

  /** No time has passed for the guest in these nanoseconds. */
  public void standStill(long nanos) {
    originNanos += nanos;
  }

  /** Whether guest time advances with the host's from now on, so that a caller may extrapolate. */
  public boolean followsHost(long nowNanos) {
    return nowNanos >= originNanos;
  }

  /** Ticks that have passed on the host. */
  public long ticksAt(long nowNanos) {
    return ticksAtOrigin + Math.max(0, nowNanos - originNanos) / NANOS_PER_TICK;
  }

  /** When the host reaches {@code ticks}, in monotonic nanoseconds. */
  public long nanosAt(long ticks) {
    return originNanos + (ticks - ticksAtOrigin) * NANOS_PER_TICK;
  }

  public long ticksAtOrigin() {
    return ticksAtOrigin;
  }

  public long originNanos() {
    return originNanos;
  }

  /** The latest time that the guest has seen. */
  public long seenTicks() {
    return seenTicks;
  }

  /** Where the guest has seen {@link #seenTicks}. */
  public long seenCount() {
    return seenCount;
  }

  /** What the guest sees as it runs, after {@code count} instructions. */
  public long read(long nowNanos, long count) {
    long advance = Math.max(0, count - seenCount) * MAX_TICKS_PER_INSTRUCTION;
    return see(Math.min(ticksAt(nowNanos), seenTicks + advance), count);
  }

  /** What a guest that waits for an interrupt would see. */
  public long readWaiting(long nowNanos, long count) {
    return see(ticksAt(nowNanos), count);
  }

  private long see(long ticks, long count) {
    seenTicks = Math.max(seenTicks, ticks);
    seenCount = count;
    return seenTicks;
  }

  /** The count at which a running guest can see {@code ticks} at the earliest. */
  public long countAt(long ticks) {
    long missing = Math.max(0, ticks - seenTicks);
    return seenCount + (missing + MAX_TICKS_PER_INSTRUCTION - 1) / MAX_TICKS_PER_INSTRUCTION;
  }

  /** The next value of the seed register. A clock for reproducible runs does not ask the host. */
  public long seed(long count, LongSupplier host) {
    return host.getAsLong();
  }
}
