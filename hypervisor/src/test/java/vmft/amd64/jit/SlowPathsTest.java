package vmft.amd64.jit;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.amd64.jit.Guest.CODE;
import static vmft.amd64.jit.Guest.DATA;
import static vmft.amd64.jit.Guest.NO_EXCEPTION;
import static vmft.amd64.jit.Guest.PAGE;

import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.amd64.Bits;
import vmft.amd64.Reg;
import vmft.amd64.jit.Amd64Engine.Tuning;
import vmft.amd64.jit.codegen.Exit;

/** What ordinary programs do stays in generated code. The tests count returns to Java. */
@EnabledOnOs(architectures = "amd64")
class SlowPathsTest {
  private static final int ROUNDS = 10_000;
  private static final int ROOTS = 0x10_0000;

  /** Each runs in a loop, with rdi at memory, and with a watchpoint in another page. */
  @ParameterizedTest
  @CsvSource({
    "d9e8 dc07 d9c0 dec9 db7f10, 1f80, arithmetic of x87",
    "d9e8 d93f d92f dfe0 9b db5f10, 1f80, a conversion with its own rounding",
    "d9e8 d9eb d9f8 dfe9 dde0 ddd8, 1f80, a remainder and comparisons",
    "0f6f07 0ff6c1 0f7ec0 0f77, 1f80, MMX",
    "4889fe 57 a4 aa 5f, 1f80, string instructions without rep",
    "50 8f4708, 1f80, a pop into memory",
    "c5f576c9 c4e275900497, 1f80, a gather",
    "c5fe6f07 c5fd74c1 c5fdd7c0, 1900, memcpy and strlen with unmasked exceptions",
    "f20f5807 660f2ec1 f20f2cc0 c5fd59c0, 1900, arithmetic with unmasked exceptions"
  })
  void loopStaysInGeneratedCode(String body, String mxcsr, String what) {
    String code = body.replace(" ", "") + "ffc9";
    for (Tuning tuning : new Tuning[] {Tuning.USUAL, Tuning.USUAL.eager()}) {
      try (Guest guest = new Guest(tuning)) {
        guest.write(CODE, code + "75%02x f4".formatted(0xfe - code.length() / 2));
        guest.set(Reg.RDI, DATA).set(Reg.RCX, ROUNDS).set(Reg.MXCSR, Long.parseLong(mxcsr, 16));
        guest.set(Reg.DR0, DATA + PAGE).set(Reg.DR7, 0x3_0001);
        assertThat(guest.run()).as(what).isEqualTo(NO_EXCEPTION);
        assertThat(guest.engine.returnsToJava()).as(what).isLessThan(ROUNDS / 100);
      }
    }
  }

  @Test
  void processesCostTheSameUpToTheLimitAndThenGraduallyMore() {
    double few = stepsForEachTurn(10);
    assertThat(stepsForEachTurn(120)).isLessThan(few * 1.1);
    double justAbove = stepsForEachTurn(135) - few;
    assertThat(justAbove).isPositive().isLessThan((stepsForEachTurn(250) - few) / 3);
  }

  /** The machine has contexts for 128 address spaces. All processes store to the same 16 pages. */
  private static double stepsForEachTurn(int processes) {
    try (Guest guest = new Guest(Tuning.USUAL.withoutWindows(), 128 << 20)) {
      guest.openToPrograms();
      for (int i = 0; i < processes; i++) {
        guest.memory.putLong(ROOTS + (long) i * PAGE, guest.memory.getLong(guest.get(Reg.CR3)));
      }
      // add rbx,PAGE; cmp rbx,rbp; cmove rbx,rdx; mov cr3,rbx; inc r8; sysret
      guest.write(CODE, "4881c300100000 4839eb 480f44da 0f22db 49ffc0 480f07");
      // mov edi,DATA; inc dword [rdi]; add edi,PAGE; cmp edi,DATA+16*PAGE; jne; syscall; jmp
      guest.write(CODE + PAGE, "bf00000200 ff07 81c700100000 81ff00000300 75f0 0f05 ebe7");
      guest.set(Reg.EFER, guest.get(Reg.EFER) | Bits.EFER_SCE).set(Reg.STAR, 0x0020_0008L << 32);
      guest.set(Reg.LSTAR, CODE).set(Reg.RCX, CODE + PAGE).set(Reg.R11, Bits.ALWAYS_SET);
      guest.set(Reg.RBX, ROOTS).set(Reg.RDX, ROOTS).set(Reg.RBP, ROOTS + (long) processes * PAGE);
      guest.engine.run(100_000);
      long steps = guest.engine.returnsToJava();
      long turns = guest.get(Reg.R8);
      guest.engine.run(200_000);
      return (double) (guest.engine.returnsToJava() - steps) / (guest.get(Reg.R8) - turns);
    }
  }

  @Test
  void onlyABusyGuestThatIsMostlySlowGetsAWarning() {
    assertThat(warningAfter(Exit.CLOCK, 400)).contains("75 % of its time", "reading the clock");
    assertThat(warningAfter(Exit.STOP, 400)).isEmpty();
    assertThat(warningAfter(Exit.CLOCK, 4)).isEmpty();
  }

  /** Ends two periods with one timed step each, of which Java has taken three quarters. */
  private static String warningAfter(Exit exit, long millis) {
    long end = System.nanoTime();
    long nanos = Duration.ofMillis(millis).toNanos();
    long middle = end - Duration.ofSeconds(30).toNanos();
    SlowPaths paths = new SlowPaths(end - Duration.ofSeconds(60).toNanos());
    paths.add(exit, null, middle - nanos, middle - nanos * 3 / 4, middle);
    assertThat(paths.ownWarning()).as("during a boot").isEmpty();
    paths.add(exit, null, end - nanos, end - nanos * 3 / 4, end);
    return paths.ownWarning().orElse("");
  }
}
