package vmft.host.volume;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import vmft.volume.CheckedImage;

/**
 * Scrubs a volume step by step. Thread-safe.
 *
 * <p>It skips long holes, but asks for them sparingly, and otherwise reads their zeros. On ZFS,
 * each such question about a changed file blocks its writers until the pool has synced.
 */
public final class Scrubber {
  /**
   * The duration of one step. It is short enough for an operator who watches, and for a machine
   * that wants to start.
   */
  private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Shortest hole that is worth a question, in regions. */
  private static final int MIN_HOLE = 64;

  /** Longest hole for one question, in regions. It bounds the time under the volume's lock. */
  private static final int MAX_HOLE = 16 << 10;

  /** A question about holes that takes longer may have blocked the guest. */
  private static final long SLOW_ANSWER_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

  /** The pause after a slow question, as a multiple of its duration. */
  private static final int BACKOFF_FACTOR = 1000;

  /** How much faster than data a region of zeros is read. It needs no disk. */
  private static final int ZEROS_SPEEDUP = 16;

  private final CheckedImage image;
  private final LongSupplier nanos;
  private volatile long nextQuestionAt;

  public Scrubber(CheckedImage image) {
    this(image, System::nanoTime);
  }

  Scrubber(CheckedImage image, LongSupplier nanos) {
    this.image = image;
    this.nanos = nanos;
    this.nextQuestionAt = nanos.getAsLong();
  }

  /** Scrubs regions from this one on, for about a second. */
  public Scrubbed step(int first, Pace pace) throws IOException {
    if (first <= 0) {
      image.scrubTable();
    }
    long end = nanos.getAsLong() + STEP_NANOS;
    int regions = image.layout().regions();
    int next = Math.max(0, first);
    long damaged = 0;
    while (next < regions && nanos.getAsLong() - end < 0) {
      int holes = holesFrom(next);
      if (holes == 0) {
        damaged += image.scrub(next);
        boolean blank = image.blankRegions(next, 1) == 1;
        pace.after(image.layout().regionBytes() / (blank ? ZEROS_SPEEDUP : 1));
      }
      next += Math.max(1, holes);
    }
    return new Scrubbed(next, regions, damaged);
  }

  /** How many regions from this one on are known to be holes, as they should be. */
  private int holesFrom(int first) throws IOException {
    int blank = nanos.getAsLong() - nextQuestionAt < 0 ? 0 : image.blankRegions(first, MAX_HOLE);
    if (blank < MIN_HOLE) {
      return 0;
    }
    long asked = nanos.getAsLong();
    int holes = image.holes(first, blank);
    long duration = nanos.getAsLong() - asked;
    if (duration > SLOW_ANSWER_NANOS) {
      nextQuestionAt = asked + BACKOFF_FACTOR * duration;
    }
    return holes;
  }
}
