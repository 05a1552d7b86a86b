package vmft.riscv64.jit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.engine.AddressRange;
import vmft.engine.EngineUnavailableException;
import vmft.engine.StopReason;
import vmft.riscv64.HartState;
import vmft.riscv64.RiscvBus;

/** What only this engine has; {@code EveryEngineTest} covers the rest. */
class JitEngineTest {
  private static final long RAM = 0x8000_0000L;
  private static final int ADD_ONE = 0x0015_0513; // addi a0, a0, 1
  private static final int JUMP_TO_NEXT = 0x0040_006f;
  private static final int WFI = 0x1050_0073;
  private static final int ECALL = 0x0000_0073;
  private static final int MTVEC = 0x305;

  private static final RiscvBus NO_DEVICES =
      new RiscvBus() {
        @Override
        public List<AddressRange> windows() {
          return List.of();
        }

        @Override
        public long read(long address, int size) {
          return 0;
        }

        @Override
        public void write(long address, int size, long value) {}
      };

  /** It also stops after an exception, whose handler starts with the next instruction to retire. */
  @Test
  void exactRunStopsBehindAnyInstruction() {
    try (JitEngine engine = JitEngine.create(RAM, 8192, NO_DEVICES)) {
      int[] program = {ADD_ONE, ADD_ONE, ADD_ONE, ECALL, ADD_ONE, ADD_ONE, ADD_ONE, WFI};
      for (int i = 0; i < program.length; i++) {
        engine.memory().putInt(RAM + 4L * i, program[i]);
      }
      HartState reset = engine.exportState();
      reset.csrs().put(MTVEC, RAM + 16);
      engine.importState(reset);
      for (int count : new int[] {1, 3, 4, 5}) {
        assertThat(engine.runExactly(count, count)).isEqualTo(StopReason.LIMIT);
        assertThat(engine.count()).isEqualTo(count);
        assertThat(engine.exportState().x()[10]).isEqualTo(count);
      }
      assertThat(engine.run(6)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
    }
  }

  /** The generated code is several times larger than the cache. */
  @Test
  void runsMoreCodeThanFitsIntoCache() {
    int rounds = 50_000;
    try (JitEngine engine = JitEngine.create(RAM, 1 << 20, NO_DEVICES, 3 << 19)) {
      for (int i = 0; i < rounds; i++) {
        engine.memory().putInt(RAM + 8L * i, ADD_ONE);
        engine.memory().putInt(RAM + 8L * i + 4, JUMP_TO_NEXT);
      }
      engine.memory().putInt(RAM + 8L * rounds, WFI);
      assertThat(engine.run(Long.MAX_VALUE)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
      assertThat(engine.exportState().x()[10]).isEqualTo(rounds);
      assertThat(engine.count()).isEqualTo(2 * rounds + 1);
    }
  }

  /** Each branch back surprises its block, also when the cache has no room for its other way. */
  @Test
  void branchesStopAlikeInFullCache() {
    int[] round = {
      0x0080_006f, // j store
      0x0180_006f, // back: j next
      ADD_ONE, // store:
      0x00a5_b023, // sd a0, 0(a1)
      0x0005_b603, // ld a2, 0(a1)
      0xfea6_08e3, // beq a2, a0, back
      WFI
    };
    try (JitEngine jit = JitEngine.create(RAM, 1 << 20, NO_DEVICES, 17 << 16);
        JitEngine interpreter = JitEngine.interpreter(RAM, 1 << 20, NO_DEVICES)) {
      for (JitEngine engine : List.of(jit, interpreter)) {
        for (int i = 0; i < 300 * round.length; i++) {
          engine.memory().putInt(RAM + 4L * i, round[i % round.length]);
        }
        engine.writeRegister(11, RAM + (1 << 19));
      }
      for (long limit = 1; limit < 1700; limit += 5) {
        assertThat(jit.run(limit)).isEqualTo(interpreter.run(limit)).isEqualTo(StopReason.LIMIT);
        assertThat(jit.count()).isEqualTo(interpreter.count());
      }
    }
  }

  /** Stores that share a check need more code if they span pages, also when the cache is full. */
  @Test
  @Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void storesAcrossPagesNeedNoRoomInCache() {
    int rounds = 20_000;
    try (JitEngine engine = JitEngine.create(RAM, 1 << 20, NO_DEVICES, 3 << 19)) {
      for (int i = 0; i < rounds; i++) {
        engine.memory().putInt(RAM + 12L * i, 0x00a5_b023); // sd a0, 0(a1)
        engine.memory().putInt(RAM + 12L * i + 4, 0x00a5_b423); // sd a0, 8(a1)
        engine.memory().putInt(RAM + 12L * i + 8, JUMP_TO_NEXT);
      }
      engine.memory().putInt(RAM + 12L * rounds, WFI);
      HartState reset = engine.exportState();
      reset.x()[10] = 5;
      reset.x()[11] = RAM + (1 << 20) - 4096 - 8;
      engine.importState(reset);
      assertThat(engine.run(Long.MAX_VALUE)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
      assertThat(engine.count()).isEqualTo(3 * rounds + 1);
      assertThat(engine.memory().getLong(RAM + (1 << 20) - 4096)).isEqualTo(5);
    }
  }

  /**
   * The branch is translated while its target is short. Then the target grows into the next page.
   */
  @Test
  void branchTargetMayGrowIntoNextPage() {
    try (JitEngine engine = JitEngine.create(RAM, 8192, NO_DEVICES)) {
      long target = RAM + 4094;
      int[] program = {
        0x1e05_1f63, // start: bnez a0, target
        ADD_ONE,
        0x0062_a023, // sw t1, 0(t0)
        0xff5f_f06f, // j start
      };
      long start = target - 0x1fe;
      for (int i = 0; i < program.length; i++) {
        engine.memory().putInt(start + 4L * i, program[i]);
      }
      engine.memory().putInt(target + 4, WFI);
      HartState reset = engine.exportState();
      reset.x()[5] = target;
      reset.x()[6] = ADD_ONE;
      engine.importState(
          new HartState(0, start, 3, reset.x(), reset.f(), reset.csrs(), -1, 0, false));
      assertThat(engine.run(100)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
      assertThat(engine.exportState().x()[10]).isEqualTo(2);
    }
  }

  /** Compilers write rotations as two shifts, which this engine combines. */
  @ParameterizedTest
  @ValueSource(ints = {32, 64})
  void rotationsKeepEveryBit(int bits) {
    long value = 0x8000_0001_f000_0003L;
    int shift = bits == 32 ? 0x1b : 0x13;
    try (JitEngine engine = JitEngine.create(RAM, 4096, NO_DEVICES)) {
      HartState reset = engine.exportState();
      for (int left = 1; left < bits; left++) {
        int[] program = {
          shift | 5 << 7 | 1 << 12 | 10 << 15 | left << 20, // sll t0, a0, left
          shift | 6 << 7 | 5 << 12 | 10 << 15 | bits - left << 20, // srl t1, a0, bits - left
          0x0062_e2b3, // or t0, t0, t1
          0x0002_8593, // mv a1, t0
          0x0000_0313, // li t1, 0
          0x0000_0293, // li t0, 0
          WFI
        };
        for (int i = 0; i < program.length; i++) {
          engine.memory().putInt(RAM + 4L * i, program[i]);
        }
        reset.x()[10] = value;
        engine.importState(reset);
        assertThat(engine.run(100)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
        assertThat(engine.exportState().x()[11])
            .as("left by %d", left)
            .isEqualTo(
                bits == 32 ? Integer.rotateLeft((int) value, left) : Long.rotateLeft(value, left));
      }
    }
  }

  @Test
  void codeIsNeverWritableAndExecutable() throws IOException {
    try (JitEngine engine = JitEngine.create(RAM, 4096, NO_DEVICES)) {
      engine.memory().putInt(RAM, WFI);
      engine.run(1);
      assertThat(Files.readAllLines(Path.of("/proc/self/maps")))
          .filteredOn(mapping -> mapping.contains("vmft-code"))
          .isNotEmpty()
          .noneMatch(mapping -> mapping.contains("wx"));
    }
  }

  @Test
  void refusesProcessorWithoutFusedMultiplication() {
    assertThatThrownBy(() -> JitEngine.checkProcessor("flags : fpu sse2 avx \n"))
        .isInstanceOf(EngineUnavailableException.class)
        .hasMessageContaining("needs a processor with FMA")
        .hasMessageContaining("--engine interpreter");
  }

  @Test
  void refusesOtherProcessorsInOneLine() {
    String processor = System.setProperty("os.arch", "aarch64");
    try {
      assertThatThrownBy(() -> JitEngine.create(RAM, 4096, NO_DEVICES))
          .isInstanceOf(EngineUnavailableException.class)
          .hasMessage(
              "engine jit: needs an x86-64 processor, found aarch64; use --engine interpreter");
    } finally {
      System.setProperty("os.arch", processor);
    }
  }
}
