package vmft.sim;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntUnaryOperator;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.FileStore;

/**
 * The file of every simulated volume and store. Its disk tears writes in a power cut, and can lose
 * or misdirect one. Its page cache lies like that of Linux: it keeps what a failed flush has lost,
 * and it hides damage.
 */
public final class FaultyFile implements BlockStore {
  /** What happens to the next write. */
  public enum Fault {
    NONE,
    LOST,
    MISDIRECTED
  }

  /** A part of a write that lies in one sector. */
  private record Unsynced(int sector, int offset, byte[] data) {
    int end() {
      return offset + data.length;
    }
  }

  private final SimRandom random;
  private final IntUnaryOperator sectorBytes;
  private final Runnable beforeAccess;
  private final List<Unsynced> unsynced = new ArrayList<>();

  /** The file's length. Both arrays may be longer, and have zeros there. */
  private int bytes;

  private byte[] content;
  private byte[] durable;

  /** The bytes in clean pages that the disk may lack. */
  private final BitSet onlyCached = new BitSet();

  public Fault next = Fault.NONE;
  public boolean syncs = true;
  public boolean bypassesCache = true;

  /** Ends the process after the next flush of data, which fails; null if flushes succeed. */
  public Runnable onFailedFlush;

  public Runnable onFlush = () -> {};

  /**
   * @param sectorBytes at an offset
   * @param beforeAccess precedes each write and flush; it may end the process
   */
  public FaultyFile(
      int bytes, IntUnaryOperator sectorBytes, SimRandom random, Runnable beforeAccess) {
    this.bytes = bytes;
    this.content = new byte[bytes];
    this.durable = new byte[bytes];
    this.sectorBytes = sectorBytes;
    this.random = random;
    this.beforeAccess = beforeAccess;
  }

  /** What the disk has, or gets with the next flush. */
  public byte[] copy(long offset, long length) {
    byte[] copy = Arrays.copyOfRange(content, (int) offset, (int) (offset + length));
    if (!onlyCached.isEmpty()) {
      onlyCached.get((int) offset, (int) (offset + length)).stream()
          .forEach(at -> copy[at] = durable[(int) offset + at]);
    }
    return copy;
  }

  public boolean has(byte[] volume, int from, int to) {
    return Arrays.equals(copy(from, to - from), 0, to - from, volume, from, to);
  }

  /** Damages the disk under a clean page, which stays in the cache. */
  public void flipBitBehindCache(int offset) {
    if (unsynced.stream().noneMatch(it -> it.offset <= offset && offset < it.end())) {
      durable[offset] = (byte) (durable[offset] ^ (1 << random.below(Byte.SIZE)));
      onlyCached.set(offset);
    }
  }

  public void flipBit(int offset) {
    int bit = 1 << random.below(Byte.SIZE);
    content[offset] = (byte) (content[offset] ^ bit);
    durable[offset] = (byte) (durable[offset] ^ bit);
  }

  public void replace(byte[] past) {
    bytes = past.length;
    content = past.clone();
    durable = past.clone();
    onlyCached.clear();
    unsynced.clear();
  }

  /** Appends zeros, unless the file has this length already. */
  void growTo(int length) {
    bytes = Math.max(bytes, length);
    if (bytes > content.length) {
      content = Arrays.copyOf(content, 2 * bytes);
      durable = Arrays.copyOf(durable, 2 * bytes);
    }
  }

  /**
   * Lets each sector keep its first so many writes since the last flush.
   *
   * @param lostPercent the chance that a write is the first one that its sector loses
   */
  public void losePower(int lostPercent) {
    Set<Integer> ended = new HashSet<>();
    for (Unsynced write : unsynced) {
      if (ended.contains(write.sector) || random.chance(lostPercent)) {
        ended.add(write.sector);
      } else {
        System.arraycopy(write.data, 0, durable, write.offset, write.data.length);
      }
    }
    replace(Arrays.copyOf(durable, bytes));
  }

  @Override
  public long bytes() {
    return bytes;
  }

  @Override
  public boolean readOnly() {
    return false;
  }

  @Override
  public boolean isCached(long offset, int length) {
    return random.chance(70);
  }

  @Override
  public void read(long offset, ByteBuffer into) {
    into.put(content, (int) offset, into.remaining());
  }

  @Override
  public void readUncached(long offset, ByteBuffer into) {
    if (bypassesCache) {
      into.put(copy(offset, into.remaining()));
    } else {
      read(offset, into);
    }
  }

  @Override
  public void dropCache() {
    if (bypassesCache) {
      content = copy(0, content.length);
      onlyCached.clear();
    }
  }

  @Override
  public void write(long offset, ByteBuffer from) {
    beforeAccess.run();
    byte[] data = new byte[from.remaining()];
    from.get(data);
    Fault fault = next;
    next = Fault.NONE;
    int start = (int) offset;
    if (fault == Fault.MISDIRECTED) {
      start = random.below(bytes - data.length + 1);
      start -= start % sectorBytes.applyAsInt(start);
    }
    for (int at = start; fault != Fault.LOST && at < start + data.length; ) {
      int size = sectorBytes.applyAsInt(at);
      int end = Math.min(start + data.length, at - at % size + size);
      System.arraycopy(data, at - start, content, at, end - at);
      onlyCached.clear(at, end);
      unsynced.add(new Unsynced(at - at % size, at, Arrays.copyOfRange(content, at, end)));
      at = end;
    }
  }

  @Override
  public void flush() {
    beforeAccess.run();
    if (onFailedFlush != null && !unsynced.isEmpty()) {
      Runnable end = onFailedFlush;
      onFailedFlush = null;
      losePages();
      end.run();
    }
    if (syncs) {
      unsynced.forEach(
          it -> System.arraycopy(content, it.offset, durable, it.offset, it.data.length));
      unsynced.clear();
      onFlush.run();
    }
  }

  /**
   * Does what a failed flush does: the pages become clean, although some of them never reach the
   * disk.
   */
  void losePages() {
    Map<Integer, Boolean> lost = new HashMap<>();
    for (Unsynced write : unsynced) {
      if (lost.computeIfAbsent(write.sector, it -> random.chance(60))) {
        onlyCached.set(write.offset, write.end());
      } else {
        System.arraycopy(content, write.offset, durable, write.offset, write.data.length);
      }
    }
    unsynced.clear();
  }

  @Override
  public void trim(long offset, long length) {
    writeZeroes(offset, length, true);
  }

  @Override
  public void writeZeroes(long offset, long length, boolean mayTrim) {
    write(offset, ByteBuffer.allocate((int) length));
  }

  /** Every sector of zeros is a hole. */
  @Override
  public List<Extent> extents(long offset, long length) {
    boolean hole = isHole((int) offset);
    int end = (int) offset;
    while (end < offset + length && isHole(end) == hole) {
      int size = sectorBytes.applyAsInt(end);
      end += size - end % size;
    }
    return List.of(new Extent(Math.min(length, end - offset), hole));
  }

  private boolean isHole(int offset) {
    int size = sectorBytes.applyAsInt(offset);
    return FileStore.isZero(ByteBuffer.wrap(content, offset - offset % size, size));
  }

  @Override
  public void close() {}
}
