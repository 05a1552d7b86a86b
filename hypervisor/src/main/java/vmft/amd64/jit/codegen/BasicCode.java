package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.ABOVE_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.ADD_I;
import static vmft.engine.jit.platform.X86Assembler.BELOW_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.CMP;
import static vmft.engine.jit.platform.X86Assembler.CMP_I;
import static vmft.engine.jit.platform.X86Assembler.DIV_RAX;
import static vmft.engine.jit.platform.X86Assembler.IDIV_RAX;
import static vmft.engine.jit.platform.X86Assembler.LEA;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RDX;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.RSP;
import static vmft.engine.jit.platform.X86Assembler.SAR;
import static vmft.engine.jit.platform.X86Assembler.STORE;
import static vmft.engine.jit.platform.X86Assembler.SUB_I;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.Register;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.memory.Context;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Translates frequent instructions that the host cannot execute as they are: {@code lea}, pushes
 * and pops, divisions and strings. {@link JumpCode} translates the jumps.
 */
final class BasicCode {
  private final BlockWriter block;
  private final MemoryCode memory;
  private final SystemCode system;
  private final Emitter e;
  private final X86Assembler x;

  BasicCode(BlockWriter block, MemoryCode memory) {
    this.block = block;
    this.memory = memory;
    system = new SystemCode(block);
    this.e = block.e;
    this.x = block.x;
  }

  /**
   * Whether the instruction is a plain {@code lea}, push or pop. With windows, its code has no exit
   * except for a fault, and it keeps the {@link LookedUp} of rsi up to date. So a {@link Loop} may
   * contain it.
   */
  static boolean isSimple(Op op) {
    return switch (op.instruction.getCode()) {
      case Code.LEA_R32_M, Code.LEA_R64_M, Code.PUSH_R64, Code.POP_R64 -> true;
      default -> false;
    };
  }

  /**
   * Writes the code of an instruction, if this class or {@link SystemCode} has a translation for
   * it.
   *
   * @param pauses whether the instruction PAUSE lets another hart run, which only the interpreter
   *     can do
   * @return false if the interpreter has to execute the instruction
   */
  boolean write(Op op, boolean pauses) {
    switch (op.instruction.getCode()) {
      case Code.LEA_R32_M, Code.LEA_R64_M -> loadAddress(op);
      case Code.PUSH_R64, Code.PUSH_RM64 -> push(op);
      case Code.PUSHQ_IMM8, Code.PUSHQ_IMM32 -> {
        block.mayAccess();
        pushRax(() -> e.constant(RAX, op.instruction.getImmediate(0)));
      }
      case Code.PUSHFQ -> {
        block.mayExit();
        pushRax(() -> Stubs.composeFlags(x, RAX));
      }
      case Code.POP_R64 -> pop(Emitter.number(op.instruction.getOp0Register()));
      case Code.POP_RM64 -> {
        return popIntoMemory(op);
      }
      case Code.LEAVEQ -> leave();
      case Code.DIV_RM32, Code.DIV_RM64, Code.IDIV_RM32, Code.IDIV_RM64 -> divide(op);
      case Code.PAUSE -> {
        return !pauses;
      }
      default -> {
        return op.instruction.isStringInstruction()
            ? repeat(block.stubs.strings.of(op))
            : system.write(op);
      }
    }
    return true;
  }

  /**
   * Writes a call of the subroutine for a string instruction, and an exit to the interpreter in
   * case that declines. Returns false if {@code stub} is 0, which means that no subroutine exists.
   */
  private boolean repeat(int stub) {
    if (stub != 0) {
      block.mayExit();
      x.call(stub);
      block.exitIf(NOT_EQUAL, Exit.INTERPRET, 0);
    }
    return stub != 0;
  }

  /**
   * Returns the host's register into which code loads a new value for a register of the guest: its
   * home, or else rax. The stack pointer always gets rax, because {@link Emitter#storeGuest} may
   * have to convert it.
   */
  private int destination(int guest) {
    return guest == RSP || e.home(guest) == Emitter.NONE ? RAX : e.home(guest);
  }

  /**
   * Writes {@code lea}. {@link HostCode} cannot, because it would compute a host's address. The
   * code has no exit and keeps the flags, on which {@link Translator#isPlain} relies.
   */
  private void loadAddress(Op op) {
    int guest = Emitter.number(op.instruction.getOp0Register());
    memory.effectiveAddress(op, destination(guest), op.sizeOf(0) == Long.BYTES);
    e.storeGuest(guest, destination(guest));
    memory.changed(Changed.guest(guest));
  }

  /**
   * Writes a push of a register or of a memory operand. The stack pointer moves last, because the
   * store may still exit.
   */
  private void push(Op op) {
    block.mayAccess();
    if (op.memory != Op.NONE) {
      memory.loadIntoRsi(op);
      x.memory(STORE, RSI, RBP, Context.TEMPORARY);
      pushRax(() -> x.memory(MOV, RAX, RBP, Context.TEMPORARY));
      return;
    }
    Address top = memory.quadword(RSP, -Long.BYTES, true);
    block.access(STORE, true, e.valueOf(Emitter.number(op.instruction.getOp0Register()), RAX), top);
    e.moveStack(-Long.BYTES);
  }

  /**
   * Writes a push of a computed value.
   *
   * @param load writes the code that puts the value into rax. It runs after the address lookup,
   *     which changes rax
   */
  private void pushRax(Runnable load) {
    Address top = memory.quadword(RSP, -Long.BYTES, true);
    load.run();
    block.access(STORE, true, RAX, top);
    e.moveStack(-Long.BYTES);
  }

  private void pop(int guest) {
    block.mayAccess();
    block.access(MOV, true, destination(guest), memory.quadword(RSP, 0, false));
    e.moveStack(Long.BYTES);
    e.storeGuest(guest, destination(guest));
    memory.changed(Changed.guest(guest));
  }

  /**
   * Writes a pop into memory, with which the Lisp compiler SBCL begins each function. Returns false
   * if the address uses rsp, because it would need the value after the pop (Intel SDM 2, "POP").
   */
  private boolean popIntoMemory(Op op) {
    if (op.memory == Op.NONE
        || Register.getFullRegister(op.instruction.getMemoryBase()) == Register.RSP) {
      return false;
    }
    block.mayAccess();
    block.access(MOV, true, RAX, memory.quadword(RSP, 0, false));
    x.memory(STORE, RAX, RBP, Context.TEMPORARY);
    Address target = memory.operand(op, true);
    if (target.base() == RAX) {
      e.addToDelta(RAX);
      target = Address.IN_RSI;
    }
    x.memory(MOV, RAX, RBP, Context.TEMPORARY);
    block.access(STORE, true, RAX, target);
    e.moveStack(Long.BYTES);
    return true;
  }

  /**
   * Writes the instruction {@code leave}: rsp becomes rbp plus 8, and rbp gets the value to which
   * it pointed.
   */
  private void leave() {
    block.mayAccess();
    block.access(MOV, true, RAX, memory.quadword(RBP, 0, false));
    x.memory(LEA, RSI, e.home(RBP), Long.BYTES);
    e.storeGuest(RBP, RAX);
    e.storeGuest(RSP, RSI);
  }

  /**
   * Whether the instruction pushes or pops a register other than the stack pointer, as a function's
   * prologue and epilogue do.
   */
  static boolean fitsSeries(Op op) {
    int code = op.instruction.getCode();
    return (code == Code.PUSH_R64 || code == Code.POP_R64)
        && op.instruction.getOp0Register() != Register.RSP;
  }

  /**
   * Writes one push or pop of a series, in code with windows. The access adds {@link
   * BlockWriter#stackDebt} to the stack pointer, which itself moves only once for the whole series.
   * That saves a {@code lea} for each further access. A fault's exit pays the debt so far, so the
   * debt changes only after the access.
   *
   * @param isLast whether the instruction ends the series, so that the stack pointer moves now
   */
  void pushOrPopInSeries(Op op, boolean isLast) {
    int guest = Emitter.number(op.instruction.getOp0Register());
    if (op.mnemonic == Mnemonic.PUSH) {
      block.access(
          STORE,
          true,
          e.valueOf(guest, RAX),
          new Address(Emitter.STACK, block.stackDebt - Long.BYTES));
      block.stackDebt -= Long.BYTES;
    } else {
      block.access(MOV, true, destination(guest), new Address(Emitter.STACK, block.stackDebt));
      e.storeGuest(guest, destination(guest));
      memory.changed(Changed.guest(guest));
      block.stackDebt += Long.BYTES;
    }
    if (isLast) {
      e.moveStack(block.stackDebt);
      block.stackDebt = 0;
    }
  }

  /**
   * Whether the instruction adds a small constant to rsp, or subtracts one. The stack pointer then
   * stays within the guard of its window, and needs no new lookup.
   */
  static boolean stepsStack(Op op) {
    Instruction i = op.instruction;
    return switch (i.getCode()) {
      case Code.ADD_RM64_IMM8, Code.ADD_RM64_IMM32, Code.SUB_RM64_IMM8, Code.SUB_RM64_IMM32 ->
          op.memory == Op.NONE
              && i.getOp0Register() == Register.RSP
              && Math.abs(i.getImmediate(1)) <= Context.STACK_STEP;
      default -> false;
    };
  }

  /**
   * Writes an instruction that {@link #stepsStack}. The host's register holds a pointer into a
   * window, so the flags are computed on a copy of the guest's real rsp.
   *
   * @param setsFlags false if nothing can see the flags
   */
  void stepStack(Op op, boolean setsFlags) {
    int value = (int) op.instruction.getImmediate(1);
    if (setsFlags) {
      e.loadGuest(RAX, RSP);
      x.immediate(op.mnemonic == Mnemonic.ADD ? ADD_I : SUB_I, RAX, value);
    }
    e.moveStack(op.mnemonic == Mnemonic.ADD ? value : -value);
  }

  /**
   * Writes a division of 32 or 64 bits. The host must never raise #DE, so the code exits to the
   * interpreter if the divisor may be 0 or the quotient may not fit. A division leaves all status
   * flags undefined (Intel SDM 2, "DIV" and "IDIV"), and this machine clears them.
   */
  private void divide(Op op) {
    boolean wide = op.sizeOf(0) == Long.BYTES;
    block.mayExit();
    memory.loadIntoRsi(op);
    if (op.mnemonic == Mnemonic.DIV) {
      x.registers(CMP, wide, RDX, RSI);
      block.exitIf(ABOVE_EQUAL, Exit.INTERPRET, 0);
    } else {
      x.memory(LEA, wide, RAX, RSI, 1);
      x.immediate(CMP_I, wide, RAX, 1);
      block.exitIf(BELOW_EQUAL, Exit.INTERPRET, 0); // the divisor is 0 or -1
      e.loadGuest(RAX, RAX);
      x.shift(SAR, wide, RAX, wide ? 63 : 31);
      x.registers(CMP, wide, RAX, RDX);
      block.exitIf(NOT_EQUAL, Exit.INTERPRET, 0);
    }
    e.loadGuest(RAX, RAX);
    x.unary(op.mnemonic == Mnemonic.DIV ? DIV_RAX : IDIV_RAX, wide, RSI);
    e.storeGuest(RAX, RAX);
    block.flags.clear();
  }
}
