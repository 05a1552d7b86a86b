package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.ABOVE;
import static vmft.engine.jit.platform.X86Assembler.ADD;
import static vmft.engine.jit.platform.X86Assembler.AND;
import static vmft.engine.jit.platform.X86Assembler.AND_I;
import static vmft.engine.jit.platform.X86Assembler.CMP_I;
import static vmft.engine.jit.platform.X86Assembler.EQUAL;
import static vmft.engine.jit.platform.X86Assembler.GREATER_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.MOVSXD;
import static vmft.engine.jit.platform.X86Assembler.MOVZX_WORD;
import static vmft.engine.jit.platform.X86Assembler.NOT;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.OR;
import static vmft.engine.jit.platform.X86Assembler.OR_I;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RCX;
import static vmft.engine.jit.platform.X86Assembler.RDX;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.SHL;
import static vmft.engine.jit.platform.X86Assembler.SHR;
import static vmft.engine.jit.platform.X86Assembler.STORE;
import static vmft.engine.jit.platform.X86Assembler.TEST;
import static vmft.engine.jit.platform.X86Assembler.XOR;

import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Cpu;
import vmft.amd64.jit.memory.Mmu;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Subroutines for {@link VectorCode}, and the parts of entry and exit that concern MXCSR. The
 * subroutines change rax and rsi. They return with ZF clear if the interpreter has to take over.
 */
final class VectorStubs {
  static final int YMM_BYTES = 32;

  // These are the three parts of Context.GATHER.
  static final int TARGET = Context.GATHER;
  static final int INDEXES = TARGET + YMM_BYTES;
  static final int MASK = INDEXES + YMM_BYTES;

  // These describe bits of MXCSR (Intel SDM 1, "MXCSR Control and Status Register").
  private static final int FLAGS = 0x3f;
  private static final int MASKS_SHIFT = 7;
  private static final int UNDERFLOW = 0x10;

  /**
   * The flags of the exceptions that leave no sign in a result: denormal operand, underflow and
   * inexact result.
   */
  private static final int INVISIBLE = 0x32;

  /**
   * The bits of a result, in rax, which show that a scalar instruction may have raised an invalid
   * operation, a division by zero or an overflow (Intel SDM 1, "Floating-Point Exception
   * Conditions", the masked responses). Reading MXCSR takes many cycles, so the check looks at
   * these bits first.
   */
  enum Sign {
    /**
     * The exponent of a double shows that it is infinite, NaN, or among the largest finite numbers.
     */
    DOUBLE(0x7fe0_0000, true),
    SINGLE(0x7f00_0000, true),

    /** PF, where {@code lahf} puts it, shows that a comparison has met a NaN. */
    UNORDERED(Bits.PF << Byte.SIZE, true),

    /** The low 31 bits are 0 in the result of an invalid conversion to an integer. */
    INTEGER(Integer.MAX_VALUE, false),

    /** The result shows nothing, so the check always reads MXCSR. */
    NONE(0, false);

    private final int bits;
    private final boolean areSet;

    Sign(int bits, boolean areSet) {
      this.bits = bits;
      this.areSet = areSet;
    }
  }

  /** A subroutine that copies the host's MXCSR to {@link Cpu#MXCSR_BEFORE}. It changes only rax. */
  final int beforePacked;

  /**
   * A subroutine that checks that the last instruction has raised no exception that the guest has
   * unmasked. If it has, the host's MXCSR gets its earlier value back, because other elements may
   * have set other flags.
   */
  final int afterPacked;

  /** The subroutines that make this check after a scalar instruction, indexed by {@link Sign}. */
  final int[] afterScalar = new int[Sign.values().length];

  /** The subroutines for gathers, indexed by {@link #index}. */
  private final int[] gathers = new int[Long.BYTES << 2];

  private final Emitter e;
  private final X86Assembler x;

  VectorStubs(Emitter e) {
    this.e = e;
    this.x = e.x;
    beforePacked = x.position();
    x.memory(MOV, RAX, RBP, Context.CPU);
    x.storeMxcsr(RAX, Cpu.MXCSR_BEFORE);
    x.ret();
    afterPacked = writeAfterPacked();
    for (Sign sign : Sign.values()) {
      afterScalar[sign.ordinal()] = writeAfterScalar(sign);
    }
    for (int size = Integer.BYTES; size <= Long.BYTES; size *= 2) {
      for (int indexSize = Integer.BYTES; indexSize <= Long.BYTES; indexSize *= 2) {
        int most = YMM_BYTES / Math.max(size, indexSize);
        for (int number = most / 2; number <= most; number *= 2) {
          gathers[index(size, indexSize, number)] = writeGather(size, indexSize, number);
        }
      }
    }
  }

  private static int index(int size, int indexSize, int number) {
    return number - 1 << 2 | size / Long.BYTES << 1 | indexSize / Long.BYTES;
  }

  /**
   * Returns the subroutine that loads a gather's elements into {@link #TARGET}, through the TLB. It
   * takes base plus displacement in rsi, and the logarithm of the scale in rax.
   */
  int gather(Op op) {
    return gathers[index(op.size, op.indexSize(), op.gathered())];
  }

  /**
   * Writes the subroutine for one shape of gather, and returns its position. It skips each element
   * whose mask is not negative.
   */
  private int writeGather(int size, int indexSize, int number) {
    int fails = x.position();
    x.immediate(OR_I, false, RAX, 1);
    int returns = x.position();
    x.pop(RDX);
    x.pop(RCX);
    x.ret();
    int start = x.position();
    x.push(RCX);
    x.push(RDX);
    x.move(RCX, RAX);
    x.move(RDX, RSI);
    for (int i = 0; i < number; i++) {
      x.memoryImmediate(CMP_I, size == Long.BYTES, RBP, MASK + i * size, 0);
      int skipped = x.jumpIf(GREATER_EQUAL);
      x.memory(indexSize == Long.BYTES ? MOV : MOVSXD, RSI, RBP, INDEXES + i * indexSize);
      x.shiftBy(SHL, true, RSI, RSI, RCX);
      x.registers(ADD, RSI, RDX);
      e.findInTlb(Context.READ_TLB);
      x.immediate(CMP_I, RSI, Mmu.PAGE - size);
      x.jumpIf(ABOVE, fails);
      x.indexed(ADD, true, RSI, RBP, RAX, Context.READ_TLB + Long.BYTES);
      x.memory(MOV, size == Long.BYTES, RAX, RSI, 0);
      x.memory(STORE, size == Long.BYTES, RAX, RBP, TARGET + i * size);
      x.bind(skipped);
    }
    x.registers(XOR, false, RSI, RSI);
    x.jump(returns);
    return start;
  }

  private int writeAfterPacked() {
    int start = x.position();
    testFlags();
    int raised = x.jumpIf(NOT_EQUAL);
    x.memory(STORE, false, RSI, RAX, Cpu.MXCSR_BEFORE);
    x.ret();
    x.bind(raised);
    x.loadMxcsr(RAX, Cpu.MXCSR_BEFORE);
    x.ret();
    return start;
  }

  /**
   * Writes code that loads the host's MXCSR into esi, and sets ZF if it shows no unmasked
   * exception.
   */
  private void testFlags() {
    x.memory(MOV, RAX, RBP, Context.CPU);
    x.storeMxcsr(RAX, Cpu.MXCSR_AFTER);
    x.memory(MOV, false, RSI, RAX, Cpu.MXCSR_AFTER);
    x.memory(TEST, false, RSI, RAX, Cpu.MXCSR_TRAPS);
  }

  /**
   * Writes the check after a scalar instruction. While an {@link #INVISIBLE} exception is unmasked,
   * each check reads MXCSR, and so keeps {@link Cpu#MXCSR_BEFORE} exact. Otherwise a failed check
   * need not restore MXCSR, because the host has set only flags that the interpreter will set, too.
   */
  private int writeAfterScalar(Sign sign) {
    int start = x.position();
    x.memory(MOV, RSI, RBP, Context.CPU);
    x.memory(0xf6, false, 0, RSI, Cpu.MXCSR_TRAPS); // test
    x.put(INVISIBLE);
    x.jumpIf(NOT_EQUAL, afterPacked);
    if (sign == Sign.DOUBLE) {
      x.shift(SHR, true, RAX, Integer.SIZE);
    }
    if (sign.areSet) {
      x.unary(NOT, false, RAX);
    }
    x.immediate(AND_I, false, RAX, sign.bits);
    int shows = x.jumpIf(EQUAL);
    x.registers(XOR, false, RAX, RAX);
    x.ret();
    x.bind(shows);
    testFlags();
    x.ret();
    return start;
  }

  /**
   * Writes the part of an entry that sets the host's MXCSR, from the {@link Cpu} in rsi. The host
   * masks all exceptions, and starts without the flags of those that the guest has unmasked.
   * Changes rax and rcx.
   */
  static void loadMxcsr(X86Assembler x) {
    x.storeMxcsr(RBP, Context.HOST_MXCSR);
    x.memory(MOVZX_WORD, false, RAX, RSI, Cpu.offsetOf(Reg.MXCSR));
    x.move(RCX, RAX);
    x.shift(SHR, false, RCX, MASKS_SHIFT);
    x.immediate(OR_I, false, RCX, ~FLAGS);
    x.registers(AND, false, RAX, RCX);
    x.immediate(OR_I, false, RAX, Bits.MXCSR_MASKS);
    x.memory(STORE, false, RAX, RSI, Cpu.MXCSR_BEFORE);
    x.unary(NOT, false, RCX);
    x.memory(STORE, false, RCX, RSI, Cpu.MXCSR_TRAPS);
    // A masked underflow is not flagged if the result is exact, but an unmasked one is (Intel SDM
    // 1, "Numeric Underflow Exception"). So if the guest has unmasked it, each check has to fail.
    x.immediate(AND_I, false, RCX, UNDERFLOW);
    x.shift(SHL, false, RCX, MASKS_SHIFT);
    x.memory(0x09, false, RCX, RSI, Cpu.MXCSR_TRAPS); // or into memory
    x.memory(X86Assembler.CMP, false, RAX, RBP, Context.HOST_MXCSR);
    int same = x.jumpIf(EQUAL); // loading it is slow, and seldom needed
    x.loadMxcsr(RSI, Cpu.MXCSR_BEFORE);
    x.bind(same);
  }

  /**
   * Writes the part of an exit that adds the host's exception flags to the guest's MXCSR, and
   * restores Java's control bits. It takes the {@link Cpu} in rax, and changes rsi and rcx.
   */
  static void storeMxcsr(X86Assembler x) {
    x.storeMxcsr(RBP, Context.TEMPORARY);
    x.memory(MOV, false, RSI, RBP, Context.TEMPORARY);
    x.move(RCX, RSI);
    x.immediate(AND_I, RCX, FLAGS);
    x.memory(OR, RCX, RAX, Cpu.offsetOf(Reg.MXCSR));
    x.memory(STORE, RCX, RAX, Cpu.offsetOf(Reg.MXCSR));
    x.memory(XOR, false, RSI, RBP, Context.HOST_MXCSR);
    x.immediate(AND_I, false, RSI, ~FLAGS);
    int same = x.jumpIf(EQUAL);
    x.loadMxcsr(RBP, Context.HOST_MXCSR);
    x.bind(same);
  }
}
