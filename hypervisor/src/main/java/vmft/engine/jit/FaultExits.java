package vmft.engine.jit;

import static vmft.engine.jit.X86Assembler.ABOVE;
import static vmft.engine.jit.X86Assembler.BELOW;
import static vmft.engine.jit.X86Assembler.CMP;
import static vmft.engine.jit.X86Assembler.LEA;
import static vmft.engine.jit.X86Assembler.MOV;
import static vmft.engine.jit.X86Assembler.R10;
import static vmft.engine.jit.X86Assembler.R11;
import static vmft.engine.jit.X86Assembler.R8;
import static vmft.engine.jit.X86Assembler.R9;
import static vmft.engine.jit.X86Assembler.RAX;
import static vmft.engine.jit.X86Assembler.RDI;
import static vmft.engine.jit.X86Assembler.SHR;

/**
 * Where each access to a {@link Window} goes if it faults: a table of positions in the code, in
 * ascending order. Its first entry holds the number of the others.
 */
final class FaultExits {
  private static final int ENTRY_BYTES = 8;

  private final NativeMemory table;
  private int size;

  /**
   * @param exitBytes room for exits, each of which is longer than an entry
   */
  FaultExits(int exitBytes) {
    table = NativeMemory.data(exitBytes);
  }

  long address() {
    return table.address();
  }

  void add(int access, int exit) {
    size++;
    table.bytes().putLong(size * ENTRY_BYTES, (long) exit << Integer.SIZE | access);
    table.bytes().putInt(0, size);
  }

  void clear() {
    size = 0;
    table.discard();
  }

  /**
   * Writes a binary search in the table at rdi, which turns the position in rax into that of its
   * exit. Changes r8 to r11. Returns the jump that is taken if there is none.
   */
  static int search(X86Assembler x) {
    x.load(R8, 1);
    x.memory(MOV, false, R9, RDI, 0);
    int again = x.position();
    x.registers(CMP, R8, R9);
    int none = x.jumpIf(ABOVE);
    x.scaledSum(R10, R8, R9, 0);
    x.shift(SHR, true, R10, 1);
    x.scaledSum(R11, RDI, R10, 3);
    x.memory(CMP, false, RAX, R11, 0);
    int lower = x.jumpIf(BELOW);
    int found = x.jumpIf(X86Assembler.EQUAL);
    x.memory(LEA, R8, R10, 1);
    x.jump(again);
    x.bind(lower);
    x.memory(LEA, R9, R10, -1);
    x.jump(again);
    x.bind(found);
    x.memory(MOV, false, RAX, R11, Integer.BYTES);
    return none;
  }

  void free() {
    table.free();
  }
}
