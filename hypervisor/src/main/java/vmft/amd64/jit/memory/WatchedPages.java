package vmft.amd64.jit.memory;

import vmft.amd64.PageEntry;
import vmft.amd64.Reg;

/**
 * The virtual pages in which the running hart's debug registers watch data. TLBs and windows must
 * lack them, so that the interpreter sees each access that may hit a watchpoint.
 */
final class WatchedPages {
  private static final int REGISTERS = 4;

  /**
   * The condition in DR7 of a watchpoint that ignores loads (Intel SDM 3B, "Debug Control
   * Register").
   */
  private static final int ON_WRITE = 1;

  private final long[] pages = new long[REGISTERS];
  private final boolean[] ignoresLoads = new boolean[REGISTERS];
  private int number;

  void read(Cpu cpu) {
    long control = cpu.get(Reg.DR7);
    number = 0;
    for (int i = 0; i < REGISTERS && (control & 0xff) != 0; i++) {
      if ((control >> 2 * i & 3) != 0) {
        pages[number] = cpu.get(Reg.DR0.plus(i)) & -Context.PAGE;
        ignoresLoads[number++] = (control >> 16 + 4 * i & 3) == ON_WRITE;
      }
    }
  }

  /** Whether an access to the page of an address is watched. */
  boolean has(long address, Access type) {
    for (int i = 0; i < number; i++) {
      if (pages[i] == (address & -Context.PAGE) && (type == Access.WRITE || !ignoresLoads[i])) {
        return true;
      }
    }
    return false;
  }

  /**
   * Removes the watched pages from the TLBs and windows of a context, which may be null.
   *
   * @param context may be null
   */
  void removeFrom(Context context) {
    for (int i = 0; i < number && context != null; i++) {
      context.forgetData(pages[i], PageEntry.PAGE_SHIFT);
    }
  }
}
