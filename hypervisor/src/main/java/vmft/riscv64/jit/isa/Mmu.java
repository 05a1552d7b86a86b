package vmft.riscv64.jit.isa;

import static vmft.riscv64.jit.memory.Leaf.ACCESSED;
import static vmft.riscv64.jit.memory.Leaf.DIRTY;
import static vmft.riscv64.jit.memory.Leaf.EXECUTE;
import static vmft.riscv64.jit.memory.Leaf.GLOBAL;
import static vmft.riscv64.jit.memory.Leaf.READ;
import static vmft.riscv64.jit.memory.Leaf.USER;
import static vmft.riscv64.jit.memory.Leaf.VALID;
import static vmft.riscv64.jit.memory.Leaf.WRITE;

import java.util.Arrays;
import java.util.List;
import vmft.engine.AddressRange;
import vmft.engine.jit.Observer;
import vmft.engine.jit.memory.Ram;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.jit.memory.Access;
import vmft.riscv64.jit.memory.AddressSpaces;
import vmft.riscv64.jit.memory.Hart;
import vmft.riscv64.jit.memory.Leaf;
import vmft.riscv64.jit.memory.Mstatus;
import vmft.riscv64.jit.memory.Privilege;
import vmft.riscv64.jit.memory.Translations;

/**
 * Translates addresses, and performs the accesses that generated code cannot do through the TLB.
 */
public final class Mmu {
  /** Learns of stores to pages whose instructions have been translated. */
  public interface CodeWatch {
    boolean isCode(long physical);

    /** Memory within one page has changed. */
    void written(long physical, int size);
  }

  private static final int PAGE = 4096;
  private static final long MIDDLE = 1L << 31; // of the largest RAM

  private static final int MEMORY_TYPE_SHIFT = 61;
  private static final int MEMORY_TYPES = 3;
  private static final int UNCACHED_BITS = 5;

  /** What {@link #fill} returns if the interpreter has to perform the access. */
  public static final long UNCACHED = Long.MIN_VALUE;

  private final Hart hart;
  private final Ram ram;
  private final Csrs csrs;
  private final AddressSpaces spaces;
  private final CodeWatch code;
  private final RiscvBus bus;
  private final Observer observer;
  private final List<AddressRange> windows;

  /** Whether there is no generated code, which would have looked into the TLB before. */
  private final boolean usesTlb;

  /** The entries of the last walk. */
  private final long[] path = new long[4];

  private boolean dirty; // whether the page translated last may be written without a walk

  /**
   * Recent addresses whose access the interpreter had to perform, indexed by a hash. The next
   * access to one saves a translation.
   */
  private final long[] uncached = new long[1 << UNCACHED_BITS];

  public Mmu(
      Hart hart,
      Ram ram,
      Csrs csrs,
      AddressSpaces spaces,
      CodeWatch code,
      RiscvBus bus,
      Observer observer,
      boolean usesTlb) {
    this.usesTlb = usesTlb;
    this.hart = hart;
    this.ram = ram;
    this.csrs = csrs;
    this.spaces = spaces;
    this.code = code;
    this.bus = bus;
    this.observer = observer;
    this.windows = List.copyOf(bus.windows());
  }

  /** Forgets everything that depends on the past. */
  public void reset() {
    Arrays.fill(uncached, 0);
  }

  // Page faults are frequent, and exceptions are slow. So methods that return a physical address,
  // which is never negative, return the inverted cause of a fault instead of throwing a Trap.

  /** Walks the page table only if the hart remembers nothing that allows the access. */
  public long translate(long virtual, Access type, int privilege) {
    int levels = privilege == Privilege.MACHINE ? 0 : Translations.pageTableLevels(csrs.satp());
    dirty = true;
    if (levels == 0) {
      return virtual < 0 ? ~type.accessFault : virtual;
    }
    int unused = 64 - 12 - 9 * levels;
    if (virtual << unused >> unused != virtual) {
      return ~type.pageFault;
    }
    long leaf = spaces.leaf(virtual);
    if (!allowed(leaf, type, privilege) || type == Access.STORE && !Leaf.isDirty(leaf)) {
      leaf = walk(virtual, type, privilege, levels);
      if (leaf < 0) {
        return leaf;
      }
    }
    dirty = Leaf.isDirty(leaf);
    if (privilege == Privilege.SUPERVISOR && (leaf & (GLOBAL | USER)) == 0) {
      spaces.supervisorSawLocalPage();
    }
    return Leaf.physical(leaf, virtual);
  }

  /** Where the hart remembers that a load leads, or -1. Checks and changes nothing. */
  public long peek(long virtual) {
    if (hart.privilege() == Privilege.MACHINE || Translations.pageTableLevels(csrs.satp()) == 0) {
      return virtual;
    }
    long leaf = spaces.leaf(virtual);
    return leaf == 0 ? -1 : Leaf.physical(leaf, virtual);
  }

  /** Sets accessed and dirty bits. Returns a {@link Leaf} or a fault. */
  private long walk(long virtual, Access type, int privilege, int levels) {
    long table = (csrs.satp() & 0xfff_ffff_ffffL) << 12;
    boolean global = false;
    for (int level = 0, shift = 3 + 9 * levels; level < levels; level++, shift -= 9) {
      long at = table + (virtual >>> shift & 511) * 8;
      if (!ram.contains(at) || !csrs.pmp.allows(at, 8, Access.LOAD, Privilege.SUPERVISOR)) {
        return ~type.accessFault;
      }
      long entry = ram.read(at, 8);
      if ((entry & VALID) == 0 || (entry & (READ | WRITE)) == WRITE || hasReservedBits(entry)) {
        break;
      }
      global |= (entry & GLOBAL) != 0;
      path[level] = entry;
      if (!Leaf.isLeaf(entry)) {
        table = Leaf.target(entry);
        continue;
      }
      if (!allowed(entry, type, privilege) || (Leaf.target(entry) & (1L << shift) - 1) != 0) {
        break;
      }
      path[level] |= ACCESSED | (type == Access.STORE ? DIRTY : 0);
      if (path[level] != entry) {
        if (!csrs.updatesPageTable()) {
          break;
        }
        if (!csrs.pmp.allows(at, 8, Access.STORE, Privilege.SUPERVISOR)) {
          return ~type.accessFault;
        }
        ram.write(at, 8, path[level]);
        code.written(at, 8);
      }
      global &= (entry & USER) == 0;
      spaces.walked(virtual, path, shift, global);
      return Leaf.of(path[level], shift, global);
    }
    return ~type.pageFault;
  }

  /** A leaf may name a memory type, which makes no difference here. Only leaves have A, D and U. */
  private boolean hasReservedBits(long entry) {
    boolean leaf = Leaf.isLeaf(entry);
    if (!leaf && (entry & (ACCESSED | DIRTY | USER)) != 0) {
      return true;
    }
    boolean typed = leaf && csrs.allowsMemoryTypes() && entry >>> MEMORY_TYPE_SHIFT < MEMORY_TYPES;
    return (typed ? entry & (1L << MEMORY_TYPE_SHIFT) - 1 : entry) >>> Leaf.END != 0;
  }

  private boolean allowed(long entry, Access type, int privilege) {
    long status = hart.get(Hart.MSTATUS);
    boolean user = (entry & USER) != 0;
    if (privilege == Privilege.USER ? !user : user) {
      if (privilege == Privilege.USER || type == Access.FETCH || (status & Mstatus.SUM) == 0) {
        return false;
      }
    }
    return switch (type) {
      case LOAD -> (entry & READ) != 0 || (status & Mstatus.MXR) != 0 && (entry & EXECUTE) != 0;
      case STORE -> (entry & WRITE) != 0;
      case FETCH -> (entry & EXECUTE) != 0;
    };
  }

  /** Physical address of an instruction's halfword, which is in RAM, or a fault. */
  public long fetch(long virtual) {
    int privilege = hart.privilege();
    long physical = translate(virtual, Access.FETCH, privilege);
    if (physical < 0) {
      return physical;
    }
    spaces.fetchedFrom(virtual);
    boolean allowed =
        ram.contains(physical) && csrs.pmp.allows(physical, 2, Access.FETCH, privilege);
    return allowed ? physical : ~Access.FETCH.accessFault;
  }

  /** Whether the instruction of four bytes at this address has these neighbours in its page. */
  boolean liesBetween(long virtual, int before, int behind) {
    long physical = spansPages(virtual - 4, 12) ? -1 : fetch(virtual);
    return physical >= 0
        && (int) ram.read(physical - 4, 4) == before
        && (int) ram.read(physical + 4, 4) == behind;
  }

  /**
   * Whether the whole page may be executed, so that its code can be translated. Generated code
   * computes offsets in RAM with 32 bits, so no branch of it may reach across the middle of 4 GiB.
   */
  public boolean translatable(long physical) {
    long behindMiddle = physical - ram.base - MIDDLE;
    if (behindMiddle >= -PAGE && behindMiddle < PAGE) {
      return false;
    }
    int allowed = csrs.pmp.pagePermissions(physical, hart.privilege());
    return (allowed & Access.FETCH.permission) != 0;
  }

  /**
   * Translates an address as {@link #find} does, but throws a {@link Trap} instead of returning a
   * fault.
   */
  private long locate(long virtual, int size, Access type) {
    if (usesTlb && type == Access.STORE) {
      unprotectPage(virtual);
    }
    long host = usesTlb ? spaces.tlbs.find(virtual, type) : 0;
    if (host != 0) {
      return host - ram.address + ram.base;
    }
    long physical = find(virtual, size, type);
    if (physical < 0) {
      throw new Trap((int) ~physical, virtual);
    }

    return physical;
  }

  /**
   * Translates an access within a page, and enters the page into the TLB if possible. May return a
   * fault.
   */
  private long find(long virtual, int size, Access type) {
    int privilege = Privilege.ofData(hart);
    long physical = translate(virtual, type, privilege);
    if (physical < 0) {
      return physical;
    }
    if (!csrs.pmp.allows(physical, size, type, privilege)) {
      return ~type.accessFault;
    }
    if (ram.contains(physical)) {
      int allowed = csrs.pmp.pagePermissions(physical, privilege);
      long host = ram.address + (physical - ram.base & -PAGE);
      boolean readable = (allowed & 1) != 0 && !observer.watchesPage(virtual, physical, false);
      boolean writable = dirty && (allowed & 2) != 0 && !isGuarded(virtual, physical);
      if (writable) {
        ram.changing(physical, size);
      }
      spaces.tlbs.enter(virtual, host, readable, writable);
    } else if (!isDevice(physical, size) || (physical & size - 1) != 0) {
      return ~type.accessFault;
    }
    return physical;
  }

  /** Whether stores to the page must not go through the TLB. */
  private boolean isGuarded(long virtual, long physical) {
    return code.isCode(physical) || observer.watchesPage(virtual, physical, true);
  }

  private boolean isDevice(long physical, int size) {
    for (AddressRange window : windows) {
      if (window.contains(physical, size)) {
        return true;
      }
    }
    return false;
  }

  /** Undoes {@code Tlbs.protectAll} for a store. Returns whether that was necessary. */
  public boolean unprotect(long virtual, int size) {
    boolean first = unprotectPage(virtual);
    boolean second = spansPages(virtual, size) && unprotectPage(virtual + size - 1);
    return first || second;
  }

  private boolean unprotectPage(long virtual) {
    long host = spaces.tlbs.unprotect(virtual);
    if (host != 0) {
      ram.changing(host - ram.address + ram.base, 1);
    }
    return host != 0;
  }

  /**
   * Handles a miss of generated code that {@link #unprotect} does not explain.
   *
   * @return a fault, {@link #UNCACHED}, or 0 if the access can go through the TLB now
   */
  public long fill(long virtual, int size, Access type) {
    if (spansPages(virtual, size)) {
      return UNCACHED;
    }
    int hash = (int) virtual * Hart.JUMP_HASH >>> Integer.SIZE - UNCACHED_BITS;
    if (virtual == uncached[hash]) {
      return UNCACHED;
    }
    long physical = find(virtual, size, type);
    if (physical < 0) {
      return physical;
    }
    if (!ram.contains(physical)
        || type == Access.STORE && isGuarded(virtual, physical)
        || observer.watchesPage(virtual, physical, type == Access.STORE)) {
      uncached[hash] = virtual;
      return UNCACHED;
    }
    int allowed = csrs.pmp.pagePermissions(physical, Privilege.ofData(hart));
    return (allowed & type.permission) != 0 ? 0 : UNCACHED;
  }

  public static boolean spansPages(long virtual, int size) {
    return (virtual & PAGE - 1) + size > PAGE;
  }

  /** Returns the value, zero-extended. */
  long load(long virtual, int size) {
    if (!spansPages(virtual, size)) {
      return read(virtual, locate(virtual, size, Access.LOAD), size);
    }
    long value = 0;
    long physical = -1;
    for (int i = 0; i < size; i++) {
      physical = locateByte(virtual + i, physical, Access.LOAD);
      value |= read(virtual + i, physical, 1) << 8 * i;
    }
    return value;
  }

  void store(long virtual, int size, long value) {
    if (!spansPages(virtual, size)) {
      write(virtual, locate(virtual, size, Access.STORE), size, value);
      return;
    }
    // All bytes first, so that a fault leaves no part of the value.
    long[] bytes = new long[size];
    for (int i = 0; i < size; i++) {
      bytes[i] = locateByte(virtual + i, i == 0 ? -1 : bytes[i - 1], Access.STORE);
    }
    for (int i = 0; i < size; i++) {
      write(virtual + i, bytes[i], 1, value >>> 8 * i);
    }
  }

  /**
   * Translates the address of one byte in a row as {@link #locate} does, with only one walk for
   * each page of RAM.
   *
   * @param previous physical address of the byte before, or -1
   */
  private long locateByte(long virtual, long previous, Access type) {
    if ((virtual & PAGE - 1) == 0
        || !ram.contains(previous)
        || !csrs.pmp.allows(previous + 1, 1, type, Privilege.ofData(hart))) {
      return locate(virtual, 1, type);
    }

    return previous + 1;
  }

  /** Zeroes bytes of one page. */
  void zero(long virtual, int size) {
    long physical = locate(virtual, size, Access.STORE);
    for (int i = 0; i < size; i += 8) {
      write(virtual + i, physical + i, 8, 0);
    }
  }

  /**
   * Checks that the guest may load bytes of one page.
   *
   * @throws Trap as for a store, if it may not
   */
  void checkReachable(long virtual, int size) {
    try {
      locate(virtual, size, Access.LOAD);
    } catch (Trap trap) {
      boolean page = trap.cause == Access.LOAD.pageFault;
      throw new Trap(page ? Access.STORE.pageFault : Access.STORE.accessFault, virtual);
    }
  }

  /** Physical address for a read followed by a write, both of which are allowed. */
  long locateAtomic(long virtual, int size) {
    return locate(virtual, size, Access.STORE);
  }

  long read(long virtual, long physical, int size) {
    if (observer.watches()) {
      observer.loaded(virtual, physical, size);
    }
    if (ram.contains(physical)) {
      return ram.read(physical, size);
    }
    if (size == 8) {
      long low = bus.read(physical, 4) & 0xffff_ffffL;
      return low | bus.read(physical + 4, 4) << 32;
    }
    return bus.read(physical, size);
  }

  void write(long virtual, long physical, int size, long value) {
    if (observer.watches()) {
      long flipped = ram.contains(physical) ? ram.read(physical, size) ^ value : -1;
      observer.stored(virtual, physical, size, flipped);
    }
    if (ram.contains(physical)) {
      ram.write(physical, size, value);
      code.written(physical, size);
    } else if (size == 8) {
      bus.write(physical, 4, value & 0xffff_ffffL);
      bus.write(physical + 4, 4, value >>> 32);
    } else {
      bus.write(physical, size, value & (1L << 8 * size) - 1);
    }
  }
}
