package vmft.library;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import vmft.log.LogEntry;
import vmft.log.MarkSink;
import vmft.store.TraceCheckpoints;
import vmft.trace.TraceWriter;

/** A trace for which the machine waits, so that it is complete or fails with an exception. */
final class TraceFile {
  /** Longest wait for a slow disk. After it, the writer's own limit ends the trace. */
  private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Path path;
  private final TraceWriter writer;
  private volatile String problem; // set on the writer's thread
  private long waitedNanos;

  TraceFile(Path path, Origin origin) throws IOException {
    this.path = path;
    if (TraceCheckpoints.exist(path)) {
      TraceCheckpoints.delete(path);
    }
    writer = TraceWriter.create(path, origin.traceHeader(), line -> problem = line);
  }

  MarkSink marks() {
    return writer;
  }

  void append(LogEntry entry) {
    while (!writer.keepsUp() && waitedNanos < PATIENCE_NANOS) {
      long start = System.nanoTime();
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1));
      waitedNanos += System.nanoTime() - start;
    }
    waitedNanos = writer.keepsUp() ? 0 : waitedNanos;
    writer.append(entry);
  }

  /**
   * @param whole false if the machine has failed behind the last entry
   */
  void close(boolean whole) {
    if (whole) {
      writer.close();
    } else {
      writer.closeUnfinished();
    }
    if (problem != null) {
      throw Failures.badInput("%s is incomplete: %s", path, problem);
    }
  }
}
