package vmft.engine.jit;

import java.util.BitSet;
import java.util.List;
import vmft.engine.AddressRange;
import vmft.engine.DebugStops;

/**
 * Looks at the guest for a debugger. Guest memory never contains breakpoints. Instead, generated
 * code leaves the instructions there to the interpreter, and so it does with accesses to watched
 * pages.
 */
final class Observer {
  private static final int PAGE = 4096;

  private DebugStops stops = DebugStops.NONE;

  /**
   * Halfwords of a page that have no generated code, in any page: breakpoints are virtual
   * addresses, code is known by physical ones.
   */
  private final BitSet interpreted = new BitSet();

  private AddressRange touched;

  /** Whether a run has to end behind a certain instruction, with or without a debugger. */
  private boolean exact;

  /** Returns whether code has been generated for an instruction at a breakpoint. */
  boolean replace(DebugStops next) {
    stops = next;
    boolean more = false;
    for (long address : next.breakpoints()) {
      more |= !interpreted.get(slot(address));
      interpreted.set(slot(address));
    }
    return more;
  }

  private static int slot(long address) {
    return (int) (address & PAGE - 1) >> 1;
  }

  void beExact(boolean next) {
    exact = next;
  }

  boolean isExact() {
    return exact;
  }

  /** Whether the debugger wants to stop behind each instruction. */
  boolean steps() {
    return stops.step();
  }

  /** Whether the interpreter returns after each instruction. */
  boolean isSlow() {
    return exact || stops.step();
  }

  /** Whether the debugger wants to stop before the instruction at this address. */
  boolean stopsAt(long pc) {
    return stops.step() || isTouched() || breaksAt(pc);
  }

  boolean breaksAt(long pc) {
    return !stops.breakpoints().isEmpty() // Set.contains() allocates a Long, for each instruction
        && stops.breakpoints().contains(pc);
  }

  /** Whether the interpreter has to execute the instruction at this address. */
  boolean interprets(long address) {
    return isSlow() || interpreted.get(slot(address));
  }

  private List<AddressRange> watched(Access type) {
    return type == Access.STORE ? stops.written() : type == Access.LOAD ? stops.read() : List.of();
  }

  /** Whether the page has watched bytes. */
  boolean watchesPage(long physical, Access type) {
    return stops.watches() && find(physical & -PAGE, PAGE, type) != null;
  }

  private AddressRange find(long physical, long length, Access type) {
    for (AddressRange range : watched(type)) {
      if (physical < range.base() + range.length() && range.base() < physical + length) {
        return range;
      }
    }
    return null;
  }

  void accessed(long physical, long length, Access type) {
    if (stops.watches() && touched == null) {
      touched = find(physical, length, type);
    }
  }

  boolean isTouched() {
    return touched != null;
  }

  /** The watched range that has been accessed since the last call, or null. */
  AddressRange takeTouched() {
    AddressRange taken = touched;
    touched = null;
    return taken;
  }
}
