package vmft.host.loops;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Tells the operator why a command waits. Most reasons are gone within seconds, and then not worth
 * a line. So are failures when several machines or hosts start at once. Not thread-safe.
 */
public final class Notes {
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final LongSupplier clock;
  private final Consumer<String> operator;
  private String reason = "";
  private long since;
  private boolean told;

  public Notes(LongSupplier clock, Consumer<String> operator) {
    this.clock = clock;
    this.operator = operator;
  }

  /** Prints a reason once, if it lasts. */
  public void onceItLasts(String now) {
    onceItLasts(now, operator);
  }

  /** The same for a reason that is told in another way. */
  void onceItLasts(String now, Consumer<String> tell) {
    if (!now.equals(reason)) {
      reason = now;
      since = clock.getAsLong();
      told = false;
    } else if (!told && clock.getAsLong() - since >= PATIENCE_NANOS) {
      told = true;
      tell.accept(now);
    }
  }

  public void clear() {
    reason = "";
  }
}
