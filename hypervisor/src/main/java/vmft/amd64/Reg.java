package vmft.amd64;

/**
 * The registers of a hart, without the contents of x87 and vector registers. Snapshots contain them
 * in this order. The first sixteen have the numbers that instructions use.
 */
public enum Reg {
  RAX,
  RCX,
  RDX,
  RBX,
  RSP,
  RBP,
  RSI,
  RDI,
  R8,
  R9,
  R10,
  R11,
  R12,
  R13,
  R14,
  R15,
  RIP,
  RFLAGS,

  // Selectors, in the order of their numbers. The low bits of CS are the privilege level.
  ES,
  CS,
  SS,
  DS,
  FS,
  GS,
  FS_BASE,
  GS_BASE,
  KERNEL_GS_BASE,
  CR0,
  CR2,
  CR3,
  CR4,
  EFER,
  XCR0,
  GDT_BASE,
  GDT_LIMIT,
  IDT_BASE,
  IDT_LIMIT,
  LDT,
  LDT_BASE,
  LDT_LIMIT,
  TR,
  TR_BASE,
  TR_LIMIT,
  STAR,
  LSTAR,
  CSTAR,
  FMASK,
  PAT,
  TSC_AUX,
  TSC_ADJUST,
  DR0,
  DR1,
  DR2,
  DR3,
  DR6,
  DR7,

  /**
   * A pseudo-register that is 1 while interrupts wait for the next instruction, as after {@code
   * sti}.
   */
  SHADOW,
  /** The bits for DR6 of a debug trap that {@code mov ss} has delayed. */
  DELAYED_TRAP,
  /** A pseudo-register that is 1 from an NMI until the next {@code iret}. */
  NMI_BLOCKED,
  MXCSR,
  /** The control word of x87. */
  FCW,
  /** The status word of x87. */
  FSW,
  /** The tags of x87, as {@code fxsave} stores them: a bit for each register that is not empty. */
  FTW;

  private static final Reg[] ALL = values();

  /** Returns the register this many places after this one. */
  public Reg plus(int places) {
    return ALL[ordinal() + places];
  }
}
