package vmft.amd64.jit.memory;

import java.nio.ByteBuffer;
import java.nio.LongBuffer;
import vmft.amd64.Amd64State;
import vmft.amd64.Reg;
import vmft.engine.jit.platform.NativeMemory;

/**
 * One hart in native memory: the words of its {@link Amd64State}, the fields through which Java and
 * generated code talk, and the stack of its calls. Constants are the offsets of fields, in bytes.
 */
public final class Cpu {
  public static final int VECTORS = Amd64State.VECTORS * Long.BYTES;

  /** The {@link Context#base} with which generated code runs. */
  public static final int CONTEXT = Amd64State.WORDS * Long.BYTES;

  /** The number of instructions until generated code has to stop. */
  public static final int LEFT = CONTEXT + 8;

  /**
   * A field that is not 0 if an interrupt is pending, so that the interpreter has to execute {@code
   * sti} and {@code sysret}.
   */
  public static final int PENDING = CONTEXT + 16;

  /** The number of the exit that generated code has taken. */
  public static final int EXIT = CONTEXT + 24;

  /** The guest's address that an exit is about. At an entry, it holds the value for rsi. */
  public static final int EXIT_ADDRESS = CONTEXT + 32;

  /**
   * The pointer of the stack on which generated code pairs the guest's calls with the host's, so
   * that the host predicts returns. The stack holds only the host's return addresses, and the code
   * at each checks the guest's.
   */
  public static final int CALLS = CONTEXT + 40;

  /**
   * The base of the context to which {@code syscall} or {@code sysret} leads, or 0 if Java has to
   * execute those.
   */
  public static final int OTHER_CONTEXT = CONTEXT + 48;

  /** The {@link X87Loan#ordinal} of what the host's x87 unit may execute for this hart. */
  public static final int X87_LOAN = CONTEXT + 56;

  /**
   * The x87 status word after the last instruction of this loan that has defined C0, C2 and C3.
   * Other instructions may leave anything in those bits of the host's status word.
   */
  public static final int X87_CODES = CONTEXT + 64;

  /** The bits of the host's MXCSR that mean an exception which the guest has unmasked. */
  public static final int MXCSR_TRAPS = CONTEXT + 72;

  /** The host's MXCSR before and after the last instruction that could raise such an exception. */
  public static final int MXCSR_BEFORE = CONTEXT + 80;

  public static final int MXCSR_AFTER = CONTEXT + 88;

  /** The state of x87 before and after a loan, as {@code fnsave} writes it. */
  public static final int X87_IMAGE = CONTEXT + 96;

  /** The count of instructions at which {@link #LEFT} is 0. */
  public static final int END = CONTEXT + 256;

  /** The address of the engine's {@link vmft.engine.CycleClock}. */
  public static final int CLOCK = CONTEXT + 264;

  private static final int BYTES = 2 << 20;
  private static final int CALLS_TOP = BYTES - 64;

  /**
   * The size at which the stack of calls is emptied. It leaves room for the calls of one more
   * slice, and for the host's signal handlers.
   */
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
   * Returns one 64-bit word of the state.
   *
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

  /** Returns the privilege level, 0 to 3. */
  public int ring() {
    return (int) get(Reg.CS) & 3;
  }

  public long[] export() {
    long[] all = new long[Amd64State.WORDS];
    words.get(0, all);
    return all;
  }

  /**
   * Replaces the state. It cuts selectors and the exponents of x87 to their 16 bits, because a
   * damaged state may have more.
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
   * Empties the stack of calls.
   *
   * @param unknownReturn the address of the code that handles a return without a call
   */
  public void clearCalls(long unknownReturn) {
    setField(CALLS_TOP, unknownReturn);
    setField(CALLS, address + CALLS_TOP);
  }

  /** Returns the number of calls that have not returned, as far as generated code knows. */
  public int depth() {
    return (int) (address + CALLS_TOP - field(CALLS)) / Long.BYTES;
  }

  /**
   * Empties the stack of calls if it is too deep, or has lost its bottom. This has to precede each
   * entry into generated code, because a guest need not return from its calls.
   */
  public void trimCalls() {
    if (Long.compareUnsigned(address + CALLS_TOP - field(CALLS), MAX_CALLS_BYTES) > 0) {
      setField(CALLS, address + CALLS_TOP);
    }
  }

  public void free() {
    memory.free();
  }
}
