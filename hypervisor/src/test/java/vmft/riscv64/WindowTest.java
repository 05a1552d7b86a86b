package vmft.riscv64;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;
import static vmft.riscv64.Assembler.A0;
import static vmft.riscv64.Assembler.A1;
import static vmft.riscv64.Assembler.A2;
import static vmft.riscv64.Assembler.A3;
import static vmft.riscv64.Assembler.A4;
import static vmft.riscv64.Assembler.A5;
import static vmft.riscv64.Assembler.RA;
import static vmft.riscv64.Assembler.S0;
import static vmft.riscv64.Assembler.S1;
import static vmft.riscv64.Assembler.T0;
import static vmft.riscv64.Assembler.T1;
import static vmft.riscv64.Assembler.ZERO;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.engine.MemorySnapshot;
import vmft.engine.jit.memory.WindowRules;
import vmft.riscv64.jit.JitEngine;

/**
 * Code that reaches memory through the host's MMU does what the interpreter does, which has no
 * window. That holds even for a guest that changes its page table without a fence.
 */
@ParameterizedClass(name = "{0}")
@EnumSource
@Tag("slow")
class WindowTest {
  enum Mode {
    USER(Csr.USER, 0, 0x10),
    SUPERVISOR(Csr.SUPERVISOR, -1L << 38, 0x20);

    final int privilege;

    /** The first virtual address of the mode. */
    final long start;

    /** The flag of the mode's pages: user, or global. */
    final int flag;

    Mode(int privilege, long start, int flag) {
      this.privilege = privilege;
      this.start = start;
      this.flag = flag;
    }
  }

  private static final long RAM = Guest.RAM;
  private static final int PAGE = 4096;

  // Offsets in RAM. Its first large page lies at the mode's start, and small pages follow.
  private static final int HANDLER = 0x800;
  private static final int POINTERS = 0x8000;
  private static final int ROOT = 0x10_0000;
  private static final int MIDDLE = 0x10_1000;
  private static final int LEAVES = 0x10_2000;
  private static final int DATA = 0x20_0000;

  // Registers. The handler counts traps, adds up what they report, and skips the instruction.
  private static final int TRAPS = 28;
  private static final int REPORTED = 29;
  private static final int SCRATCH = 30;
  private static final int SUM = 31;

  private static final int ILLEGAL = 2;

  @Parameter Mode mode;

  private final TestBus bus = new TestBus();
  private final RiscvEngine jit = JitEngine.eager(RAM, Guest.RAM_BYTES, bus);
  private final RiscvEngine interpreter =
      JitEngine.interpreter(RAM, Guest.RAM_BYTES, new TestBus());

  @AfterEach
  void close() {
    jit.close();
    interpreter.close();
  }

  /** A0 holds the mode's start. In user mode, the handler executes fences. */
  private void start(Assembler program) {
    program.padTo(HANDLER).addi(TRAPS, TRAPS, 1);
    program.csrr(SCRATCH, Csr.MTVAL).add(REPORTED, REPORTED, SCRATCH);
    program.csrr(SCRATCH, Csr.MCAUSE).add(REPORTED, REPORTED, SCRATCH);
    program.addi(SCRATCH, SCRATCH, -ILLEGAL).bne(SCRATCH, ZERO, "skip").sfence();
    program.label("skip").csrr(SCRATCH, Csr.MEPC).addi(SCRATCH, SCRATCH, 4);
    program.csrw(Csr.MEPC, SCRATCH).mret();
    for (RiscvEngine engine : new RiscvEngine[] {jit, interpreter}) {
      program.into(engine.memory(), RAM);
      Guest.openMemory(engine);
      Map<Integer, Long> csrs =
          Map.of(Csr.SATP, 8L << 60 | RAM + ROOT >>> 12, Csr.MTVEC, RAM + HANDLER);
      Guest.start(engine, mode.privilege, mode.start, csrs);
      engine.writeRegister(A0, mode.start);
    }
    for (int i = 0; i < 256; i++) {
      put(ROOT + 8 * (i + (mode.start < 0 ? 256 : 0)), entry(RAM + MIDDLE, 1));
    }
    put(MIDDLE, entry(RAM, 0xcf | mode.flag));
    for (int i = 1; i < 512; i++) {
      put(MIDDLE + 8 * i, entry(RAM + LEAVES, 1));
    }
    for (int i = 0; i < 512; i++) {
      put(LEAVES + 8 * i, entry(RAM + DATA + i * 5L % 512 * PAGE, 7 | mode.flag));
    }
  }

  private static long entry(long physical, int flags) {
    return physical >>> 2 | flags;
  }

  private void put(int offset, long value) {
    jit.memory().putLong(RAM + offset, value);
    interpreter.memory().putLong(RAM + offset, value);
  }

  /** Sets a register to the virtual address of an offset. */
  private static Assembler address(Assembler program, int register, int offset) {
    return program.li(register, offset).add(register, register, A0);
  }

  private static int shiftRight(int rd, int rs1, int distance) {
    return 0x5013 | rd << 7 | rs1 << 15 | distance << 20;
  }

  private static int and(int rd, int rs1, int mask) {
    return 0x7013 | rd << 7 | rs1 << 15 | mask << 20;
  }

  /** Lets enough instructions pass to pay for a fault. */
  private static Assembler earn(Assembler program, String label) {
    return program.addi(T1, ZERO, 60).label(label).addi(T1, T1, -1).bne(T1, ZERO, label);
  }

  private void runBoth(long end) {
    interpreter.run(end);
    jit.run(end);
    assertAgree();
  }

  private void assertAgree() {
    assertThat(jit.exportState()).usingRecursiveComparison().isEqualTo(interpreter.exportState());
    assertThat(jit.memory().view().mismatch(interpreter.memory().view())).isEqualTo(-1);
  }

  private long x(int register) {
    return jit.exportState().x()[register];
  }

  /** Each engine with windows maps its RAM once, so further mappings belong to windows. */
  private static long mappings() throws IOException {
    return Files.readAllLines(Path.of("/proc/self/maps")).stream()
        .filter(line -> line.contains("vmft-ram"))
        .count();
  }

  /**
   * Accesses 16 pages, also across their ends, and adds up their entries. Now and then it gives one
   * another place and other flags, and less often it fences.
   */
  private Assembler wanderer() {
    return wanderer(p -> p.ld(T0, -10, A2).add(SUM, SUM, T0).sd(A3, -7, A2));
  }

  /** Returns the wandering program with other accesses near the address in A2. */
  private Assembler wanderer(Consumer<Assembler> accesses) {
    Assembler p = new Assembler();
    address(address(p, S0, DATA), S1, LEAVES).li(A4, 1103515245);
    p.li(A5, entry(RAM + DATA, 3 | mode.flag));
    earn(p.label("loop").mul(A3, A3, A4).addi(A3, A3, 1235), "earn");
    p.word(shiftRight(A1, A3, 40)).word(and(A1, A1, 15));
    p.word(shiftRight(A2, A3, 44)).word(and(A2, A2, 15)).slli(T0, A1, 12).add(A2, A2, T0);
    accesses.accept(p.add(A2, A2, S0));
    p.slli(A2, A1, 3).add(A2, A2, S1).ld(T0, 0, A2).add(SUM, SUM, T0);
    p.word(shiftRight(T0, A3, 48)).word(and(T0, T0, 7)).bne(T0, ZERO, "loop");
    p.word(shiftRight(T0, A3, 32)).word(and(T0, T0, 0xc4)).add(T0, T0, A5);
    p.word(shiftRight(T1, A3, 52)).word(and(T1, T1, 15)).slli(T1, T1, 10).add(T0, T0, T1);
    p.sd(T0, 0, A2).word(shiftRight(T0, A3, 57)).word(and(T0, T0, 7)).bne(T0, ZERO, "loop");
    return p.sfence().j("loop");
  }

  /** One page of code lies at three addresses, and calls whatever page follows it there. */
  @Test
  void linksBetweenPagesFollowEachMapping() {
    Assembler program = new Assembler().label("again").addi(S0, ZERO, 50).label("calls");
    for (int alias = 0; alias < 3; alias++) {
      address(program, T0, DATA + 2 * alias * PAGE).jalr(S1, T0);
    }
    start(program.addi(S0, S0, -1).bne(S0, ZERO, "calls").sfence().j("again"));
    Assembler pages = new Assembler().jal(RA, "next").jalr(ZERO, S1);
    pages.padTo(PAGE).label("next").addi(A1, A1, 1).ret();
    pages.padTo(2 * PAGE).addi(A2, A2, 1).ret();
    pages.into(jit.memory(), RAM + DATA);
    pages.into(interpreter.memory(), RAM + DATA);
    int executable = 0xb | mode.flag;
    Random random = new Random(1);

    for (int round = 1; round <= 40; round++) {
      for (int alias = 0; alias < 3; alias++) {
        long callee = RAM + DATA + (1L + random.nextInt(2)) * PAGE;
        put(LEAVES + 16 * alias, entry(RAM + DATA, executable));
        put(LEAVES + 16 * alias + 8, entry(callee, executable));
      }
      runBoth(round * 10_000L);
    }

    assertThat(Math.min(x(A1), x(A2))).isGreaterThan(1000);
  }

  @Test
  void guestCannotSeeWindowOrWhatTheHostDoesWithIt() throws IOException {
    start(wanderer());
    long before = mappings();
    long most = before;
    Random random = new Random(1);
    for (int i = 0; i < 40; i++) {
      if (random.nextBoolean()) {
        jit.takeChangedPages();
      }
      runBoth(jit.count() + 1 + random.nextInt(40_000));
      most = Math.max(most, mappings());
    }
    assertThat(x(TRAPS)).isGreaterThan(100);
    assumeThat(WindowRules.obstacle()).isEmpty();
    assertThat(most).as("mappings of RAM").isGreaterThan(before + 8);
  }

  private static int atomic(int function, int rd, int source) {
    return function << 27 | source << 20 | A2 << 15 | rd << 7 | 0x302f;
  }

  /** The first access is an addition, a load reserved, or a store conditional that fails. */
  @ParameterizedTest
  @ValueSource(ints = {0, 2, 3})
  void atomicsSetTheSameBitsAndRaiseTheSameFaults(int first) {
    start(
        wanderer(p -> {
          p.word(and(A2, A2, -8)).word(atomic(first, T0, first == 2 ? ZERO : A3));
          p.add(SUM, SUM, T0).word(atomic(3, T0, A3)).add(SUM, SUM, T0);
        }));
    for (int i = 0; i < 10; i++) {
      jit.takeChangedPages();
      runBoth(jit.count() + 20_000);
    }
    assertThat(x(TRAPS)).isGreaterThan(10);
  }

  @Test
  void hostLearnsOfEveryStore() {
    start(wanderer());
    byte[] old = new byte[Guest.RAM_BYTES];
    byte[] kept = new byte[PAGE];
    for (int round = 0; round < 8; round++) {
      jit.memory().read(RAM, old, 0, old.length);
      jit.takeChangedPages();
      try (MemorySnapshot snapshot = jit.snapshotMemory(0)) {
        jit.run(jit.count() + 20_000);
        BitSet changed = jit.takeChangedPages();
        for (int page = LEAVES / PAGE, at = LEAVES; at < DATA + 100 * PAGE; page++, at += PAGE) {
          snapshot.read(page, kept, 0);
          assertThat(Arrays.mismatch(kept, 0, PAGE, old, at, at + PAGE)).isEqualTo(-1);
          jit.memory().read(RAM + at, kept, 0, PAGE);
          assertThat(changed.get(page) || Arrays.equals(kept, 0, PAGE, old, at, at + PAGE))
              .as("page %d is reported, or has not changed", page)
              .isTrue();
        }
      }
    }
  }

  /** The next window, and the host's own memory, lie at some of these distances. */
  @Test
  void addressesOutsideOfTheWindowReachNothing() {
    Assembler p = address(new Assembler(), S0, POINTERS).addi(SUM, ZERO, 0);
    earn(p.label("loop"), "earn").ld(A1, 0, S0).addi(S0, S0, 8).ld(T0, 0, A1).addi(A2, A1, 8);
    start(p.sd(S0, 0, A2).ld(T0, 0, S0).bne(T0, ZERO, "loop").label("end").j("end"));
    int at = POINTERS;
    for (; at < POINTERS + 800; at += 8) {
      put(at, mode.start + DATA);
    }
    int outside = 0;
    for (int bit = 39; bit < 64; bit++, outside += 2, at += 16) {
      put(at, mode.start + DATA + (1L << bit));
      put(at + 8, mode.start + DATA - (1L << bit));
    }
    runBoth(40_000);
    assertThat(x(TRAPS)).isEqualTo(2L * outside);
  }

  @Test
  void storeThroughAnotherAddressChangesRunningCode() {
    Assembler p = address(new Assembler(), S0, DATA).li(A1, 0x13 | SUM << 7 | SUM << 15);
    // First the page is data. Then it gets "addi SUM, SUM, n; ret", with n from 200 down to 1.
    p.li(T0, 0x8067).sw(T0, 4, S0).addi(A3, ZERO, 300);
    earn(p.label("data"), "earn").sw(A1, 0, S0).addi(A3, A3, -1).bne(A3, ZERO, "data");
    address(p, S1, DATA + PAGE).addi(A3, ZERO, 200);
    earn(p.label("code"), "earn more").slli(T0, A3, 20).add(T0, T0, A1).sw(T0, 0, S0);
    start(p.jalr(RA, S1).addi(A3, A3, -1).bne(A3, ZERO, "code").label("end").j("end"));
    put(LEAVES + 8, entry(RAM + DATA, 0xcb | mode.flag));
    runBoth(80_000);
    assertThat(x(SUM)).isEqualTo(200 * 201 / 2);
  }

  /** The fence comes while another address space is in use. Only the supervisor can switch. */
  @Test
  void fenceReachesAddressSpacesThatAreNotInUse() {
    mode = Mode.SUPERVISOR;
    Assembler p = address(address(new Assembler(), S0, DATA), S1, LEAVES);
    p.csrr(A4, Csr.SATP).addi(A5, ZERO, 1).slli(A5, A5, 44).add(A5, A5, A4).ld(A1, 0, S0);
    p.csrw(Csr.SATP, A5).li(T0, entry(RAM + DATA + PAGE, 0xc7)).sd(T0, 0, S1).sfence();
    start(p.csrw(Csr.SATP, A4).ld(A2, 0, S0).label("end").j("end"));
    put(LEAVES, entry(RAM + DATA, 0xc7));
    put(DATA, 11);
    put(DATA + PAGE, 22);
    runBoth(100);
    assertThat(new long[] {x(A1), x(A2)}).containsExactly(11, 22);
  }

  @Test
  void deviceSeesEachAccessOnce() {
    Assembler p = address(new Assembler(), S0, DATA).addi(A3, ZERO, 50);
    earn(p.label("loop"), "earn").sw(A3, 0, S0).addi(A3, A3, -1).bne(A3, ZERO, "loop");
    start(p.label("end").j("end"));
    bus.engine = jit;
    put(LEAVES, entry(TestBus.BASE, 0xc7 | mode.flag));
    jit.run(10_000);
    assertThat(bus.accesses).hasSize(50).doesNotHaveDuplicates();
  }

  /** Adds 1 to the first word of so many pages, so many bytes apart. */
  private void touch(int pages, int stride) {
    Assembler p = address(new Assembler(), S0, DATA).li(S1, stride).li(A3, pages);
    p.label("loop").addi(T1, ZERO, 20).label("earn").addi(T1, T1, -1).bne(T1, ZERO, "earn");
    p.ld(T0, 0, S0).addi(T0, T0, 1).sd(T0, 0, S0).add(S0, S0, S1);
    start(p.addi(A3, A3, -1).bne(A3, ZERO, "loop").label("end").j("end"));
    for (int i = 0; i < 512; i++) {
      put(LEAVES + 8 * i, entry(RAM + DATA, 0xc7 | mode.flag));
    }
    runBoth(50L * pages);
    assertThat(x(TRAPS)).isZero();
    assertThat(jit.memory().getLong(RAM + DATA)).isEqualTo(pages);
  }

  @Test
  void guestMayUseMorePagesThanTheHostMaps() {
    touch(36_000, 2 * PAGE);
  }

  @Test
  void guestMayUseMorePageTablesThanTheHartRemembers() {
    touch(5000, 1 << 25);
  }

  /** The JVM learns of it through the signal that windows use. */
  @Test
  void stackOverflowStillReachesJava() {
    start(wanderer());
    jit.run(10_000);
    assertThatThrownBy(() -> depth(0)).isInstanceOf(StackOverflowError.class);
  }

  private static int depth(int reached) {
    return reached < 0 ? 0 : depth(reached + 1) + 1;
  }
}
