package vmft.engine.jit;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import vmft.engine.LargeBuffer;
import vmft.engine.MemorySnapshot;

/**
 * Guest RAM by physical address. Callers have checked the address with {@link #contains}.
 *
 * <p>{@link #changing} comes before each change: a store by the host, by the interpreter or by a
 * page table walk, and the entry of a writable page into a TLB or a window.
 */
final class Ram {
  final long base;
  final long size;
  final long address;
  final LargeBuffer bytes;
  private final NativeMemory.Large memory;

  /** Changes since {@link #takeChangedPages}. */
  private BitSet changed = new BitSet();

  /** Earlier changes since RAM was full of zeros. */
  private final BitSet used = new BitSet();

  private int snapshotsTaken;

  /** Number of snapshots taken before the last change of each page; 0 for pages never changed. */
  private final int[] changedAfter;

  private final List<CopyOnWrite> snapshots = new ArrayList<>();

  /** Memory of old snapshots for new ones. Its pages have been given back to the host. */
  private final Deque<NativeMemory.Large> unused = new ArrayDeque<>();

  /** Huge pages of the file that exist. */
  private final BitSet allocated = new BitSet();

  private boolean watched;

  /**
   * @param forWindows whether it should lie in a file, so that a {@link Window} can map it
   */
  Ram(long base, long size, boolean forWindows) {
    this.base = base;
    this.size = size;
    memory = forWindows ? NativeMemory.Large.inFile(size) : NativeMemory.Large.huge(size);
    bytes = memory.bytes();
    address = memory.address();
    changedAfter = new int[(int) (size / MemorySnapshot.PAGE_BYTES)];
  }

  boolean isFile() {
    return memory.isFile();
  }

  int file() {
    return memory.file();
  }

  /** Whether somebody wants to know which pages change. */
  boolean isWatched() {
    return watched;
  }

  /** Lets the host use huge pages for this range, which it does not do by itself in a file. */
  void allocate(long physical, long length) {
    int last = (int) ((physical - base + length - 1) / NativeMemory.HUGE_PAGE);
    for (int i = (int) ((physical - base) / NativeMemory.HUGE_PAGE); i <= last && isFile(); i++) {
      if (!allocated.get(i)) {
        allocated.set(i);
        memory.allocate((long) i * NativeMemory.HUGE_PAGE);
      }
    }
  }

  boolean contains(long physical) {
    return Long.compareUnsigned(physical - base, size) < 0;
  }

  /**
   * Finds what generated code means by an offset in RAM. It computes with 32 bits, so offsets from
   * 2 GiB on are negative.
   */
  long physical(int offset) {
    return base + (offset & 0xffff_ffffL);
  }

  int half(long physical) {
    long at = physical - base;
    return bytes.part(at).getShort(LargeBuffer.index(at)) & 0xffff;
  }

  /** The value, zero-extended. */
  long read(long physical, int width) {
    ByteBuffer part = bytes.part(physical - base);
    int at = LargeBuffer.index(physical - base);
    return switch (width) {
      case 1 -> part.get(at) & 0xff;
      case 2 -> part.getShort(at) & 0xffff;
      case 4 -> part.getInt(at) & 0xffff_ffffL;
      default -> part.getLong(at);
    };
  }

  void write(long physical, int width, long value) {
    changing(physical, width);
    put(physical, width, value);
  }

  /** Writes to a page that a TLB has as writable. */
  void put(long physical, int width, long value) {
    ByteBuffer part = bytes.part(physical - base);
    int at = LargeBuffer.index(physical - base);
    switch (width) {
      case 1 -> part.put(at, (byte) value);
      case 2 -> part.putShort(at, (short) value);
      case 4 -> part.putInt(at, (int) value);
      default -> part.putLong(at, value);
    }
  }

  /**
   * The TLBs must hold no writable page.
   *
   * @param since see {@link vmft.engine.CpuEngine#snapshotMemory}
   */
  MemorySnapshot snapshot(int since) {
    BitSet pages = (BitSet) used.clone();
    pages.or(changed);
    for (int page = 0; page < changedAfter.length && since > 0; page++) {
      pages.set(page, changedAfter[page] >= since);
    }
    NativeMemory.Large copies = unused.isEmpty() ? NativeMemory.Large.data(size) : unused.pop();
    CopyOnWrite snapshot = new CopyOnWrite(bytes, copies, pages);
    snapshots.add(snapshot);
    snapshotsTaken++;
    watched = true;
    return snapshot;
  }

  void changing(long physical, long length) {
    if (length == 0) {
      return;
    }
    allocate(physical, length);
    int first = page(physical);
    int last = page(physical + length - 1);
    changed.set(first, last + 1);
    Arrays.fill(changedAfter, first, last + 1, snapshotsTaken);
    if (!snapshots.isEmpty()) {
      copy(first, last);
    }
  }

  private void copy(int first, int last) {
    for (CopyOnWrite snapshot : List.copyOf(snapshots)) {
      if (snapshot.isFree()) {
        snapshots.remove(snapshot);
        unused.push(snapshot.copies);
        continue;
      }
      for (int page = first; page <= last; page++) {
        snapshot.copy(page);
      }
    }
  }

  /** The TLBs must hold no writable page. */
  BitSet takeChangedPages() {
    watched = true;
    BitSet taken = changed;
    changed = new BitSet();
    used.or(taken);
    return taken;
  }

  /** Fills RAM with zeros, of which snapshots see nothing. The TLBs must be empty. */
  void clear() {
    used.or(changed);
    for (int next = used.nextSetBit(0); next >= 0 && snapshotsTaken > 0; ) {
      int end = used.nextClearBit(next);
      Arrays.fill(changedAfter, next, end, snapshotsTaken);
      copy(next, end - 1);
      next = used.nextSetBit(end);
    }
    used.clear();
    changed.clear();
    allocated.clear();
    memory.discard();
  }

  int page(long physical) {
    return (int) ((physical - base) / MemorySnapshot.PAGE_BYTES);
  }

  void discard() {
    snapshots.forEach(CopyOnWrite::close);
    memory.release();
  }
}
