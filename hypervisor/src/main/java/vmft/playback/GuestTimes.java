package vmft.playback;

import java.io.IOException;
import vmft.log.LogEntry.ClockRead;
import vmft.log.Mark;

/**
 * Converts between guest time and instruction counts. A recording knows the time at its clock marks
 * and wherever the guest has read its clock. Between two marks, the guest is taken to run evenly.
 */
public final class GuestTimes {
  private GuestTimes() {}

  /** The count at which guest time has reached these ticks; the largest one if it never has. */
  static long countAt(Recording recording, long ticks) throws IOException {
    Recording.Clock clock = recording.clockFrom(mark -> mark.ticks() < ticks);
    Mark before = null;
    Mark after = clock.next();
    while (after != null && after.ticks() < ticks) {
      before = after;
      after = clock.next();
    }
    long marked = countBetween(before, after, ticks);
    long earliest = 0;
    Recording.Entries entries = recording.from(before == null ? 0 : before.count());
    while (entries.hasNext()) {
      var entry = entries.next();
      if (entry instanceof ClockRead read && read.ticks() < ticks) {
        earliest = read.count() + 1;
      } else if (entry instanceof ClockRead read) {
        return Math.min(read.count(), Math.max(earliest, marked));
      } else if (entry.count() > Math.max(earliest, marked)) {
        break;
      }
    }
    return Math.max(earliest, marked);
  }

  private static long countBetween(Mark before, Mark after, long ticks) {
    if (before == null || after == null) {
      return after == null ? Long.MAX_VALUE : after.count();
    }
    return interpolate(ticks, before.ticks(), after.ticks(), before.count(), after.count());
  }

  /** The time at which the guest has reached this count, according to the marks; 0 without any. */
  public static long ticksAt(Recording recording, long count) throws IOException {
    Recording.Clock clock = recording.clockFrom(mark -> mark.count() < count);
    Mark before = null;
    Mark after = clock.next();
    while (after != null && after.count() < count) {
      before = after;
      after = clock.next();
    }
    return ticksBetween(before, after, count);
  }

  /** The time at a count between two neighbouring clock marks, which may be null. */
  public static long ticksBetween(Mark before, Mark after, long count) {
    if (before == null || after == null) {
      return before != null ? before.ticks() : after != null ? after.ticks() : 0;
    }
    return interpolate(count, before.count(), after.count(), before.ticks(), after.ticks());
  }

  private static long interpolate(long x, long x0, long x1, long y0, long y1) {
    if (x <= x0 || x >= x1) {
      return x <= x0 ? y0 : y1;
    }
    return y0 + (long) Math.ceil((double) (x - x0) / (x1 - x0) * (y1 - y0));
  }
}
