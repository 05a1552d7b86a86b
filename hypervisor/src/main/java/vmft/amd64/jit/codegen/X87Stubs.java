package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.AND_I;
import static vmft.engine.jit.platform.X86Assembler.CMP_I;
import static vmft.engine.jit.platform.X86Assembler.EQUAL;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.MOVZX_WORD;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.OR_I;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.STORE;
import static vmft.engine.jit.platform.X86Assembler.SUB_I;
import static vmft.engine.jit.platform.X86Assembler.XOR;

import vmft.amd64.Reg;
import vmft.amd64.jit.isa.X87;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.X87Loan;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Subroutines for the x87 instructions that the host cannot execute alone. They need an {@link
 * X87Loan}, and change rax, rsi and the flags.
 */
final class X87Stubs {
  /** Copies the condition codes that an instruction has just defined to {@link Cpu#X87_CODES}. */
  final int keepCodes;

  /** Executes {@code fprem} until the remainder is complete, as {@link X87} does. */
  final int remainder;

  /** Executes {@code fprem1} until the remainder is complete. */
  final int nearestRemainder;

  /** Sets eax to the guest's status word. */
  final int readStatus;

  /** Loads the control word in eax. Returns with ZF clear instead, if it unmasks an exception. */
  final int loadControl;

  private final X86Assembler x;

  X87Stubs(X86Assembler x) {
    this.x = x;
    keepCodes = x.position();
    x.memory(MOV, RAX, RBP, Context.CPU);
    x.memory(0xdd, false, 7, RAX, Cpu.X87_CODES); // fnstsw
    x.ret();
    remainder = writeRemainder(0xf8);
    nearestRemainder = writeRemainder(0xf5);
    readStatus = writeReadStatus();
    loadControl = writeLoadControl();
  }

  /**
   * Writes a loop around {@code fprem} or {@code fprem1}, and returns its position. C2 is set while
   * the remainder is partial, and the size of a part depends on the processor (Intel SDM 2,
   * "FPREM").
   */
  private int writeRemainder(int opcode) {
    int start = x.position();
    x.load(RSI, X87.MAX_REMAINDER_PARTS + 1);
    int again = x.position();
    x.bytes(0xd9, opcode, 0xdf, 0xe0); // the instruction; fnstsw ax
    x.immediate(AND_I, false, RAX, X87.C2);
    x.jumpIf(EQUAL, keepCodes);
    x.immediate(SUB_I, RSI, 1);
    x.jumpIf(NOT_EQUAL, again);
    x.jump(keepCodes);
    return start;
  }

  /**
   * Writes {@link #readStatus}, which takes C0, C2 and C3 from {@link Cpu#X87_CODES} and all other
   * bits from the host.
   */
  private int writeReadStatus() {
    int start = x.position();
    x.bytes(0xdf, 0xe0); // fnstsw ax
    x.memory(MOV, RSI, RBP, Context.CPU);
    x.memory(MOVZX_WORD, false, RSI, RSI, Cpu.X87_CODES);
    x.registers(XOR, false, RSI, RAX);
    x.immediate(AND_I, false, RSI, X87.CODES);
    x.registers(XOR, false, RAX, RSI);
    x.ret();
    return start;
  }

  private int writeLoadControl() {
    int start = x.position();
    x.move(RSI, RAX);
    x.immediate(AND_I, false, RSI, X87.CONTROL_BITS);
    x.immediate(OR_I, false, RSI, X87.CONTROL_SET);
    x.immediate(AND_I, false, RAX, X87.EXCEPTIONS);
    x.immediate(CMP_I, false, RAX, X87.EXCEPTIONS);
    int unmasks = x.jumpIf(NOT_EQUAL);
    x.memory(MOV, RAX, RBP, Context.CPU);
    x.memory(STORE, RSI, RAX, Cpu.offsetOf(Reg.FCW));
    x.memory(0xd9, false, 5, RAX, Cpu.offsetOf(Reg.FCW)); // fldcw
    x.bind(unmasks);
    x.ret();
    return start;
  }

  /**
   * Writes the part of an entry or an exit that moves the guest's registers into the host's unit,
   * or out of it, during a loan. Storing them also resets the unit for Java (Intel SDM 2,
   * "FSAVE/FNSAVE").
   *
   * @param cpu the register that points to the {@link Cpu}
   */
  static void moveUnit(X86Assembler x, int cpu, boolean loads) {
    x.memoryImmediate(CMP_I, cpu, Cpu.X87_LOAN, X87Loan.NONE.ordinal());
    int without = x.jumpIf(EQUAL);
    x.memory(0xdd, false, loads ? 4 : 6, cpu, Cpu.X87_IMAGE); // frstor or fnsave
    x.bind(without);
  }
}
