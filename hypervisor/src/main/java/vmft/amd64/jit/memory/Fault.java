package vmft.amd64.jit.memory;

/** An exception of the guest. The instruction that raises it has had no effect. */
public final class Fault extends RuntimeException {
  // These are the vectors (Intel SDM 3A, "Exception and Interrupt Vectors").
  public static final int DIVIDE = 0;
  public static final int DEBUG = 1;
  public static final int NMI = 2;
  public static final int BREAKPOINT = 3;
  public static final int INVALID_OPCODE = 6;
  public static final int NO_FPU = 7;
  public static final int DOUBLE = 8;
  public static final int INVALID_TSS = 10;
  public static final int NOT_PRESENT = 11;
  public static final int STACK = 12;
  public static final int PROTECTION = 13;
  public static final int PAGE = 14;
  public static final int X87 = 16;
  public static final int ALIGNMENT = 17;
  public static final int SIMD = 19;

  private static final long serialVersionUID = 1;

  public final int vector;

  /** The error code, for the vectors that have one. */
  public final int code;

  /** The address of a page fault, which the guest finds in CR2. */
  public final long address;

  public Fault(int vector) {
    this(vector, 0, 0);
  }

  public Fault(int vector, int code, long address) {
    super(null, null, false, false);
    this.vector = vector;
    this.code = code;
    this.address = address;
  }

  /** Raises #GP(0) unless a condition holds. */
  public static void require(boolean holds) {
    require(holds, PROTECTION, 0);
  }

  public static void require(boolean holds, int vector, int code) {
    if (!holds) {
      throw new Fault(vector, code, 0);
    }
  }

  /** Raises #UD unless a condition holds. */
  public static void requireDefined(boolean holds) {
    require(holds, INVALID_OPCODE, 0);
  }

  public boolean hasCode() {
    return vector == DOUBLE || vector >= INVALID_TSS && vector <= PAGE || vector == ALIGNMENT;
  }
}
