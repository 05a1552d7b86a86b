package vmft.engine.jit.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.api.Stop;
import vmft.api.VirtualMachine;
import vmft.engine.GuestClock;
import vmft.engine.jit.platform.HostLimits;
import vmft.library.Builder;
import vmft.machine.MachineConfig;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.jit.JitEngine;
import vmft.setup.TestGuests;

/** Windows stay within their budget, as Linux counts it, whatever the guest does. */
@Tag("slow")
class HostMmuTest {
  private static final Duration MINUTE = Duration.ofMinutes(1);

  @TempDir Path folder;

  private JitEngine engine;

  @BeforeEach
  void needsWindows() {
    assumeThat(WindowRules.obstacle()).isEmpty();
  }

  private static VirtualMachine start(RiscvEngine.Factory engines, String jobs) {
    VirtualMachine vm =
        new Builder(engines, MachineConfig.Cpu.FULL)
            .guest(TestGuests.path("scatter"))
            .memoryMiB(16)
            .start();
    vm.type(jobs);
    return vm;
  }

  private static List<String> maps() {
    try {
      return Files.readAllLines(Path.of("/proc/self/maps"));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Counts the mappings of RAM, and the hole after each row of them. */
  private static int mappingsInLinux() {
    int count = 0;
    boolean inRow = false;
    for (String line : maps()) {
      boolean ram = line.contains("vmft-ram");
      count += !ram ? 0 : inRow ? 1 : 2;
      inRow = ram;
    }
    return count;
  }

  /** Compares its count with Linux's right after a call, and pretends that some have failed. */
  private static final class Checked extends HostMmu {
    private final int budget;
    private final Random random;
    private boolean refusedLast;
    int others;
    int peak;
    int refusals;

    Checked(int budget, long seed) {
      super(budget);
      this.budget = budget;
      random = new Random(seed);
    }

    @Override
    synchronized boolean succeeded(long result) {
      assertThat(result).isNotNegative();
      assertThat(mappings()).isLessThanOrEqualTo(budget);
      peak = Math.max(peak, mappings());
      if (random.nextInt(16) == 0) {
        assertThat(mappingsInLinux() - others).isLessThanOrEqualTo(mappings());
      }
      // Often twice in a row, so that the window cannot be emptied either.
      boolean refused = random.nextInt(refusedLast ? 2 : 100) == 0;
      refusedLast = refused;
      refusals += refused ? 1 : 0;
      return super.succeeded(refused ? -1 : result);
    }
  }

  static IntStream seeds() {
    return IntStream.rangeClosed(1, Integer.getInteger("vmft.rounds", 3));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void randomProcessesStayWithinSmallBudgetAndAgreeWithInterpreter(int seed) {
    Random random = new Random(seed);
    int budget = 8 << seed % 4;
    Checked mmu = new Checked(budget, seed);
    String job = "r" + (char) (seed % 128) + "q";
    try (VirtualMachine jit = start((at, size, bus) -> JitEngine.eager(at, size, bus, mmu), job);
        VirtualMachine interpreter = start(JitEngine::interpreter, job)) {
      mmu.others = mappingsInLinux();
      while (jit.runTo(jit.count() + random.nextInt(100_000), MINUTE) != Stop.POWERED_OFF) {
        interpreter.runTo(jit.count(), MINUTE);
        assertThat(mappingsInLinux() - mmu.others).isEqualTo(mmu.mappings());
        assertThat(jit.digest()).as("at count %d", jit.count()).isEqualTo(interpreter.digest());
        if (random.nextInt(10) == 0) {
          jit.snapshot(folder.resolve("jit"));
          interpreter.snapshot(folder.resolve("interpreter"));
        }
      }
      assertThat(interpreter.runUntilOff(MINUTE)).isZero();
      assertThat(jit.console()).contains("done").isEqualTo(interpreter.console());
    }
    assertThat(mmu.peak).isGreaterThan(budget - 2);
    assertThat(mmu.refusals).isPositive();
    assertThat(mmu.mappings()).isZero();
  }

  /** Eight processes with scattered pages end; a process unmaps every other page of 273 MiB. */
  @ParameterizedTest
  @ValueSource(strings = {"eq", "uq"})
  void guestThatWantsMoreMappingsThanLinuxAllowsLeavesTheReserve(String jobs) {
    int most = 0;
    try (VirtualMachine vm = start(JitEngine::create, jobs)) {
      while (vm.runFor(Duration.ofMillis(300)) == Stop.TIME_PASSED) {
        most = Math.max(most, maps().size());
      }
      assertThat(vm.exitCode()).as(vm.console()).hasValue(0);
    }
    assertThat((long) most).isLessThan(HostLimits.HERE.mappings() - 9000);
  }

  /** Each mapped gibibyte may cost the host 2 MiB of page tables. */
  @Test
  void guestThatMapsItsRamAgainAndAgainGetsAtMost64GiB() {
    long most = 0;
    try (VirtualMachine vm = start(JitEngine::create, "mq")) {
      while (vm.runFor(Duration.ofMillis(300)) == Stop.TIME_PASSED) {
        most = Math.max(most, maps().stream().filter(it -> it.contains("vmft-ram")).count());
      }
      assertThat(vm.exitCode()).as(vm.console()).hasValue(0);
    }
    assertThat(most).as("of 2 MiB each").isBetween(20_000L, 33_000L);
  }

  @Test
  void machineThatTakesOverDoesWithoutWindowsForAWhile() {
    HostMmu mmu = new HostMmu(1000);
    try (VirtualMachine vm =
        start((at, size, bus) -> engine = JitEngine.eager(at, size, bus, mmu), "r1")) {
      while (mmu.mappings() == 0) {
        vm.runTo(vm.count() + 100, MINUTE);
      }
      engine.answerFromLog();
      engine.answerLive(new GuestClock(0, 0));
      int frozen = mmu.mappings();
      long start = vm.count();
      while (mmu.mappings() <= frozen) {
        assertThat(vm.runTo(vm.count() + 100, MINUTE)).isEqualTo(Stop.COUNT_REACHED);
      }
      assertThat(vm.count() - start).as("64 trials of 2 slices").isGreaterThan(64 * 2 * 32);
    }
  }
}
