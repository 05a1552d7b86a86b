package vmft.amd64.jit.memory;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import vmft.amd64.PageEntry;
import vmft.engine.jit.memory.Ram;

/** Remembers which entries of page tables the contexts rely on, and tells them when one changes. */
final class ShadowTables {
  /**
   * The most bytes of the heap that all shadows may take. That is enough to map 256 GiB in small
   * pages.
   */
  private static final int MAX_BYTES = 32 << 20;

  /**
   * The number of stores to a table, without a walk in between, above which it {@link
   * #isBeingEmptied}. Linux needs fewer for a page fault.
   */
  private static final int MAX_STORES = 4;

  private static final int UPPER_HALF = ShadowTable.ENTRIES / 2;

  private final Contexts contexts;
  private final Ram ram;

  /** The first shadow of each page of RAM. */
  private final ShadowTable[] byPage;

  private int bytes;

  ShadowTables(Contexts contexts, Ram ram, int pagesOfRam) {
    this.contexts = contexts;
    this.ram = ram;
    byPage = new ShadowTable[pagesOfRam];
  }

  boolean has(int page) {
    return byPage[page] != null;
  }

  /** Forgets the tables of some contexts if there are too many. */
  void makeRoom() {
    while (bytes > MAX_BYTES) {
      contexts.forgetOne();
    }
  }

  /**
   * Remembers a walk.
   *
   * @param path physical addresses of the entries, from the root to the leaf
   */
  void add(Context context, long address, long[] path, int levels, Access type) {
    if (context.root == null) {
      context.root = link(new ShadowTable(context, null, 0, PageEntry.ROOT_SHIFT), path[0]);
    }
    ShadowTable table = context.root;
    int index = PageEntry.index(address, table.shift);
    for (int level = 1; level < levels; level++) {
      use(table, index);
      if (table.children[index] == null) {
        int shift = table.shift - PageEntry.LEVEL_BITS;
        table.children[index] = link(new ShadowTable(context, table, address, shift), path[level]);
      }
      table = table.children[index];
      index = PageEntry.index(address, table.shift);
    }
    use(table, index);
    table.stores = 0;
    if (type == Access.FETCH) {
      table.executed = table.executed == null ? new BitSet(ShadowTable.ENTRIES) : table.executed;
      table.executed.set(index);
    }
  }

  /** Marks an entry as used, and guards it against stores of generated code. */
  private void use(ShadowTable table, int index) {
    if (!table.used.get(index)) {
      table.used.set(index);
      contexts.guarded.set((long) table.page * Context.PAGE + (long) index * Long.BYTES, true);
    }
  }

  private ShadowTable link(ShadowTable table, long physical) {
    table.page = Contexts.page(physical);
    table.previous = null;
    table.next = byPage[table.page];
    if (table.next == null) {
      contexts.protect(table.page);
      contexts.guarded.setPage(table.page, contexts.codePages.has(table.page));
    } else {
      table.next.previous = table;
    }
    byPage[table.page] = table;
    bytes += table.heapBytes();
    return table;
  }

  private void unlink(ShadowTable table) {
    if (table.previous == null) {
      byPage[table.page] = table.next;
    } else {
      table.previous.next = table.next;
    }
    if (table.next != null) {
      table.next.previous = table.previous;
    }
    bytes -= table.heapBytes();
  }

  /** Forgets what has been derived from some bytes of one page. */
  void changing(long physical, int length) {
    int first = ((int) physical & Context.PAGE - 1) / Long.BYTES;
    int last = ((int) (physical + length - 1) & Context.PAGE - 1) / Long.BYTES;
    List<ShadowTable> shadows = new ArrayList<>();
    for (ShadowTable each = byPage[Contexts.page(physical)]; each != null; each = each.next) {
      each.stores++;
      if (first != last || each.used.get(first) || isBeingEmptied(each)) {
        shadows.add(each);
      }
    }
    // A table may be its own descendant. Then forgetting one shadow empties and removes another.
    for (ShadowTable table : shadows) {
      if (!table.used.isEmpty()) {
        boolean all = isBeingEmptied(table);
        forgetEntries(table, all ? 0 : first, all ? ShadowTable.ENTRIES : last);
        removeIfUnused(table);
      }
    }
  }

  /**
   * Whether a short process seems to end or fork. Forgetting its table is cheaper than seeing each
   * store. The kernel's context has to forget it, too, or the page stays guarded.
   */
  private static boolean isBeingEmptied(ShadowTable table) {
    return table.stores > MAX_STORES
        && table.children == null
        && (table.context.isUser() ? !table.context.hasWindows() : table.address >= 0);
  }

  /**
   * Removes a shadow without used entries, and then its parents. The guest may use the page for
   * data next, and stores to it would be slow while it has a shadow.
   */
  private void removeIfUnused(ShadowTable table) {
    if (!table.used.isEmpty()) {
      return;
    }
    unlink(table);
    if (table.parent == null) {
      table.context.root = null;
      contexts.windows.release(table.context);
    } else {
      int index = PageEntry.index(table.address, table.parent.shift);
      table.parent.children[index] = null;
      table.parent.used.clear(index);
      removeIfUnused(table.parent);
    }
  }

  private void forgetEntries(ShadowTable table, int first, int last) {
    for (int i = table.used.nextSetBit(first); i >= 0 && i <= last; i = table.used.nextSetBit(i)) {
      table.used.clear(i);
      ShadowTable child = table.children == null ? null : table.children[i];
      if (child != null) {
        forgetEntries(child, 0, ShadowTable.ENTRIES);
        unlink(child);
        table.children[i] = null;
        continue;
      }
      table.context.forgetData(table.start(i), table.shift);
      if (table.executed != null && table.executed.get(i)) {
        table.executed.clear(i);
        table.context.forgetCode(table.start(i), table.shift);
        contexts.outdateCode();
      }
    }
  }

  void forget(Context context) {
    ShadowTable root = context.root;
    if (root != null) {
      forgetEntries(root, 0, ShadowTable.ENTRIES);
      removeIfUnused(root);
    }
  }

  /**
   * Gives a context another page table. It keeps what lies below equal entries of the upper half,
   * where a kernel is the same in all address spaces.
   *
   * @param rootAddress in RAM
   */
  void changeRoot(Context context, long rootAddress) {
    ShadowTable root = context.root;
    if (root == null) {
      return;
    }
    for (int i = root.used.nextSetBit(0); i >= 0; i = root.used.nextSetBit(i + 1)) {
      long at = (long) i * Long.BYTES;
      if (i < UPPER_HALF
          || ram.read(context.rootAddress + at, Long.BYTES)
              != ram.read(rootAddress + at, Long.BYTES)) {
        forgetEntries(root, i, i);
      }
    }
    unlink(root);
    link(root, rootAddress);
    for (int i = root.used.nextSetBit(0); i >= 0; i = root.used.nextSetBit(i + 1)) {
      contexts.guarded.set(rootAddress + (long) i * Long.BYTES, true);
    }
    removeIfUnused(root);
  }
}
