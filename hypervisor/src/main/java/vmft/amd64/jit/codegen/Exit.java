package vmft.amd64.jit.codegen;

import vmft.amd64.jit.memory.X87Loan;

/** The reasons for which generated code returns to Java. */
public enum Exit {
  /** The jump cache has no code for the target in {@link Cpu#EXIT_ADDRESS}. */
  LOOKUP,

  /**
   * No instructions are left at a return, an indirect jump or call, {@code syscall} or {@code
   * sysret}. {@link Cpu#EXIT_ADDRESS} has the target.
   */
  STOP,

  /** No instructions are left at a backward jump within the page. */
  STOP_AT,
  /** An access to a window has faulted. */
  WINDOW,
  /** The TLB lacks the address in {@link Cpu#EXIT_ADDRESS}, or the access leaves its page. */
  READ_MISS,
  WRITE_MISS,

  /**
   * The instruction is {@code rdtsc} or {@code rdtscp} without a prefix, and {@link ClockStub} has
   * no answer.
   */
  CLOCK,
  /** The interpreter has to execute the instruction. */
  INTERPRET,

  /** The instruction needs a larger {@link X87Loan}, whose ordinal is the exit's detail. */
  X87,

  /** A jump within the page is not linked to its target yet. The flags are saved. */
  LINK,

  /**
   * A jump within the page is not linked to its target yet. The flags are still in the host's
   * flags.
   */
  LINK_UNSAVED,

  /** A call or a backward jump within the page is not linked yet, or no instructions are left. */
  LINK_BACK,

  /**
   * A call or a jump to another page is not linked yet, or finds another page than it was linked
   * to, or no instructions are left.
   */
  LINK_FAR,

  /** An instruction across two pages continues in another page than when it was translated. */
  CROSSING;

  /** The length of {@code rdtsc} in bytes. {@code rdtscp} is one byte longer. */
  public static final int RDTSC_BYTES = 2;
}
