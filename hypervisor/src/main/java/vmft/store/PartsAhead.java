package vmft.store;

import java.io.DataInput;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import vmft.core.Daemon;
import vmft.log.MalformedDataException;

/** Reads the parts of one snapshot on another thread, while the caller restores earlier ones. */
final class PartsAhead implements AutoCloseable {
  /** Few enough to stay in the processor's cache. */
  private static final int PARTS = 4;

  private final ExecutorService reader =
      Executors.newSingleThreadExecutor(Daemon.threads("store-reader"));
  private final Deque<Future<byte[]>> ahead = new ArrayDeque<>();

  /**
   * The next part. A failure shows only when its part is due, so reading past the end is harmless.
   *
   * @param in the same in each call; nobody else may use it from the first call on
   */
  byte[] next(DataInput in) throws IOException, MalformedDataException {
    while (ahead.size() < PARTS) {
      ahead.addLast(reader.submit(() -> TraceCheckpoints.readPart(in)));
    }
    try {
      return ahead.removeFirst().get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while reading a checkpoint", e);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof IOException cause) {
        throw cause;
      }
      if (e.getCause() instanceof MalformedDataException cause) {
        throw cause;
      }
      throw e.getCause() instanceof StoreException cause ? cause : new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    ahead.forEach(part -> part.cancel(false)); // an interrupt would close the file
    reader.shutdown();
  }
}
