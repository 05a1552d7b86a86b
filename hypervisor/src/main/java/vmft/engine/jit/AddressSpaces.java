package vmft.engine.jit;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.BitSet;

/**
 * What the hart caches about virtual addresses, by address space and privilege: a TLB for data, a
 * context for instruction addresses, and a stack of calls.
 *
 * <p>A context is a number that tags entries of the jump cache and links between pages. A new
 * number makes all of them invalid at once.
 *
 * <p>The supervisor has one TLB and one context for all address spaces, as long as it touches only
 * pages that are global.
 */
final class AddressSpaces {
  private static final int SLOTS = Hart.TLB_COUNT / 4;
  private static final int WITH_SUM = 2;
  private static final int PAGE = 4096;

  /**
   * Makes the address of a page invalid in the page's own entry of the TLB: the result belongs into
   * another entry, so no address of the guest ever matches it.
   */
  private static final long INVALID = 1 << 21;

  /** Does the same to a page that {@link #protectAll} has found writable. */
  private static final long PROTECTED = 1 << 20;

  private static final byte[] EMPTY_TLB = emptyTlb();

  /** Numbers the contexts of all harts, because they share generated code. */
  static final class Contexts {
    private int last;

    private int next() {
      return ++last;
    }

    /** Starts over, which requires that no context is in use. */
    void reset() {
      last = 0;
    }

    /** Whether contexts run out, so that all code should be dropped. */
    boolean exhausted() {
      return last > Integer.MAX_VALUE - 1000;
    }
  }

  private final Hart hart;
  private final Contexts numbers;

  /** One bit for each TLB that has entries. */
  private long used;

  /** The same for those that have to be emptied before their next use. */
  private long stale = -1;

  private final long[] asids = new long[SLOTS];
  private final long[] roots = new long[SLOTS];
  private final int[] contexts = new int[Hart.TLB_COUNT];
  private int slot;
  private long translationMode;
  private int supervisorContext;
  private boolean supervisorSeesLocalPages;

  /** By address space and privilege: hashed pages that the present context has run code from. */
  private final BitSet[] fetched = new BitSet[Hart.TLB_COUNT];

  /** All of them together. */
  private final BitSet fetchedAnywhere = new BitSet();

  /** By hashed address and size: whether a page larger than 4 KiB has been used there. */
  private final BitSet large = new BitSet();

  /** By TLB and hashed host address: pages that may be writable. */
  private final BitSet[] writable = new BitSet[Hart.TLB_COUNT];

  private final long[] calls = new long[4];
  private final int[] callsContext = new int[4];
  private int callsPrivilege;
  private long unknownReturn;

  AddressSpaces(Hart hart, Contexts contexts) {
    this.hart = hart;
    this.numbers = contexts;
    Arrays.fill(asids, -1);
    Arrays.setAll(fetched, i -> new BitSet());
    Arrays.setAll(writable, i -> new BitSet());
  }

  /** Forgets everything, so that nothing of the past affects the future. */
  void reset(long satp) {
    flushTlbs(used);
    Arrays.fill(asids, -1);
    large.clear();
    supervisorSeesLocalPages = false;
    slot = 0;
    translationMode = satp >>> 60;
    satpWritten(satp);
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

  private static int number(int slot, int mode) {
    return (mode == Csrs.SUPERVISOR || mode == Csrs.MACHINE ? 0 : slot) * 4 + mode;
  }

  private static int start(int number) {
    return Hart.TLBS + (number << Hart.TLB_SHIFT);
  }

  /** Selects what belongs to the present privilege, {@code mstatus} and {@code satp}. */
  void select() {
    int mode = Csrs.dataPrivilege(hart);
    if (mode == Csrs.SUPERVISOR) {
      long plain = prepared(number(slot, Csrs.SUPERVISOR));
      long withSum = prepared(number(slot, WITH_SUM));
      hart.set(Hart.SUPERVISOR_TLBS, plain);
      hart.set(Hart.SUPERVISOR_TLBS + 8, withSum);
      hart.set(Hart.TLB, (hart.get(Hart.MSTATUS) & Csrs.SUM) != 0 ? withSum : plain);
    } else {
      hart.set(Hart.TLB, prepared(number(slot, mode)));
    }
    hart.set(Hart.CONTEXT, context(hart.privilege()));
    selectCalls();
  }

  private long prepared(int tlb) {
    if ((stale >>> tlb & 1) != 0) {
      hart.bytes.put(start(tlb), EMPTY_TLB);
      writable[tlb].clear();
      stale &= ~(1L << tlb);
    }
    return hart.address + start(tlb);
  }

  private int context(int privilege) {
    int number = number(slot, privilege);
    int context = privilege == Csrs.SUPERVISOR ? supervisorContext : contexts[number];
    if (context != 0) {
      return context;
    }
    fetched[number].clear();
    context = numbers.next();
    if (privilege == Csrs.SUPERVISOR) {
      supervisorContext = context;
    } else {
      contexts[number] = context;
    }
    return context;
  }

  // Stacks of calls: generated code pairs the guest's calls with the host's

  private static int callsTop(int privilege) {
    return Hart.CALL_STACKS + (privilege + 1) * Hart.CALL_STACK_BYTES - 64;
  }

  private void selectCalls() {
    calls[callsPrivilege] = hart.get(Hart.CALLS);
    int privilege = hart.privilege();
    int context = (int) hart.get(Hart.CONTEXT);
    callsPrivilege = privilege;
    if (callsContext[privilege] != context) {
      callsContext[privilege] = context;
      int top = callsTop(privilege);
      calls[privilege] = hart.address + top;
      hart.set(top, unknownReturn);
      hart.set(top + 8, 1); // no return address is odd
    }
    hart.set(Hart.CALLS_TOP, hart.address + callsTop(privilege));
    hart.set(Hart.CALLS, calls[privilege]);
    trimCalls();
  }

  /**
   * Makes room for the calls until the next invocation, at most one per instruction. Called at
   * equal counts in every run, because a forgotten call may cost a page table walk that the guest
   * can see.
   */
  void trimCalls() {
    long top = hart.get(Hart.CALLS_TOP);
    if (top - hart.get(Hart.CALLS) > Hart.CALL_STACK_BYTES / 5 * 2) {
      hart.set(Hart.CALLS, top);
    }
  }

  /**
   * Forgets all code.
   *
   * @param unknownReturn the code that handles a return without a call
   */
  void forgetCode(long unknownReturn) {
    this.unknownReturn = unknownReturn;
    forgetContexts();
    Arrays.fill(callsContext, 0);
    hart.clear(Hart.JUMPS, Hart.JUMP_ENTRIES * 32);
    hart.clear(Hart.FETCHES, Hart.FETCH_ENTRIES * 32);
    select();
  }

  private void forgetContexts() {
    fetchedAnywhere.clear();
    Arrays.fill(contexts, 0);
    supervisorContext = 0;
  }

  // Flushes

  /**
   * @param which one bit for each TLB
   */
  private void flushTlbs(long which) {
    stale |= used & which;
    used &= ~which;
  }

  private void forgetSupervisor() {
    if (supervisorSeesLocalPages) {
      supervisorSeesLocalPages = false;
      supervisorContext = 0;
      flushTlbs(1L << number(0, Csrs.SUPERVISOR));
    }
  }

  private void flushSlot(int which) {
    flushTlbs(1L << number(which, Csrs.USER) | 1L << number(which, WITH_SUM));
    forgetSupervisor();
    Arrays.fill(contexts, which * 4, which * 4 + 4, 0);
  }

  void satpWritten(long satp) {
    long asid = satp >>> 44 & 0xffff;
    long root = satp & 0xf000_0fff_ffff_ffffL;
    // Another mode takes effect without a fence, and even global pages belong to one mode.
    supervisorSeesLocalPages |= satp >>> 60 != translationMode;
    translationMode = satp >>> 60;
    forgetSupervisor();
    slot = (int) asid & SLOTS - 1;
    if (asids[slot] != asid || roots[slot] != root) {
      flushSlot(slot);
      asids[slot] = asid;
      roots[slot] = root;
    }
    select();
  }

  void flushAll() {
    flushTlbs(used);
    forgetContexts();
    large.clear();
    supervisorSeesLocalPages = false;
    select();
  }

  void flushAsid(long asid) {
    int which = (int) asid & SLOTS - 1;
    if (asids[which] == (asid & 0xffff)) {
      flushSlot(which);
    }
    select();
  }

  /**
   * Forgets one page.
   *
   * @param asid -1 for all address spaces
   */
  void flushPage(long address, long asid) {
    if (large.get(largeIndex(address, 21))
        || large.get(largeIndex(address, 30))
        || large.get(largeIndex(address, 39))) {
      flushAll(); // the page has many entries
      return;
    }
    for (long rest = used; rest != 0; rest &= rest - 1) {
      int tlb = Long.numberOfTrailingZeros(rest);
      if (concerns(tlb / 4, asid)) {
        forget(entry(start(tlb), address), address & -PAGE);
        forget(secondEntry(start(tlb), address), address & -PAGE);
      }
    }
    if (fetchedAnywhere.get(fetchedIndex(address))) {
      forgetCodeOfPage(address, asid);
      select();
    } else {
      trimCalls();
    }
  }

  /** Slot 0 also holds the TLB that all address spaces share. */
  private boolean concerns(int which, long asid) {
    return asid == -1 || which == 0 || asids[which] == (asid & 0xffff);
  }

  private void forgetCodeOfPage(long address, long asid) {
    int page = fetchedIndex(address);
    if (fetched[number(0, Csrs.SUPERVISOR)].get(page)) {
      supervisorContext = 0;
    }
    for (int i = 0; i < SLOTS; i++) {
      if (concerns(i, asid) && fetched[number(i, Csrs.USER)].get(page)) {
        contexts[number(i, Csrs.USER)] = 0;
      }
    }
  }

  private static int fetchedIndex(long address) {
    return (int) (address >>> 12) & 4095 | (address < 0 ? 4096 : 0);
  }

  /**
   * Mixes in the upper bits. Otherwise a program's low addresses share entries with the kernel's
   * large pages, and each flush of one of its pages flushes everything.
   */
  private static int largeIndex(long address, int shift) {
    return (int) (((address >>> shift) + shift) * 0x9e37_79b9_7f4a_7c15L >>> 48);
  }

  // What the MMU reports

  /**
   * @param shift logarithm of the page's size
   */
  void usedPage(long address, int shift) {
    if (shift > 12) {
      large.set(largeIndex(address, shift));
    }
  }

  void fetchedFrom(long address) {
    int page = fetchedIndex(address);
    fetched[number(slot, hart.privilege())].set(page);
    fetchedAnywhere.set(page);
  }

  void supervisorSawLocalPage() {
    supervisorSeesLocalPages = true;
  }

  // Entries of the TLB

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
  void enter(long address, long host, boolean readable, boolean isWritable) {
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
      writable[number].set(hostIndex(host));
    }
  }

  /** What generated code does: the host address if the selected TLB has the page, else 0. */
  long find(long address, Access type) {
    int entry = entry((int) (hart.get(Hart.TLB) - hart.address), address);
    boolean hit = hart.get(entry + (type == Access.STORE ? 8 : 0)) == (address & -PAGE);
    return hit ? address + hart.get(entry + 16) : 0;
  }

  private static int hostIndex(long host) {
    return (int) (host >>> 12) & 0xffff;
  }

  /** Makes the next store to each page miss, so that {@link #unprotect} learns of it. */
  void protectAll() {
    for (long rest = used; rest != 0; rest &= rest - 1) {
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
  long unprotect(long address) {
    int tlb = (int) (hart.get(Hart.TLB) - hart.address);
    long page = address & -PAGE;
    long host = 0;
    for (int entry : new int[] {entry(tlb, address), secondEntry(tlb, address)}) {
      if (hart.get(entry + 8) == (page ^ PROTECTED)) {
        hart.set(entry + 8, page);
        host = hart.get(entry + 24);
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
