package vmft.riscv64.jit.memory;

import java.util.Arrays;
import java.util.BitSet;
import vmft.engine.jit.Observer;
import vmft.engine.jit.memory.Payoff;
import vmft.engine.jit.memory.Ram;
import vmft.engine.jit.memory.Window;

/**
 * What the hart caches about virtual addresses, by address space and privilege: a TLB or a window
 * for data, a context for instruction addresses, and a stack of calls. None of them holds anything
 * that {@link Translations} has forgotten.
 *
 * <p>A context is a number that tags entries of the jump cache. A new number makes all of them
 * invalid at once, and starts with empty {@link CodePages}. All code of a context has one {@link
 * Form}.
 *
 * <p>The supervisor has one TLB and one context for all address spaces, as long as it touches only
 * pages that are global.
 */
public final class AddressSpaces {
  private static final int SLOTS = Translations.SPACES;
  private static final int WITH_SUM = 2;
  private static final int SUPERVISOR = number(0, Privilege.SUPERVISOR);
  private static final int SV39_LEVELS = 3;
  private static final long NO_ASID = -1;

  /** Numbers the contexts of all harts, because they share generated code. */
  public static final class Contexts {
    private int last;

    private int next() {
      return ++last;
    }

    /** Starts over, which requires that no context is in use. */
    public void reset() {
      last = 0;
    }

    /** Whether contexts run out, so that all code should be dropped. */
    public boolean exhausted() {
      return last > Integer.MAX_VALUE - 1000;
    }
  }

  public final Tlbs tlbs;
  public final Windows windows;
  public final CallStacks calls;

  private final Hart hart;
  private final Ram ram;
  private final Observer observer;
  private final Contexts numbers;
  private final Translations translations;

  // These arrays are indexed by slot. The slot that has been out of use longest makes room for a
  // new address space.
  private final long[] asids = new long[SLOTS];
  private final long[] roots = new long[SLOTS];
  private final long[] lastUsed = new long[SLOTS];
  private final boolean[] fenceIsDue = new boolean[SLOTS];

  private long switches;
  private int slot;
  private int levels;
  private boolean supervisorSeesLocalPages;

  // These arrays are indexed by address space and privilege.
  private final int[] contexts = new int[Hart.TLB_COUNT];
  private final Form[] forms = new Form[Hart.TLB_COUNT];

  /** Hashed pages that the present context has run code from. */
  private final BitSet[] fetched = new BitSet[Hart.TLB_COUNT];

  /** The code pages of each jump cache, or null before its first context. */
  private final CodePages[] codePages = new CodePages[Hart.JUMP_CACHE_COUNT];

  /** One bit for each. */
  private int usedJumpCaches;

  /** The one that the running code uses, or null. */
  private Window window;

  /** The window of the {@link Hart#PARKED} mode, or null. */
  private Window parkedWindow;

  public AddressSpaces(Hart hart, Ram ram, Observer observer, Contexts contexts, Windows windows) {
    this.hart = hart;
    this.ram = ram;
    this.observer = observer;
    this.numbers = contexts;
    this.windows = windows;
    calls = new CallStacks(hart);
    tlbs = new Tlbs(hart);
    translations = new Translations(ram, this::forgot);
    Arrays.fill(asids, NO_ASID);
    Arrays.setAll(fetched, i -> new BitSet());
  }

  /** Forgets everything, so that nothing of the past affects the future. */
  public void reset(long satp) {
    Arrays.fill(asids, NO_ASID);
    Arrays.fill(lastUsed, 0);
    startOver(satp);
    satpWritten(satp);
  }

  private void startOver(long satp) {
    levels = Translations.pageTableLevels(satp);
    translations.reset(levels);
    forgetCaches();
  }

  private static int number(int slot, int mode) {
    return (mode == Privilege.SUPERVISOR || mode == Privilege.MACHINE ? 0 : slot) * 4 + mode;
  }

  /** Selects what belongs to the present privilege, {@code mstatus} and {@code satp}. */
  public void select() {
    hart.set(Hart.PARKED, 0);
    parkedWindow = null;
    selectOwn();
  }

  /**
   * Selects as {@link #select} does, if only the mode has changed between user and supervisor.
   * Generated code may then change back and forth until anything else changes.
   */
  public void parkAndSelect() {
    for (int i = 0; i < Hart.SELECTION.length; i++) {
      hart.set(Hart.PARKED + Long.BYTES * i, hart.get(Hart.SELECTION[i]));
    }
    parkedWindow = window;
    selectOwn();
  }

  /** Generated code has changed to the parked mode. */
  public void unparked() {
    Window running = parkedWindow;
    parkedWindow = window;
    window = running;
  }

  /** Brings the windows up to date. This has to come before generated code runs. */
  public void settleWindows() {
    hart.set(Hart.WINDOW, settled(window));
    hart.set(Hart.PARKED_WINDOW, settled(parkedWindow));
  }

  private static long settled(Window window) {
    if (window == null) {
      return 0;
    }
    window.settle();
    return window.origin();
  }

  private void selectOwn() {
    int mode = Privilege.ofData(hart);
    if (mode == Privilege.SUPERVISOR) {
      long plain = tlbs.prepared(SUPERVISOR);
      long withSum = tlbs.prepared(number(slot, WITH_SUM));
      hart.set(Hart.SUPERVISOR_TLBS, plain);
      hart.set(Hart.SUPERVISOR_TLBS + 8, withSum);
      hart.set(Hart.TLB, (hart.get(Hart.MSTATUS) & Mstatus.SUM) != 0 ? withSum : plain);
    } else {
      hart.set(Hart.TLB, tlbs.prepared(number(slot, mode)));
    }
    window = mayUseWindow() ? windows.of(ownSpace()) : null;
    hart.set(Hart.WINDOW_EDGE, hart.privilege() == Privilege.USER ? Window.BYTES : -Window.BYTES);
    int context = context(number(slot, hart.privilege()));
    hart.set(Hart.CONTEXT, context);
    int jumps = ownJumpCache();
    usedJumpCaches |= 1 << jumps;
    hart.set(Hart.JUMPS, hart.address + jumpCache(jumps));
    calls.select(jumps, context);
  }

  private static int jumpCache(int number) {
    return Hart.JUMP_CACHES + number * (Hart.JUMP_CACHE_BYTES + CodePages.BYTES);
  }

  private int ownJumpCache() {
    int privilege = hart.privilege();
    return privilege == Privilege.USER ? 2 + slot : privilege == Privilege.SUPERVISOR ? 1 : 0;
  }

  /** Returns the code pages of the present context. */
  public CodePages codePages() {
    int own = ownJumpCache();
    if (codePages[own] == null) {
      codePages[own] = new CodePages(hart, jumpCache(own));
    }
    return codePages[own];
  }

  private int context(int number) {
    if (contexts[number] == 0 || forms[number] != form()) {
      fetched[number].clear();
      codePages().clear();
      contexts[number] = numbers.next();
      forms[number] = form();
    }
    return contexts[number];
  }

  // Windows

  private boolean mayUseWindow() {
    return levels == SV39_LEVELS
        && hart.privilege() != Privilege.MACHINE
        && ram.isFile()
        && !observer.watches();
  }

  /** Whose pages a window of the present privilege has. */
  private int ownSpace() {
    return hart.privilege() == Privilege.USER ? slot : Translations.GLOBAL;
  }

  /** What {@link #leaf} returns, if the page belongs into the present window. */
  public long ownLeaf(long address) {
    return translations.find(ownSpace(), address);
  }

  /** The one that the running code uses, or null. */
  public Window window() {
    return window;
  }

  public Form form() {
    return window == null ? Form.CHECKED : window.start == 0 ? Form.LOWER : Form.UPPER;
  }

  /** Returns the account of the present window. */
  public Payoff payoff() {
    return windows.payoff(ownSpace());
  }

  /** Returns whether the code has another form from now on. */
  public boolean sliceEnded() {
    Form possible = hart.privilege() == Privilege.USER ? Form.LOWER : Form.UPPER;
    if (!mayUseWindow() || !possible.contains(hart.pc()) || ownLeaf(hart.pc()) == 0) {
      return false;
    }
    windows.sliceEnded(ownSpace(), possible);
    if (windows.of(ownSpace()) == window) {
      return false;
    }
    select();
    return true;
  }

  /** The hart is about to run code here. Code that uses a window relies on lying in it. */
  public void runsAt(long pc) {
    if (window != null && !window.contains(pc)) {
      payoff().close();
      select();
    }
  }

  /**
   * Forgets all code.
   *
   * @param unknownReturn the code that handles a return without a call
   */
  public void forgetCode(long unknownReturn) {
    calls.clear(unknownReturn);
    Arrays.fill(contexts, 0);
    for (; usedJumpCaches != 0; usedJumpCaches &= usedJumpCaches - 1) {
      hart.clear(jumpCache(Integer.numberOfTrailingZeros(usedJumpCaches)), Hart.JUMP_CACHE_BYTES);
    }
    select();
  }

  // What the guest does

  public void satpWritten(long satp) {
    // Another mode takes effect without a fence, and even global pages belong to one mode.
    if (Translations.pageTableLevels(satp) != levels) {
      startOver(satp);
    }
    forgetSupervisor();
    long asid = satp >>> 44 & 0xffff;
    long root = (satp & 0xfff_ffff_ffffL) << 12;
    slot = slotFor(asid);
    lastUsed[slot] = ++switches;
    if (asids[slot] != asid || roots[slot] != root) {
      windows.free(slot);
      translations.forget(slot);
      asids[slot] = asid;
      roots[slot] = root;
    }
    fenceIfDue();
    select();
  }

  private int slotFor(long asid) {
    int oldest = 0;
    for (int i = 0; i < SLOTS; i++) {
      if (asids[i] == asid) {
        return i;
      }
      oldest = lastUsed[i] < lastUsed[oldest] ? i : oldest;
    }
    return oldest;
  }

  /**
   * SFENCE.VMA for all addresses.
   *
   * @param asid -1 for all address spaces
   */
  public void fence(long asid, Pmp pmp) {
    for (int i = 0; i < SLOTS; i++) {
      if (asid == NO_ASID || asid == asids[i]) {
        fenceIsDue[i] = true;
      }
    }
    fenceIfDue();
    if (asid == NO_ASID && canCompareGlobalPages(pmp)) {
      translations.fenceAll(Translations.GLOBAL, roots[slot], hart.count());
    }
    select();
  }

  /** A fence waits until its address space is used, because most belong to ended processes. */
  private void fenceIfDue() {
    if (fenceIsDue[slot]) {
      fenceIsDue[slot] = false;
      translations.fenceAll(slot, roots[slot], hart.count());
    }
  }

  /** SFENCE.VMA for one address. */
  public void fence(long address, long asid, Pmp pmp) {
    for (int i = 0; i < SLOTS; i++) {
      if (asid == NO_ASID || asid == asids[i]) {
        translations.fence(i, roots[i], address);
      }
    }
    if (canCompareGlobalPages(pmp)) {
      translations.fence(Translations.GLOBAL, roots[slot], address);
    }
    select();
  }

  /**
   * Whether the global pages can be compared with the present root, although they may come from
   * another one. If that root is unreadable, this forgets them.
   */
  private boolean canCompareGlobalPages(Pmp pmp) {
    long root = roots[slot];
    boolean readable =
        ram.contains(root) && pmp.allows(root, 4096, Access.LOAD, Privilege.SUPERVISOR);
    if (!readable) {
      translations.forget(Translations.GLOBAL);
    }
    return readable;
  }

  /** The rules for walks or accesses have changed. */
  public void forgetTranslations() {
    translations.forgetAll();
    forgetCaches();
    select();
  }

  /** Forgets only what the guest cannot see. {@link #select} has to follow. */
  public void forgetCaches() {
    tlbs.flush(-1);
    Arrays.fill(contexts, 0);
    supervisorSeesLocalPages = false;
  }

  private void forgetSupervisor() {
    if (supervisorSeesLocalPages) {
      supervisorSeesLocalPages = false;
      contexts[SUPERVISOR] = 0;
      tlbs.flush(1L << SUPERVISOR);
    }
  }

  /** See {@link Translations.Listener}. */
  private void forgot(int space, long address, int shift) {
    windows.forgot(space, address, shift);
    boolean global = space == Translations.GLOBAL;
    int user = number(global ? slot : space, Privilege.USER); // user mode has no global pages
    long own = global ? -1 : 1L << user | 1L << number(space, WITH_SUM);
    if (shift == 12) {
      tlbs.flushPage(own | 1L << SUPERVISOR, address);
      forgetCodeOfPage(user, address);
      forgetCodeOfPage(SUPERVISOR, address);
    } else if (global) {
      forgetCaches();
    } else {
      tlbs.flush(own);
      contexts[user] = 0;
      forgetSupervisor();
    }
  }

  private void forgetCodeOfPage(int number, long address) {
    if (fetched[number].get(fetchedIndex(address))) {
      contexts[number] = 0;
    }
  }

  private static int fetchedIndex(long address) {
    return (int) (address >>> 12) & 4095 | (address < 0 ? 4096 : 0);
  }

  // What the MMU asks and reports

  /** The {@link Leaf} that the hart remembers for this address, or 0. */
  public long leaf(long address) {
    long global = translations.find(Translations.GLOBAL, address);
    return global != 0 ? global : translations.find(slot, address);
  }

  /** See {@link Translations#add}. */
  public void walked(long address, long[] path, int shift, boolean global) {
    int before = losses();
    translations.add(global ? Translations.GLOBAL : slot, address, path, shift);
    if (losses() != before) {
      select();
    }
  }

  /** Changes whenever the hart forgets a translation. */
  public int losses() {
    return translations.losses();
  }

  public void fetchedFrom(long address) {
    fetched[number(slot, hart.privilege())].set(fetchedIndex(address));
  }

  public void supervisorSawLocalPage() {
    supervisorSeesLocalPages = true;
  }

  // What the host does

  /** Makes the next store to each page miss, so that {@link Ram} learns of it. */
  public void protectAll() {
    tlbs.protectAll();
    windows.protectAll();
  }

  /** Makes stores to this page miss from now on. */
  public void protect(long physical) {
    tlbs.protect(ram.address + physical - ram.base);
    windows.protect(physical);
  }
}
