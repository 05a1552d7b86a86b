package vmft.amd64.jit.codegen;

import static vmft.engine.jit.platform.X86Assembler.ABOVE_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.ADD;
import static vmft.engine.jit.platform.X86Assembler.ADD_I;
import static vmft.engine.jit.platform.X86Assembler.AND_I;
import static vmft.engine.jit.platform.X86Assembler.CMP;
import static vmft.engine.jit.platform.X86Assembler.CMP_I;
import static vmft.engine.jit.platform.X86Assembler.GREATER;
import static vmft.engine.jit.platform.X86Assembler.IMUL;
import static vmft.engine.jit.platform.X86Assembler.LESS;
import static vmft.engine.jit.platform.X86Assembler.LESS_EQUAL;
import static vmft.engine.jit.platform.X86Assembler.MOV;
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
import static vmft.engine.jit.platform.X86Assembler.SUB;

import vmft.amd64.Bits;
import vmft.amd64.LocalApic;
import vmft.amd64.Reg;
import vmft.amd64.jit.memory.Context;
import vmft.amd64.jit.memory.Cpu;
import vmft.engine.CycleClock;
import vmft.engine.GuestClock;
import vmft.engine.LoggedAnswers;
import vmft.engine.jit.platform.X86Assembler;

/**
 * The subroutine that answers {@code rdtsc}: from the {@link LoggedAnswers} in a replay, and from
 * the {@link CycleClock} in a live machine. Readings of the clock would be a server's most frequent
 * return to Java.
 *
 * <p>It takes the block's uncounted instructions in rax. It returns with ZF set and the time stamp
 * in rax, or with ZF clear if Java has to answer. It changes rsi.
 */
final class ClockStub {
  /** The displacement of the {@link LoggedAnswers} from the {@link CycleClock}. */
  private static final int ANSWERS = CycleClock.BYTES;

  private static final int MOVE_IF = 0x0f40;

  private ClockStub() {}

  /** Writes the subroutine, and returns its position. */
  static int write(X86Assembler x) {
    int fails = x.position();
    x.immediate(OR_I, RAX, 1);
    int returns = x.position();
    x.pop(RDX);
    x.pop(RCX);
    x.ret();

    int start = x.position();
    x.push(RCX);
    x.push(RDX);
    x.memory(MOV, RSI, RBP, Context.CPU);
    x.memory(MOV, RDX, RSI, Cpu.offsetOf(Reg.CR4));
    x.immediate(AND_I, RDX, (int) Bits.CR4_TSD);
    x.jumpIf(NOT_EQUAL, fails);
    x.move(RCX, RAX);
    x.memory(ADD, RCX, RSI, Cpu.END);
    x.registers(SUB, RCX, Emitter.LEFT);
    x.memory(MOV, RSI, RSI, Cpu.CLOCK);

    x.memory(MOV, RDX, RSI, ANSWERS + LoggedAnswers.HEAD);
    x.indexed(CMP, true, RCX, RSI, RDX, ANSWERS + LoggedAnswers.KEY);
    int notLogged = x.jumpIf(NOT_EQUAL);
    x.indexed(MOV, true, RAX, RSI, RDX, ANSWERS + LoggedAnswers.VALUE);
    x.memoryImmediate(ADD_I, RSI, ANSWERS + LoggedAnswers.HEAD, LoggedAnswers.ENTRY_BYTES);
    int answered = x.jump();
    x.bind(notLogged);
    extrapolate(x, fails);
    x.bind(answered);

    x.memory(STORE, RAX, RSI, ANSWERS + LoggedAnswers.LAST_TICKS);
    multiply(x, RAX, LocalApic.CYCLES_PER_TICK);
    x.memory(MOV, RSI, RBP, Context.CPU);
    x.memory(ADD, RAX, RSI, Cpu.offsetOf(Reg.TSC_ADJUST));
    x.registers(CMP, RAX, RAX);
    x.jump(returns);
    return start;
  }

  /** Writes code that sets rax to the ticks for the count in rcx, from the clock at rsi. */
  private static void extrapolate(X86Assembler x, int fails) {
    x.bytes(0x0f, 0x31); // rdtsc
    x.shift(SHL, true, RDX, Integer.SIZE);
    x.registers(OR, RAX, RDX);
    x.memory(STORE, RAX, RSI, CycleClock.CYCLES);
    x.memory(SUB, RAX, RSI, CycleClock.ANCHOR_CYCLES);
    x.memory(CMP, RAX, RSI, CycleClock.SPAN);
    x.jumpIf(ABOVE_EQUAL, fails);
    x.memoryImmediate(CMP_I, RSI, CycleClock.USED, CycleClock.READINGS_BYTES);
    x.jumpIf(ABOVE_EQUAL, fails);
    x.memory(IMUL, RAX, RSI, CycleClock.RATE);
    x.shift(SHR, true, RAX, CycleClock.RATE_BITS);
    x.memory(ADD, RAX, RSI, CycleClock.ANCHOR_TICKS);

    x.move(RDX, RCX);
    x.memory(SUB, RDX, RSI, CycleClock.SEEN_COUNT);
    x.jumpIf(LESS_EQUAL, fails); // Java gives one answer to all readings at one count
    multiply(x, RDX, GuestClock.MAX_TICKS_PER_INSTRUCTION);
    x.memory(ADD, RDX, RSI, CycleClock.SEEN_TICKS);
    x.registers(CMP, RAX, RDX);
    x.registers(MOVE_IF | GREATER, RAX, RDX);
    x.memory(CMP, RAX, RSI, CycleClock.SEEN_TICKS);
    x.memory(MOVE_IF | LESS, RAX, RSI, CycleClock.SEEN_TICKS);

    x.memory(STORE, RAX, RSI, CycleClock.SEEN_TICKS);
    x.memory(STORE, RCX, RSI, CycleClock.SEEN_COUNT);
    x.memory(MOV, RDX, RSI, CycleClock.USED);
    x.indexed(STORE, true, RCX, RSI, RDX, CycleClock.READINGS + LoggedAnswers.KEY);
    x.indexed(STORE, true, RAX, RSI, RDX, CycleClock.READINGS + LoggedAnswers.VALUE);
    x.memoryImmediate(ADD_I, RSI, CycleClock.USED, LoggedAnswers.ENTRY_BYTES);
    x.memoryImmediate(AND_I, RSI, CycleClock.CYCLES, 0);
  }

  private static void multiply(X86Assembler x, int register, long factor) {
    x.registers(0x69, register, register); // imul
    x.word((int) factor);
  }
}
