package vmft.riscv64;

import vmft.api.Hart;
import vmft.engine.CpuState;
import vmft.engine.GuestMemory;

/** Finds what a guest's virtual addresses mean, without setting accessed bits. */
public final class GuestAddresses {
  public static final int PAGE_BYTES = 4096;
  public static final int SATP = 0x180;

  private static final int MACHINE_MODE = 3;
  private static final int PAGE_BITS = 12;
  private static final long PAGE_NUMBER = 0xfff_ffff_ffffL;
  private static final int LEAF = 14; // readable, writable or executable

  private GuestAddresses() {}

  /** Physical address of a byte, or 0 if the page table has none within RAM. */
  public static long physical(long address, HartState hart, GuestMemory memory) {
    return physical(address, satp(hart), memory);
  }

  /**
   * Returns the physical address of a byte for a hart as the library shows it, or 0 if it has none
   * within RAM.
   */
  public static long physical(long address, Hart hart, GuestMemory memory) {
    return physical(
        address, hart.mode() == Hart.Mode.MACHINE ? 0 : hart.csr(SATP).orElse(0), memory);
  }

  /** What translates the addresses of a hart; 0 for nothing. */
  public static long satp(HartState hart) {
    return hart.privilege() == MACHINE_MODE ? 0 : hart.csrs().get(SATP);
  }

  /**
   * @param satp 0 for no translation
   */
  public static long physical(long address, long satp, GuestMemory memory) {
    long physical = mapped(address, satp, memory);
    return memory.contains(physical, 1) ? physical : 0;
  }

  /**
   * Returns the physical address of a byte, even outside RAM, or {@link CpuState#UNMAPPED} if the
   * page table has none.
   */
  public static long mapped(long address, long satp, GuestMemory memory) {
    int levels = satp >>> 60 == 0 ? 0 : (int) (satp >>> 60) - 5;
    long page = levels == 0 ? address >>> PAGE_BITS : satp & PAGE_NUMBER;
    for (int shift = PAGE_BITS + 9 * (levels - 1); shift >= PAGE_BITS; shift -= 9) {
      long entry = (page << PAGE_BITS) + (address >>> shift & 511) * 8;
      if (!memory.contains(entry, 8) || (memory.getLong(entry) & 1) == 0) {
        return CpuState.UNMAPPED;
      }
      page = memory.getLong(entry) >>> 10 & PAGE_NUMBER;
      if ((memory.getLong(entry) & LEAF) != 0) {
        page |= address >>> PAGE_BITS & (1L << shift - PAGE_BITS) - 1;
        break;
      }
    }
    return page << PAGE_BITS | address & PAGE_BYTES - 1;
  }
}
