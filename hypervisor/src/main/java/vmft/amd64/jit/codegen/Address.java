package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.RSI;

/**
 * A memory operand in generated code: the sum of a base, an optional index and a displacement. Both
 * registers are the host's.
 *
 * @param index a register, or {@link Emitter#NONE}
 */
record Address(int base, int index, int displacement) {
  static final Address IN_RSI = new Address(RSI, 0);

  Address(int base, int displacement) {
    this(base, Emitter.NONE, displacement);
  }
}
