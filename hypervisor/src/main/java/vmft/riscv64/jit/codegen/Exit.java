package vmft.riscv64.jit.codegen;

/**
 * Why generated code returns to Java. It calls {@link Stubs#exit}, and the words behind that call
 * hold the details. Constants are offsets of these words, in bytes.
 */
public enum Exit {
  /** The TLB lacks the page of a load; retry the access once it is there. */
  LOAD,
  STORE,
  /**
   * The TLB lacks the page of a group of accesses, which share one check; see {@link MemoryCode}.
   */
  LOAD_GROUP,
  STORE_GROUP,
  /** The window lacks the page of an access, or the address lies outside. */
  WINDOW,
  /** The interpreter has to execute the instruction. */
  INTERPRET,
  /**
   * The interpreter has to execute a system instruction, after which the code can usually go on.
   */
  SYSTEM,
  /** A jump within the page whose target had no code yet. */
  LINK,
  /** A branch has left its block for the first time. */
  BRANCH,
  /** A {@link PageLink} has no target yet or does not hold for the address in rax. */
  LINK_PAGES,
  /** The run has reached its limit at a jump. */
  LIMIT,
  /** The run has reached its limit at a jump to the address in rax. */
  LIMIT_INDIRECT,
  /** The code has been dropped; rax holds an address behind its first instruction. */
  STALE,
  /** The jump cache does not know the address in rax. */
  LOOKUP;

  /**
   * Ordinal in the low byte, then the size of the access, then the count. In place of a size, a
   * {@link PageLink} has its flags, and a branch back has 1.
   */
  public static final int KIND = 0;

  /** Offset in RAM of the instruction, or of a jump's target. */
  public static final int OFFSET = 4;

  /** Distance from the words to the code that retries, continues, or has to be linked. */
  public static final int CODE = 8;

  /**
   * Position of other code: for a group of accesses, that which checks each one, or 0 if it does
   * not exist yet; for a single access outside loops, negated, that which follows its check; for a
   * jump between pages, that which runs while the link does not hold. A branch has the offset in
   * RAM of its block here, and a system instruction has its word.
   */
  public static final int ALTERNATIVE = 12;

  static final int SIZE = 16;

  static final int COUNT_SHIFT = 20;

  private static final Exit[] ALL = values();

  /**
   * @param count instructions of the block that have retired
   */
  public int word(int accessSize, int count) {
    return ordinal() | accessSize << 8 | count << COUNT_SHIFT;
  }

  /** Whether it needs the word {@link #ALTERNATIVE}. */
  boolean hasAlternative() {
    return this != WINDOW && this != LIMIT && this != LINK && this != INTERPRET;
  }

  public static Exit of(int word) {
    return ALL[word & 0xff];
  }

  public static int accessSize(int word) {
    return word >>> 8 & 0xfff;
  }

  public static int count(int word) {
    return word >>> COUNT_SHIFT;
  }
}
