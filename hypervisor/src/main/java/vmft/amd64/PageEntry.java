package vmft.amd64;

/** Entries of page tables with four levels, and the addresses that they map. */
public final class PageEntry {
  public static final int PRESENT = 1;
  public static final int WRITABLE = 2;
  public static final int USER = 4;
  public static final int ACCESSED = 1 << 5;
  public static final int DIRTY = 1 << 6;
  public static final int LARGE = 1 << 7;
  public static final long NO_EXECUTE = Long.MIN_VALUE;

  public static final int PHYSICAL_BITS = 40;

  /** The logarithm of the bytes that an entry of the root table covers. */
  public static final int ROOT_SHIFT = 39;

  public static final int PAGE_SHIFT = 12;
  public static final int LEVEL_BITS = 9;

  private PageEntry() {}

  /** Physical address of the table or page that an entry, or CR3, names. */
  public static long target(long entry) {
    return entry & (1L << PHYSICAL_BITS) - (1 << PAGE_SHIFT);
  }

  public static int index(long address, int shift) {
    return (int) (address >>> shift) & (1 << LEVEL_BITS) - 1;
  }

  public static boolean isLeaf(long entry, int shift) {
    return shift == PAGE_SHIFT || (entry & LARGE) != 0;
  }

  /** Returns the physical address to which a leaf maps a virtual one. */
  public static long physical(long leaf, int shift, long address) {
    return target(leaf) & -1L << shift | address & (1L << shift) - 1;
  }

  public static boolean isCanonical(long address) {
    return address << 16 >> 16 == address;
  }
}
