package vmft.debug;

import java.util.ArrayList;
import java.util.List;
import vmft.amd64.PageEntry;
import vmft.engine.GuestMemory;

/** Lists what a page table maps, as QEMU's {@code info mem} does. */
final class PageTable {
  private static final int ENTRIES = 512;
  private static final int PAGE_BITS = 12;
  private static final long PAGE_NUMBER = 0xfff_ffff_ffffL;
  private static final int LEAF = 14; // readable, writable or executable
  private static final String ATTRIBUTES = "rwxugad";

  /** Tables may refer to themselves. So many map 32 GiB in small pages. */
  private static final int MAX_TABLES = 1 << 14;

  private static final int MAX_LINES = 20_000;

  private record Run(long virtual, long physical, long bytes, int attributes) {}

  private final GuestMemory memory;
  private final int levels;
  private final List<Run> runs = new ArrayList<>();
  private int tables;

  private PageTable(GuestMemory memory, int levels) {
    this.memory = memory;
    this.levels = levels;
  }

  static String list(long satp, GuestMemory memory) {
    if (satp >>> 60 == 0) {
      return "No translation or protection\n";
    }
    PageTable table = new PageTable(memory, (int) (satp >>> 60) - 5);
    table.walk((satp & PAGE_NUMBER) << PAGE_BITS, 0, table.levels - 1);
    StringBuilder text = new StringBuilder();
    text.append("vaddr            paddr            size             attr\n");
    text.append("---------------- ---------------- ---------------- -------\n");
    for (Run run : table.runs) {
      text.append("%016x %016x %016x ".formatted(run.virtual, run.physical, run.bytes));
      for (int i = 0; i < ATTRIBUTES.length(); i++) {
        text.append((run.attributes >>> i & 1) != 0 ? ATTRIBUTES.charAt(i) : '-');
      }
      text.append('\n');
    }
    return text.append(table.isFull() ? "The rest is left out.\n" : "").toString();
  }

  /** QEMU lists only virtual addresses there, and whether users may access them, read and write. */
  static String listAmd64(long cr3, GuestMemory memory) {
    PageTable table = new PageTable(memory, 4);
    table.walkAmd64(cr3, 0, PageEntry.ROOT_SHIFT, PageEntry.USER | PageEntry.WRITABLE);
    StringBuilder text = new StringBuilder();
    for (Run run : table.runs) {
      text.append(
          "%016x-%016x %016x %cr%c\n"
              .formatted(
                  run.virtual,
                  run.virtual + run.bytes,
                  run.bytes,
                  (run.attributes & PageEntry.USER) != 0 ? 'u' : '-',
                  (run.attributes & PageEntry.WRITABLE) != 0 ? 'w' : '-'));
    }
    return text.append(table.isFull() ? "The rest is left out.\n" : "").toString();
  }

  /**
   * @param rights that all entries on the way have given
   */
  private void walkAmd64(long above, long start, int shift, int rights) {
    tables++;
    long table = PageEntry.target(above);
    for (int i = 0; i < ENTRIES && memory.contains(table + 8L * i, 8) && !isFull(); i++) {
      long entry = memory.getLong(table + 8L * i);
      long virtual = (start | (long) i << shift) << 16 >> 16;
      if ((entry & PageEntry.PRESENT) != 0 && PageEntry.isLeaf(entry, shift)) {
        add(new Run(virtual, virtual, 1L << shift, rights & (int) entry));
      } else if ((entry & PageEntry.PRESENT) != 0) {
        walkAmd64(entry, virtual, shift - PageEntry.LEVEL_BITS, rights & (int) entry);
      }
    }
  }

  private boolean isFull() {
    return tables >= MAX_TABLES || runs.size() >= MAX_LINES;
  }

  private void walk(long table, long start, int level) {
    tables++;
    int shift = PAGE_BITS + 9 * level;
    int unused = Long.SIZE - PAGE_BITS - 9 * levels;
    for (int i = 0; i < ENTRIES && memory.contains(table + 8L * i, 8) && !isFull(); i++) {
      long entry = memory.getLong(table + 8L * i);
      long virtual = (start | (long) i << shift) << unused >> unused;
      long physical = (entry >>> 10 & PAGE_NUMBER) << PAGE_BITS;
      if ((entry & 1) != 0 && (entry & LEAF) != 0) {
        add(new Run(virtual, physical, 1L << shift, (int) entry >>> 1 & 0x7f));
      } else if ((entry & 1) != 0 && level > 0) {
        walk(physical, virtual, level - 1);
      }
    }
  }

  private void add(Run next) {
    Run last = runs.isEmpty() ? null : runs.getLast();
    if (last != null
        && last.attributes == next.attributes
        && last.virtual + last.bytes == next.virtual
        && last.physical + last.bytes == next.physical) {
      runs.set(
          runs.size() - 1,
          new Run(last.virtual, last.physical, last.bytes + next.bytes, last.attributes));
    } else {
      runs.add(next);
    }
  }
}
