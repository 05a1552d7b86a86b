package vmft.host.files;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import vmft.console.ConsoleHistory;
import vmft.core.Checksum;
import vmft.core.Daemon;
import vmft.core.DurableFile;
import vmft.trace.TraceException;

/**
 * What one host keeps of a machine's console, for {@code vmft logs}. Every replica writes one, so
 * the output outlives a host. A full file replaces the one with the suffix ".1". Both consist of
 * records, with big-endian numbers:
 *
 * <pre>
 *   CRC32C of the rest (4 bytes) | run (8) | offset (8) | millis (8) | length (4) | output
 * </pre>
 *
 * <p>Nothing is synced, so that the log never delays the volume.
 */
public record ConsoleLog(Path file) {
  /** Two files must fit into one answer of a host. */
  private static final int MAX_FILE_BYTES = 4_000_000;

  private static final int HEADER_BYTES = 32;

  /** Output gathers for this long, so that a chatty guest causes few writes. */
  private static final long REST_MILLIS = 20;

  private static final long RETRY_MILLIS = 2000;

  /**
   * Consecutive bytes of output.
   *
   * @param run see {@link vmft.control.ReplicaReport#consoleRun}
   * @param offset of the first byte in that run
   * @param millis when a replica got them, since 1970 UTC
   */
  public record Piece(long run, long offset, long millis, ByteBuffer output) {
    public long end() {
      return offset + output.remaining();
    }

    private ByteBuffer encode() {
      ByteBuffer record = ByteBuffer.allocate(HEADER_BYTES + output.remaining());
      record.putInt(0).putLong(run).putLong(offset).putLong(millis).putInt(output.remaining());
      record.put(output.duplicate()).flip();
      return record.putInt(0, Checksum.of(record.duplicate().position(Integer.BYTES)));
    }
  }

  /** Reads records up to the first damaged one, and leaves the buffer there. */
  public static List<Piece> parse(ByteBuffer records) {
    List<Piece> pieces = new ArrayList<>();
    while (records.remaining() > HEADER_BYTES) {
      ByteBuffer record = records.slice();
      int checksum = record.getInt();
      int length = record.getInt(HEADER_BYTES - Integer.BYTES);
      if (length <= 0
          || length > records.remaining() - HEADER_BYTES
          || checksum != Checksum.of(record.limit(HEADER_BYTES + length))) {
        break;
      }
      pieces.add(
          new Piece(
              record.getLong(),
              record.getLong(),
              record.getLong(),
              record.slice(HEADER_BYTES, length)));
      records.position(records.position() + record.limit());
    }
    return pieces;
  }

  /** The intact records of both files. The newer one comes first, so a rotation hides none. */
  byte[] records() throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (Path each : List.of(file, older())) {
      ByteBuffer intact = intactPart(each);
      all.write(intact.array(), intact.arrayOffset(), intact.limit());
    }
    return all.toByteArray();
  }

  private static ByteBuffer intactPart(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      ByteBuffer records = ByteBuffer.wrap(in.readNBytes(MAX_FILE_BYTES));
      var unused = parse(records);
      return records.flip();
    } catch (NoSuchFileException e) {
      return ByteBuffer.allocate(0);
    }
  }

  private Path older() {
    return file.resolveSibling(file.getFileName() + ".1");
  }

  /**
   * Returns the run that a recovered machine continues: the newest one in this log, if the history
   * from the store has the same bytes. Under another run, those bytes would be shown twice.
   */
  public OptionalLong runOf(ConsoleHistory history) throws IOException {
    List<Piece> pieces = parse(ByteBuffer.wrap(records()));
    long newest = pieces.stream().mapToLong(Piece::run).max().orElse(0);
    long start;
    ByteBuffer stored;
    synchronized (history) {
      start = history.start();
      stored = ByteBuffer.wrap(history.readAll());
    }
    boolean overlaps = false;
    for (Piece piece : pieces) {
      long from = Math.max(piece.offset(), start);
      long length = Math.min(piece.end(), start + stored.limit()) - from;
      if (piece.run() == newest && length > 0) {
        ByteBuffer kept = piece.output().slice((int) (from - piece.offset()), (int) length);
        if (!kept.equals(stored.slice((int) (from - start), (int) length))) {
          return OptionalLong.empty();
        }
        overlaps = true;
      }
    }
    return overlaps ? OptionalLong.of(newest) : OptionalLong.empty();
  }

  /**
   * Starts to copy a console into this log. The guest never waits for that.
   *
   * @param run is asked once, on the writer's thread
   */
  public Writer keep(ConsoleHistory history, LongSupplier run, Consumer<String> notes) {
    return new Writer(this, history, run, notes);
  }

  /** The thread that writes a log. */
  public static final class Writer implements AutoCloseable {
    /** A disk that takes longer for the last output counts as hung. */
    private static final long CLOSE_MILLIS = 1000;

    private final ConsoleLog log;
    private final ConsoleHistory history;
    private final Consumer<String> notes;
    private final Thread thread;
    private long offset;
    private boolean hasWarned;

    /** Where the next record belongs; negative if the file has to be read for that. */
    private long position = -1;

    private Writer(
        ConsoleLog log, ConsoleHistory history, LongSupplier run, Consumer<String> notes) {
      this.log = log;
      this.history = history;
      this.notes = notes;
      this.thread = Daemon.start("console-log", () -> copyUntilClosed(run.getAsLong()));
    }

    private void copyUntilClosed(long run) {
      try {
        while (true) {
          history.awaitAfter(offset);
          TimeUnit.MILLISECONDS.sleep(copyNewOutput(run) ? REST_MILLIS : RETRY_MILLIS);
        }
      } catch (InterruptedException e) {
        var unused = copyNewOutput(run);
      }
    }

    /** Returns false after a failure. The history has the output for a while longer. */
    private boolean copyNewOutput(long run) {
      try {
        for (long end = history.end(); offset < end; ) {
          byte[] output;
          synchronized (history) {
            offset = Math.max(offset, history.start());
            output = history.read(offset, Integer.MAX_VALUE);
          }
          if (output.length > 0) {
            append(
                new Piece(run, offset, System.currentTimeMillis(), ByteBuffer.wrap(output))
                    .encode());
          }
          offset += output.length;
        }
        return true;
      } catch (IOException e) {
        position = -1;
        if (!hasWarned && !Thread.currentThread().isInterrupted()) {
          hasWarned = true;
          notes.accept(
              "WARNING: this host keeps no log of the console while it cannot write %s: %s"
                  .formatted(log.file, TraceException.reason(e)));
        }
        return false;
      }
    }

    private void append(ByteBuffer record) throws IOException {
      position = position < 0 ? intactPart(log.file).limit() : position;
      if (position + record.limit() > MAX_FILE_BYTES) {
        DurableFile.rename(log.file, log.older());
        position = 0;
      }
      try (FileChannel out = FileChannel.open(log.file, CREATE, WRITE)) {
        out.truncate(position); // a power cut or a full disk may have left half a record
        while (record.hasRemaining()) {
          position += out.write(record, position);
        }
      }
    }

    /** Writes the rest. */
    @Override
    public void close() {
      thread.interrupt();
      try {
        thread.join(CLOSE_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
