package vmft.amd64.jit.memory;

import vmft.amd64.Bits;
import vmft.amd64.PageEntry;
import vmft.engine.jit.memory.Ram;

/**
 * Translates addresses by the guest's page tables (Intel SDM 3A, "4-Level Paging"). Only a walk
 * that succeeds sets accessed and dirty bits in them.
 */
final class PageWalker {
  // These are the bits of a page fault's error code (Intel SDM 3A, "Page-Fault Exceptions").
  private static final int WAS_PRESENT = 1;
  private static final int BY_WRITE = 2;
  private static final int BY_USER = 4;
  private static final int BY_RESERVED_BIT = 8;
  private static final int BY_FETCH = 16;

  private static final long BEYOND_PHYSICAL = (1L << 52) - (1L << PageEntry.PHYSICAL_BITS);

  /** The result of a walk that has given up; see {@link #sparesCode}. */
  static final long TOUCHES_CODE = Long.MIN_VALUE;

  private final Ram ram;
  private final Contexts contexts;

  // These describe the last walk: the addresses of its entries, their number, and the bits that all
  // of them have, with NO_EXECUTE inverted.
  private final long[] path = new long[4];
  private int levels;
  private long rights;

  /**
   * Whether a walk gives up if one of its entries lies in a page with code. Its bits could change
   * the very instruction that needs the walk, so that has to be decoded first.
   */
  boolean sparesCode;

  PageWalker(Ram ram, Contexts contexts) {
    this.ram = ram;
    this.contexts = contexts;
  }

  /**
   * Translates an address, sets the accessed and dirty bits, and records the entries that it has
   * used.
   *
   * @param address must be canonical
   * @return the physical address, or the complement of a page fault's error code
   */
  long walk(Context context, long address, Access type) {
    contexts.tables.makeRoom();
    long physical = find(context, address, type);
    for (int level = 0; sparesCode && physical >= 0 && level < levels; level++) {
      physical = contexts.codePages.has(Contexts.page(path[level])) ? TOUCHES_CODE : physical;
    }
    if (physical >= 0) {
      for (int level = 0; level < levels; level++) {
        mark(path[level], marks(level, type));
      }
      contexts.tables.add(context, address, path, levels, type);
    }
    return physical;
  }

  /**
   * Translates an address for a window, without changing any entry. It returns -1 where a walk
   * would fault or set a bit. It also does for the kernel's accesses to a program's pages, which
   * are valid only until CR3 changes.
   */
  long peek(Context context, long address, Access type) {
    long physical = find(context, address, type);
    if (physical < 0 || !context.isUser() && (rights & PageEntry.USER) != 0) {
      return -1;
    }
    for (int level = 0; level < levels; level++) {
      if ((~ram.read(path[level], 1) & marks(level, type)) != 0) {
        return -1;
      }
    }
    contexts.tables.add(context, address, path, levels, type);
    return physical;
  }

  /** Whether the last walk has ended at a page of 2 MiB or 1 GiB. */
  boolean hasFoundLargePage() {
    return levels < path.length;
  }

  private int marks(int level, Access type) {
    return PageEntry.ACCESSED | (level == levels - 1 && type == Access.WRITE ? PageEntry.DIRTY : 0);
  }

  private long find(Context context, long address, Access type) {
    boolean tellsFetch = type == Access.FETCH && (contexts.rules & ~Bits.CR0_WP) != 0;
    int error =
        (type == Access.WRITE ? BY_WRITE : 0)
            | (context.isUser() ? BY_USER : 0)
            | (tellsFetch ? BY_FETCH : 0);
    long entry = context.rootAddress;
    rights = -1;
    int shift = PageEntry.ROOT_SHIFT + PageEntry.LEVEL_BITS;
    levels = 0;
    do {
      shift -= PageEntry.LEVEL_BITS;
      long at = PageEntry.target(entry) + (long) Long.BYTES * PageEntry.index(address, shift);
      entry = contexts.isRam(at) ? ram.read(at, Long.BYTES) : -1;
      if ((entry & PageEntry.PRESENT) == 0) {
        return ~error;
      }
      if ((entry & reservedBits(entry, shift)) != 0) {
        return ~(error | WAS_PRESENT | BY_RESERVED_BIT);
      }
      rights &= entry ^ PageEntry.NO_EXECUTE;
      path[levels++] = at;
    } while (!PageEntry.isLeaf(entry, shift));
    if (!allows(context.isUser(), type)) {
      return ~(error | WAS_PRESENT);
    }
    return PageEntry.physical(entry, shift, address);
  }

  private long reservedBits(long entry, int shift) {
    long reserved =
        BEYOND_PHYSICAL | ((contexts.rules & Bits.EFER_NXE) == 0 ? PageEntry.NO_EXECUTE : 0);
    if (shift == PageEntry.ROOT_SHIFT) {
      return reserved | PageEntry.LARGE;
    }
    boolean isLarge = shift > PageEntry.PAGE_SHIFT && (entry & PageEntry.LARGE) != 0;
    return isLarge ? reserved | (1L << shift) - 2 * Context.PAGE : reserved;
  }

  private boolean allows(boolean user, Access type) {
    boolean isUsers = (rights & PageEntry.USER) != 0;
    return (isUsers || !user)
        && switch (type) {
          case READ -> true;
          case WRITE ->
              (rights & PageEntry.WRITABLE) != 0 || !user && (contexts.rules & Bits.CR0_WP) == 0;
          case FETCH -> rights < 0 && (user || !isUsers || (contexts.rules & Bits.CR4_SMEP) == 0);
        };
  }

  /**
   * Sets accessed or dirty bits in an entry (Intel SDM 3A, "Accessed and Dirty Flags"). They change
   * no translation, but code may have been generated from that byte.
   */
  private void mark(long at, int bits) {
    long low = ram.read(at, 1);
    if ((low & bits) != bits) {
      contexts.codePages.changing(at, 1);
      ram.write(at, 1, low | bits);
    }
  }
}
