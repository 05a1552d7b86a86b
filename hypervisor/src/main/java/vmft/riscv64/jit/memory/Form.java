package vmft.riscv64.jit.memory;

import vmft.engine.jit.memory.Window;

/** How generated code reaches memory. A page can have code of each form. */
public enum Form {
  /** Code looks for each page in the TLB. */
  CHECKED,
  /**
   * Code reaches memory through the {@link Window} of a user program, with the lower half of Sv39's
   * addresses.
   */
  LOWER,
  /** Code reaches memory through the supervisor's window, with the upper half. */
  UPPER;

  /** Whether the address belongs to the window. */
  public boolean contains(long address) {
    return this != CHECKED && address >> Window.BITS == (this == LOWER ? 0 : -1);
  }

  /** The lowest address of the window. */
  long start() {
    return this == UPPER ? -Window.BYTES : 0;
  }
}
