package vmft.up;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Tells the operator why a command waits. Most reasons are gone within seconds, and then not worth
 * a line. So are failures when several machines or hosts start at once. Not thread-safe.
 */
public final class Notes {
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

  private final Consumer<String> operator;
  private String reason = "";
  private long since;
  private boolean told;

  public Notes(Consumer<String> operator) {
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
      since = System.nanoTime();
      told = false;
    } else if (!told && System.nanoTime() - since >= PATIENCE_NANOS) {
      told = true;
      tell.accept(now);
    }
  }

  public void clear() {
    reason = "";
  }
}
