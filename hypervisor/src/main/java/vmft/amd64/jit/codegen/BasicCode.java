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

/** The frequent instructions that the host cannot execute as they are, other than jumps. */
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

  /** Whether its code needs no exit but that of a window, and keeps {@link MemoryCode#lookedUp}. */
  static boolean isSimple(Op op) {
    return switch (op.instruction.getCode()) {
      case Code.LEA_R32_M, Code.LEA_R64_M, Code.PUSH_R64, Code.POP_R64 -> true;
      default -> false;
    };
  }

  /**
   * @param pauses whether the instruction PAUSE lets another hart run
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

  private boolean repeat(int stub) {
    if (stub != 0) {
      block.mayExit();
      x.call(stub);
      block.exitIf(NOT_EQUAL, Exit.INTERPRET, 0);
    }
    return stub != 0;
  }

  /** The guest's register if it has a home, else rax. */
  private int destination(int guest) {
    return guest == RSP || e.home(guest) == Emitter.NONE ? RAX : e.home(guest);
  }

  private void loadAddress(Op op) {
    int guest = Emitter.number(op.instruction.getOp0Register());
    memory.offset(op, destination(guest), op.sizeOf(0) == Long.BYTES);
    e.storeGuest(guest, destination(guest));
    memory.changed(Changed.guest(guest));
  }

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
   * @param load writes the code that sets rax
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

  /** SBCL begins each function with this. An address with rsp would be that after the pop. */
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

  private void leave() {
    block.mayAccess();
    block.access(MOV, true, RAX, memory.quadword(RBP, 0, false));
    x.memory(LEA, RSI, e.home(RBP), Long.BYTES);
    e.storeGuest(RBP, RAX);
    e.storeGuest(RSP, RSI);
  }

  /** Whether it pushes or pops a register other than the stack pointer. */
  static boolean savesOrRestores(Op op) {
    int code = op.instruction.getCode();
    return (code == Code.PUSH_R64 || code == Code.POP_R64)
        && op.instruction.getOp0Register() != Register.RSP;
  }

  /**
   * Writes such an instruction for a window.
   *
   * @param isLast whether it ends a run of them, so that the stack pointer has to follow
   */
  void saveOrRestore(Op op, boolean isLast) {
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

  /** Whether it adds so little to rsp that a pointer into a window needs no new delta. */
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
   * @param setsFlags false if nothing can see them
   */
  void stepStack(Op op, boolean setsFlags) {
    int value = (int) op.instruction.getImmediate(1);
    if (setsFlags) {
      e.loadGuest(RAX, RSP);
      x.immediate(op.mnemonic == Mnemonic.ADD ? ADD_I : SUB_I, RAX, value);
    }
    e.moveStack(op.mnemonic == Mnemonic.ADD ? value : -value);
  }

  /** The host must not raise #DE, so the interpreter gets each division that might. */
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
      block.exitIf(BELOW_EQUAL, Exit.INTERPRET, 0); // by 0 or -1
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
