package vmft.amd64.jit.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import vmft.amd64.Bits;
import vmft.amd64.PageEntry;
import vmft.amd64.Reg;
import vmft.engine.jit.memory.Ram;
import vmft.engine.jit.memory.WindowPool;

/**
 * All {@link Context}s of a machine. Its harts share them, because they hold only what the page
 * tables say. The kernel has one for all address spaces, and user mode has one for each.
 */
public final class Contexts {
  private static final int MAX_CONTEXTS = 32;

  /** So many TLB entries can have one page as writable. */
  private static final int WRITERS = 4;

  private final Ram ram;

  /** Devices hide RAM from here on. */
  final long ramEnd;

  final ShadowTables tables;
  public final CodePages codePages;
  public final Windows windows;
  final GuardedWords guarded;

  private final Consumer<Context> prepare;
  private final List<Context> all = new ArrayList<>();

  /** By page of RAM: the TLB entries that may have it as writable, each plus 1; 0 for none. */
  private final int[] writers;

  private Context current;

  /** For what the processor itself accesses, such as the descriptor tables. */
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
  public Contexts(Ram ram, long ramEnd, WindowPool pool, Consumer<Context> prepare) {
    this.ram = ram;
    this.ramEnd = ramEnd;
    this.prepare = prepare;
    int pages = page(ram.size);
    tables = new ShadowTables(this, ram, pages);
    codePages = new CodePages(this, pages);
    guarded = new GuardedWords(ram);
    windows = new Windows(this, ram, pool);
    writers = new int[pages * WRITERS];
  }

  static int page(long physical) {
    return (int) (physical >>> PageEntry.PAGE_SHIFT);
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

  /** Changes whenever generated code must not continue where it has left. */
  public int codeVersion() {
    return codeVersion;
  }

  public void outdateCode() {
    codeVersion++;
  }

  /** Makes {@link #current} fit a hart's registers. */
  public void select(Cpu cpu) {
    long wanted =
        cpu.get(Reg.CR0) & Bits.CR0_WP
            | cpu.get(Reg.CR4) & Bits.CR4_SMEP
            | cpu.get(Reg.EFER) & Bits.EFER_NXE;
    if (wanted != rules) {
      rules = wanted;
      forgetAll();
    }
    int careful = needsCare(cpu) ? Context.CAREFUL : 0;
    long root = PageEntry.target(cpu.get(Reg.CR3));
    if (kernel == null || kernel.mode != careful) {
      kernel = find(careful, root);
      user = null;
    }
    if (kernel.rootAddress != root) {
      if (root < ramEnd) {
        tables.changeRoot(kernel, root);
      } else {
        tables.forget(kernel);
      }
      kernel.rootAddress = root;
      user = null;
    }
    if (user == null && cpu.ring() == 3) {
      user = find(careful | Context.USER, root);
    }
    Context next = cpu.ring() == 3 ? user : kernel;
    if (!next.equals(current)) {
      current = next;
      outdateCode();
    }
  }

  /** The value for {@link Cpu#OTHER_CONTEXT}. */
  public long otherBase() {
    Context other = current.isUser() ? kernel : user;
    return other != null && other.isSettled() ? other.base : 0;
  }

  /** Generated code has returned in the context with this base. */
  public void returnedIn(long base) {
    if (base != current.base) {
      current = current.isUser() ? kernel : user;
    }
  }

  private static boolean needsCare(Cpu cpu) {
    return (~cpu.get(Reg.MXCSR) & Bits.MXCSR_MASKS) != 0
        || cpu.has(Reg.CR0, Bits.CR0_EM | Bits.CR0_TS)
        || (~cpu.get(Reg.CR4) & (Bits.CR4_OSFXSR | Bits.CR4_OSXSAVE)) != 0
        || cpu.get(Reg.XCR0) != Bits.ALL_COMPONENTS;
  }

  private Context find(int mode, long root) {
    Context oldest = null;
    for (int i = 0; i < all.size(); i++) {
      Context each = all.get(i);
      if (each.mode == mode && (each.rootAddress == root || !each.isUser())) {
        each.lastUse = ++uses;
        return each;
      }
      if (each.mode == mode && (oldest == null || age(each) > age(oldest))) {
        oldest = each;
      }
    }
    Context chosen =
        oldest != null && (oldest.root == null || all.size() >= MAX_CONTEXTS)
            ? oldest
            : create(mode);
    tables.forget(chosen);
    chosen.rootAddress = root;
    chosen.lastUse = ++uses;
    return chosen;
  }

  /** The context of a process that has ended is the oldest. */
  private long age(Context context) {
    return context.root == null ? Long.MAX_VALUE : uses - context.lastUse;
  }

  private Context create(int mode) {
    Context created = new Context(all.size(), mode, ram.isFile());
    all.add(created);
    codePages.introduce(created);
    created.bytes.putLong(Context.GUARDS, guarded.origin());
    prepare.accept(created);
    return created;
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
      way = first + (int) (uses++ % WRITERS);
      removeWriter(way);
    }
    writers[way] = own;
    ram.changing(physical & -Context.PAGE, Context.PAGE);
    context.fill(Context.WRITE_TLB, address, ram.address + (physical & -Context.PAGE));
  }

  /** Lets the kernel's code store to the unused entries of a page table. */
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
    for (int way = page * WRITERS; way < (page + 1) * WRITERS; way++) {
      removeWriter(way);
    }
    windows.protect((long) page * Context.PAGE);
  }

  public void protectAll() {
    all.forEach(Context::protectAll);
    windows.protectAll();
  }

  public void free() {
    all.forEach(Context::free);
    guarded.free();
  }
}
