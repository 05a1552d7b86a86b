package vmft.playback;

import java.io.IOException;
import java.math.BigDecimal;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A point of a recording as people name it: a number of instructions, or a time on the guest's
 * clock.
 *
 * @param count -1 if the time counts
 * @param ticks of 100 ns since power-on
 */
public record Moment(long count, long ticks) {
  private static final Pattern TEXT =
      Pattern.compile("(\\d{1,18})|(\\d{1,9}(?:\\.\\d{1,9})?)(m?s)");
  public static final Moment END = new Moment(Long.MAX_VALUE, 0);

  private static final int TICKS_PER_MILLISECOND = 10_000;

  /**
   * Reads a count such as {@code 2987485}, or a time such as {@code 1.5s} or {@code 20ms}.
   *
   * @throws IllegalArgumentException with one line
   */
  public static Moment parse(String text) {
    Matcher match = TEXT.matcher(text);
    if (!match.matches()) {
      throw new IllegalArgumentException(
          "expected a number of instructions, or a time such as 1.5s or 20ms, found '"
              + text
              + "'");
    }
    if (match.group(1) != null) {
      return new Moment(Long.parseLong(match.group(1)), 0);
    }
    int unit = TICKS_PER_MILLISECOND * (match.group(3).equals("s") ? 1000 : 1);
    return new Moment(
        -1, new BigDecimal(match.group(2)).multiply(BigDecimal.valueOf(unit)).longValue());
  }

  /** The count at which the guest has reached this moment; the largest one if it never has. */
  public long in(Recording recording) throws IOException {
    return count >= 0 ? count : GuestTimes.countAt(recording, ticks);
  }

  boolean isBefore(long otherCount, long otherTicks) {
    return count >= 0 ? count < otherCount : ticks < otherTicks;
  }

  /** Says where a machine stands. */
  public static String text(long count, long ticks) {
    return String.format(
        Locale.ROOT, "count %d, guest time %.6f s", count, ticks / 1000.0 / TICKS_PER_MILLISECOND);
  }
}
