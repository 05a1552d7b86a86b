package vmft.soak.connections;

import java.io.IOException;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import vmft.core.Daemon;

/** Actions that run at the same time. Closing interrupts them. Confined to one thread. */
final class Tasks implements AutoCloseable {
  /** Work that throws if it fails. */
  interface Action {
    void run() throws IOException, InterruptedException;
  }

  private final ExecutorService threads;
  private final CompletionService<Void> results;
  private int running;

  Tasks() {
    this(Executors.newCachedThreadPool(Daemon.threads("client")));
  }

  Tasks(int atOnce) {
    this(Executors.newFixedThreadPool(atOnce, Daemon.threads("turn")));
  }

  private Tasks(ExecutorService threads) {
    this.threads = threads;
    results = new ExecutorCompletionService<>(threads);
  }

  void start(Action action) {
    running++;
    Future<Void> unused =
        results.submit(() -> {
          action.run();
          return null;
        });
  }

  /** Waits for all actions, or throws the first failure. */
  void await() throws IOException, InterruptedException {
    while (running > 0) {
      running--;
      try {
        results.take().get();
      } catch (ExecutionException e) {
        throw new IOException(e.getCause().getMessage(), e);
      }
    }
  }

  @Override
  public void close() {
    threads.shutdownNow();
  }
}
