package vmft.amd64.jit.memory;

import java.util.BitSet;
import vmft.amd64.PageEntry;

/** One table of the guest's page tables, and the entries of it from which a context has cached. */
final class ShadowTable {
  static final int ENTRIES = 1 << PageEntry.LEVEL_BITS;

  final Context context;

  /** Null for a root. */
  final ShadowTable parent;

  /** An address that the table maps. */
  final long address;

  /** Logarithm of the bytes that an entry covers. */
  final int shift;

  final BitSet used = new BitSet(ENTRIES);

  /** The leaves through which code has been fetched; null for none. */
  BitSet executed;

  /** By entry; null in the last level. */
  final ShadowTable[] children;

  /** Stores to the table since a walk has ended in it. */
  int stores;

  /** Number of the page of RAM. */
  int page;

  // The other shadows of that page
  ShadowTable previous;
  ShadowTable next;

  ShadowTable(Context context, ShadowTable parent, long address, int shift) {
    this.context = context;
    this.parent = parent;
    this.address = address;
    this.shift = shift;
    children = shift == PageEntry.PAGE_SHIFT ? null : new ShadowTable[ENTRIES];
  }

  /** An estimate of its size. */
  int heapBytes() {
    return 256 + (children == null ? 0 : ENTRIES * Integer.BYTES);
  }

  /** The first address that an entry maps. Entries of a root are never leaves. */
  long start(int index) {
    return address & -1L << shift + PageEntry.LEVEL_BITS | (long) index << shift;
  }
}
