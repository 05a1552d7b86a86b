package vmft.amd64.jit.memory;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.TreeMap;
import vmft.amd64.PageEntry;
import vmft.engine.MemorySnapshot;
import vmft.engine.jit.memory.Payoff;
import vmft.engine.jit.platform.NativeMemory;

/**
 * What generated code needs of one address space in one mode: TLBs, and the addresses of its code
 * pages. It lies in native memory, and rbp points into it. Constants are displacements from there.
 */
public final class Context {
  // Modes, which are bits. A page has other code for each combination.
  public static final int USER = 1;

  /** The kernel has disabled x87, SSE or AVX, so the interpreter executes all of those. */
  public static final int CAREFUL = 2;

  /** The guest has unmasked an exception in MXCSR, so code checks for it after arithmetic. */
  public static final int UNMASKED = 8;

  /** Only of code: it reaches memory through {@link Regions}. */
  public static final int WINDOWS = 4;

  // Copies from the Cpu, while generated code runs
  /** The general registers that have no place in the host's. */
  public static final int REGISTERS = -128;

  /** The status flags: a byte as {@code lahf} gives it, and a byte with OF. */
  public static final int FLAGS = 0;

  public static final int OVERFLOW = 1;
  public static final int OTHER_FLAGS = 8;
  public static final int FS_BASE = 16;
  public static final int GS_BASE = 24;
  public static final int KERNEL_GS_BASE = 32;

  // Variables of generated code
  public static final int SHIFT_COUNT = 2;
  public static final int EXIT = 4;
  public static final int TEMPORARY = 40;
  public static final int CPU = 48;
  public static final int HOST_STACK = 56;
  public static final int HOST_MXCSR = 64;
  public static final int ENTRY = 72;

  /** What turns the host's register for the stack pointer into the guest's rsp. */
  public static final int STACK_OFFSET = 80;

  // The bases of fs and gs, as addresses of the host
  public static final int FS_POINTER = 88;
  public static final int GS_POINTER = 96;

  /** Not 0 if {@link #DELTAS} is filled. */
  public static final int HAS_WINDOWS = 104;

  /** Plus an address in RAM that is shifted so far: its byte among the {@code GuardedWords}. */
  public static final int GUARDS = 112;

  public static final int GUARDS_SHIFT = 6;

  /** The distance to its {@link JumpCache}, in words of eight bytes. */
  public static final int JUMP_CACHE = 120;

  /** The memory operand of an instruction that the host executes for the interpreter. */
  public static final int OPERAND = 128;

  /** Copies of a gather's three registers, of 32 bytes each: target, indexes and mask. */
  public static final int GATHER = 160;

  /** By the guest's register: its value as an address of the host, while a loop runs. */
  public static final int POINTERS = 384;

  /** Constant tables of the code generator. */
  public static final int TABLES = 1024;

  /**
   * By {@link CodePage#number}: the page's virtual address in this context, and the same as an
   * address of the host.
   */
  private static final int CODE_PAGES = 4096;

  public static final int CODE_PAGE_BYTES = 2 * Long.BYTES;

  /**
   * By the low bits of a page's address: the {@link CodePage#number} that has had it last, shifted
   * as a page's address is.
   */
  public static final int RECENT_CODE = CODE_PAGES + CodePages.MAX_PAGES * CODE_PAGE_BYTES;

  public static final int RECENT_PAGES = 1 << 11;

  // An entry of a TLB has the guest's address of a page, and then the host's.
  public static final int TLB_ENTRIES = 1 << 15;
  public static final int TLB_ENTRY_BYTES = 16;
  public static final int READ_TLB = RECENT_CODE + Integer.BYTES * RECENT_PAGES;
  public static final int WRITE_TLB = READ_TLB + TLB_ENTRIES * TLB_ENTRY_BYTES;

  /**
   * A byte for each entry of the TLB for loads. If it is not 0, code may store to those words of
   * the page that are not guarded.
   */
  public static final int OPEN_TABLES = WRITE_TLB + TLB_ENTRIES * TLB_ENTRY_BYTES;

  /**
   * By the upper half of an address: what leads it into a window. If the address is not canonical,
   * neither is the sum, so nearly all entries are 0. Bits 32 to 47 are an index, too.
   */
  public static final int DELTAS = OPEN_TABLES + TLB_ENTRIES;

  public static final int REGION_SHIFT = 32;
  private static final int REGIONS = 1 << 16;

  /** Bytes that are never mapped, on both sides of each region. */
  static final int GUARD = 1 << 30;

  /** The largest displacement from an address in a window. */
  public static final int REACH = GUARD / 4;

  /**
   * So far may an instruction move the stack pointer without a look into {@link #DELTAS}. Each
   * entry from Java looks, so a slice and the {@link #REACH} stay within the guard.
   */
  public static final int STACK_STEP = 4096;

  /** From the start of its memory to {@link #base}, whose low bits are a count for {@code shrx}. */
  private static final int BASE = REGION_SHIFT - REGISTERS;

  private static final int BYTES = 2 * NativeMemory.HUGE_PAGE;

  /**
   * From the start of its memory: the end of {@link #DELTAS}, and a page before their upper half.
   */
  private static final long END = BASE + DELTAS + ((long) Long.BYTES << Integer.SIZE);

  private static final long TOP = END - REGIONS / 2 * Long.BYTES & -MemorySnapshot.PAGE_BYTES;

  static final int PAGE = MemorySnapshot.PAGE_BYTES;

  /**
   * In place of a code page's address. Generated code compares it with targets of the guest's
   * choice, so it is secret. It is far from any canonical address.
   */
  private static final long UNMAPPED = new SecureRandom().nextLong() >>> 2 | 1L << 62 | 1;

  public final int mode;
  final int id;
  private final NativeMemory memory;

  // The addresses of the whole context, and its part from TOP on. Null if it never has windows
  private final NativeMemory.Sparse sparse;
  private final NativeMemory top;

  private final LongBuffer words;

  /** The value of rbp. */
  public final long base;

  /** The memory from {@link #base} on. */
  public final ByteBuffer bytes;

  /** The code pages that have an address here, by that address. */
  private final TreeMap<Long, CodePage> code = new TreeMap<>();

  /** Code pages by the low bits of their address. A page may have lost that address since. */
  private final CodePage[] recentCode = new CodePage[RECENT_PAGES];

  /** The entries of the TLB for stores, and of {@link #OPEN_TABLES}, that may be filled. */
  private final BitSet writable = new BitSet();

  /** The entries of the TLB for loads whose page the guest may write, and has marked as dirty. */
  private final boolean[] dirty = new boolean[TLB_ENTRIES];

  /** Physical address of the page table. */
  long rootAddress = -1;

  /** What has been used of that page table; null for nothing. */
  ShadowTable root;

  long lastUse;

  private JumpCache jumps;

  /** Null while it has no windows. */
  Regions regions;

  /** Null until a slice has ended here. */
  Payoff payoff;

  // The access whose page fault the guest is handling; null for none
  Access awaitedType;
  long awaitedAddress;

  Context(int id, int mode, boolean mayHaveWindows) {
    this.id = id;
    this.mode = mode;
    if (mayHaveWindows) {
      sparse = NativeMemory.Sparse.of(TOP + NativeMemory.HUGE_PAGE);
      memory = sparse.writable(0, BYTES, !isUser());
      top = sparse.writable(TOP, (int) (END - TOP), false);
    } else {
      sparse = null;
      memory =
          isUser() ? NativeMemory.data(BASE + DELTAS) : NativeMemory.huge(NativeMemory.HUGE_PAGE);
      top = null;
    }
    base = memory.address() + BASE;
    bytes =
        memory.bytes().slice(BASE, memory.bytes().capacity() - BASE).order(ByteOrder.LITTLE_ENDIAN);
    words = bytes.asLongBuffer();
    empty(READ_TLB, 0);
    empty(WRITE_TLB, 0);
  }

  boolean isUser() {
    return (mode & USER) != 0;
  }

  private long get(int field) {
    return words.get(field >> 3);
  }

  private void set(int field, long value) {
    words.put(field >> 3, value);
  }

  // Windows

  public boolean hasWindows() {
    return regions != null;
  }

  /** The {@link CodePage#mode} of the code that runs here. */
  int codeMode() {
    return mode | (hasWindows() ? WINDOWS : 0);
  }

  /** Code has another form from now on, so no page keeps its address. */
  void setRegions(Regions next) {
    regions = next;
    awaitedType = null;
    set(HAS_WINDOWS, hasWindows() ? 1 : 0);
    code.values().forEach(page -> unmap(page.number));
    code.clear();
  }

  /** Whether generated code may run here without {@link Windows#settle}. */
  boolean isSettled() {
    return !hasWindows() || regions.isSettled && awaitedType == null;
  }

  /** Adds a cost to the account that decides about windows; see {@link Payoff}. */
  public void charge(int cost) {
    if (payoff != null) {
      payoff.charge(cost);
    }
  }

  /** What {@link #DELTAS} has for an address. */
  public long delta(long address) {
    return get(deltaField((int) (address >> REGION_SHIFT)));
  }

  void setDelta(int region, long delta) {
    set(deltaField(region), delta);
    if (region < 0) {
      top.bytes().putLong((int) (END - TOP) + region * Long.BYTES, delta);
    }
  }

  /** Generated code has looked up an address that is not canonical, which costs a page table. */
  void forgetZeros() {
    sparse.zero(BYTES, TOP - BYTES);
  }

  private static int deltaField(int region) {
    return DELTAS + (region & REGIONS - 1) * Long.BYTES;
  }

  /** The delta of {@code 1 << shift} bytes has changed. */
  void moveCode(long start, int shift) {
    codeIn(start, shift).values().forEach(this::point);
  }

  private void point(CodePage page) {
    set(pointerField(page.number), addressOf(page) + delta(addressOf(page)));
  }

  // TLBs

  static int slot(long address) {
    return (int) (address >>> PageEntry.PAGE_SHIFT) & TLB_ENTRIES - 1;
  }

  /** The host's address for a guest's, or 0. */
  long find(int tlb, long address) {
    int entry = tlb + slot(address) * TLB_ENTRY_BYTES;
    return get(entry) == (address & -PAGE) ? get(entry + 8) + (address & PAGE - 1) : 0;
  }

  void fill(int tlb, long address, long hostPage) {
    int entry = tlb + slot(address) * TLB_ENTRY_BYTES;
    set(entry, address & -PAGE);
    set(entry + 8, hostPage);
    if (tlb == WRITE_TLB) {
      writable.set(slot(address));
    }
  }

  /** As {@link #find} for loads, but only if a store would need no walk. */
  long findDirty(long address) {
    return dirty[slot(address)] ? find(READ_TLB, address) : 0;
  }

  void fillForLoads(long address, long hostPage, boolean isDirty) {
    fill(READ_TLB, address, hostPage);
    dirty[slot(address)] = isDirty;
    if (!isUser()) {
      bytes.put(OPEN_TABLES + slot(address), (byte) 0);
    }
  }

  /** See {@link #OPEN_TABLES}. Only right after {@link #fillForLoads}. */
  void openTable(long address) {
    bytes.put(OPEN_TABLES + slot(address), (byte) 1);
    writable.set(slot(address));
  }

  /** An empty entry names a page that belongs to a distant entry. For most, page 0 does. */
  private void empty(int tlb, int slot) {
    int entry = tlb + slot * TLB_ENTRY_BYTES;
    set(entry, slot == 0 ? (long) PAGE * TLB_ENTRIES / 2 : 0);
    set(entry + 8, 0);
  }

  boolean isWritableAt(int slot, long hostPage) {
    return get(WRITE_TLB + slot * TLB_ENTRY_BYTES + 8) == hostPage;
  }

  void protect(int slot) {
    empty(WRITE_TLB, slot);
  }

  void protectAll() {
    for (int slot = writable.nextSetBit(0); slot >= 0; slot = writable.nextSetBit(slot + 1)) {
      protect(slot);
      if (!isUser()) {
        bytes.put(OPEN_TABLES + slot, (byte) 0);
      }
    }
    writable.clear();
  }

  /** Empties the TLB entries of a page of {@code 1 << shift} bytes. */
  void forgetData(long start, int shift) {
    if (hasWindows()) {
      regions.unmap(start, shift);
    }
    int first = slot(start);
    int end = first + Math.min(1 << shift - PageEntry.PAGE_SHIFT, TLB_ENTRIES);
    for (int tlb = READ_TLB; tlb <= WRITE_TLB; tlb += WRITE_TLB - READ_TLB) {
      for (int slot = first; slot < end; slot++) {
        int entry = tlb + slot * TLB_ENTRY_BYTES;
        if (get(entry) - start >>> shift == 0 && get(entry + 8) != 0) {
          empty(tlb, slot);
        }
      }
    }
  }

  // Code

  /** The field with a code page's address. */
  public static int addressField(int number) {
    return CODE_PAGES + number * CODE_PAGE_BYTES;
  }

  /** The field with that address in a window. */
  public static int pointerField(int number) {
    return addressField(number) + Long.BYTES;
  }

  /** Only for a page whose code has just run here. */
  public long addressOf(CodePage page) {
    return get(addressField(page.number));
  }

  /** The page of code at an address if that is known without a walk, else null. */
  CodePage findCode(long address) {
    CodePage page = recentCode[slot(address) % RECENT_PAGES];
    return page != null && addressOf(page) == (address & -PAGE) ? page : null;
  }

  /** Returns whether the page has lost another address. */
  boolean map(long address, CodePage page) {
    long old = addressOf(page);
    recentCode[slot(address) % RECENT_PAGES] = page;
    bytes.putInt(RECENT_CODE + slot(address) % RECENT_PAGES * Integer.BYTES, page.number * PAGE);
    if (old != address) {
      set(addressField(page.number), address);
      code.put(address, page);
      if (hasWindows()) {
        point(page);
      }
    }
    return old != address && old != UNMAPPED;
  }

  void unmap(int number) {
    set(addressField(number), UNMAPPED);
  }

  /** Takes the addresses from the code in a page of {@code 1 << shift} bytes. */
  void forgetCode(long start, int shift) {
    Map<Long, CodePage> lost = codeIn(start, shift);
    lost.values().forEach(page -> unmap(page.number));
    lost.clear();
  }

  private Map<Long, CodePage> codeIn(long start, int shift) {
    return code.subMap(start, true, start + ((1L << shift) - 1), true);
  }

  public JumpCache jumps() {
    return jumps;
  }

  void setJumps(JumpCache next) {
    jumps = next;
    set(JUMP_CACHE, next.wordsFrom(base));
  }

  void forgetCodePages() {
    Arrays.fill(recentCode, null);
    code.clear();
  }

  void free() {
    if (sparse == null) {
      memory.free();
    } else {
      sparse.free();
    }
  }
}
