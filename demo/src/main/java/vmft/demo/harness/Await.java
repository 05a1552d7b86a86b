package vmft.demo.harness;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import vmft.cluster.ClusterException;

/** Waits for what must happen soon. */
public final class Await {
  private static final long POLL_MILLIS = 5;

  /** Something to wait for; may block for a while itself. */
  @FunctionalInterface
  public interface Condition {
    boolean holds() throws InterruptedException;
  }

  private Await() {}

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
