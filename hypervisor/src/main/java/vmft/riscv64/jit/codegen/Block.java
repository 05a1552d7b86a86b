package vmft.riscv64.jit.codegen;

import java.util.BitSet;
import java.util.List;
import vmft.riscv64.jit.isa.Instruction;

/**
 * Instructions of one page, in the order in which the guest probably runs them.
 *
 * @param instructions in an array, because the JVM's quick compiler inlines no call of a list
 * @param taken by index: the branches that the block follows to their target
 */
record Block(Instruction[] instructions, BitSet taken) {
  /** An upper limit for the code of a load, a store, a branch or integer arithmetic. */
  private static final int SIMPLE_BYTES = 128;

  /** An upper limit for the code of any instruction, and for that of the end of a block. */
  static final int COMPLEX_BYTES = 1024;

  static Block straight(List<Instruction> instructions) {
    return new Block(instructions.toArray(new Instruction[0]), new BitSet(0));
  }

  /** Returns an upper limit for the size of the block's code, without the exits. */
  int maxBytes() {
    int bytes = COMPLEX_BYTES;
    for (Instruction instruction : instructions) {
      Instruction.Op op = instruction.op();
      bytes +=
          op.neverStops() || op.accessSize() > 0 || op.isBranch() ? SIMPLE_BYTES : COMPLEX_BYTES;
    }
    return bytes;
  }
}
