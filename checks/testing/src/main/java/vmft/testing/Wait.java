package vmft.testing;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** How tests wait for a condition. Its one limit only ends a test that would hang. */
public final class Wait {
  /** Long enough for Linux to boot on a busy computer. */
  public static final Duration LIMIT = Duration.ofMinutes(4);

  /** The silence limit of replicas in tests. It is long, because they share the processors. */
  public static final String SILENCE_OPTION = "--silence-limit=5000";

  private static final long SHORTEST_PAUSE_NANOS = 50_000;
  private static final long LONGEST_PAUSE_NANOS = 50_000_000;

  private Wait() {}

  public static void until(Callable<Boolean> condition) {
    until("the condition", condition);
  }

  public static void until(String what, Callable<Boolean> condition) {
    until(() -> what, condition);
  }

  /**
   * Asks often at first, and less often later, when the code under test needs the processors.
   *
   * @param what is asked only for the message
   * @throws AssertionError after the limit, at an interrupt, or if the condition throws
   */
  public static void until(Supplier<String> what, Callable<Boolean> condition) {
    long start = System.nanoTime();
    while (!holds(condition)) {
      long waited = System.nanoTime() - start;
      if (waited > LIMIT.toNanos() || Thread.currentThread().isInterrupted()) {
        throw new AssertionError("waited in vain for " + what.get());
      }
      LockSupport.parkNanos(Math.clamp(waited / 10, SHORTEST_PAUSE_NANOS, LONGEST_PAUSE_NANOS));
    }
  }

  private static boolean holds(Callable<Boolean> condition) {
    try {
      return condition.call();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }
}
