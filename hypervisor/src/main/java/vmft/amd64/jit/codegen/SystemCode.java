package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.AND_I;
import static vmft.engine.jit.platform.X86Assembler.CMP_I;
import static vmft.engine.jit.platform.X86Assembler.EQUAL;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.OR_I;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.STORE;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.Register;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Mmu;
import vmft.engine.jit.platform.X86Assembler;

/** The system instructions that a kernel executes for each system call or change of process. */
final class SystemCode {
  private final BlockWriter block;
  private final Emitter e;
  private final X86Assembler x;

  SystemCode(BlockWriter block) {
    this.block = block;
    this.e = block.e;
    this.x = block.x;
  }

  /** Returns false if the interpreter has to execute the instruction. */
  boolean write(Op op) {
    switch (op.instruction.getCode()) {
      case Code.CLD -> changeFlags(AND_I, ~Bits.DF);
      case Code.RDFSBASE_R64 -> readBase(op, Context.FS_BASE);
      case Code.RDGSBASE_R64 -> readBase(op, Context.GS_BASE);
      case Code.WRFSBASE_R64 -> writeBase(op, Context.FS_BASE, Context.FS_POINTER);
      case Code.WRGSBASE_R64 -> writeBase(op, Context.GS_BASE, Context.GS_POINTER);
      case Code.RDTSC, Code.RDTSCP -> {
        boolean hasPrefix = op.length != Exit.RDTSC_BYTES + (op.mnemonic == Mnemonic.RDTSC ? 0 : 1);
        if (hasPrefix || endsPage(op)) {
          return false;
        }
        readClock(op);
      }
      case Code.RDPID_R64 -> read(op, Reg.TSC_AUX);
      case Code.MOV_R32M16_SREG, Code.MOV_R64M16_SREG -> {
        if (op.memory != Op.NONE) {
          return false;
        }
        read(op, Reg.ES.plus(op.instruction.getOp1Register() - Register.ES));
      }
      default -> {
        return (block.page.mode & Context.USER) == 0 && writeForKernel(op);
      }
    }
    return true;
  }

  private boolean writeForKernel(Op op) {
    switch (op.instruction.getCode()) {
      case Code.CLI -> changeFlags(AND_I, ~Bits.IF);
      case Code.STI -> {
        if (endsPage(op)) {
          return false; // its shadow matters there
        }
        block.mayExit();
        x.memory(MOV, RAX, RBP, Context.CPU);
        x.memoryImmediate(CMP_I, RAX, Cpu.PENDING, 0);
        block.exitIf(NOT_EQUAL, Exit.INTERPRET, 0);
        changeFlags(OR_I, Bits.IF);
      }
      case Code.SWAPGS -> {
        x.memory(MOV, RSI, RBP, Context.GS_BASE);
        x.memory(MOV, RAX, RBP, Context.KERNEL_GS_BASE);
        x.memory(STORE, RSI, RBP, Context.KERNEL_GS_BASE);
        setBase(Context.GS_BASE, Context.GS_POINTER);
      }
      case Code.MOV_R64_CR -> {
        int register = op.instruction.getOp1Register();
        if (register < Register.CR2 || register > Register.CR4) {
          return false;
        }
        read(op, Reg.CR2.plus(register - Register.CR2));
      }
      case Code.INVLPG_M -> {}
      default -> {
        return false;
      }
    }
    return true;
  }

  /** Whether a run may stop after it. */
  private boolean endsPage(Op op) {
    return block.offset + op.length >= Mmu.PAGE;
  }

  private void changeFlags(int operation, int bits) {
    block.flags.clobber();
    x.memoryImmediate(operation, RBP, Context.OTHER_FLAGS, bits);
  }

  private static int operand(Op op) {
    return Emitter.number(op.instruction.getOp0Register());
  }

  private void loadRax(Reg register) {
    x.memory(MOV, RAX, RBP, Context.CPU);
    x.memory(MOV, RAX, RAX, Cpu.offsetOf(register));
  }

  private void read(Op op, Reg register) {
    loadRax(register);
    e.storeGuest(operand(op), RAX);
  }

  private void requireBases() {
    block.mayExit();
    loadRax(Reg.CR4);
    x.immediate(AND_I, RAX, (int) Bits.CR4_FSGSBASE);
    block.exitIf(EQUAL, Exit.INTERPRET, 0);
  }

  private void readBase(Op op, int base) {
    requireBases();
    x.memory(MOV, RAX, RBP, base);
    e.storeGuest(operand(op), RAX);
  }

  private void writeBase(Op op, int base, int pointer) {
    requireBases();
    e.loadGuest(RAX, operand(op));
    e.compareWithCanonical(RAX, RSI);
    block.exitIf(NOT_EQUAL, Exit.INTERPRET, 0);
    setBase(base, pointer);
  }

  /** Writes code that sets the base of a segment from rax. */
  private void setBase(int base, int pointer) {
    x.memory(STORE, RAX, RBP, base);
    if (block.page.usesWindows()) {
      e.storePointer(pointer, RAX);
    }
  }

  private void readClock(Op op) {
    block.mayExit();
    e.constant(RAX, block.uncounted);
    x.call(block.stubs.readClock);
    block.exitIf(NOT_EQUAL, Exit.CLOCK, op.length);
    x.registers(MOV, false, RSI, RAX);
    e.storeGuest(RAX, RSI);
    x.shift(X86Assembler.SHR, true, RAX, Integer.SIZE);
    e.storeGuest(X86Assembler.RDX, RAX);
    if (op.mnemonic == Mnemonic.RDTSCP) {
      loadRax(Reg.TSC_AUX);
      e.storeGuest(X86Assembler.RCX, RAX);
    }
  }
}
