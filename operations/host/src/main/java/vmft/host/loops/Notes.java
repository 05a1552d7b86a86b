package vmft.host.loops;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;

/**
 * Tells the operator why a command waits. Most reasons are gone within seconds, and then not worth
 * a line. So are failures when several machines or hosts start at once. Not thread-safe.
 */
public final class Notes {
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);
  private static final long PROGRESS_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A number that is a word of its own, unlike those in names and addresses. */
  private static final Pattern FIGURE = Pattern.compile("(?<= )\\d[\\d,]*(\\.\\d)?(?= )");

  private final LongSupplier clock;
  private final Consumer<String> operator;
  private String reason = "";
  private long dueAt;
  private String told = "";

  public Notes(LongSupplier clock, Consumer<String> operator) {
    this.clock = clock;
    this.operator = operator;
  }

  /** Prints a reason once, if it lasts. If only its figures change, it is repeated as progress. */
  public void onceItLasts(String now) {
    onceItLasts(now, operator);
  }

  /**
   * Tells a reason that lasts as {@link #onceItLasts(String)} does, but through another consumer.
   */
  void onceItLasts(String now, Consumer<String> tell) {
    String words = FIGURE.matcher(now).replaceAll("");
    if (!words.equals(reason)) {
      reason = words;
      dueAt = clock.getAsLong() + PATIENCE_NANOS;
      told = "";
    } else if (!now.equals(told) && clock.getAsLong() - dueAt >= 0) {
      told = now;
      dueAt = clock.getAsLong() + PROGRESS_NANOS;
      tell.accept(now);
    }
  }

  public void clear() {
    reason = "";
  }
}
