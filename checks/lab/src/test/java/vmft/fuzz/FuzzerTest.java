package vmft.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.jit.JitEngine;

@Tag("slow")
class FuzzerTest {

  /** An engine that never notices interrupts. */
  private static RiscvEngine deaf(long ramBase, long ramBytes, RiscvBus bus) {
    RiscvEngine engine = JitEngine.create(ramBase, ramBytes, bus);
    return (RiscvEngine)
        Proxy.newProxyInstance(
            FuzzerTest.class.getClassLoader(),
            new Class<?>[] {RiscvEngine.class},
            (proxy, method, arguments) ->
                method.getName().equals("setInterruptLines")
                    ? null
                    : method.invoke(engine, arguments));
  }

  @Test
  void severalHartsGiveTheSameResultsOnEveryEngine() {
    try (Fuzzer fuzzer = new Fuzzer(4)) {
      assertThat(LongStream.range(0, 100).mapToObj(fuzzer::run)).containsOnly("");
    }
  }

  @Test
  void findsPlantedFaultAndReducesProgram() {
    try (Fuzzer fuzzer = new Fuzzer(1, FuzzerTest::deaf)) {
      String difference =
          LongStream.range(0, 100)
              .mapToObj(fuzzer::run)
              .filter(found -> !found.isEmpty())
              .findFirst()
              .orElseThrow();
      assertThat(difference).startsWith("interpreter and jit differ").contains("csr 0x344");
      assertThat(difference.lines().count()).as(difference).isLessThan(60);
    }
  }

  @Test
  void randomProgramsGiveSameResultsOnEveryEngine() {
    try (Fuzzer fuzzer = new Fuzzer(1)) {
      for (long seed = 1; seed <= 40; seed++) {
        assertThat(fuzzer.run(seed)).as("seed %d", seed).isEmpty();
      }
      assertThat(fuzzer.executed()).isGreaterThan(500_000);
    }
  }

  @Test
  void hartsSeePageTablesThatOthersHaveChanged() {
    try (Fuzzer fuzzer = new Fuzzer(4)) {
      assertThat(fuzzer.run(753342256)).isEmpty();
    }
  }
}
