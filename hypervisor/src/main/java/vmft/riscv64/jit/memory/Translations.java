package vmft.riscv64.jit.memory;

import java.nio.ByteBuffer;
import vmft.engine.LargeBuffer;
import vmft.engine.jit.memory.Ram;

/**
 * The entries of page tables that a hart has used, and remembers until a fence finds them changed.
 *
 * <p>The guest can see what is remembered here, because only a walk sets accessed bits and notices
 * a change. So the contents depend on the guest's instructions alone. Every other cache holds a
 * part of what is here, and the guest cannot see it.
 *
 * <p>Each address space has a tree with the shape of its page table. One more has the supervisor's
 * global pages. No address is in both.
 */
public final class Translations {
  /** The number of address spaces, which are numbered from 0. */
  static final int SPACES = Hart.TLB_COUNT / 4;

  /** Stands for the global pages where an address space is expected. */
  static final int GLOBAL = SPACES;

  /** The size of all addresses, as a logarithm. */
  static final int EVERYTHING = 64;

  private static final int ENTRIES = 512;
  private static final int MAX_TABLES = 4096;

  /** The number of tables up to which comparing them is faster than walking them again. */
  private static final int FEW_TABLES = 64;

  /** Instructions that earn the comparison of one more table, and how many can be saved up. */
  private static final long PRICE = 10_000;

  private static final long SAVINGS = 8 * MAX_TABLES * PRICE;

  /** Drops what other caches hold of a page, or of the addresses of a table. */
  interface Listener {
    void forgot(int space, long address, int shift);
  }

  private static final class Table {
    /** The entries as they were in RAM, or 0 for those that have not been used. */
    final long[] entries = new long[ENTRIES];

    /** The tables below the entries, or null as long as this table has only leaves. */
    Table[] next;

    Table next(int index) {
      return next == null ? null : next[index];
    }
  }

  private final Ram ram;
  private final Listener listener;
  private final Table[] roots = new Table[SPACES + 1];
  private final int[] tables = new int[SPACES + 1];
  private int allTables;

  /** Logarithm of the size that an entry of a root covers. */
  private int top;

  private long paidUntil;
  private int losses;

  Translations(Ram ram, Listener listener) {
    this.ram = ram;
    this.listener = listener;
  }

  /** Forgets everything, and expects page tables with so many levels. */
  void reset(int levels) {
    forgetAll();
    top = 3 + 9 * levels;
    paidUntil = -SAVINGS;
  }

  /** Changes whenever something is forgotten. */
  int losses() {
    return losses;
  }

  private static int index(long address, int shift) {
    return (int) (address >>> shift) & ENTRIES - 1;
  }

  /** The {@link Leaf} of an address in one tree, or 0. */
  long find(int space, long address) {
    Table table = roots[space];
    for (int shift = top; table != null; shift -= 9) {
      int index = index(address, shift);
      long entry = table.entries[index];
      if (Leaf.isLeaf(entry)) {
        return Leaf.of(entry, shift, space == GLOBAL);
      }
      table = table.next(index);
    }
    return 0;
  }

  /**
   * Remembers a walk.
   *
   * @param path the entries from the root to the leaf, whose page has {@code 1 << shift} bytes
   */
  void add(int space, long address, long[] path, int shift) {
    if (allTables + path.length > MAX_TABLES || isInOtherTree(space, address, shift)) {
      forgetAll();
    }
    if (roots[space] == null) {
      roots[space] = newTable(space);
    }
    Table table = roots[space];
    for (int level = 0, at = top; at >= shift; level++, at -= 9) {
      int index = index(address, at);
      long old = table.entries[index];
      if (old != 0 && old != path[level] && (old | Leaf.DIRTY) != path[level]) {
        forget(space, table, address, at);
      }
      table.entries[index] = path[level];
      if (at > shift && table.next(index) == null) {
        table.next = table.next == null ? new Table[ENTRIES] : table.next;
        table.next[index] = newTable(space);
      }
      table = table.next(index);
    }
  }

  private Table newTable(int space) {
    tables[space]++;
    allTables++;
    return new Table();
  }

  private boolean isInOtherTree(int space, long address, int shift) {
    if (space != GLOBAL) {
      return covers(GLOBAL, address, shift);
    }
    for (int other = 0; other < SPACES; other++) {
      if (covers(other, address, shift)) {
        return true;
      }
    }
    return false;
  }

  /** Whether a tree may have a part of this page. */
  private boolean covers(int space, long address, int shift) {
    Table table = roots[space];
    for (int at = top; table != null; at -= 9) {
      long entry = table.entries[index(address, at)];
      if (Leaf.isLeaf(entry) || at == shift) {
        return entry != 0;
      }
      table = table.next(index(address, at));
    }
    return false;
  }

  // Fences. What a walk would find again is kept, so the other caches keep it, too.

  /**
   * Forgets an address if an entry on the way to it has changed.
   *
   * @param root physical address of the page table, which is in RAM
   */
  void fence(int space, long root, long address) {
    Table table = roots[space];
    long original = root;
    for (int shift = top; table != null; shift -= 9) {
      int index = index(address, shift);
      long entry = table.entries[index];
      if (entry != 0 && entry != ram.read(original + 8L * index, 8)) {
        forget(space, table, address, shift);
      }
      table = table.next(index);
      original = Leaf.target(entry);
    }
  }

  /**
   * Forgets all entries that have changed, or the whole tree if the guest asks too often.
   *
   * @param count instructions retired
   */
  void fenceAll(int space, long root, long count) {
    if (tables[space] > FEW_TABLES) {
      long due = Math.max(paidUntil, count - SAVINGS) + tables[space] * PRICE;
      if (due > count) {
        forget(space);
        return;
      }
      paidUntil = due;
    }
    if (roots[space] != null) {
      compare(space, roots[space], root, 0, top);
    }
  }

  private void compare(int space, Table table, long original, long start, int shift) {
    ByteBuffer memory = ram.bytes.part(original - ram.base);
    int at = LargeBuffer.index(original - ram.base);
    for (int index = 0; index < ENTRIES; index++) {
      long entry = table.entries[index];
      if (entry == 0) {
        continue;
      }
      long address = start + ((long) index << shift);
      if (entry != memory.getLong(at + 8 * index)) {
        forget(space, table, address, shift);
      } else if (!Leaf.isLeaf(entry)) {
        compare(space, table.next[index], Leaf.target(entry), address, shift - 9);
      }
    }
  }

  private void forget(int space, Table table, long address, int shift) {
    int index = index(address, shift);
    table.entries[index] = 0;
    if (table.next(index) != null) {
      int dropped = size(table.next[index]);
      tables[space] -= dropped;
      allTables -= dropped;
      table.next[index] = null;
    }
    losses++;
    int unused = Long.SIZE - top - 9;
    listener.forgot(space, (address & -1L << shift) << unused >> unused, shift);
  }

  private static int size(Table table) {
    int size = 1;
    for (int index = 0; table.next != null && index < ENTRIES; index++) {
      size += table.next[index] == null ? 0 : size(table.next[index]);
    }
    return size;
  }

  void forget(int space) {
    if (roots[space] != null) {
      roots[space] = null;
      allTables -= tables[space];
      tables[space] = 0;
      losses++;
      listener.forgot(space, 0, EVERYTHING);
    }
  }

  void forgetAll() {
    for (int space = 0; space <= GLOBAL; space++) {
      forget(space);
    }
  }

  /** Returns the number of levels of the page table, or 0 without translation. */
  public static int pageTableLevels(long satp) {
    return switch ((int) (satp >>> 60)) {
      case 8 -> 3;
      case 9 -> 4;
      default -> 0;
    };
  }
}
