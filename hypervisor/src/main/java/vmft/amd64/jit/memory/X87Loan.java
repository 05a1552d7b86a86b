package vmft.amd64.jit.memory;

/**
 * What the host's x87 unit may execute for a hart. During a loan, the unit holds the hart's
 * registers: the entry into generated code loads them, and the exit stores them. That takes long,
 * so a hart gets the unit only when its code asks for it. Each constant includes those before it.
 */
public enum X87Loan {
  NONE,

  /**
   * The unit may execute instructions that raise no exception, such as those of MMX. No exception
   * is pending.
   */
  HARMLESS,

  /** The unit may also execute arithmetic, because the guest has masked all exceptions. */
  ARITHMETIC;

  private static final X87Loan[] ALL = values();

  public static X87Loan of(long ordinal) {
    return ALL[(int) ordinal];
  }

  public boolean covers(X87Loan other) {
    return compareTo(other) >= 0;
  }
}
