package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.ABOVE;
import static vmft.engine.jit.platform.X86Assembler.ABOVE_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.ADD;
import static vmft.engine.jit.platform.X86Assembler.CMP_I;
import static vmft.engine.jit.platform.X86Assembler.EQUAL;
import static vmft.engine.jit.platform.X86Assembler.LEA;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.OR_I;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RCX;
import static vmft.engine.jit.platform.X86Assembler.RDI;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.STORE;
import static vmft.engine.jit.platform.X86Assembler.TEST;
import static vmft.engine.jit.platform.X86Assembler.XOR;

import com.github.icedland.iced.x86.Instruction;
import com.github.icedland.iced.x86.OpKind;
import com.github.icedland.iced.x86.Register;
import vmft.amd64.Bits;
import vmft.amd64.jit.isa.Op;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Mmu;
import vmft.engine.jit.platform.X86Assembler;

/**
 * Subroutines for {@code movs} and {@code stos}, with or without {@code rep}. They handle strings
 * that go upwards, are in the TLB, and end in the pages in which they start. Each returns with ZF
 * set if it has done the work. Otherwise it has changed no register of the guest.
 */
final class StringStubs {
  private static final int SOURCE = Emitter.usualHomes()[RSI];

  /** The position of each subroutine, indexed by {@link #index}. */
  private final int[] positions = new int[16];

  private final Emitter e;
  private final X86Assembler x;
  private final int fails;
  private final int returns;

  StringStubs(Emitter e) {
    this.e = e;
    this.x = e.x;
    fails = x.position();
    x.immediate(OR_I, false, RAX, 1);
    returns = x.position();
    x.ret();
    for (int shift = 0; shift < 4; shift++) {
      for (boolean moves : new boolean[] {false, true}) {
        int repeated = write(moves, shift);
        positions[index(moves, true, shift)] = repeated;
        positions[index(moves, false, shift)] = writeOnce(repeated);
      }
    }
  }

  private static int index(boolean moves, boolean repeats, int shift) {
    return 4 * shift + (moves ? 2 : 0) + (repeats ? 1 : 0);
  }

  /** Returns the position of the subroutine for an instruction, or 0 if there is none. */
  int of(Op op) {
    Instruction i = op.instruction;
    boolean moves = i.getOp1Kind() == OpKind.MEMORY_SEG_RSI && !i.hasSegmentPrefix();
    boolean stores = i.getOp1Kind() == OpKind.REGISTER && i.getOp1Register() != Register.DX;
    return !i.getRepnePrefix() && i.getOp0Kind() == OpKind.MEMORY_ESRDI && (moves || stores)
        ? positions[index(moves, i.getRepPrefix(), Integer.numberOfTrailingZeros(op.size))]
        : 0;
  }

  /**
   * Writes the subroutine for an instruction without {@code rep}, which calls the repeating one
   * with a count of 1. musl's {@code memcpy} moves its first and last bytes that way.
   */
  private int writeOnce(int repeated) {
    int start = x.position();
    x.push(RCX);
    x.load(RCX, 1);
    x.call(repeated);
    x.pop(RCX);
    x.ret();
    return start;
  }

  /**
   * Writes the subroutine for {@code rep movs} or {@code rep stos}, and returns its position. The
   * host executes that instruction on translated addresses.
   *
   * @param shift the logarithm of an element's size
   */
  private int write(boolean moves, int shift) {
    int start = x.position();
    x.registers(TEST, RCX, RCX);
    x.jumpIf(EQUAL, returns);
    x.immediate(CMP_I, RCX, Mmu.PAGE);
    x.jumpIf(ABOVE, fails);
    x.bytes(0xf6, 0x45, Context.OTHER_FLAGS + 1, Bits.DF >> 8); // test
    x.jumpIf(NOT_EQUAL, fails);
    translate(RDI, shift, Context.WRITE_TLB);
    x.memory(STORE, RSI, RBP, Context.TEMPORARY);
    if (moves) {
      translate(SOURCE, shift, Context.READ_TLB);
      e.scaled(LEA, true, SOURCE, SOURCE, RCX, shift, 0);
    }
    e.scaled(LEA, true, RAX, RDI, RCX, shift, 0);
    x.memory(MOV, RDI, RBP, Context.TEMPORARY);
    x.memory(STORE, RAX, RBP, Context.TEMPORARY);
    e.loadGuest(RAX, RAX);
    x.put(0xf3);
    if (shift == 1 || shift == 3) {
      x.put(shift == 1 ? 0x66 : 0x48);
    }
    x.put((moves ? 0xa4 : 0xaa) + (shift == 0 ? 0 : 1));
    x.memory(MOV, RDI, RBP, Context.TEMPORARY);
    x.registers(XOR, false, RAX, RAX);
    x.ret();
    return start;
  }

  /**
   * Writes code that sets rsi to the host's address for the guest's address in a register. It fails
   * unless all rcx elements lie in that page.
   */
  private void translate(int pointer, int shift, int tlb) {
    x.move(RSI, pointer);
    e.findInTlb(tlb);
    x.immediate(CMP_I, RSI, Mmu.PAGE);
    x.jumpIf(ABOVE_EQUAL, fails);
    x.indexed(MOV, true, RAX, RBP, RAX, tlb + Long.BYTES);
    x.registers(ADD, RAX, RSI);
    e.scaled(LEA, true, RSI, RSI, RCX, shift, 0);
    x.immediate(CMP_I, RSI, Mmu.PAGE);
    x.jumpIf(ABOVE, fails);
    x.move(RSI, RAX);
  }
}
