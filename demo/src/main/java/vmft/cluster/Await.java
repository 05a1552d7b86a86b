package vmft.cluster;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Waits for what must happen soon. */
public final class Await {
  private static final long POLL_MILLIS = 5;

  /** An attempt costs the hosts a connection or a read at the arbiter. */
  private static final long RETRY_MILLIS = 250;

  /** Something to wait for; may block for a while itself. */
  @FunctionalInterface
  public interface Condition {
    boolean holds() throws InterruptedException;
  }

  /** Something that may not be there yet. An {@link IOException} says why it is not. */
  @FunctionalInterface
  public interface Attempt<T> {
    T get() throws IOException, InterruptedException;
  }

  private Await() {}

  /**
   * Repeats an attempt until it succeeds.
   *
   * @throws ClusterException after the timeout, with the problem and the last failure
   */
  public static <T> T success(Attempt<T> attempt, Duration timeout, String problem)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      try {
        return attempt.get();
      } catch (IOException e) {
        if (System.nanoTime() > deadline) {
          throw new ClusterException(
              "%s within %d s: %s".formatted(problem, timeout.toSeconds(), e.getMessage()), e);
        }
        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
      }
    }
  }

  /**
   * Waits until a condition holds.
   *
   * @param problem for the message, for example "the guest did not answer"
   * @throws ClusterException after the timeout
   */
  public static void until(Condition condition, Duration timeout, Supplier<String> problem)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!condition.holds()) {
      if (System.nanoTime() > deadline) {
        throw new ClusterException("%s within %d s".formatted(problem.get(), timeout.toSeconds()));
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }
}
