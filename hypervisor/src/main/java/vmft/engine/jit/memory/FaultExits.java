package vmft.engine.jit.memory;

import static vmft.engine.jit.platform.X86Assembler.ABOVE_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.ADD;
import static vmft.engine.jit.platform.X86Assembler.ADD_I;
import static vmft.engine.jit.platform.X86Assembler.CMP;
import static vmft.engine.jit.platform.X86Assembler.EQUAL;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.R10;
import static vmft.engine.jit.platform.X86Assembler.R8;
import static vmft.engine.jit.platform.X86Assembler.R9;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RCX;
import static vmft.engine.jit.platform.X86Assembler.SHR;
import static vmft.engine.jit.platform.X86Assembler.TEST;

import vmft.engine.jit.platform.NativeMemory;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Where each access to a {@link Window} goes if it faults. The exits of neighbouring accesses form
 * a list, and a table has the head of each list.
 */
public final class FaultExits {
  /** Where generated code has the {@link #address} of its exits, as a displacement from rbp. */
  public static final int TABLE_FIELD = 816;

  /** The field in which generated code has its own address, as a displacement from rbp. */
  public static final int CODE_FIELD = 760;

  /** Logarithm of the bytes of code that share a list. */
  private static final int SHIFT = 7;

  // Words before each exit: the position of its access, and the next exit or 0
  private static final int ACCESS = -8;
  private static final int NEXT = -4;

  /** Starts with the number of heads. */
  private final NativeMemory table;

  private final int heads;

  /**
   * @param codeBytes room for code with accesses
   */
  public FaultExits(int codeBytes) {
    heads = codeBytes >> SHIFT;
    table = NativeMemory.data((1 + heads) * Integer.BYTES);
  }

  public long address() {
    return table.address();
  }

  /** The code that the assembler writes next is the exit of the access at this position. */
  public void add(X86Assembler x, int access) {
    int head = (1 + (access >> SHIFT)) * Integer.BYTES;
    x.word(access);
    x.word(table.bytes().getInt(head));
    table.bytes().putInt(head, x.position());
  }

  public void clear() {
    table.discard();
    table.bytes().putInt(0, heads);
  }

  /**
   * Writes a search that turns the position in rax into the address of its exit, for code whose rbp
   * is in rcx. Changes r8 to r10. Returns the jumps that are taken if there is none.
   */
  static int[] search(X86Assembler x) {
    x.memory(MOV, R9, RCX, TABLE_FIELD);
    x.memory(MOV, false, R10, R9, 0);
    x.move(R8, RAX);
    x.shift(SHR, true, R8, SHIFT);
    x.registers(CMP, R8, R10);
    int outside = x.jumpIf(ABOVE_EQUAL);
    x.scaledSum(R8, R9, R8, 2);
    x.immediate(ADD_I, R8, Integer.BYTES - NEXT);
    int again = x.position();
    x.memory(MOV, false, R8, R8, NEXT);
    x.registers(TEST, R8, R8);
    int none = x.jumpIf(EQUAL);
    x.memory(ADD, R8, RCX, CODE_FIELD);
    x.memory(CMP, false, RAX, R8, ACCESS);
    x.jumpIf(NOT_EQUAL, again);
    x.move(RAX, R8);
    return new int[] {outside, none};
  }

  public void free() {
    table.free();
  }
}
