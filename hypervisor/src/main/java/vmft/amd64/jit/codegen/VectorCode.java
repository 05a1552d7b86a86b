package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.LEA;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.STORE;

import com.github.icedland.iced.x86.Code;
import com.github.icedland.iced.x86.EncodingKind;
import com.github.icedland.iced.x86.ICRegister;
import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.MemoryOperand;
import com.github.icedland.iced.x86.Mnemonic;
import com.github.icedland.iced.x86.Register;
import vmft.amd64.jit.codegen.VectorStubs.Sign;
import vmft.amd64.jit.isa.InstructionSet;
import vmft.amd64.jit.isa.InstructionSet.Kind;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.memory.Context;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Translates the vector instructions that the host cannot execute as they are: gathers, and
 * arithmetic while the guest has unmasked an exception. If the code cannot finish one, it leaves
 * all registers as they were, and the interpreter executes the instruction.
 */
final class VectorCode {
  private final BlockWriter block;
  private final MemoryCode memory;
  private final HostCode host;
  private final Emitter e;
  private final X86Assembler x;

  VectorCode(BlockWriter block, MemoryCode memory, HostCode host) {
    this.block = block;
    this.memory = memory;
    this.host = host;
    this.e = block.e;
    this.x = block.x;
  }

  /**
   * Whether the instruction's effect depends on the exception masks in MXCSR. The host always masks
   * all exceptions, so it cannot execute such an instruction alone in {@link Context#UNMASKED}.
   */
  static boolean dependsOnMasks(Op op) {
    return op.isArithmetic() || op.mnemonic == Mnemonic.STMXCSR || op.mnemonic == Mnemonic.VSTMXCSR;
  }

  /**
   * Whether {@link #write} handles a vector instruction that the host cannot execute alone. It does
   * not handle stores, which could not be undone.
   */
  static boolean handles(Op op) {
    return op.kind == Kind.VECTOR
        ? op.memory != 0
        : op.gathers() && !op.hasShortAddress() && !MemoryCode.isSegmented(op);
  }

  void write(Op op) {
    block.usesWindow = false;
    block.mayExit();
    if (op.kind == Kind.VECTOR) {
      computeAndCheck(op);
    } else {
      gather(op);
    }
    memory.forgetRsi();
  }

  /**
   * Writes a gather. A subroutine loads the elements into a copy of the target, so the registers
   * change only if all are in the TLB. A finished gather clears its mask (Intel SDM 2,
   * "VPGATHERDD").
   */
  private void gather(Op op) {
    Instruction i = op.instruction;
    copy(i.getOp0Register(), VectorStubs.TARGET, true);
    copy(i.getMemoryIndex(), VectorStubs.INDEXES, true);
    copy(i.getOp2Register(), VectorStubs.MASK, true);
    if (i.getMemoryBase() == Register.NONE) {
      e.constant(RSI, i.getMemoryDisplacement64());
    } else {
      int base = e.valueOf(Emitter.number(i.getMemoryBase()), RAX);
      x.memory(LEA, RSI, base, (int) i.getMemoryDisplacement64());
    }
    e.constant(RAX, i.getRawMemoryIndexScale());
    x.call(block.stubs.vectors.gather(op));
    block.exitIf(NOT_EQUAL, Exit.INTERPRET, 0);
    if (op.gathered() * op.size == Long.BYTES) {
      e.encode(
          Instruction.create(
              Code.VEX_VMOVQ_XMM_XMMM64,
              new ICRegister(i.getOp0Register()),
              field(VectorStubs.TARGET)));
    } else {
      copy(i.getOp0Register(), VectorStubs.TARGET, false);
    }
    ICRegister mask = new ICRegister(Register.XMM0 + Register.getNumber(i.getOp2Register()));
    e.encode(Instruction.create(Code.VEX_VPXOR_XMM_XMM_XMMM128, mask, mask, mask));
  }

  /**
   * Writes arithmetic for a guest that has unmasked an exception. The host computes with all
   * exceptions masked, and a stub then checks whether an unmasked one has occurred. If so, the code
   * discards the result and exits to the interpreter.
   */
  private void computeAndCheck(Op op) {
    String name = InstructionSet.nameOf(op.mnemonic);
    boolean isScalar = name.endsWith("ss") || name.endsWith("sd") || name.endsWith("si");
    if (!isScalar) {
      x.call(block.stubs.vectors.beforePacked);
    }
    if (op.memory != Op.NONE) {
      memory.operand(op, false);
    }
    int target = op.instruction.getOp0Register();
    if (Register.isGPR(target)) {
      Instruction intoRax = HostCode.plain(op, Address.IN_RSI);
      intoRax.setOp0Register(HostCode.name(RAX, op.sizeOf(0)));
      e.encode(intoRax);
      checkKeepingRax(Sign.INTEGER);
      e.storeGuest(Emitter.number(target), RAX);
    } else if (op.flagsWritten() != 0) { // a comparison, which clears OF
      e.encode(HostCode.plain(op, Address.IN_RSI));
      x.put(0x9f); // lahf
      checkKeepingRax(Sign.UNORDERED);
      Flags.storeWithoutOverflow(x);
    } else {
      // An AVX instruction also changes the upper half, so the whole register is saved.
      boolean isAvx = op.instruction.getEncoding() == EncodingKind.VEX;
      int whole = isAvx ? Register.YMM0 + Register.getNumber(target) : target;
      keep(whole, true);
      host.write(op, Address.IN_RSI);
      if (isScalar) {
        int move = isAvx ? Code.VEX_VMOVQ_RM64_XMM : Code.MOVQ_RM64_XMM;
        e.encode(Instruction.create(move, new ICRegister(Register.RAX), new ICRegister(target)));
      }
      VectorStubs stubs = block.stubs.vectors;
      x.call(isScalar ? stubs.afterScalar[signInResult(name).ordinal()] : stubs.afterPacked);
      int site = x.jumpIf(NOT_EQUAL);
      int exit = block.exit(Exit.INTERPRET, 0);
      block.later(() -> {
        x.bind(site);
        keep(whole, false);
        e.exit(exit, block.stubs.leave);
      });
    }
  }

  /** Returns how the result of a scalar instruction with this name shows a possible exception. */
  private static Sign signInResult(String name) {
    if (name.contains("min") || name.contains("max") || name.contains("cmp")) {
      return Sign.NONE;
    }
    return name.endsWith("sd") ? Sign.DOUBLE : Sign.SINGLE;
  }

  /**
   * Writes the check after a scalar instruction whose result is in rax, and an exit to the
   * interpreter if it fails. The result stays in rax.
   */
  private void checkKeepingRax(Sign sign) {
    x.memory(STORE, RAX, RBP, Context.TEMPORARY);
    x.call(block.stubs.vectors.afterScalar[sign.ordinal()]);
    block.exitIf(NOT_EQUAL, Exit.INTERPRET, 0);
    x.memory(MOV, RAX, RBP, Context.TEMPORARY);
  }

  /**
   * Writes code that saves a vector register in the context, or restores it. Restoring an xmm
   * register leaves the upper half of its ymm register alone.
   */
  private void keep(int register, boolean saves) {
    if (Register.isYMM(register)) {
      copy(register, Context.OPERAND, saves);
    } else {
      int operation = saves ? X86Assembler.MOVUPS_STORE : X86Assembler.MOVUPS_LOAD;
      x.memory(operation, false, Register.getNumber(register), RBP, Context.OPERAND);
    }
  }

  /**
   * Writes code that stores a vector register in a field of the context, or loads it from there.
   * Loading an xmm register clears its upper half.
   */
  private void copy(int register, int field, boolean stores) {
    boolean isWide = Register.isYMM(register);
    e.encode(
        stores
            ? Instruction.create(
                isWide ? Code.VEX_VMOVDQU_YMMM256_YMM : Code.VEX_VMOVDQU_XMMM128_XMM,
                field(field),
                new ICRegister(register))
            : Instruction.create(
                isWide ? Code.VEX_VMOVDQU_YMM_YMMM256 : Code.VEX_VMOVDQU_XMM_XMMM128,
                new ICRegister(register),
                field(field)));
  }

  private static MemoryOperand field(int offset) {
    return new MemoryOperand(new ICRegister(Register.RBP), offset);
  }
}
