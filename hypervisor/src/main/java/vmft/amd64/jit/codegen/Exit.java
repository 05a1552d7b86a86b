package vmft.amd64.jit.codegen;

import vmft.amd64.jit.memory.X87Loan;

/** The reasons for which generated code returns to Java. */
public enum Exit {
  /** The jump cache lacks the target in {@link Cpu#EXIT_ADDRESS}. */
  LOOKUP,

  /** No instructions are left at a return or an indirect jump to that address. */
  STOP,

  /** No instructions are left at a backward jump within its page. */
  STOP_AT,
  /** An access has failed in a window. */
  WINDOW,
  /** The TLB lacks that address. */
  READ_MISS,
  WRITE_MISS,

  /** The instruction is {@code rdtsc} or {@code rdtscp}, without a prefix. */
  CLOCK,
  /** The interpreter has to execute the instruction. */
  INTERPRET,

  /** The instruction needs a larger {@link X87Loan}, whose ordinal is the exit's detail. */
  X87,

  /** A jump in its page has no target yet; it arrives with saved flags. */
  LINK,

  /** The same with the flags in the host's. */
  LINK_UNSAVED,

  /** A call or backward jump within its page has no target yet, or no instructions are left. */
  LINK_BACK,

  /** The same for one to another page, which may also be another one than it was linked to. */
  LINK_FAR,

  /** An instruction continues in another page than the one that it was translated with. */
  CROSSING;

  /** {@code rdtscp} has one more. */
  public static final int RDTSC_BYTES = 2;
}
