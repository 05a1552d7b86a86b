package vmft.riscv64.jit;

import java.util.List;
import vmft.engine.jit.memory.Payoff;
import vmft.engine.jit.memory.Ram;
import vmft.engine.jit.memory.Window;
import vmft.engine.jit.platform.NativeMemory;
import vmft.riscv64.jit.codegen.CodeCache;
import vmft.riscv64.jit.memory.Access;
import vmft.riscv64.jit.memory.AddressSpaces;
import vmft.riscv64.jit.memory.Hart;
import vmft.riscv64.jit.memory.Leaf;
import vmft.riscv64.jit.memory.Pmp;
import vmft.riscv64.jit.memory.Privilege;

/**
 * Maps pages into the present {@link Window}. It maps only what {@code Translations} has, and walks
 * no page table, so the guest cannot tell which pages a window holds.
 */
final class WindowFiller {
  private static final int PAGE = 4096;

  /** Pages that become writable at once while somebody wants to know which ones change. */
  private static final int WATCHED_BYTES = 16 * PAGE;

  private final Hart hart;
  private final Ram ram;
  private final Pmp pmp;
  private final AddressSpaces spaces;
  private final CodeCache code;

  WindowFiller(Hart hart, Ram ram, Pmp pmp, AddressSpaces spaces, CodeCache code) {
    this.hart = hart;
    this.ram = ram;
    this.pmp = pmp;
    this.spaces = spaces;
    this.code = code;
  }

  /** Whether the window may have the page for this access. */
  boolean mayMap(long address, Access type) {
    return physical(address & -PAGE, type) >= 0;
  }

  /** Where the page lies if the window may have it, else -1. */
  private long physical(long page, Access type) {
    long leaf = spaces.form().contains(page) ? spaces.ownLeaf(page) : 0;
    long physical = Leaf.physical(leaf, page);
    int privilege = hart.privilege();
    int needed = Access.LOAD.permission | type.permission;
    boolean allowed =
        (leaf & Leaf.READ) != 0
            && (leaf & Leaf.USER) != 0 == (privilege == Privilege.USER)
            && ram.contains(physical)
            && (pmp.pagePermissions(physical, privilege) & needed) == needed
            && (type == Access.LOAD || Leaf.isDirty(leaf) && !code.isCode(physical));
    return allowed ? physical : -1;
  }

  /**
   * Maps the page together with its neighbours in RAM. Returns whether the host performs the access
   * now.
   */
  boolean map(long address, Access type) {
    Window window = spaces.window();
    long page = address & -PAGE;
    if (!mayMap(page, type)) {
      return false;
    }
    window.settle();
    if (window.allows(page, type != Access.LOAD)) {
      return true;
    }
    boolean writable =
        type == Access.STORE || !Leaf.isLarge(spaces.ownLeaf(page)) && mayMap(page, Access.STORE);
    Access wanted = writable ? Access.STORE : Access.LOAD;
    long reach = writable && ram.isWatched() ? WATCHED_BYTES : NativeMemory.HUGE_PAGE;
    long lowest = Math.max(page & -reach, writable ? Long.MIN_VALUE : window.holeStart(page));
    long highest =
        Math.min((page & -reach) + reach, writable ? Long.MAX_VALUE : window.holeEnd(page));
    long distance = physical(page, wanted) - page;
    long start = page;
    while (start > lowest && liesAt(start - PAGE, distance, wanted)) {
      start -= PAGE;
    }
    long end = page + PAGE;
    while (end < highest && liesAt(end, distance, wanted)) {
      end += PAGE;
    }
    if (writable) {
      ram.changing(start + distance, end - start);
    } else {
      ram.allocate(start + distance, end - start);
    }
    spaces.payoff().charge(Payoff.MAPPING);
    spaces.windows.shared.makeRoomFor(List.of(window));
    boolean mapped = window.map(start, end, start + distance, writable);
    if (!mapped) {
      spaces.windows.shared.makeRoomFor(
          List.of(window)); // if Linux has refused, the JVM needs that room
      spaces.payoff().giveUp();
    }
    return mapped;
  }

  private boolean liesAt(long page, long distance, Access type) {
    long physical = physical(page, type);
    return physical >= 0 && physical == page + distance;
  }
}
