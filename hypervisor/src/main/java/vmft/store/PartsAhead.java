package vmft.store;

import java.io.DataInput;
import java.io.EOFException;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import vmft.core.Daemon;
import vmft.log.MalformedDataException;
import vmft.replay.ReplayableMachine;
import vmft.replay.ReplayableMachine.PreparedPart;
import vmft.snapshot.SnapshotReader;

/**
 * Reads and prepares the parts of one snapshot on other threads, while the caller restores earlier
 * ones.
 */
final class PartsAhead implements AutoCloseable {
  /** Each waits for the disk or the host's memory at times. More than eight gain nothing. */
  private static final int THREADS = Math.min(Runtime.getRuntime().availableProcessors() + 1, 8);

  /** A huge page of RAM for each thread. */
  private static final int PARTS = 4 * THREADS;

  private final ReplayableMachine machine;
  private final ExecutorService reader =
      Executors.newSingleThreadExecutor(Daemon.threads("store-reader"));
  private final ExecutorService preparers =
      Executors.newFixedThreadPool(THREADS, Daemon.threads("store-restore"));
  private final Deque<Future<PreparedPart>> ahead = new ArrayDeque<>();

  /** Whether the last part has been read. Only for the reader's thread. */
  private boolean hasEnded;

  PartsAhead(ReplayableMachine machine) {
    this.machine = machine;
  }

  /**
   * The next part. A failure shows only when its part is due, so reading past the end is harmless.
   *
   * @param in the same in each call; nobody else may use it from the first call on
   */
  PreparedPart next(DataInput in) throws IOException, MalformedDataException {
    while (ahead.size() < PARTS) {
      Future<byte[]> part = reader.submit(() -> read(in));
      ahead.addLast(preparers.submit(() -> machine.prepare(await(part))));
    }
    return await(ahead.removeFirst());
  }

  /** Reads a part, but none behind the last: those bytes could give any length. */
  private byte[] read(DataInput in) throws IOException, MalformedDataException {
    if (hasEnded) {
      throw new EOFException("the snapshot has ended");
    }
    byte[] part = TraceCheckpoints.readPart(in);
    hasEnded = SnapshotReader.isEnd(part);
    return part;
  }

  private static <T> T await(Future<T> result) throws IOException, MalformedDataException {
    try {
      return result.get();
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

  /** Afterwards no thread uses the file or the machine. An interrupt would close the file. */
  @Override
  public void close() {
    for (Future<PreparedPart> part : ahead) {
      try {
        var _ = await(part);
      } catch (IOException | MalformedDataException | StoreException e) {
        // it lies behind the end, or behind a failure
      }
    }
    preparers.shutdown();
    reader.shutdown();
  }
}
