package vmft.trace;

import java.util.function.Consumer;
import vmft.log.Mark;

/**
 * Chooses the readings of guest time that a trace keeps. Readers interpolate between them by count,
 * so both ends of a wait stay: two marks with the same count. Not thread-safe.
 */
public final class ClockMarks {
  /** 0.1 ms. Finer marks would take more room than the log of a busy guest. */
  private static final long RESOLUTION_TICKS = 1000;

  private final Consumer<Mark> keep;

  // Both null before the first reading.
  private Mark kept;
  private Mark latest;

  public ClockMarks(Consumer<Mark> keep) {
    this.keep = keep;
  }

  /**
   * @param position of the next entry
   */
  public void onReading(long position, long count, long ticks) {
    Mark reading = Mark.clock(position, count, ticks);
    if (kept == null) {
      keep(reading);
    } else if (isDistinct(reading)) {
      keepIfMoved(latest);
      keepIfMoved(reading);
    }
    latest = reading;
  }

  /** Precedes each entry, which may end a wait. */
  public void beforeEntry() {
    if (latest != null && isDistinct(latest)) {
      keep(latest);
    }
  }

  /** A debugger can set the time back. */
  private boolean isDistinct(Mark reading) {
    return Math.abs(reading.ticks() - kept.ticks()) >= RESOLUTION_TICKS;
  }

  private void keepIfMoved(Mark reading) {
    if (reading.count() != kept.count()) {
      keep(reading);
    }
  }

  private void keep(Mark reading) {
    kept = reading;
    keep.accept(reading);
  }
}
