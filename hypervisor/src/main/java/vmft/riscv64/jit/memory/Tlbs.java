package vmft.riscv64.jit.memory;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.BitSet;

/** The tables in which generated code looks for pages; see {@link Hart#TLBS}. They are numbered. */
public final class Tlbs {
  private static final int PAGE = 4096;

  /**
   * Makes the address of a page invalid in the page's own entry of the TLB: the result belongs into
   * another entry, so no address of the guest ever matches it.
   */
  private static final long INVALID = 1 << 21;

  /** Does the same to a page that {@link #protectAll} has found writable. */
  private static final long PROTECTED = 1 << 20;

  private static final byte[] EMPTY_TLB = emptyTlb();

  private final Hart hart;

  /** One bit for each TLB that has entries. */
  private long used;

  /** One bit for each TLB that has to be emptied before its next use. */
  private long stale = -1;

  /** One bit for each TLB in which a page has become writable since {@link #protectAll}. */
  private long unprotected;

  /** The pages that may be writable in each TLB, indexed by a hash of their host address. */
  private final BitSet[] writable = new BitSet[Hart.TLB_COUNT];

  Tlbs(Hart hart) {
    this.hart = hart;
    Arrays.setAll(writable, i -> new BitSet());
  }

  private static byte[] emptyTlb() {
    ByteBuffer tlb = ByteBuffer.allocate(Hart.TLB_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    for (int at = 0; at < Hart.TLB_BYTES; at += 32) {
      boolean second = at >= Hart.TLB_SECOND;
      long page = (long) (second ? (at - Hart.TLB_SECOND) / 32 ^ 2 : at / 32 ^ 512) * PAGE;
      tlb.putLong(at, page).putLong(at + 8, page);
    }
    return tlb.array();
  }

  private static int start(int number) {
    return Hart.TLBS + (number << Hart.TLB_SHIFT);
  }

  /** Returns its address. */
  long prepared(int tlb) {
    if ((stale >>> tlb & 1) != 0) {
      hart.bytes.put(start(tlb), EMPTY_TLB);
      writable[tlb].clear();
      stale &= ~(1L << tlb);
    }
    return hart.address + start(tlb);
  }

  /**
   * @param which one bit for each TLB
   */
  void flush(long which) {
    stale |= used & which;
    used &= ~which;
  }

  void flushPage(long which, long page) {
    for (long rest = used & which; rest != 0; rest &= rest - 1) {
      int tlb = start(Long.numberOfTrailingZeros(rest));
      forget(entry(tlb, page), page);
      forget(secondEntry(tlb, page), page);
    }
  }

  private static int entry(int tlb, long address) {
    return tlb + ((int) (address >>> 7) & Hart.TLB_MASK);
  }

  private static int secondEntry(int tlb, long address) {
    return tlb
        + Hart.TLB_SECOND
        + ((int) ((address >>> 10 ^ address) >>> 7) & Hart.TLB_SECOND_MASK);
  }

  private void forget(int entry, long page) {
    hart.set(entry, page ^ INVALID);
    hart.set(entry + 8, page ^ INVALID);
  }

  /**
   * Enters a page into the selected TLB.
   *
   * @param host host address of its first byte
   */
  public void enter(long address, long host, boolean readable, boolean isWritable) {
    int tlb = (int) (hart.get(Hart.TLB) - hart.address);
    int number = tlb - Hart.TLBS >> Hart.TLB_SHIFT;
    used |= 1L << number;
    long page = address & -PAGE;
    for (int entry : new int[] {entry(tlb, address), secondEntry(tlb, address)}) {
      hart.set(entry, readable ? page : page ^ INVALID);
      hart.set(entry + 8, isWritable ? page : page ^ INVALID);
      hart.set(entry + 16, host - page);
      hart.set(entry + 24, host);
    }
    if (isWritable) {
      unprotected |= 1L << number;
      writable[number].set(hostIndex(host));
    }
  }

  /** What generated code does: the host address if the selected TLB has the page, else 0. */
  public long find(long address, Access type) {
    int entry = entry((int) (hart.get(Hart.TLB) - hart.address), address);
    boolean hit = hart.get(entry + (type == Access.STORE ? 8 : 0)) == (address & -PAGE);
    return hit ? address + hart.get(entry + 16) : 0;
  }

  private static int hostIndex(long host) {
    return (int) (host >>> 12) & 0xffff;
  }

  /** Makes the next store to each page miss, so that {@link #unprotect} learns of it. */
  void protectAll() {
    long which = used & unprotected;
    unprotected = 0;
    for (long rest = which; rest != 0; rest &= rest - 1) {
      int tlb = start(Long.numberOfTrailingZeros(rest));
      for (int entry = tlb; entry < tlb + Hart.TLB_BYTES; entry += 32) {
        long page = hart.get(entry + 24) - hart.get(entry + 16);
        if (hart.get(entry + 8) == page) {
          hart.set(entry + 8, page ^ PROTECTED);
        }
      }
    }
  }

  /**
   * Lets stores to a page hit again if only {@link #protectAll} has stopped them. Needs no page
   * table walk, which the guest could see.
   *
   * @return host address of the page, or 0
   */
  public long unprotect(long address) {
    int tlb = (int) (hart.get(Hart.TLB) - hart.address);
    long page = address & -PAGE;
    long host = 0;
    for (int entry : new int[] {entry(tlb, address), secondEntry(tlb, address)}) {
      if (hart.get(entry + 8) == (page ^ PROTECTED)) {
        hart.set(entry + 8, page);
        host = hart.get(entry + 24);
        unprotected |= 1L << (tlb - Hart.TLBS >> Hart.TLB_SHIFT);
      }
    }
    return host;
  }

  /** Makes stores to the page at this host address miss from now on. */
  void protect(long host) {
    for (long rest = used; rest != 0; rest &= rest - 1) {
      int number = Long.numberOfTrailingZeros(rest);
      if (!writable[number].get(hostIndex(host))) {
        continue;
      }
      int tlb = start(number);
      for (int entry = tlb; entry < tlb + Hart.TLB_BYTES; entry += 32) {
        if (hart.get(entry + 24) == host) {
          long page = hart.get(entry + 24) - hart.get(entry + 16);
          hart.set(entry + 8, page ^ INVALID);
        }
      }
    }
  }
}
