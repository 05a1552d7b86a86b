package vmft.riscv64.jit.memory;

import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import vmft.engine.jit.memory.FaultExits;
import vmft.engine.jit.platform.NativeMemory;

/**
 * The hart's registers and caches in native memory, where generated code reaches them through rbp.
 * Constants are offsets from the start of that memory.
 */
public final class Hart {
  /**
   * rbp points here, so that short displacements reach x5 to x31 and the five fields after them.
   */
  public static final int RBP = 424;

  /** Register numbers 32 to 63 are f0 to f31. */
  public static final int F = 32;

  public static final int PC = 1024;

  /** Instructions until the run has to stop. Counts down, in r15 while generated code runs. */
  public static final int LEFT = 1032;

  /** The count at which {@link #LEFT} is 0. */
  public static final int END = 1104;

  /** Address of the {@link vmft.engine.LoggedAnswers}. */
  public static final int ANSWERS = 1128;

  public static final int PRIVILEGE = 1040;
  public static final int MSTATUS = 1048;
  public static final int RESERVATION = 1056;
  public static final int RESERVED_VALUE = 1064;

  /** {@code sstatus.SIE} if setting that bit may cause an interrupt, else 0. */
  public static final int PENDING = 1072;

  /** The rounding mode plus 1 while generated code may use floating point, else 0. */
  public static final int FLOAT_MODE = 1080;

  public static final int MXCSR = 1088;
  public static final int JAVA_MXCSR = 1096;

  /** Address of the TLB for data accesses. */
  public static final int TLB = 512;

  /** The TLBs of supervisor mode: without {@code mstatus.SUM}, and with it. */
  public static final int SUPERVISOR_TLBS = 1112;

  /** Identifies what instruction addresses mean at present; see {@link AddressSpaces}. */
  public static final int CONTEXT = 536;

  /** Virtual address of the running page, less its offset in RAM. */
  public static final int DELTA = 520;

  /** Where generated code was left, and the value of rax at that point. */
  public static final int EXIT = 1144;

  public static final int EXIT_RAX = 1152;

  public static final int HOST_STACK = 1160;

  /** The stack of guest calls, and its empty position; see {@link CallStacks}. */
  public static final int CALLS = 1168;

  public static final int CALLS_TOP = 1176;
  public static final int CODE_BASE = RBP + FaultExits.CODE_FIELD;

  /** Jumps between pages that may still miss before one of them is linked anew. */
  public static final int RELINK_COUNTDOWN = 1192;

  /** Whether the hart has executed WFI, and no interrupt has ended it. */
  public static final int WAITING = 1200;

  /** The guest's rounding mode and exception flags; see {@code RoundingCode}. */
  public static final int FCSR = 1208;

  /** {@link Window#origin}, which is the base of the segment gs while generated code runs, or 0. */
  public static final int WINDOW = 1216;

  /** The first address behind the lower window, or the first one of the upper window. */
  public static final int WINDOW_EDGE = 528;

  /** Address of the {@link FaultExits}. */
  public static final int FAULT_EXITS = RBP + FaultExits.TABLE_FIELD;

  /** Address of the jump cache for the present address space and privilege. */
  public static final int JUMPS = 544;

  /** The host address that a group of accesses has checked, for each base register. */
  public static final int GROUPS = 1280;

  /**
   * Three values for each base register: the guest page that a loop remembers, the distance from
   * there to the host's address, and {@code Loop.room}, which is 0 if it remembers none.
   */
  public static final int PAGES = 1536;

  /** A table that converts the flags of MXCSR to a byte with those of RISC-V. */
  public static final int GUEST_FLAGS = 2560;

  /** A table with MXCSR and {@link #FLOAT_MODE} for each rounding mode, in 32 bytes each. */
  public static final int MODES = 2624;

  /** The count at which a handler was last entered, and how many were entered at that count. */
  public static final int TRAPPED_AT = 1224;

  public static final int TRAPS = 1232;

  /** The fields that differ between user mode and supervisor mode of one address space. */
  static final int[] SELECTION = {CONTEXT, WINDOW, CALLS_TOP, WINDOW_EDGE, JUMPS, TLB};

  /**
   * The {@link #SELECTION} of that one of the two modes which does not run, so that generated code
   * can change between them. Its context is 0 if there is none.
   */
  public static final int PARKED = 576;

  static final int PARKED_WINDOW = PARKED + 8;
  static final int PARKED_CALLS_TOP = PARKED + 16;

  /** CSRs without a special representation, by address. */
  public static final int CSRS = 4096;

  /** See {@link CallStacks}. Little is used up to their end, so that part has small pages. */
  static final int CALL_STACKS = 2 << 20;

  /**
   * TLBs. An entry holds the page if it can be read, the page if it can be written, the distance
   * from virtual to host address, and the page's host address. A second, larger part follows.
   */
  static final int TLBS = CALL_STACKS + Hart.JUMP_CACHE_COUNT * CallStacks.STACK_BYTES;

  static final int TLB_SHIFT = 17;
  static final int TLB_COUNT = 64;
  public static final int TLB_MASK = (1024 - 1) * 32;
  public static final int TLB_SECOND = 1024 * 32;
  public static final int TLB_SECOND_MASK = (2048 - 1) * 32;
  static final int TLB_BYTES = TLB_SECOND + 2048 * 32;

  /**
   * Jump caches: one for each address space, because processes that have forked use the same
   * addresses. An entry holds virtual address, code, delta, and context.
   */
  static final int JUMP_CACHES = TLBS + (TLB_COUNT << TLB_SHIFT);

  public static final int JUMP_BITS = 13;
  static final int JUMP_ENTRIES = 1 << JUMP_BITS;

  /**
   * Spreads addresses over the entries. Their low bits would not: many lie at the end of a page.
   */
  public static final int JUMP_HASH = 0x9e3779b1;

  /**
   * Offset in each jump cache of the pages that code was fetched from: virtual address, delta,
   * table of their code, context.
   */
  public static final int FETCHES = JUMP_ENTRIES * 32;

  public static final int FETCH_ENTRIES = 4096;
  static final int JUMP_CACHE_BYTES = FETCHES + FETCH_ENTRIES * 32;

  /** The number of jump caches, including those for supervisor and machine mode. */
  static final int JUMP_CACHE_COUNT = TLB_COUNT / 4 + 2;

  private static final int SIZE =
      JUMP_CACHES + JUMP_CACHE_COUNT * (JUMP_CACHE_BYTES + CodePages.BYTES);

  private final NativeMemory memory = NativeMemory.hugeFrom(TLBS, SIZE);
  public final ByteBuffer bytes = memory.bytes();
  public final long address = memory.address();
  private final LongBuffer longs = bytes.asLongBuffer();

  /** Instructions retired. */
  public long count() {
    return get(END) - get(LEFT);
  }

  /** Sets the number of instructions until the run has to stop, without changing the count. */
  public void setLeft(long left) {
    set(END, count() + left);
    set(LEFT, left);
  }

  public void setCount(long count) {
    set(END, count);
    set(LEFT, 0);
  }

  public long get(int field) {
    return longs.get(field >> 3);
  }

  public void set(int field, long value) {
    longs.put(field >> 3, value);
  }

  /** The floating-point registers come first, so that the others lie beside the busiest fields. */
  public static int offsetOf(int register) {
    return Long.BYTES * (register ^ F);
  }

  public long x(int register) {
    return get(offsetOf(register));
  }

  /** Leaves x0 alone. */
  public void setX(int register, long value) {
    if (register != 0) {
      set(offsetOf(register), value);
    }
  }

  public long f(int register) {
    return get(offsetOf(F + register));
  }

  public void setF(int register, long value) {
    set(offsetOf(F + register), value);
  }

  public long pc() {
    return get(PC);
  }

  public int privilege() {
    return (int) get(PRIVILEGE);
  }

  /** The entry of the present jump cache for a virtual address. */
  public int jumpEntry(long pc) {
    return (int) (get(JUMPS) - address) + ((int) pc * JUMP_HASH >>> Integer.SIZE - JUMP_BITS) * 32;
  }

  /** Returns the entry of the present jump cache for the page of a virtual address. */
  public int fetchEntry(long pc) {
    return (int) (get(JUMPS) - address) + FETCHES + ((int) (pc >>> 12) & FETCH_ENTRIES - 1) * 32;
  }

  void clear(int from, int size) {
    bytes.put(from, new byte[size]);
  }

  public void free() {
    memory.free();
  }

  /** A copy of {@link #SELECTION}. */
  public static int[] selection() {
    return SELECTION.clone();
  }

  /** Displacement of a field of the hart from rbp. */
  public static int field(int field) {
    return field - RBP;
  }
}
