package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.RSI;

/**
 * A memory operand of the host.
 *
 * @param index a register, or {@link Emitter#NONE}
 */
record Address(int base, int index, int displacement) {
  static final Address IN_RSI = new Address(RSI, 0);

  Address(int base, int displacement) {
    this(base, Emitter.NONE, displacement);
  }
}
