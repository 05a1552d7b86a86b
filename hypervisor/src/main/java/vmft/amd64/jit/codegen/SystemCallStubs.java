package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.ADD;
import static vmft.engine.jit.platform.X86Assembler.AND;
import static vmft.engine.jit.platform.X86Assembler.AND_I;
import static vmft.engine.jit.platform.X86Assembler.CMP_I;
import static vmft.engine.jit.platform.X86Assembler.LESS_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.MOV;
import static vmft.engine.jit.platform.X86Assembler.MOVZX_WORD;
import static vmft.engine.jit.platform.X86Assembler.NOT_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.OR_I;
import static vmft.engine.jit.platform.X86Assembler.R11;
import static vmft.engine.jit.platform.X86Assembler.RAX;
import static vmft.engine.jit.platform.X86Assembler.RBP;
import static vmft.engine.jit.platform.X86Assembler.RCX;
import static vmft.engine.jit.platform.X86Assembler.RSI;
import static vmft.engine.jit.platform.X86Assembler.STORE;
import static vmft.engine.jit.platform.X86Assembler.TEST;

import java.util.stream.IntStream;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Cpu;
import vmft.engine.jit.platform.X86Assembler;

/**
 * The code for {@code syscall} and {@code sysret} (Intel SDM 2, "SYSCALL" and "SYSRET"), which
 * continue in the {@link Cpu#OTHER_CONTEXT}. Each instruction has two stubs. A subroutine returns
 * with ZF set if generated code can execute it. The second stub executes it, after it has been
 * counted.
 */
final class SystemCallStubs {
  /** The fields that move to the other context together with the registers and flags. */
  private static final int[] MOVED = {
    Context.FS_BASE,
    Context.GS_BASE,
    Context.KERNEL_GS_BASE,
    Context.CPU,
    Context.HOST_STACK,
    Context.HOST_MXCSR
  };

  final int mayCall;
  final int mayReturn;

  /**
   * The stub that executes {@code syscall}. It takes the address of the next instruction in rsi.
   */
  final int calls;

  final int returns;

  private final Emitter e;
  private final X86Assembler x;
  private final Stubs stubs;

  SystemCallStubs(Emitter e, Stubs stubs) {
    this.e = e;
    this.x = e.x;
    this.stubs = stubs;
    int fails = x.position();
    x.ret();
    mayReturn = x.position();
    writeCheckOfReturn(fails);
    mayCall = x.position();
    x.memory(MOV, RAX, RBP, Context.CPU);
    x.memoryImmediate(CMP_I, RAX, Cpu.OTHER_CONTEXT, 1);
    x.registers(X86Assembler.SBB, false, RAX, RAX);
    x.ret();
    calls = x.position();
    writeCall();
    returns = x.position();
    writeReturn();
  }

  /**
   * Writes the checks for {@code sysret}: no interrupt waits, the target is canonical, and the new
   * flags need no interpreter. It then falls through to the check of {@link #mayCall}, that the
   * other context is ready.
   */
  private void writeCheckOfReturn(int fails) {
    x.memory(MOV, RAX, RBP, Context.CPU);
    x.memoryImmediate(CMP_I, RAX, Cpu.PENDING, 0);
    x.jumpIf(NOT_EQUAL, fails);
    e.compareWithCanonical(RCX, RAX);
    x.jumpIf(NOT_EQUAL, fails);
    e.loadGuest(RAX, R11);
    x.immediate(AND_I, RAX, Bits.TF | Bits.AC);
    x.jumpIf(NOT_EQUAL, fails);
  }

  private void writeCall() {
    e.storeGuest(RCX, RSI);
    Stubs.composeFlags(x, RSI);
    e.storeGuest(R11, RSI);
    x.memory(MOV, RAX, RBP, Context.CPU);
    x.memory(MOV, RAX, RAX, Cpu.offsetOf(Reg.FMASK));
    x.immediate(AND_I, RAX, Bits.FLAGS);
    x.unary(X86Assembler.NOT, true, RAX);
    x.registers(AND, RSI, RAX);
    changeContext();
    select(Reg.CS, Integer.BYTES, 0, 0xfffc, 0);
    select(Reg.SS, Integer.BYTES, 8, 0xffff, 0);
    x.memory(MOV, RSI, RAX, Cpu.offsetOf(Reg.LSTAR));
    goOn();
  }

  private void writeReturn() {
    e.loadGuest(RSI, R11);
    x.immediate(AND_I, RSI, Bits.FLAGS & ~Bits.RF);
    x.immediate(OR_I, RSI, Bits.ALWAYS_SET);
    changeContext();
    select(Reg.CS, Integer.BYTES + Short.BYTES, 16, 0xffff, 3);
    select(Reg.SS, Integer.BYTES + Short.BYTES, 8, 0xffff, 3);
    e.loadGuest(RSI, RCX);
    goOn();
  }

  /**
   * Writes code that moves the hart to the other context. It takes the new RFLAGS in rsi, and
   * leaves the {@link Cpu} in rax.
   */
  private void changeContext() {
    x.push(RSI);
    x.memory(MOV, RSI, RBP, Context.CPU);
    x.memory(MOV, RAX, RSI, Cpu.OTHER_CONTEXT);
    x.memory(STORE, RBP, RSI, Cpu.OTHER_CONTEXT);
    x.memory(STORE, RAX, RSI, Cpu.CONTEXT);
    IntStream homeless = IntStream.range(0, 16).filter(guest -> e.home(guest) == Emitter.NONE);
    for (int field : IntStream.concat(homeless.map(Emitter::slot), IntStream.of(MOVED)).toArray()) {
      x.memory(MOV, RSI, RBP, field);
      x.memory(STORE, RSI, RAX, field);
    }
    x.memory(ADD, Emitter.STACK, RBP, Context.STACK_OFFSET);
    x.move(RBP, RAX);
    x.pop(RAX);
    Stubs.splitFlags(x);
    x.call(stubs.translateBases);
    x.memory(MOV, RAX, RBP, Context.CPU);
  }

  /**
   * Writes code that sets a segment register to the selector at a byte offset in STAR, plus a
   * distance, masked, and with a ring in its low bits.
   */
  private void select(Reg segment, int inStar, int distance, int mask, int ring) {
    x.memory(MOVZX_WORD, false, RSI, RAX, Cpu.offsetOf(Reg.STAR) + inStar);
    e.add(RSI, distance);
    x.immediate(AND_I, false, RSI, mask);
    x.immediate(OR_I, false, RSI, ring);
    x.memory(STORE, RSI, RAX, Cpu.offsetOf(segment));
  }

  /**
   * Writes code that continues at the target in rsi, or stops there if no instructions are left.
   */
  private void goOn() {
    x.registers(TEST, Emitter.LEFT, Emitter.LEFT);
    x.jumpIf(LESS_EQUAL, stubs.stop);
    e.jumpToTarget(false);
  }
}
