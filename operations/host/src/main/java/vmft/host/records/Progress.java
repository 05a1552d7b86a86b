package vmft.host.records;

import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * How far a copy has come, as its own files say. Two volumes or two stores of one term compare.
 *
 * @param term the last one in which a volume was written or current; 0 for a store
 * @param count of a volume, the guest's disk requests up to its last flush; of a store, the guest's
 *     instructions in its log
 */
public record Progress(long term, long count) implements Comparable<Progress> {
  /** The progress of a copy that is missing, unreadable, or from an older release. */
  public static final Progress NONE = new Progress(0, 0);

  private static final Pattern TEXT = Pattern.compile("(\\d{1,18}):(\\d{1,18})");
  private static final Comparator<Progress> ORDER =
      Comparator.comparingLong(Progress::term).thenComparingLong(Progress::count);

  /** Returns {@link #NONE} for any other text than that of {@link #toString}. */
  public static Progress parse(String text) {
    Matcher numbers = TEXT.matcher(text.strip());
    return numbers.matches()
        ? new Progress(Long.parseLong(numbers.group(1)), Long.parseLong(numbers.group(2)))
        : NONE;
  }

  public boolean isBehind(Progress other) {
    return compareTo(other) < 0;
  }

  @Override
  public int compareTo(Progress other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return term + ":" + count;
  }
}
