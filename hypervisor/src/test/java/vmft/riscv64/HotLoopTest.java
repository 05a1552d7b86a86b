package vmft.riscv64;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.riscv64.Assembler.*;

import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.engine.StopReason;
import vmft.riscv64.jit.JitEngine;

/** Loops that no compiler writes, and that run long enough to get code of their own. */
class HotLoopTest {
  private static final int ROUNDS = 1000;
  private static final long DATA = Guest.RAM + 0x8_0000;

  private static long a0After(Assembler program) {
    try (RiscvEngine engine = JitEngine.eager(Guest.RAM, 1 << 20, new TestBus())) {
      program.into(engine.memory(), Guest.RAM);
      assertThat(engine.run(30L * ROUNDS)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
      return engine.exportState().x()[A0];
    }
  }

  @Test
  void loopFallsIntoFunctionThatItCalls() {
    Assembler program = new Assembler().li(S0, ROUNDS);
    program.label("loop").jal(RA, "count").la(RA, "end").addi(S0, S0, -1).bne(S0, ZERO, "loop");
    program.label("count").addi(A0, A0, 1).ret();
    program.label("end").wfi();
    assertThat(a0After(program)).isEqualTo(ROUNDS + 1);
  }

  /**
   * A call from a kernel module jumps like this, because its neighbours in RAM are other pages than
   * in the guest.
   */
  @Test
  void sliceEndsAtJumpBeyondRam() {
    Assembler program = new Assembler().li(S0, ROUNDS).la(T0, "loop").csrw(Csr.MTVEC, T0);
    program.label("loop").addi(A0, A0, 1).beq(A0, S0, "end").word(0x8000006f); // j .-1 MiB
    program.label("end").wfi();
    assertThat(a0After(program)).isEqualTo(ROUNDS);
  }

  @Test
  void functionsShareTheirEnd() {
    Assembler program = new Assembler().li(S0, ROUNDS);
    program.label("loop").jal(RA, "one").jal(RA, "two").addi(S0, S0, -1).bne(S0, ZERO, "loop");
    program.wfi();
    program.label("two").addi(A0, A0, 1).j("one");
    program.label("one").addi(A0, A0, 1).ret();
    assertThat(a0After(program)).isEqualTo(3 * ROUNDS);
  }

  /** Branches in both directions, calls, and accesses whose base registers cross pages. */
  @Test
  @Tag("slow")
  void tangledLoopsComputeWhatInterpreterComputes() {
    for (int seed = 0; seed < Integer.getInteger("vmft.rounds", 300); seed++) {
      Assembler program = tangle(new Random(seed));
      assertThat(outcome(JitEngine::eager, program))
          .as("seed %d", seed)
          .isEqualTo(outcome(JitEngine::interpreter, program));
    }
  }

  private static Assembler tangle(Random random) {
    int length = 5 + random.nextInt(30);
    Assembler program = new Assembler().la(RA, "start").csrw(Csr.MTVEC, RA).label("start");
    program.li(A1, DATA + 4096 - 64).add(A2, A1, ZERO).add(T2, A1, ZERO);
    for (int i = 0; i < length; i++) {
      int base = random.nextBoolean() ? A2 : T2;
      int value = 14 + random.nextInt(8);
      int other = 14 + random.nextInt(8);
      int offset = 4 * random.nextInt(-20, 80);
      String target = "at " + random.nextInt(length);
      program.label("at " + i);
      switch (random.nextInt(20)) {
        case 0, 1, 2, 3 -> program.ld(value, offset, base);
        case 4, 5, 6 -> program.sd(value, offset, base);
        case 7 -> program.addi(base, base, 4 * random.nextInt(-2, 3));
        case 8 -> program.add(base, A1, ZERO);
        case 9, 10, 11 -> program.addi(S0, S0, 1).slli(T0, S0, 61).beq(T0, ZERO, target);
        case 12 -> program.addi(S1, S1, 1).slli(T0, S1, 62).bne(T0, ZERO, target);
        case 13 -> program.jal(RA, "function " + random.nextInt(3));
        case 14, 15 -> program.addi(value, other, offset);
        default -> program.add(value, value, other);
      }
    }
    program.j("at 0");
    for (int i = 0; i < 3; i++) {
      program.label("function " + i).lw(A4, 4 * i, A2).add(A0, A0, A4);
      if (i == 2 || random.nextBoolean()) {
        program.ret();
      }
    }
    return program;
  }

  private static String outcome(RiscvEngine.Factory engines, Assembler program) {
    try (RiscvEngine engine = engines.create(Guest.RAM, 1 << 20, new TestBus())) {
      program.into(engine.memory(), Guest.RAM);
      engine.run(10_000);
      byte[] data = new byte[8192];
      engine.memory().read(DATA, data, 0, data.length);
      HartState end = engine.exportState();
      return "%d %x %s %d"
          .formatted(end.count(), end.pc(), Arrays.toString(end.x()), Arrays.hashCode(data));
    }
  }

  /** The base register changes in the first of two inner loops, and is steady in the second. */
  @Test
  void innerLoopsOverlap() {
    Assembler program = new Assembler().li(S0, ROUNDS).li(A1, DATA);
    program.label("first").add(A2, A1, ZERO);
    program.label("second").ld(A0, 0, A2).ld(T0, 8, A2).bne(T0, ZERO, "first");
    program.addi(A0, A0, 1).sd(A0, 0, A2).bne(T0, ZERO, "second");
    program.addi(S0, S0, -1).bne(S0, ZERO, "first").wfi();
    assertThat(a0After(program)).isEqualTo(ROUNDS);
  }
}
