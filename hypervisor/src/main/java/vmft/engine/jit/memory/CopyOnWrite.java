package vmft.engine.jit.memory;

import java.util.Arrays;
import java.util.BitSet;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicReferenceArray;
import vmft.engine.LargeBuffer;
import vmft.engine.MemorySnapshot;
import vmft.engine.jit.platform.NativeMemory;

/**
 * A snapshot that costs nothing at first. Before a page changes, {@link Ram} has it copied, unless
 * the reader was faster.
 *
 * <p>Until it is closed, neither thread waits for the other: both copy the page first, and the
 * first to mark it decides which copy counts.
 */
final class CopyOnWrite implements MemorySnapshot {
  // What has happened to a page since the snapshot
  private static final int UNCHANGED = 0;
  private static final int READ = -1; // any other: it is that copy, counted from 1

  /** Stays allocated for the next snapshot. The guest would wait for each page again. */
  private static final int KEPT_BYTES = 4 << 20;

  private final LargeBuffer ram;
  final Original original;
  final NativeMemory.Large copies;
  private final BitSet changed;
  private final BitSet filled;

  /** The states of the pages, in one array for each huge page; null until one is needed. */
  private final AtomicReferenceArray<AtomicIntegerArray> states;

  private int copied;
  private boolean closed;
  private volatile boolean free;

  /**
   * @param copies as large as RAM; the host allocates the pages that are used
   * @param changed see {@link #nextChanged}
   * @param filled the huge pages that may hold more than zeros. Reading others would allocate them
   */
  CopyOnWrite(
      LargeBuffer ram,
      Original original,
      NativeMemory.Large copies,
      BitSet changed,
      BitSet filled) {
    this.filled = filled;
    this.ram = ram;
    this.copies = copies;
    this.changed = changed;
    this.original = original;
    states = new AtomicReferenceArray<>(pages() / Ram.PAGES_OF_HUGE + 1);
    original.addReader();
  }

  private AtomicIntegerArray statesAround(int page) {
    int huge = page / Ram.PAGES_OF_HUGE;
    if (states.get(huge) == null) {
      states.compareAndSet(huge, null, new AtomicIntegerArray(Ram.PAGES_OF_HUGE));
    }
    return states.get(huge);
  }

  /** The page is about to change. Only the engine's thread calls this. */
  void copy(int page) {
    if (isInRam(page)) {
      long at = (long) page * PAGE_BYTES;
      long to = (long) copied++ * PAGE_BYTES;
      copies
          .bytes()
          .part(to)
          .put(LargeBuffer.index(to), ram.part(at), LargeBuffer.index(at), PAGE_BYTES);
      statesAround(page).compareAndSet(page % Ram.PAGES_OF_HUGE, UNCHANGED, copied);
    }
  }

  private boolean isInRam(int page) {
    return filled.get(page / Ram.PAGES_OF_HUGE)
        && statesAround(page).get(page % Ram.PAGES_OF_HUGE) == UNCHANGED;
  }

  @Override
  public int pages() {
    return (int) (ram.size() / PAGE_BYTES);
  }

  @Override
  public int nextChanged(int page) {
    int next = changed.nextSetBit(page);
    return next < 0 ? pages() : next;
  }

  @Override
  public synchronized void read(int page, byte[] into, int at) {
    if (closed) { // so RAM may have been unmapped
      throw new IllegalStateException("memory snapshot: the machine ended before it was read");
    }
    long from = (long) page * PAGE_BYTES;
    if (isInRam(page)) {
      original.get(from, into, at, PAGE_BYTES);
    } else {
      Arrays.fill(into, at, at + PAGE_BYTES, (byte) 0);
    }
    int state = statesAround(page).compareAndExchange(page % Ram.PAGES_OF_HUGE, UNCHANGED, READ);
    if (state == READ) {
      throw new IllegalStateException("memory snapshot: page " + page + " has been read before");
    }
    if (state != UNCHANGED) {
      copies.bytes().get((state - 1L) * PAGE_BYTES, into, at, PAGE_BYTES);
    }
  }

  /** Whether {@link #copies} can serve another snapshot. */
  boolean isFree() {
    return free;
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      copies.discardFrom(KEPT_BYTES);
      original.removeReader();
      free = true;
    }
  }
}
