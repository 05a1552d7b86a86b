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
 * The data that generated code needs for one address space in one mode: TLBs, deltas, the addresses
 * of code pages, and a few variables. It lies in native memory, and rbp points into it. Most
 * constants are fields, given as displacements from rbp.
 */
public final class Context {
  // These are the bits of a mode. A page has separate code for each combination.
  public static final int USER = 1;

  /**
   * The mode in which the kernel has disabled x87, SSE or AVX, so that the interpreter executes all
   * of those.
   */
  public static final int CAREFUL = 2;

  /**
   * The mode in which the guest has unmasked an exception in MXCSR, so that code checks for it
   * after arithmetic.
   */
  public static final int UNMASKED = 8;

  /**
   * The mode of code that reaches memory through {@link Regions}. Only {@link #codeMode} has this
   * bit.
   */
  public static final int WINDOWS = 4;

  // These fields hold copies of the Cpu's registers while generated code runs.
  /** The slots of the guest's general registers, for those that have no home in the host's. */
  public static final int REGISTERS = -128;

  /**
   * The saved status flags, as {@code lahf} gives them. The next byte, {@link #OVERFLOW}, has OF.
   */
  public static final int FLAGS = 0;

  public static final int OVERFLOW = 1;
  public static final int OTHER_FLAGS = 8;
  public static final int FS_BASE = 16;
  public static final int GS_BASE = 24;
  public static final int KERNEL_GS_BASE = 32;

  // These fields are variables of generated code.
  public static final int SHIFT_COUNT = 2;
  public static final int EXIT = 4;
  public static final int TEMPORARY = 40;
  public static final int CPU = 48;
  public static final int HOST_STACK = 56;
  public static final int HOST_MXCSR = 64;
  public static final int ENTRY = 72;

  /** The field that, added to the host's register for the stack pointer, gives the guest's rsp. */
  public static final int STACK_OFFSET = 80;

  // These fields hold the bases of fs and gs as pointers into a window.
  public static final int FS_POINTER = 88;
  public static final int GS_POINTER = 96;

  /** The field that is not 0 if {@link #DELTAS} is filled. */
  public static final int HAS_WINDOWS = 104;

  /**
   * The field that locates the bits of {@link GuardedWords}. Adding a host's address in RAM,
   * shifted right by {@link #GUARDS_SHIFT}, gives the address of the byte with its bit.
   */
  public static final int GUARDS = 112;

  public static final int GUARDS_SHIFT = 6;

  /** The field with the distance from rbp to the {@link JumpCache}, in units of eight bytes. */
  public static final int JUMP_CACHE = 120;

  /** The memory operand of an instruction that the host executes for the interpreter. */
  public static final int OPERAND = 128;

  /** Copies of a gather's three registers, of 32 bytes each: target, indexes and mask. */
  public static final int GATHER = 160;

  /** The pointers of a loop's constant base registers, indexed by the register's number. */
  public static final int POINTERS = 384;

  /** Constant tables of the code generator. */
  public static final int TABLES = 1024;

  /**
   * A table, indexed by {@link CodePage#number}, with each page's virtual address in this context
   * and its pointer into a window.
   */
  private static final int CODE_PAGES = 4096;

  public static final int CODE_PAGE_BYTES = 2 * Long.BYTES;

  /**
   * A table, indexed by the low bits of a virtual page's number, with the {@link CodePage#number}
   * that was last mapped there, times the size of a page.
   */
  public static final int RECENT_CODE = CODE_PAGES + CodePages.MAX_PAGES * CODE_PAGE_BYTES;

  public static final int RECENT_PAGES = 1 << 11;

  // An entry of a TLB has the guest's address of a page, and then the host's.
  public static final int TLB_ENTRIES = 1 << 15;
  public static final int TLB_ENTRY_BYTES = 16;
  public static final int READ_TLB = RECENT_CODE + Integer.BYTES * RECENT_PAGES;
  public static final int WRITE_TLB = READ_TLB + TLB_ENTRIES * TLB_ENTRY_BYTES;

  /**
   * A table with a byte for each entry of the TLB for loads. If the byte is not 0, the page is a
   * page table, and code may store to those of its entries that are not guarded.
   */
  public static final int OPEN_TABLES = WRITE_TLB + TLB_ENTRIES * TLB_ENTRY_BYTES;

  /**
   * A table, indexed by the upper half of an address, with the delta that leads the address into a
   * window. Nearly all entries are for addresses that are not canonical. They are 0, so the sum is
   * not canonical either, and the host refuses it (Intel SDM 1, "Canonical Addressing"). Bits 32 to
   * 47 alone are a valid index, too.
   */
  public static final int DELTAS = OPEN_TABLES + TLB_ENTRIES;

  public static final int REGION_SHIFT = 32;
  private static final int REGIONS = 1 << 16;

  /** The number of bytes that are never mapped on each side of a region's part. */
  static final int GUARD = 1 << 30;

  /** The largest displacement that code may add to a pointer into a window. */
  public static final int REACH = GUARD / 4;

  /**
   * The most bytes by which an instruction may move the stack pointer without a lookup in {@link
   * #DELTAS}. Each entry from Java does a lookup, so the steps of one slice plus {@link #REACH}
   * stay within the guard.
   */
  public static final int STACK_STEP = 4096;

  /**
   * The distance from the start of the context's memory to {@link #base}. It makes the low six bits
   * of rbp 32, so that {@code shrx} can take rbp as its count.
   */
  private static final int BASE = REGION_SHIFT - REGISTERS;

  private static final int BYTES = 2 * NativeMemory.HUGE_PAGE;

  /** The distance from the start of the context's memory to the end of {@link #DELTAS}. */
  private static final long END = BASE + DELTAS + ((long) Long.BYTES << Integer.SIZE);

  /**
   * The distance to the page where the last entries of {@link #DELTAS} start, which are those for
   * the upper half of the address space.
   */
  private static final long TOP = END - REGIONS / 2 * Long.BYTES & -MemorySnapshot.PAGE_BYTES;

  static final int PAGE = MemorySnapshot.PAGE_BYTES;

  /**
   * The value that stands for no address of a code page. Generated code compares it with targets
   * that the guest chooses, so it is secret, and far from any canonical address.
   */
  private static final long UNMAPPED = new SecureRandom().nextLong() >>> 2 | 1L << 62 | 1;

  public final int mode;
  final int id;
  private final NativeMemory memory;

  // These are the reserved addresses of the whole context, and its writable part from TOP on. Both
  // are null if the context can never have windows.
  private final NativeMemory.Sparse sparse;
  private final NativeMemory top;

  private final LongBuffer words;

  /** The value of rbp. */
  public final long base;

  /** The memory from {@link #base} on. */
  public final ByteBuffer bytes;

  /** The code pages that have an address here, by that address. */
  private final TreeMap<Long, CodePage> code = new TreeMap<>();

  /**
   * The code pages that were mapped last, indexed as {@link #RECENT_CODE}. A page may have lost
   * that address since.
   */
  private final CodePage[] recentCode = new CodePage[RECENT_PAGES];

  /** The entries of the TLB for stores, and of {@link #OPEN_TABLES}, that may be filled. */
  private final BitSet writable = new BitSet();

  /**
   * For each entry of the TLB for loads, whether the guest may write its page and has marked it as
   * dirty.
   */
  private final boolean[] dirty = new boolean[TLB_ENTRIES];

  /** Physical address of the page table. */
  long rootAddress = -1;

  /** The entries of that page table that the context relies on, or null if there are none. */
  ShadowTable root;

  long lastUse;

  private JumpCache jumps;

  /** The context's windows, or null while it has none. */
  Regions regions;

  /**
   * The account that decides whether the context has windows. It is null until a slice has ended
   * here.
   */
  Payoff payoff;

  // These describe the access whose page fault the guest is handling. The type is null if there is
  // none.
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

  /** Returns the {@link CodePage#mode} of the code that runs here. */
  int codeMode() {
    return mode | (hasWindows() ? WINDOWS : 0);
  }

  /**
   * Gives the context windows, or takes them away with null. It then needs code of another mode, so
   * all code pages lose their address.
   */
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

  /** Returns the entry of {@link #DELTAS} for an address. */
  public long delta(long address) {
    return get(deltaField((int) (address >> REGION_SHIFT)));
  }

  void setDelta(int region, long delta) {
    set(deltaField(region), delta);
    if (region < 0) {
      top.bytes().putLong((int) (END - TOP) + region * Long.BYTES, delta);
    }
  }

  /**
   * Frees the host's page tables for the entries of {@link #DELTAS} that are 0. Generated code
   * creates those when it looks up an address that is not canonical.
   */
  void forgetZeros() {
    sparse.zero(BYTES, TOP - BYTES);
  }

  private static int deltaField(int region) {
    return DELTAS + (region & REGIONS - 1) * Long.BYTES;
  }

  /**
   * Recomputes the pointers of the code pages in {@code 1 << shift} bytes whose delta has changed.
   */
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

  /** Returns the host's address for a guest's address, or 0 if the TLB lacks it. */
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

  /**
   * Returns the host's address from the TLB for loads, but only if a store there would need no
   * walk. Otherwise it returns 0.
   */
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

  /**
   * Marks a page in {@link #OPEN_TABLES}. It may be called only right after {@link #fillForLoads}.
   */
  void openTable(long address) {
    bytes.put(OPEN_TABLES + slot(address), (byte) 1);
    writable.set(slot(address));
  }

  /**
   * Empties an entry of a TLB, by giving it a page whose address selects a distant entry. Page 0
   * does that for all entries but the first.
   */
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

  /** Returns the field with a code page's virtual address. */
  public static int addressField(int number) {
    return CODE_PAGES + number * CODE_PAGE_BYTES;
  }

  /** Returns the field with a code page's pointer into a window. */
  public static int pointerField(int number) {
    return addressField(number) + Long.BYTES;
  }

  /**
   * Returns a code page's virtual address. The result is valid only for a page that is mapped here,
   * such as one whose code has just run.
   */
  public long addressOf(CodePage page) {
    return get(addressField(page.number));
  }

  /** Returns the code page at an address if that is known without a walk, or else null. */
  CodePage findCode(long address) {
    CodePage page = recentCode[slot(address) % RECENT_PAGES];
    return page != null && addressOf(page) == (address & -PAGE) ? page : null;
  }

  /**
   * Gives a code page its virtual address here. Returns whether it has thereby lost another one.
   */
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

  /** Takes their addresses from the code pages within a page of {@code 1 << shift} bytes. */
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
