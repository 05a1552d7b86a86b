package vmft.host.adapters;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import vmft.core.Daemon;
import vmft.host.loops.EventLoop;
import vmft.host.loops.Promise;

/** Drives controllers in real time: one thread takes their steps, and others run their jobs. */
public final class ThreadLoop implements EventLoop, AutoCloseable {
  private final ScheduledExecutorService thread;
  private final ExecutorService workers;

  /** Fails when a step has thrown an exception. No further step runs then. */
  private final CompletableFuture<Void> crash;

  public ThreadLoop(String name) {
    thread = Executors.newSingleThreadScheduledExecutor(Daemon.threads(name));
    workers = Executors.newCachedThreadPool(Daemon.threads(name + "-job"));
    crash = new CompletableFuture<>();
  }

  /** Creates a view of a loop with other threads for its jobs. Closing either ends both. */
  public ThreadLoop(ThreadLoop shared, ExecutorService workers) {
    this.thread = shared.thread;
    this.workers = workers;
    this.crash = shared.crash;
  }

  @Override
  public long now() {
    return System.nanoTime();
  }

  /** Schedules a step after a delay. Any thread may call this. */
  @Override
  public void after(Duration delay, Runnable step) {
    try {
      var _ = thread.schedule(() -> take(step), delay.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException e) {
      // closed
    }
  }

  private void take(Runnable step) {
    try {
      if (!crash.isDone()) {
        step.run();
      }
    } catch (RuntimeException | Error e) {
      crash.completeExceptionally(e);
    }
  }

  @Override
  public <T> Promise<T> call(Job<T> job) {
    Promise<T> result = new Promise<>();
    workers.execute(() -> {
      try {
        T value = job.call();
        after(Duration.ZERO, () -> result.complete(value));
      } catch (IOException | InterruptedException | RuntimeException e) {
        after(Duration.ZERO, () -> result.fail(e));
      } catch (Error e) {
        crash.completeExceptionally(e);
      }
    });
    return result;
  }

  /**
   * Starts something on the loop, and waits for its result. For any other thread. It throws what
   * has failed the promise or crashed the loop.
   */
  public <T> T await(Supplier<Promise<T>> start) throws IOException, InterruptedException {
    CompletableFuture<T> result = new CompletableFuture<>();
    after(Duration.ZERO, () -> start.get().listen(result::complete, result::completeExceptionally));
    try {
      CompletableFuture.anyOf(result, crash).get();
      return result.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      if (e.getCause() instanceof Error cause) {
        throw cause;
      }
      throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
    }
  }

  /** Interrupts the jobs, and does not wait for them. */
  @Override
  public void close() {
    thread.shutdownNow();
    workers.shutdownNow();
  }
}
