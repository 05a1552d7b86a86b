package vmft.host.loops;

import java.io.IOException;
import java.time.Duration;

/** Runs the steps of controllers one at a time. A step never blocks. */
public interface EventLoop {
  /** Work that may block, for example on a disk. */
  @FunctionalInterface
  interface Job<T> {
    T call() throws IOException, InterruptedException;
  }

  /** Work that may block, and has no result. */
  @FunctionalInterface
  interface Action {
    void run() throws IOException, InterruptedException;
  }

  /** Monotonic nanoseconds. */
  long now();

  /** The step may run late. */
  void after(Duration delay, Runnable step);

  /** Runs a job outside the loop, which takes other steps meanwhile. */
  <T> Promise<T> call(Job<T> job);

  default Promise<Void> run(Action action) {
    return call(() -> {
      action.run();
      return null;
    });
  }

  default Promise<Void> delay(Duration time) {
    Promise<Void> over = new Promise<>();
    after(time, () -> over.complete(null));
    return over;
  }

  default Duration since(long time) {
    return Duration.ofNanos(now() - time);
  }
}
