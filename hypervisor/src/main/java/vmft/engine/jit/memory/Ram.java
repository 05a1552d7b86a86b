package vmft.engine.jit.memory;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import vmft.engine.LargeBuffer;
import vmft.engine.MemorySnapshot;
import vmft.engine.jit.platform.NativeMemory;

/**
 * Guest RAM by physical address. Callers have checked the address with {@link #contains}.
 *
 * <p>{@link #changing} comes before each change: a store by the host, by the interpreter or by a
 * page table walk, and the entry of a writable page into a TLB or a window.
 */
public final class Ram {
  static final int PAGES_OF_HUGE = NativeMemory.HUGE_PAGE / MemorySnapshot.PAGE_BYTES;

  public final long base;
  public final long size;
  public final long address;
  public final LargeBuffer bytes;
  private final NativeMemory.Large memory;

  /** Changes since {@link #takeChangedPages}. */
  private BitSet changed = new BitSet();

  /** Earlier changes since RAM was full of zeros. */
  private final BitSet used = new BitSet();

  /** The huge pages that may hold more than zeros. */
  private final BitSet filled = new BitSet();

  private int snapshotsTaken;

  /** Number of snapshots taken before the last change of each page; 0 for pages never changed. */
  private final int[] changedAfter;

  /** The largest of these in each huge page. */
  private final int[] hugeChangedAfter;

  private final List<CopyOnWrite> snapshots = new ArrayList<>();

  private Original original;

  /** Memory of old snapshots for new ones. Most of its pages have been given back to the host. */
  private final Deque<NativeMemory.Large> unused = new ArrayDeque<>();

  /** Whether each huge page of the file exists. An element is also that page's lock. */
  private final AtomicBoolean[] allocated;

  private boolean watched;

  /**
   * @param forWindows whether it should lie in a file, so that a {@link Window} can map it
   */
  public Ram(long base, long size, boolean forWindows) {
    this.base = base;
    this.size = size;
    memory = forWindows ? NativeMemory.Large.inFile(size) : NativeMemory.Large.huge(size);
    if (forWindows && !memory.isFile()) {
      WindowRules.lackHugePages();
    }
    bytes = memory.bytes();
    address = memory.address();
    original = new Original(bytes);
    changedAfter = new int[(int) (size / MemorySnapshot.PAGE_BYTES)];
    allocated = new AtomicBoolean[(int) ((size - 1) / NativeMemory.HUGE_PAGE) + 1];
    hugeChangedAfter = new int[allocated.length];
    Arrays.setAll(allocated, i -> new AtomicBoolean());
  }

  public boolean isFile() {
    return memory.isFile();
  }

  int file() {
    return memory.file();
  }

  /** Whether somebody wants to know which pages change. */
  public boolean isWatched() {
    return watched;
  }

  /**
   * Lets the host use huge pages for this range, which it does not do by itself in a file. For any
   * thread.
   */
  public void allocate(long physical, long length) {
    int last = (int) ((physical - base + length - 1) / NativeMemory.HUGE_PAGE);
    for (int i = (int) ((physical - base) / NativeMemory.HUGE_PAGE); i <= last && isFile(); i++) {
      if (!allocated[i].get()) {
        allocateHugePage(i);
      }
    }
  }

  /** Linux gives up if another thread touches the page meanwhile. */
  private void allocateHugePage(int number) {
    AtomicBoolean exists = allocated[number];
    synchronized (exists) {
      if (!exists.get()) {
        memory.allocate((long) number * NativeMemory.HUGE_PAGE);
        exists.set(true);
      }
    }
  }

  public boolean contains(long physical) {
    return Long.compareUnsigned(physical - base, size) < 0;
  }

  /**
   * Finds what generated code means by an offset in RAM. It computes with 32 bits, so offsets from
   * 2 GiB on are negative.
   */
  public long physical(int offset) {
    return base + (offset & 0xffff_ffffL);
  }

  public int half(long physical) {
    long at = physical - base;
    return bytes.part(at).getShort(LargeBuffer.index(at)) & 0xffff;
  }

  /** The value, zero-extended. */
  public long read(long physical, int width) {
    ByteBuffer part = bytes.part(physical - base);
    int at = LargeBuffer.index(physical - base);
    return switch (width) {
      case 1 -> part.get(at) & 0xff;
      case 2 -> part.getShort(at) & 0xffff;
      case 4 -> part.getInt(at) & 0xffff_ffffL;
      default -> part.getLong(at);
    };
  }

  public void write(long physical, int width, long value) {
    changing(physical, width);
    put(physical, width, value);
  }

  /** Writes to a page that a TLB has as writable. */
  public void put(long physical, int width, long value) {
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
  public MemorySnapshot snapshot(int since) {
    BitSet pages = since == 0 ? (BitSet) used.clone() : changedSince(since);
    if (since == 0) {
      pages.or(changed);
    }
    NativeMemory.Large copies = unused.isEmpty() ? NativeMemory.Large.data(size) : unused.pop();
    CopyOnWrite snapshot = new CopyOnWrite(bytes, original, copies, pages, (BitSet) filled.clone());
    snapshots.add(snapshot);
    snapshotsTaken++;
    watched = true;
    return snapshot;
  }

  /** The guest waits for this, so it looks only at the huge pages that have changed. */
  private BitSet changedSince(int snapshot) {
    BitSet pages = new BitSet(changedAfter.length);
    for (int huge = 0; huge < hugeChangedAfter.length; huge++) {
      int end =
          hugeChangedAfter[huge] < snapshot
              ? 0
              : Math.min((huge + 1) * PAGES_OF_HUGE, changedAfter.length);
      for (int page = huge * PAGES_OF_HUGE; page < end; page++) {
        if (changedAfter[page] >= snapshot) {
          pages.set(page);
        }
      }
    }
    return pages;
  }

  private void markChanged(int first, int last) {
    Arrays.fill(changedAfter, first, last + 1, snapshotsTaken);
    Arrays.fill(hugeChangedAfter, first / PAGES_OF_HUGE, last / PAGES_OF_HUGE + 1, snapshotsTaken);
  }

  public void changing(long physical, long length) {
    if (length == 0) {
      return;
    }
    allocate(physical, length);
    int first = page(physical);
    int last = page(physical + length - 1);
    changed.set(first, last + 1);
    filled.set(first / PAGES_OF_HUGE, last / PAGES_OF_HUGE + 1);
    markChanged(first, last);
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
      for (int page = first; page <= last && snapshot.original.equals(original); page++) {
        snapshot.copy(page);
      }
    }
  }

  /** The TLBs must hold no writable page. */
  public BitSet takeChangedPages() {
    watched = true;
    BitSet taken = changed;
    changed = new BitSet();
    used.or(taken);
    return taken;
  }

  /** Fills RAM with zeros, of which snapshots see nothing. The TLBs must be empty. */
  public void clear() {
    if (original.take(memory)) {
      original = new Original(bytes);
    }
    used.or(changed);
    for (int next = used.nextSetBit(0); next >= 0 && snapshotsTaken > 0; ) {
      int end = used.nextClearBit(next);
      markChanged(next, end - 1);
      copy(next, end - 1);
      next = used.nextSetBit(end);
    }
    used.clear();
    changed.clear();
    filled.clear();
    memory.discard();
    Arrays.stream(allocated).forEach(it -> it.set(false));
  }

  /** Fills one huge page with zeros, and frees it. The TLBs must hold no writable page. */
  public void release(long physical) {
    changing(physical, NativeMemory.HUGE_PAGE);
    memory.discard(physical - base, NativeMemory.HUGE_PAGE);
    filled.clear(page(physical) / PAGES_OF_HUGE);
    allocated[page(physical) / PAGES_OF_HUGE].set(false);
  }

  public boolean isBlank(long physical) {
    return !filled.get(page(physical) / PAGES_OF_HUGE);
  }

  int page(long physical) {
    return (int) ((physical - base) / MemorySnapshot.PAGE_BYTES);
  }

  /** Waits for other threads that are reading a snapshot or allocating a page. */
  public void free() {
    for (CopyOnWrite snapshot : snapshots) {
      snapshot.close();
      unused.push(snapshot.copies);
    }
    for (AtomicBoolean exists : allocated) {
      synchronized (exists) {
        exists.set(true);
      }
    }
    unused.forEach(NativeMemory.Large::free);
    memory.free();
  }
}
