package vmft.snapshot;

import com.github.luben.zstd.Zstd;
import java.nio.ByteBuffer;
import java.util.Arrays;
import vmft.device.disk.DiskSnapshot;
import vmft.engine.MemorySnapshot;
import vmft.replay.MachineSnapshot;
import vmft.snapshot.Part.Kind;

/**
 * Turns the state of a machine into parts: memory without its zero pages, then disk blocks, then
 * registers and devices. Memory is read as late as possible, while the guest runs on.
 */
public final class SnapshotWriter implements MachineSnapshot {
  static final int BLOCK_BYTES = MemorySnapshot.PAGE_BYTES;

  /** Pages or disk blocks in a part. It fits into a message even if nothing can be compressed. */
  static final int MAX_BLOCKS = 128;

  /** Pages read for one part. Searching much zeroed memory at once would stop the guest. */
  private static final int MAX_PAGES_READ = 8192;

  static final int MAX_DATA_BYTES = MAX_BLOCKS * BLOCK_BYTES;

  /**
   * The level of zstd. It is much faster than most networks and disks, and higher levels gain
   * little on memory.
   */
  private static final int COMPRESSION_LEVEL = 1;

  private static final byte[] ZERO = new byte[BLOCK_BYTES];

  private final MemorySnapshot memory;
  private final DiskSnapshot disk;
  private final ByteBuffer state;
  private final int number;
  private final boolean onlyChanges;

  // The part being filled. Allocated late, because the guest stands still during construction.
  private long[] numbers;
  private byte[] data;
  private byte[] body;

  private int nextPage;
  private long parts;
  private boolean ended;

  /**
   * @param memory closed with this
   * @param disk what the guest has written to its image disk; closed with this
   * @param state registers and devices
   * @param number see {@link #number}
   * @param onlyChanges whether the reader has an earlier snapshot, so that it needs zero pages, but
   *     no page that has not {@linkplain MemorySnapshot#nextChanged changed}
   */
  public SnapshotWriter(
      MemorySnapshot memory, DiskSnapshot disk, byte[] state, int number, boolean onlyChanges) {
    this.memory = memory;
    this.disk = disk;
    this.state = ByteBuffer.wrap(state);
    this.number = number;
    this.onlyChanges = onlyChanges;
  }

  @Override
  public int number() {
    return number;
  }

  /**
   * @throws IllegalStateException if the machine has ended before its memory was read
   */
  @Override
  public byte[] nextPart() {
    if (ended) {
      return null;
    }
    if (data == null) {
      numbers = new long[MAX_BLOCKS];
      data = new byte[MAX_DATA_BYTES];
      body = new byte[Part.MAX_BYTES];
    }
    Part part = next();
    parts++;
    ended = part.kind() == Kind.END;
    return part.encode();
  }

  private Part next() {
    int count = 0;
    for (int left = MAX_PAGES_READ; left > 0 && count < MAX_BLOCKS; left--, nextPage++) {
      nextPage = memory.nextChanged(nextPage);
      if (nextPage == memory.pages()) {
        break;
      }
      int at = count * BLOCK_BYTES;
      boolean wouldBeEmpty = count == 0 && left == 1;
      memory.read(nextPage, data, at);
      if (wouldBeEmpty
          || onlyChanges
          || !Arrays.equals(data, at, at + BLOCK_BYTES, ZERO, 0, BLOCK_BYTES)) {
        numbers[count++] = nextPage;
      }
    }
    if (count > 0) {
      return blocks(Kind.PAGES, count);
    }
    for (long number; count < MAX_BLOCKS; count++) {
      number = disk.next(data, count * BLOCK_BYTES);
      if (number < 0) {
        break;
      }
      numbers[count] = number;
    }
    if (count > 0) {
      return blocks(Kind.BLOCKS, count);
    }
    if (state.hasRemaining()) {
      int length = Math.min(state.remaining(), MAX_DATA_BYTES);
      state.get(data, 0, length);
      return compressed(Kind.STATE, ByteBuffer.allocate(Integer.BYTES), length);
    }
    return new Part(Kind.END, ByteBuffer.allocate(Long.BYTES).putLong(0, parts));
  }

  private Part blocks(Kind kind, int count) {
    ByteBuffer head = ByteBuffer.allocate(Integer.BYTES + count * Long.BYTES);
    head.position(Integer.BYTES).asLongBuffer().put(numbers, 0, count);
    return compressed(kind, head, count * BLOCK_BYTES);
  }

  /**
   * @param head starts with room for the length of the data
   */
  private Part compressed(Kind kind, ByteBuffer head, int length) {
    int start = head.capacity();

    head.putInt(0, length).get(0, body, 0, start);
    long size =
        Zstd.compressByteArray(
            body, start, body.length - start, data, 0, length, COMPRESSION_LEVEL);
    return new Part(kind, ByteBuffer.wrap(body, 0, start + (int) size));
  }

  /** Frees the memory that the snapshot needs. */
  @Override
  public void close() {
    memory.close();
    disk.close();
  }
}
