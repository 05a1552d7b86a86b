package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.BELOW;
import static vmft.engine.jit.platform.X86Assembler.CMP_I;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.MOVZX_WORD;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.STORE;

import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.RflagsBits;
import vmft.amd64.Reg;
import vmft.amd64.jit.isa.InstructionSet.Kind;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.X87Loan;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Translates the instructions of x87 and MMX, which the host executes during an {@link X87Loan}.
 * Their operands always use the TLB, because processors differ in what such an instruction has
 * changed before it faults. We have only observed that.
 */
final class X87Code {
  private static final int CODES = RflagsBits.C0 | RflagsBits.C2 | RflagsBits.C3;
  private static final int OPERAND_OF_16_BITS = 0x66;

  private final BlockWriter block;
  private final MemoryCode memory;
  private final HostCode host;
  private final X86Assembler x;

  /**
   * The loan for which the block has already checked. If Java continues in the block after an exit,
   * it renews that loan.
   */
  private X87Loan checked = X87Loan.NONE;

  X87Code(BlockWriter block, MemoryCode memory, HostCode host) {
    this.block = block;
    this.memory = memory;
    this.host = host;
    this.x = block.x;
  }

  /** Whether {@link #write} handles the instruction. */
  static boolean handles(Op op) {
    if (op.kind != Kind.X87) {
      return switch (op.mnemonic) {
        case Mnemonic.FNSTCW, Mnemonic.FLDCW, Mnemonic.FNSTSW, Mnemonic.WAIT -> true;
        default -> false;
      };
    }
    // The interpreter executes transcendental instructions, conversions to and from SSE, and
    // instructions that leave C1 or only some of the other condition codes undefined.
    int undefined = op.instruction.getRflagsUndefined() & (CODES | RflagsBits.C1);
    return (undefined == 0 || undefined == CODES) && !op.isTranscendental() && !converts(op);
  }

  private static boolean converts(Op op) {
    return switch (op.mnemonic) {
      case Mnemonic.CVTPI2PS,
          Mnemonic.CVTPI2PD,
          Mnemonic.CVTPS2PI,
          Mnemonic.CVTPD2PI,
          Mnemonic.CVTTPS2PI,
          Mnemonic.CVTTPD2PI ->
          true;
      default -> false;
    };
  }

  /**
   * Makes the next instruction that needs a loan check it again, and writes no code itself. Other
   * code may lead to the present position, and a callee may have lost the loan. The verifier also
   * forgets it after each unconditional jump.
   */
  void forgetLoan() {
    checked = X87Loan.NONE;
  }

  /**
   * Writes an instruction that this class {@link #handles}.
   *
   * @param live the flags that may be seen after the instruction
   */
  void write(Op op, int live) {
    block.usesWindow = false;
    X87Stubs stubs = block.stubs.x87;
    switch (op.mnemonic) {
      case Mnemonic.WAIT -> require(X87Loan.HARMLESS);
      case Mnemonic.FPREM -> call(X87Loan.ARITHMETIC, stubs.remainder);
      case Mnemonic.FPREM1 -> call(X87Loan.ARITHMETIC, stubs.nearestRemainder);
      case Mnemonic.FLDCW -> loadControl(op);
      case Mnemonic.FNSTSW -> {
        call(X87Loan.HARMLESS, stubs.readStatus);
        storeWord(op);
      }
      case Mnemonic.FNSTCW -> {
        block.mayExit();
        x.memory(MOV, RAX, RBP, Context.CPU);
        x.memory(MOV, RAX, RAX, Cpu.offsetOf(Reg.FCW));
        storeWord(op);
      }
      default -> compute(op, live);
    }
  }

  /**
   * Writes an exit that asks Java for a loan, unless the block has already checked for one that
   * covers it.
   */
  private void require(X87Loan loan) {
    if (!checked.covers(loan)) {
      block.mayExit();
      memory.forgetRsi();
      compareLoan(x, loan);
      block.exitIf(BELOW, Exit.X87, loan.ordinal());
      checked = loan;
    }
  }

  /** Writes code that sets CF unless the present loan covers this one. It changes rax. */
  static void compareLoan(X86Assembler x, X87Loan loan) {
    x.memory(MOV, RAX, RBP, Context.CPU);
    x.memoryImmediate(CMP_I, RAX, Cpu.X87_LOAN, loan.ordinal());
  }

  private void call(X87Loan loan, int stub) {
    require(loan);
    block.mayExit();
    x.call(stub);
    memory.forgetRsi();
  }

  /**
   * Writes an instruction that the host's unit executes as it is. If it defines condition codes, a
   * stub keeps them, because later instructions may leave anything there.
   */
  private void compute(Op op, int live) {
    require(op.isMmx() ? X87Loan.HARMLESS : X87Loan.ARITHMETIC);
    if (op.memory != Op.NONE) {
      block.mayExit();
      memory.operand(op, op.writes(op.memory));
    }
    block.flags.before(op, live);
    memory.changed(host.write(op, Address.IN_RSI));
    block.flags.after(op);
    int modified = op.instruction.getRflagsModified() & ~op.instruction.getRflagsUndefined();
    if ((modified & CODES) != 0) {
      x.call(block.stubs.x87.keepCodes); // this stub leaves the flags alone
      memory.forgetRsi();
    }
  }

  /**
   * Writes {@code fldcw}. The code exits to the interpreter if the new control word unmasks an
   * exception.
   */
  private void loadControl(Op op) {
    require(X87Loan.ARITHMETIC);
    block.mayExit();
    memory.operand(op, false);
    x.memory(MOVZX_WORD, false, RAX, RSI, 0);
    x.call(block.stubs.x87.loadControl);
    block.exitIf(NOT_EQUAL, Exit.INTERPRET, 0);
  }

  /**
   * Writes code that stores ax in the instruction's operand, which is 16 bits of memory or the
   * guest's ax.
   */
  private void storeWord(Op op) {
    if (op.memory == Op.NONE) {
      x.put(OPERAND_OF_16_BITS);
      x.registers(MOV, false, block.e.home(RAX), RAX);
      return;
    }
    x.memory(STORE, RAX, RBP, Context.TEMPORARY);
    memory.operand(op, true);
    x.memory(MOV, RAX, RBP, Context.TEMPORARY);
    x.put(OPERAND_OF_16_BITS);
    x.memory(STORE, false, RAX, RSI, 0);
  }
}
