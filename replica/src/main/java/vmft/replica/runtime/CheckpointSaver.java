package vmft.replica.runtime;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import vmft.core.Daemon;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.protocol.Objection;
import vmft.replay.MachineSnapshot;
import vmft.snapshot.Checkpoint;
import vmft.store.TraceCheckpoints;
import vmft.trace.TraceException;
import vmft.trace.TraceHeader;

/**
 * Saves the state of a traced machine periodically, less often in long runs. It receives each log
 * entry that the trace gets, to know where a checkpoint belongs.
 */
public final class CheckpointSaver implements Consumer<LogEntry> {
  /** The time until the first checkpoint. Shorter recordings replay quickly and need none. */
  public static final Duration FIRST = Duration.ofSeconds(2);

  /** The longest interval is this fraction of the run, so an idle hour gets about a hundred. */
  private static final int GROWTH = 16;

  /** The interval of a busy guest. So many instructions replay in a second or two. */
  private static final long INTERVAL_INSTRUCTIONS = 500_000_000;

  /** That interval grows to this fraction of all instructions, so a busy hour gets about 800. */
  private static final int INSTRUCTIONS_DIVISOR = 300;

  private static final long POLL_MILLIS = 50;

  /** The time since the recording began, and the machine's instruction count. */
  record Age(long nanos, long count) {}

  private record Taken(LogPosition next, Checkpoint at, MachineSnapshot state) {}

  private final Path trace;
  private final TraceHeader header;
  private final Consumer<String> onFailure;
  private long entries;

  /**
   * @param onFailure receives one line, at most once, if no more checkpoints can be written
   */
  public CheckpointSaver(Path trace, TraceHeader header, Consumer<String> onFailure) {
    this.trace = trace;
    this.header = header;
    this.onFailure = onFailure;
  }

  /** Takes an entry, on the replica's thread. */
  @Override
  public void accept(LogEntry entry) {
    entries++;
  }

  /**
   * Starts a thread that ends with the replica.
   *
   * @param first the shortest time between two checkpoints
   */
  public void start(RunningReplica replica, Duration first) {
    Daemon.start("trace-checkpoints", () -> run(replica, first));
  }

  /**
   * Whether the next checkpoint is due, by time or by instructions.
   *
   * @param last at the last checkpoint
   */
  static boolean isDue(Age last, Age now) {
    return now.nanos - last.nanos >= now.nanos / GROWTH
        || now.count - last.count
            >= Math.max(INTERVAL_INSTRUCTIONS, now.count / INSTRUCTIONS_DIVISOR);
  }

  private void run(RunningReplica replica, Duration first) {
    long start = System.nanoTime();
    Age last = new Age(0, 0);
    List<Integer> snapshots = new ArrayList<>();
    TraceCheckpoints.Writer file = null;
    try {
      while (!replica.awaitEnd(first)) {
        Age age = new Age(System.nanoTime() - start, replica.status().count());
        int base = snapshots.isEmpty() ? 0 : snapshots.get(TraceCheckpoints.base(snapshots.size()));
        Taken taken = isDue(last, age) ? take(replica, base) : null;
        if (taken != null) {
          try (MachineSnapshot state = taken.state) {
            file = file == null ? new TraceCheckpoints.Writer(trace, header) : file;
            file.write(taken.next, taken.at, state);
            snapshots.add(state.number());
          }
          last = age;
        }
      }
    } catch (IOException e) {
      onFailure.accept("the trace gets no more checkpoints: " + TraceException.reason(e));
    } catch (IllegalStateException e) {
      // The machine has ended before its state was read.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      close(file);
    }
  }

  private static void close(TraceCheckpoints.Writer file) {
    try {
      if (file != null) {
        file.close();
      }
    } catch (IOException e) {
      // Only complete checkpoints count.
    }
  }

  /** Returns null if the machine has a backup by now, or has ended. */
  private Taken take(RunningReplica replica, int since) throws InterruptedException {
    if (!replica.status().state().isUnprotected()) {
      return null;
    }
    CompletableFuture<Taken> taken = new CompletableFuture<>();
    CompletableFuture<Optional<Objection>> answer =
        replica.observe(
            since, (at, state) -> taken.complete(new Taken(new LogPosition(entries), at, state)));
    boolean ended = false;
    while (!ended && !answer.isDone()) {
      try {
        var _ = answer.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        ended = replica.awaitEnd(Duration.ZERO); // an ended replica never answers
      } catch (ExecutionException e) {
        throw new IllegalStateException(e.getCause());
      }
    }
    return taken.getNow(null);
  }
}
