package vmft.engine.jit;

import java.util.BitSet;

/**
 * Decides when to drop all code for the sake of its layout. Code lies in the order of its first
 * run. So what a service runs for each request lies scattered among the code of its start, and
 * follows the branches of that start. Translated again, it lies dense and in order.
 */
final class Relayout {
  /** Slices that are judged together: 134 million instructions. */
  static final int PERIOD = 2048;

  /**
   * The number of pages in which a period's slices must end for the layout to matter. The host's
   * caches hold fewer pages wherever they lie.
   */
  private static final int MANY_PAGES = 256;

  /** The bytes of new code in a period above which the guest has not settled on its work. */
  private static final int LITTLE_CODE = 100 << 10;

  /** The amount of code from which on a new layout pays. Less code has too little that is cold. */
  private static final int MUCH_CODE = 8 << 20;

  /** Translating again takes about one period, so in the long run it costs a thousandth at most. */
  private static final int MAX_PATIENCE = 1024;

  private final BitSet pages = new BitSet();
  private int slices;
  private int bytesBefore;

  /** Settled periods in a row, and how many the next time takes. */
  private int settled;

  private int patience = 2;

  /** The code that the guest needed after the last time; -1 until it has settled again. */
  private int neededBytes;

  /**
   * Notes the end of a slice. Returns whether all code should be dropped now.
   *
   * @param position of the code that was running
   * @param bytes of all code
   */
  boolean isDue(int position, int bytes) {
    pages.set(position >> 12);
    if (++slices < PERIOD) {
      return false;
    }
    boolean steady = Math.abs(bytes - bytesBefore) <= LITTLE_CODE;
    settled = steady && pages.cardinality() >= MANY_PAGES ? settled + 1 : 0;
    neededBytes = steady && neededBytes < 0 ? bytes : neededBytes;
    pages.clear();
    slices = 0;
    bytesBefore = bytes;
    if (settled < patience || bytes < Math.max(MUCH_CODE, 2 * neededBytes)) {
      return false;
    }
    settled = 0;
    patience = Math.min(8 * patience, MAX_PATIENCE);
    neededBytes = -1;
    return true;
  }
}
