package vmft.machine;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import vmft.engine.GuestMemory;
import vmft.engine.MemorySnapshot;

/** Copies the pages of RAM that have changed between two checkpoints. */
@SuppressWarnings("ReferenceEquality") // identity is meant
final class CheckpointMemory {
  private static final int PAGE_BYTES = MemorySnapshot.PAGE_BYTES;

  /** What most pages of a machine contain. */
  private static final byte[] ZERO = new byte[PAGE_BYTES];

  private final GuestMemory memory;
  private final BitSet changed = new BitSet();

  /** RAM without the changes; null if it was full of zeros. */
  private byte[][] pages;

  CheckpointMemory(GuestMemory memory) {
    this.memory = memory;
  }

  void changed(BitSet numbers) {
    changed.or(numbers);
  }

  long changedBytes() {
    return (long) changed.cardinality() * PAGE_BYTES;
  }

  /** Memory is full of zeros again. */
  void clear() {
    changed.clear();
    for (int i = 0; pages != null && i < pages.length; i++) {
      changed.set(i, pages[i] != ZERO);
    }
  }

  /** Returns RAM as it is now. */
  byte[][] save() {
    byte[][] saved = pages().clone();
    for (int i = changed.nextSetBit(0); i >= 0; i = changed.nextSetBit(i + 1)) {
      saved[i] = copy(memory.page(i), saved[i]);
    }
    pages = saved;
    return saved;
  }

  /** Numbers of the pages that may have changed since the last call. */
  BitSet takeChanged() {
    BitSet taken = (BitSet) changed.clone();
    changed.clear();
    return taken;
  }

  private byte[][] pages() {
    if (pages == null) {
      pages = new byte[(int) (memory.size() / PAGE_BYTES)][];
      Arrays.fill(pages, ZERO);
    }
    return pages;
  }

  private static byte[] copy(ByteBuffer page, byte[] before) {
    if (page.equals(ByteBuffer.wrap(before))) {
      return before;
    }
    if (page.equals(ByteBuffer.wrap(ZERO))) {
      return ZERO;
    }
    byte[] copy = new byte[PAGE_BYTES];
    page.get(copy);
    return copy;
  }

  /** Writes only what differs, because generated code of other pages stays valid. */
  void restore(byte[][] saved) {
    byte[][] present = pages();
    for (int i = 0; i < saved.length; i++) {
      if ((changed.get(i) || present[i] != saved[i])
          && !memory.page(i).equals(ByteBuffer.wrap(saved[i]))) {
        memory.write(memory.base() + (long) i * PAGE_BYTES, saved[i], 0, PAGE_BYTES);
      }
    }
    pages = saved;
  }
}
