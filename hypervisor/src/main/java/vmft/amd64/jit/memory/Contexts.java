package vmft.amd64.jit.memory;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import vmft.amd64.Bits;
import vmft.amd64.MemoryMap;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.engine.EngineUnavailableException;
import vmft.engine.jit.memory.Ram;
import vmft.engine.jit.memory.WindowPool;

/**
 * All {@link Context}s of a machine. Its harts share them, because they hold only what the page
 * tables say. The kernel has one for all address spaces, and user mode has one for each.
 */
public final class Contexts {
  /**
   * The bytes of guest RAM for which a machine gets one context. A context takes about half as much
   * from the host.
   */
  private static final int RAM_EACH = 1 << 20;

  private static final int MIN_CONTEXTS = 32;

  /**
   * The most contexts of a machine. Each reserves 32 GiB of the host's addresses, so these take an
   * eighth of them.
   */
  private static final int MAX_CONTEXTS = 512;

  /** The number of TLB entries that {@link #writers} can list for one page. */
  private static final int WRITERS = 4;

  private final Ram ram;

  /** The address from which devices hide RAM, up to {@link MemoryMap#HIGH_RAM}. */
  private final long lowRamEnd;

  final ShadowTables tables;
  public final CodePages codePages;
  public final Windows windows;
  final GuardedWords guarded;
  final WatchedPages watched = new WatchedPages();

  private final Consumer<Context> prepare;
  private final List<Context> all = new ArrayList<>();

  /** The contexts by their {@link #key}. */
  private final Map<Long, Context> byKey = new HashMap<>();

  /** The jump cache for each {@link Context#codeMode}. */
  private final Map<Integer, JumpCache> jumpCaches = new HashMap<>();

  /** The address of the code that handles a jump to an unknown target. */
  private long unknownTarget;

  /** The number of contexts from which on a new address space replaces another one. */
  private int limit;

  /**
   * For each page of RAM, the TLB entries that may allow stores to it. An element is the entry's
   * number plus 1, or 0 for none.
   */
  private final int[] writers;

  /**
   * The pages with more than {@link #WRITERS} such entries, such as the shared memory of a
   * database.
   */
  private final BitSet crowded = new BitSet();

  /** Chooses what to replace. The guest cannot notice the choice. */
  private final SplittableRandom random = new SplittableRandom(0);

  private Context current;

  /**
   * The kernel's context. It also serves the processor's own accesses, such as those to descriptor
   * tables.
   */
  private Context kernel;

  /** The context of user mode that has the kernel's page table; null if there is none yet. */
  private Context user;

  /** The bits of control registers that change what page tables mean. */
  long rules;

  private long uses;
  private int codeVersion;

  /**
   * @param prepare fills the code generator's parts of a new context
   */
  public Contexts(Ram ram, long lowRamEnd, WindowPool pool, Consumer<Context> prepare) {
    this.ram = ram;
    this.lowRamEnd = lowRamEnd;
    this.prepare = prepare;
    int pages = page(ram.size);
    tables = new ShadowTables(this, ram, pages);
    codePages = new CodePages(this, pages);
    guarded = new GuardedWords(ram);
    windows = new Windows(this, ram, pool);
    writers = new int[pages * WRITERS];
    limit = (int) Math.max(MIN_CONTEXTS, Math.min(ram.size / RAM_EACH, MAX_CONTEXTS));
  }

  static int page(long physical) {
    return (int) (physical >>> PageEntry.PAGE_SHIFT);
  }

  boolean isRam(long physical) {
    return physical < lowRamEnd || physical >= MemoryMap.HIGH_RAM && physical < ram.size;
  }

  public List<Context> all() {
    return all;
  }

  public Context current() {
    return current;
  }

  Context kernel() {
    return kernel;
  }

  /** Returns a number that changes whenever generated code must not continue where it has left. */
  public int codeVersion() {
    return codeVersion;
  }

  public void outdateCode() {
    codeVersion++;
  }

  /** Makes {@link #current} the context for a hart's ring, page table and control registers. */
  public void select(Cpu cpu) {
    long wanted =
        cpu.get(Reg.CR0) & Bits.CR0_WP
            | cpu.get(Reg.CR4) & Bits.CR4_SMEP
            | cpu.get(Reg.EFER) & Bits.EFER_NXE;
    if (wanted != rules) {
      rules = wanted;
      forgetAll();
    }
    int mode = modeOf(cpu);
    long root = PageEntry.target(cpu.get(Reg.CR3));
    if (kernel == null || kernel.mode != mode) {
      kernel = find(mode, root);
      user = null;
    }
    if (kernel.rootAddress != root) {
      if (isRam(root)) {
        tables.changeRoot(kernel, root);
      } else {
        tables.forget(kernel);
      }
      kernel.rootAddress = root;
      user = null;
    }
    if (user == null && cpu.ring() == 3) {
      user = find(mode | Context.USER, root);
    }
    watched.read(cpu);
    watched.removeFrom(kernel);
    watched.removeFrom(user);
    Context next = cpu.ring() == 3 ? user : kernel;
    if (!next.equals(current)) {
      current = next;
      outdateCode();
    }
  }

  /** Returns the value for {@link Cpu#OTHER_CONTEXT}. */
  public long otherBase() {
    Context other = current.isUser() ? kernel : user;
    return other != null && other.isSettled() ? other.base : 0;
  }

  /** Notes the context in which generated code has returned. A system call may have changed it. */
  public void returnedIn(long base) {
    if (base != current.base) {
      current = current.isUser() ? kernel : user;
    }
  }

  private static int modeOf(Cpu cpu) {
    if (cpu.has(Reg.CR0, Bits.CR0_EM | Bits.CR0_TS)
        || (~cpu.get(Reg.CR4) & (Bits.CR4_OSFXSR | Bits.CR4_OSXSAVE)) != 0
        || cpu.get(Reg.XCR0) != Bits.ALL_COMPONENTS) {
      return Context.CAREFUL;
    }
    return (~cpu.get(Reg.MXCSR) & Bits.MXCSR_MASKS) != 0 ? Context.UNMASKED : 0;
  }

  /**
   * Returns the key of a context: its mode, and for a program also the address of its page table.
   */
  private static long key(int mode, long root) {
    return (mode & Context.USER) != 0 ? root | mode : mode;
  }

  private Context find(int mode, long root) {
    Context found = byKey.get(key(mode, root));
    if (found == null) {
      found = obtain(mode);
      byKey.remove(key(mode, found.rootAddress), found);
      tables.forget(found);
      found.rootAddress = root;
      byKey.put(key(mode, root), found);
    }
    found.lastUse = ++uses;
    return found;
  }

  /** Returns the context of a process that has ended, a new one, or one to replace. */
  private Context obtain(int mode) {
    List<Context> candidates = new ArrayList<>();
    for (Context each : all) {
      if (each.mode == mode && each.root == null) {
        return each;
      } else if (each.mode == mode) {
        candidates.add(each);
      }
    }
    if (candidates.isEmpty()) {
      return create(mode);
    }
    try {
      return all.size() < limit ? create(mode) : victimAmong(candidates);
    } catch (EngineUnavailableException e) { // the host has no more memory or addresses
      limit = all.size();
      return victimAmong(candidates);
    }
  }

  /**
   * Returns the older of two random contexts. If processes take turns, the oldest of all is the
   * next to run, so replacing it would make every turn miss.
   */
  private Context victimAmong(List<Context> candidates) {
    Context first = candidates.get(random.nextInt(candidates.size()));
    Context second = candidates.get(random.nextInt(candidates.size()));
    return first.lastUse < second.lastUse ? first : second;
  }

  /** Forgets the page tables of one context that has some. */
  void forgetOne() {
    tables.forget(victimAmong(all.stream().filter(each -> each.root != null).toList()));
  }

  private Context create(int mode) {
    JumpCache jumps = jumpCache(mode);
    Context created = new Context(all.size(), mode, ram.isFile());
    created.setJumps(jumps);
    all.add(created);
    codePages.introduce(created);
    created.bytes.putLong(Context.GUARDS, guarded.origin());
    prepare.accept(created);
    return created;
  }

  JumpCache jumpCache(int codeMode) {
    return jumpCaches.computeIfAbsent(
        codeMode,
        unused -> {
          JumpCache created = new JumpCache();
          created.clear(unknownTarget);
          return created;
        });
  }

  /**
   * Empties all jump caches.
   *
   * @param miss see {@link #unknownTarget}
   */
  public void forgetJumps(long miss) {
    unknownTarget = miss;
    jumpCaches.values().forEach(it -> it.clear(miss));
  }

  public void forgetAll() {
    all.forEach(tables::forget);
  }

  // Stores

  /** Whether something has been derived from a page, so that Java has to perform its stores. */
  boolean isGuarded(long physical) {
    return tables.has(page(physical)) || codePages.has(page(physical));
  }

  /** Drops what a store to RAM outdates. */
  public void changing(long physical, long length) {
    for (long at = physical, end = physical + length; at < end; ) {
      int part = (int) (Math.min(end, (at & -Context.PAGE) + Context.PAGE) - at);
      if (tables.has(page(at))) {
        tables.changing(at, part);
      }
      codePages.changing(at, part);
      if (part == Long.BYTES
          && at % Long.BYTES == 0
          && tables.has(page(at))
          && !codePages.has(page(at))) {
        guarded.set(at, false);
      }
      at += part;
    }
  }

  /** Lets generated code store to a page that is not guarded. */
  void allowStores(Context context, long address, long physical) {
    int first = page(physical) * WRITERS;
    int own = context.id * Context.TLB_ENTRIES + Context.slot(address) + 1;
    int way = first;
    while (way < first + WRITERS && writers[way] != own && isWriter(way)) {
      way++;
    }
    if (way == first + WRITERS) {
      crowded.set(page(physical));
    } else {
      writers[way] = own;
    }
    ram.changing(physical & -Context.PAGE, Context.PAGE);
    context.fill(Context.WRITE_TLB, address, ram.address + (physical & -Context.PAGE));
  }

  /**
   * Lets the kernel's generated code store to those entries of a page table that no walk has used.
   */
  void allowSomeStores(Context context, long address, long physical) {
    if (!context.isUser() && !codePages.has(page(physical))) {
      ram.changing(physical & -Context.PAGE, Context.PAGE);
      context.openTable(address);
    }
  }

  private boolean isWriter(int way) {
    int entry = writers[way] - 1;
    long hostPage = ram.address + (long) (way / WRITERS) * Context.PAGE;
    return entry >= 0
        && all.get(entry / Context.TLB_ENTRIES).isWritableAt(entry % Context.TLB_ENTRIES, hostPage);
  }

  private void removeWriter(int way) {
    if (isWriter(way)) {
      int entry = writers[way] - 1;
      all.get(entry / Context.TLB_ENTRIES).protect(entry % Context.TLB_ENTRIES);
    }
    writers[way] = 0;
  }

  /** Makes the next store to a page return to Java. */
  void protect(int page) {
    if (crowded.get(page)) {
      protectTlbs();
    }
    for (int way = page * WRITERS; way < (page + 1) * WRITERS; way++) {
      removeWriter(way);
    }
    windows.protect((long) page * Context.PAGE);
  }

  private void protectTlbs() {
    all.forEach(Context::protectAll);
    crowded.clear();
  }

  public void protectAll() {
    protectTlbs();
    windows.protectAll();
  }

  public void free() {
    all.forEach(Context::free);
    jumpCaches.values().forEach(JumpCache::free);
    guarded.free();
  }
}
