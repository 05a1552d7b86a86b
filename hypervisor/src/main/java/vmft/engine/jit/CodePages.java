package vmft.engine.jit;

import java.util.Arrays;
import java.util.BitSet;

/**
 * Where one context has mapped the pages that it has run: the {@link Hart#DELTA} of each, by its
 * {@link CodeCache#tableNumber}. A page with several addresses has the last one. The list follows a
 * jump cache, and each {@link PageLink} checks it.
 */
final class CodePages {
  static final int BYTES = CodeCache.MAX_TABLES * Long.BYTES;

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

  /** From the start of the jump cache. */
  static int offsetOf(int table) {
    return Hart.JUMP_CACHE_BYTES + table * Long.BYTES;
  }

  void add(int table, long delta) {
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
