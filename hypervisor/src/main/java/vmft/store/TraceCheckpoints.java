package vmft.store;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.BufferedOutputStream;
import java.io.DataInput;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import vmft.core.Checksum;
import vmft.core.DurableFile;
import vmft.log.LogPosition;
import vmft.log.MalformedDataException;
import vmft.machine.Machine;
import vmft.replay.MachineSnapshot;
import vmft.snapshot.Checkpoint;
import vmft.snapshot.SnapshotReader;
import vmft.trace.TraceHeader;
import vmft.trace.TraceReader;

/**
 * States of a traced machine, in a file beside the trace, so that a replay can start there. Without
 * the file, replays start where the recording does.
 *
 * <pre>
 *   "vmftchkp" | format version (4) | when the trace was started (8) | checkpoint | checkpoint | ...
 * </pre>
 *
 * Each checkpoint consists of a head and the parts of a snapshot. The first snapshot is complete,
 * and the others have what has changed since their {@link #base}. In format 1, that is always the
 * one before.
 *
 * <p>The head has the position of the next log entry, the instruction count, the guest's time in
 * ticks of 100 ns, the number of console bytes taken (8 bytes each), and the CRC32C of these (4).
 */
public final class TraceCheckpoints {
  private static final byte[] MAGIC = "vmftchkp".getBytes(US_ASCII);
  private static final int FORMAT_VERSION = 2;

  /** The factor between the distances of {@link #base}. It is part of the format. */
  private static final int RADIX = 8;

  private static final int PREAMBLE_BYTES = MAGIC.length + Integer.BYTES + Long.BYTES;
  private static final int HEAD_BYTES = 4 * Long.BYTES + Integer.BYTES;
  private static final int BUFFER_BYTES = 1 << 20;

  /**
   * @param next position of the first log entry behind the checkpoint
   * @param offset of the first part in the file
   */
  public record Saved(LogPosition next, Checkpoint at, long offset) {}

  private final Path file;
  private final List<Saved> all = new ArrayList<>();

  /** The version that the file has. */
  private int format;

  private TraceCheckpoints(Path file) {
    this.file = file;
  }

  /**
   * The checkpoint to which another one adds its changes; both count from 0. Every eighth one leads
   * eight back, every 64th one 64, and so on. So a restore reads few, however many there are.
   */
  public static int base(int number) {
    int distance = 1;
    while (number % (distance * RADIX) == 0 && distance < number) {
      distance *= RADIX;
    }
    return number - distance;
  }

  public static Path beside(Path trace) {
    return trace.resolveSibling(trace.getFileName() + ".checkpoints");
  }

  /** Whether the file {@link #beside} a trace begins like checkpoints. */
  public static boolean exist(Path trace) {
    try (InputStream in = Files.newInputStream(beside(trace))) {
      return Arrays.equals(in.readNBytes(MAGIC.length), MAGIC);
    } catch (IOException e) {
      return false;
    }
  }

  /** Removes the checkpoints of an earlier trace with this name. */
  public static void delete(Path trace) throws IOException {
    Files.deleteIfExists(beside(trace));
  }

  /** Finds the complete checkpoints of a trace. There may be none. */
  public static TraceCheckpoints of(TraceReader trace) throws IOException {
    TraceCheckpoints found = new TraceCheckpoints(beside(trace.path()));
    if (!Files.exists(found.file)) {
      return found;
    }
    try (RandomAccessFile in = new RandomAccessFile(found.file.toFile(), "r")) {
      byte[] preamble = new byte[PREAMBLE_BYTES];
      in.readFully(preamble);
      found.format = ByteBuffer.wrap(preamble).getInt(MAGIC.length) == 1 ? 1 : FORMAT_VERSION;
      while (ByteBuffer.wrap(preamble).equals(preamble(found.format, trace.header()))) {
        found.all.add(next(in));
      }
    } catch (EOFException | MalformedDataException e) {
      // The writer was killed here, or the file is damaged. What comes before is good.
    }
    return found;
  }

  private static ByteBuffer preamble(int format, TraceHeader header) {
    return ByteBuffer.allocate(PREAMBLE_BYTES)
        .put(MAGIC)
        .putInt(format)
        .putLong(header.startedAtMillis())
        .flip();
  }

  private static Saved next(RandomAccessFile in) throws IOException, MalformedDataException {
    byte[] head = new byte[HEAD_BYTES];
    in.readFully(head);
    ByteBuffer fields = ByteBuffer.wrap(head);
    Saved saved;
    try {
      LogPosition next = new LogPosition(fields.getLong());
      Checkpoint at = new Checkpoint(fields.getLong(), fields.getLong(), fields.getLong());
      saved = new Saved(next, at, in.getFilePointer());
    } catch (IllegalArgumentException e) {
      throw new MalformedDataException(e.getMessage());
    }
    if (fields.getInt() != Checksum.of(ByteBuffer.wrap(head, 0, HEAD_BYTES - Integer.BYTES))) {
      throw new MalformedDataException("the head of a checkpoint is damaged");
    }
    byte[] part = new byte[SnapshotReader.HEADER_BYTES];
    do {
      in.readFully(part);
      long end = in.getFilePointer() + SnapshotReader.partLength(part) - part.length;
      if (end > in.length()) {
        throw new EOFException("a checkpoint is cut off");
      }
      in.seek(end);
    } while (!SnapshotReader.isEnd(part));
    return saved;
  }

  public List<Saved> all() {
    return Collections.unmodifiableList(all);
  }

  /**
   * Restores a new machine.
   *
   * @param number of the checkpoint, from 0
   * @throws IOException with one line if the file is damaged
   */
  public void restore(int number, Machine machine) throws IOException {
    try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
      Deque<Saved> chain = new ArrayDeque<>();
      for (int each = number; each >= 0; each = format == 1 ? each - 1 : base(each)) {
        chain.push(all.get(each));
      }
      for (Saved saved : chain) {
        in.seek(saved.offset);
        try (PartsAhead parts = new PartsAhead(machine)) {
          boolean complete = false;
          while (!complete) {
            complete = parts.next(in).restore();
          }
        }
      }
      if (machine.count() != all.get(number).at.count()) {
        throw new MalformedDataException("a checkpoint has another count than it says");
      }
    } catch (EOFException | MalformedDataException e) {
      throw new IOException(
          "%s is damaged (%s); delete it to replay the trace from its start"
              .formatted(file, e.getMessage()),
          e);
    }
  }

  /** Reads the next part of a snapshot. */
  public static byte[] readPart(DataInput in) throws IOException, MalformedDataException {
    byte[] header = new byte[SnapshotReader.HEADER_BYTES];
    in.readFully(header);
    byte[] part = Arrays.copyOf(header, SnapshotReader.partLength(header));
    in.readFully(part, header.length, part.length - header.length);
    return part;
  }

  /** Writes the file. Not thread-safe. */
  public static final class Writer implements AutoCloseable {
    private final DurableFile.Growing file;
    private final DataOutputStream out;

    public Writer(Path trace, TraceHeader header) throws IOException {
      file = DurableFile.start(beside(trace));
      out =
          new DataOutputStream(
              new BufferedOutputStream(Channels.newOutputStream(file), BUFFER_BYTES));
      out.write(preamble(FORMAT_VERSION, header).array());
    }

    /**
     * Adds a checkpoint. It is durable when this method returns.
     *
     * @param state complete in the first one, otherwise with the changes since its {@link #base}
     * @throws IllegalStateException if the machine has ended before it was read
     */
    public void write(LogPosition next, Checkpoint at, MachineSnapshot state) throws IOException {
      ByteBuffer head =
          ByteBuffer.allocate(HEAD_BYTES)
              .putLong(next.value())
              .putLong(at.count())
              .putLong(at.guestTicks())
              .putLong(at.consoleTaken());
      head.putInt(Checksum.of(head.duplicate().flip()));
      out.write(head.array());
      for (byte[] part = state.nextPart(); part != null; part = state.nextPart()) {
        out.write(part);
      }
      out.flush();
      file.force();
    }

    @Override
    public void close() throws IOException {
      out.close();
    }
  }
}
