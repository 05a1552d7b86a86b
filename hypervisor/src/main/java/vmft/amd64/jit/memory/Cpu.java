package vmft.amd64.jit.memory;

import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import vmft.amd64.Amd64State;
import vmft.amd64.Reg;
import vmft.engine.jit.platform.NativeMemory;

/**
 * One hart in native memory: the words of its {@link Amd64State}, what Java and generated code tell
 * each other, and the stack of its calls. Constants are offsets in bytes.
 */
public final class Cpu {
  public static final int VECTORS = Amd64State.VECTORS * Long.BYTES;

  /** The {@link Context#base} with which generated code runs. */
  public static final int CONTEXT = Amd64State.WORDS * Long.BYTES;

  /** Instructions until generated code has to stop. */
  public static final int LEFT = CONTEXT + 8;

  /** Not 0 if an interrupt waits for {@code sti}. */
  public static final int PENDING = CONTEXT + 16;

  /** The number of the exit that generated code has taken. */
  public static final int EXIT = CONTEXT + 24;

  /** The guest's address that the exit is about. At an entry, the value for rsi. */
  public static final int EXIT_ADDRESS = CONTEXT + 32;

  /**
   * The stack on which generated code pairs the guest's calls with the host's, so that the host
   * predicts returns. It holds only the host's return addresses, and each checks the guest's.
   */
  public static final int CALLS = CONTEXT + 40;

  /**
   * The context that {@code syscall} or {@code sysret} leads to; 0 if Java has to execute those.
   */
  public static final int OTHER_CONTEXT = CONTEXT + 48;

  /** The {@link X87Loan#ordinal} of what the host's x87 unit may execute for this hart. */
  public static final int X87_LOAN = CONTEXT + 56;

  /**
   * During a loan: the status word after the last instruction that has defined C0, C2 and C3. Other
   * instructions may leave anything in the host's.
   */
  public static final int X87_CODES = CONTEXT + 64;

  /** The bits of the host's MXCSR that mean an exception which the guest has unmasked. */
  public static final int MXCSR_TRAPS = CONTEXT + 72;

  /** The host's MXCSR before and after the last instruction that could raise such an exception. */
  public static final int MXCSR_BEFORE = CONTEXT + 80;

  public static final int MXCSR_AFTER = CONTEXT + 88;

  /** The state of x87 before and after a loan, as {@code fnsave} writes it. */
  public static final int X87_IMAGE = CONTEXT + 96;

  private static final int BYTES = 2 << 20;
  private static final int CALLS_TOP = BYTES - 64;

  /** Leaves room for the calls of a slice, and for the host's signal handlers. */
  private static final int MAX_CALLS_BYTES = 256 << 10;

  private final NativeMemory memory = NativeMemory.data(BYTES);
  public final ByteBuffer bytes = memory.bytes();
  public final long address = memory.address();
  private final LongBuffer words = bytes.asLongBuffer();

  public static int offsetOf(Reg register) {
    return register.ordinal() * Long.BYTES;
  }

  public long get(Reg register) {
    return words.get(register.ordinal());
  }

  public void set(Reg register, long value) {
    words.put(register.ordinal(), value);
  }

  /** Whether any of these bits is set. */
  public boolean has(Reg register, long bits) {
    return (get(register) & bits) != 0;
  }

  /** Replaces the bits of a mask. */
  public void replace(Reg register, long mask, long bits) {
    set(register, get(register) & ~mask | bits & mask);
  }

  /**
   * @param index as in {@link Amd64State#words}, so 0 to 15 are the general registers
   */
  public long word(int index) {
    return words.get(index);
  }

  public void setWord(int index, long value) {
    words.put(index, value);
  }

  public long field(int offset) {
    return words.get(offset >> 3);
  }

  public void setField(int offset, long value) {
    words.put(offset >> 3, value);
  }

  /** The privilege level, 0 to 3. */
  public int ring() {
    return (int) get(Reg.CS) & 3;
  }

  public long[] export() {
    long[] all = new long[Amd64State.WORDS];
    words.get(0, all);
    return all;
  }

  /**
   * Cuts selectors and exponents of x87 to their 16 bits, because a damaged state may have more.
   */
  public void load(long[] all) {
    words.put(0, all);
    for (int i = Reg.ES.ordinal(); i <= Reg.GS.ordinal(); i++) {
      words.put(i, all[i] & 0xffff);
    }
    for (int i = Amd64State.X87 + 1; i < Amd64State.VECTORS; i += 2) {
      words.put(i, all[i] & 0xffff);
    }
  }

  /**
   * @param unknownReturn the code that handles a return without a call
   */
  public void clearCalls(long unknownReturn) {
    setField(CALLS_TOP, unknownReturn);
    setField(CALLS, address + CALLS_TOP);
  }

  /** The calls that have not returned, as far as generated code knows. */
  public int depth() {
    return (int) (address + CALLS_TOP - field(CALLS)) / Long.BYTES;
  }

  /** Has to precede each entry into generated code. A guest need not return from its calls. */
  public void trimCalls() {
    if (Long.compareUnsigned(address + CALLS_TOP - field(CALLS), MAX_CALLS_BYTES) > 0) {
      setField(CALLS, address + CALLS_TOP);
    }
  }

  public void free() {
    memory.free();
  }
}
