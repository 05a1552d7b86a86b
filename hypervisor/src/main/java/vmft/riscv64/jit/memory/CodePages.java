package vmft.riscv64.jit.memory;

import java.util.Arrays;
import java.util.BitSet;

/**
 * Where one context has mapped the pages that it has run: the {@link Hart#DELTA} of each, by its
 * {@code CodeCache.tableNumber}. A page with several addresses has the last one. The list follows a
 * jump cache, and each {@code PageLink} checks it.
 */
public final class CodePages {
  /** The most pages that can have generated code at a time. */
  public static final int MAX_PAGES = 32768;

  static final int BYTES = MAX_PAGES * Long.BYTES;

  /** Deltas are multiples of a page, including 0. */
  private static final byte UNKNOWN = -1;

  private final Hart hart;
  private final int jumpCache;
  private final BitSet known = new BitSet();

  /**
   * @param jumpCache its offset in the hart
   */
  CodePages(Hart hart, int jumpCache) {
    this.hart = hart;
    this.jumpCache = jumpCache;
    byte[] empty = new byte[BYTES];
    Arrays.fill(empty, UNKNOWN);
    hart.bytes.put(jumpCache + offsetOf(0), empty);
  }

  /** Returns the offset of a page's entry from the start of the jump cache. */
  public static int offsetOf(int table) {
    return Hart.JUMP_CACHE_BYTES + table * Long.BYTES;
  }

  public void add(int table, long delta) {
    known.set(table);
    hart.set(jumpCache + offsetOf(table), delta);
  }

  void clear() {
    for (int table = known.nextSetBit(0); table >= 0; table = known.nextSetBit(table + 1)) {
      hart.set(jumpCache + offsetOf(table), UNKNOWN);
    }
    known.clear();
  }
}
