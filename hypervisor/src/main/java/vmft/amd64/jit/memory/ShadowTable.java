package vmft.amd64.jit.memory;

import java.util.BitSet;
import vmft.amd64.PageEntry;

/**
 * The record of one of the guest's page tables in one context. It lists the entries from which that
 * context has cached translations.
 */
final class ShadowTable {
  static final int ENTRIES = 1 << PageEntry.LEVEL_BITS;

  final Context context;

  /** The table one level above, or null for a root. */
  final ShadowTable parent;

  /** Any virtual address that the table maps. */
  final long address;

  /** The logarithm of the number of bytes that one entry covers. */
  final int shift;

  final BitSet used = new BitSet(ENTRIES);

  /** The leaves through which code has been fetched, or null if there are none. */
  BitSet executed;

  /** The table below each entry. The array is null in the last level. */
  final ShadowTable[] children;

  /** The number of stores to the table since a walk last ended in it. */
  int stores;

  /** The number of the page of RAM that holds the table. */
  int page;

  // These link the list of all shadows of that page.
  ShadowTable previous;
  ShadowTable next;

  ShadowTable(Context context, ShadowTable parent, long address, int shift) {
    this.context = context;
    this.parent = parent;
    this.address = address;
    this.shift = shift;
    children = shift == PageEntry.PAGE_SHIFT ? null : new ShadowTable[ENTRIES];
  }

  /** Returns an estimate of the bytes that this object takes in the heap. */
  int heapBytes() {
    return 256 + (children == null ? 0 : ENTRIES * Integer.BYTES);
  }

  /**
   * Returns the first virtual address that a leaf maps. It does not extend the sign of a root's
   * index, because the entries of a root are never leaves.
   */
  long start(int index) {
    return address & -1L << shift + PageEntry.LEVEL_BITS | (long) index << shift;
  }
}
