package vmft.explore;

import java.util.Random;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import vmft.library.MachineClock;

/**
 * Guest time that depends on the guest's instructions and a seed alone. Now and then it jumps to
 * the moment for which the guest has set its timer, as if the host had stalled. So timer interrupts
 * come between any two instructions at which the machine can stop, often in some runs and seldom in
 * others.
 */
final class ChosenClock extends MachineClock {
  /** The rate of guest time, which is that of a fast host. */
  private static final double TICKS_PER_INSTRUCTION = 0.02;

  // Mean number of instructions between two jumps in a run.
  private static final double MIN_DISTANCE = 3_000;
  private static final double MAX_DISTANCE = 3_000_000;

  private final Random random;
  private final double distance;
  private double ticks;
  private long count;
  private long jumpsAt;
  private double jumped;

  /**
   * @param ticks that the guest has seen
   * @param count where it has seen them
   */
  ChosenClock(long ticks, long count, Random random) {
    super(ticks, count, 0);
    this.random = random;
    this.ticks = ticks;
    this.count = count;
    distance = Run.between(MIN_DISTANCE, MAX_DISTANCE, random);
    chooseJump();
  }

  void stopJumping() {
    jumpsAt = Long.MAX_VALUE;
  }

  private void chooseJump() {
    jumpsAt = count + 1 + (long) (-distance * Math.log(1 - random.nextDouble()));
  }

  @Override
  public long read(long nowNanos, long now) {
    ticks += (now - count) * TICKS_PER_INSTRUCTION;
    count = now;
    resume((long) ticks, now);
    return seenTicks();
  }

  @Override
  public long readWaiting(long nowNanos, long now) {
    return read(nowNanos, now);
  }

  @Override
  public long ticksAt(long nowNanos) {
    return seenTicks();
  }

  /** Whether {@link #steer} will jump. */
  boolean isJumpDue() {
    return count >= jumpsAt;
  }

  /**
   * Jumps if it is time to.
   *
   * @param deadline of the guest's timer
   * @return the count at which to ask again
   */
  long steer(long deadline) {
    if (count >= jumpsAt) {
      jumped += Math.max(0, deadline - ticks);
      ticks = Math.max(ticks, (double) deadline);
      chooseJump();
    }
    double missing = Math.ceil(Math.max(1, (deadline - ticks) / TICKS_PER_INSTRUCTION));
    return missing < jumpsAt - count ? count + (long) missing : jumpsAt;
  }

  @Override
  protected long ticks(long now) {
    return (long) (ticks + (now - count) * TICKS_PER_INSTRUCTION);
  }

  @Override
  protected long boundFor(long deadline, long now) {
    return Math.max(now + 1, steer(deadline));
  }

  @Override
  protected void waitUntil(long deadline, long now) {
    ticks = Math.max(ticks, (double) deadline);
  }

  @Override
  protected byte[] randomBytes(int length, long now) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }

  @Override
  public long seed(long now, LongSupplier host) {
    return new SplittableRandom(jumpsAt + now).nextLong();
  }

  /** Guest time since the start, without the jumps. */
  double seconds() {
    return (ticks - ticksAtOrigin() - jumped) * NANOS_PER_TICK / 1e9;
  }
}
