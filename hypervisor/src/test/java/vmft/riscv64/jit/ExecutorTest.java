package vmft.riscv64.jit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import vmft.engine.AddressRange;
import vmft.engine.AnswerQueue;
import vmft.engine.jit.Observer;
import vmft.engine.jit.memory.Ram;
import vmft.engine.jit.memory.WindowPool;
import vmft.engine.jit.platform.NativeMemory;
import vmft.engine.jit.platform.X86Assembler;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.jit.codegen.CodeCache;
import vmft.riscv64.jit.codegen.CodeGenerator;
import vmft.riscv64.jit.codegen.Exit;
import vmft.riscv64.jit.codegen.Stubs;
import vmft.riscv64.jit.isa.Csrs;
import vmft.riscv64.jit.isa.Interpreter;
import vmft.riscv64.jit.isa.Interpreter.Next;
import vmft.riscv64.jit.isa.Mmu;
import vmft.riscv64.jit.isa.Traps;
import vmft.riscv64.jit.memory.AddressSpaces;
import vmft.riscv64.jit.memory.Hart;
import vmft.riscv64.jit.memory.Privilege;
import vmft.riscv64.jit.memory.Windows;

/** Exits of generated code that no guest causes by itself. */
class ExecutorTest {
  private static final long RAM = 0x8000_0000L;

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

  private final Hart hart = new Hart();
  private final Ram ram = new Ram(RAM, 4 * 4096, false);
  private final Observer observer = new Observer();
  private final AddressSpaces.Contexts contexts = new AddressSpaces.Contexts();
  private final AddressSpaces spaces =
      new AddressSpaces(hart, ram, observer, contexts, new Windows(new WindowPool(ram, null, 1)));
  private final AnswerQueue answers = new AnswerQueue(1, () -> 0, () -> 0, () -> {});
  private final Csrs csrs = new Csrs(0, hart, spaces, answers, NO_DEVICES);
  private final Traps traps = new Traps(hart, csrs, spaces);
  private final NativeMemory code = NativeMemory.code("vmft-code", 2 << 20);
  private final X86Assembler x = new X86Assembler(code.bytes());
  private final Stubs stubs = new Stubs(x);
  private final CodeCache cache = new CodeCache(hart, ram, contexts, code, x, stubs, observer);
  private final Mmu mmu = new Mmu(hart, ram, csrs, spaces, cache, NO_DEVICES, observer, false);
  private final Executor executor;

  ExecutorTest() {
    hart.set(Hart.PRIVILEGE, Privilege.MACHINE);
    hart.set(Hart.PC, RAM);
    cache.add(spaces);
    executor =
        new Executor(
            hart,
            ram,
            csrs,
            spaces,
            mmu,
            traps,
            new Interpreter(hart, csrs, spaces, mmu, traps, answers),
            code,
            stubs,
            cache,
            new CodeGenerator(ram, cache, x, stubs),
            null,
            observer,
            () -> {});
    spaces.reset(0);
    executor.reset();
  }

  @AfterEach
  void free() {
    ram.free();
    code.free();
    cache.free();
    hart.free();
  }

  /** A load that misses the TLB, however often it is filled. */
  @Test
  @Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void exitWithoutProgressEndsReplicaInsteadOfHanging() {
    int load = x.position();
    x.call(stubs.exit);
    int words = x.position();
    x.word(Exit.LOAD.word(8, 0));
    x.word(0);
    x.word(load - words);
    x.word(0);
    x.flush();
    cache.add(RAM, load);
    hart.setLeft(100);
    assertThatThrownBy(executor::run).hasMessage("engine: no progress at count 0, pc 0x80000000");
    assertThat(traps.death()).isNull();
  }

  /** Only the replica that takes digests looks for changed pages. */
  @Test
  void lookingForChangedPagesNeedsNoCode() {
    int[] program = {
      0x00a5_b023, // loop: sd a0, 0(a1)
      0x00a5_b423, // sd a0, 8(a1)
      0xff9f_f06f, // j loop
    };
    for (int i = 0; i < program.length; i++) {
      ram.write(RAM + 4L * i, 4, program[i]);
    }
    hart.setX(11, RAM + 2 * 4096 - 8);
    int before = 0;
    for (int round = 0; round < 5; round++) {
      hart.setLeft(100);
      assertThat(executor.run()).isEqualTo(Next.MAY_STOP);
      assertThat(x.position()).isEqualTo(before == 0 ? x.position() : before);
      before = x.position();
      spaces.protectAll();
    }
  }
}
