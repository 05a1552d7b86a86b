package vmft.debug;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import vmft.protocol.Objection;
import vmft.replica.LiveReplica;
import vmft.replica.runtime.RunningReplica;

/** Lets another thread use a live replica between two of its turns. */
record ReplicaThread(RunningReplica replica) {
  private static final long POLL_MILLIS = 50;

  @FunctionalInterface
  interface Task<T> {
    T doWith(LiveReplica live) throws IOException;
  }

  /**
   * Waits for the result. What the task throws ends the replica, whose state is unknown then.
   *
   * @throws IOException with one line if the replica has ended, or is a backup
   */
  <T> T call(Task<T> task) throws IOException {
    AtomicReference<T> result = new AtomicReference<>();
    CompletableFuture<Optional<Objection>> done =
        replica.change((live, answer) -> {
          try {
            result.set(task.doWith(live));
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          answer.accept(Optional.empty());
        });
    while (true) {
      try {
        Optional<Objection> objection = done.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
        if (objection.isPresent()) {
          throw new IOException(objection.get().text());
        }
        return result.get();
      } catch (TimeoutException e) {
        requireRunning(); // an ended replica never answers
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while waiting for the machine");
      } catch (ExecutionException e) {
        throw new IllegalStateException(e.getCause());
      }
    }
  }

  void wake() {
    replica.wake();
  }

  boolean hasEnded() {
    return replica.hasEnded();
  }

  void requireRunning() throws IOException {
    if (hasEnded()) {
      throw new IOException("the machine has ended");
    }
  }
}
