package vmft.riscv64;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.riscv64.Assembler.A0;
import static vmft.riscv64.Assembler.A1;
import static vmft.riscv64.Assembler.A2;
import static vmft.riscv64.Assembler.A3;
import static vmft.riscv64.Assembler.A4;
import static vmft.riscv64.Assembler.S0;
import static vmft.riscv64.Assembler.S1;
import static vmft.riscv64.Assembler.T0;
import static vmft.riscv64.Assembler.T1;
import static vmft.riscv64.Assembler.ZERO;

import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The engine's TLB determines when an accessed bit is set again. The guest can observe that, so it
 * must not depend on the host.
 */
@Tag("slow")
class AccessedBitsTest extends EveryEngineTest {
  private static final long ROOT = Guest.RAM + 0x10_0000;
  private static final long LEVEL1 = Guest.RAM + 0x10_1000;
  private static final long LEVEL0 = Guest.RAM + 0x10_2000;
  private static final long LEVEL1_OF_ALIASES = Guest.RAM + 0x10_3000;
  private static final int SRW = 0x7; // accessed and dirty bits clear

  /**
   * What is touched.
   *
   * @param count a power of two
   * @param shift logarithm of their size
   * @param table where their entries stand
   */
  record Pages(long virtual, int count, int shift, long table) {
    /** A range with more pages than the engine's TLB holds initially, each in its own slot. */
    static final Pages MANY = new Pages(Guest.RAM + 0x20_0000, 512, 12, LEVEL0);

    /** Pages that share a TLB slot with the code. */
    static final Pages AT_ONE_PLACE = new Pages(0xc000_0000L, 16, 21, LEVEL1_OF_ALIASES);
  }

  /** Instructions after which a loop has had code of its own for long. */
  private static final long HOT = 12_000_000;

  private static final int SEEN = 24;
  private static final int FLUSH_MASK = 20;
  private static final int MASK_CHANGE = 21;
  private static final int ROUND = 22;
  private static final int ROUNDS_OF_A_PHASE = 23;

  /**
   * Touches pages in pseudo-random order, adds up their page table entries, and clears the accessed
   * bits without a flush. Alternates between phases with rare flushes, in which the TLB grows, and
   * phases with frequent ones, in which elapsed time would make it shrink.
   */
  private static Assembler toucher(Pages pages) {
    return new Assembler()
        .li(S0, pages.virtual)
        .li(S1, pages.table)
        .li(A4, 1103515245)
        .li(A3, pages.count - 1)
        .li(FLUSH_MASK, 0xfff)
        .li(MASK_CHANGE, 0xfff ^ 0x1f)
        .li(ROUNDS_OF_A_PHASE, 0x1_0000)
        .label("loop")
        .mul(A0, A0, A4)
        .addi(A0, A0, 1234)
        .word(0x01055593) // srli a1, a0, 16
        .word(0x00d5f5b3) // and a1, a1, a3
        .slli(A2, A1, pages.shift)
        .add(A2, A2, S0)
        .ld(T0, 0, A2)
        .addi(T0, T0, 1)
        .sd(T0, 0, A2)
        .slli(A2, A1, 3)
        .add(A2, A2, S1)
        .ld(T0, 0, A2)
        .add(SEEN, SEEN, T0)
        .word(0xfbf2f293) // andi t0, t0, ~0x40
        .sd(T0, 0, A2)
        .addi(ROUND, ROUND, 1)
        .bne(ROUND, ROUNDS_OF_A_PHASE, "same phase")
        .addi(ROUND, ZERO, 0)
        .xor(FLUSH_MASK, FLUSH_MASK, MASK_CHANGE)
        .label("same phase")
        .word(0x02055313) // srli t1, a0, 32
        .word(0x01437333) // and t1, t1, x20
        .bne(T1, ZERO, "loop")
        .sfence()
        .j("loop");
  }

  static Guest paged(Pages pages) {
    return paged(toucher(pages));
  }

  private static Guest paged(Assembler program) {
    Guest guest = new Guest(program);
    guest.pte(ROOT, 2, LEVEL1, 1).pte(LEVEL1, 0, Guest.RAM, 0xcf).pte(LEVEL1, 1, LEVEL0, 1);
    for (int page = 0; page < 512; page++) {
      guest.pte(LEVEL0, page, Guest.RAM + 0x20_0000 + page * 4096L, SRW);
    }
    guest.pte(ROOT, 3, LEVEL1_OF_ALIASES, 1);
    for (int alias = 0; alias < Pages.AT_ONE_PLACE.count; alias++) {
      guest.pte(LEVEL1_OF_ALIASES, alias, Guest.RAM + 0x20_0000, SRW);
    }
    return guest.start(Csr.SUPERVISOR, Guest.RAM, Map.of(Csr.SATP, 8L << 60 | ROOT >>> 12));
  }

  static byte[] ram(Guest guest) {
    byte[] bytes = new byte[Guest.RAM_BYTES];
    guest.engine.memory().read(Guest.RAM, bytes, 0, bytes.length);
    return bytes;
  }

  @Test
  void accessedBitsDoNotDependOnHostTime() {
    try (Guest fast = paged(Pages.MANY);
        Guest slow = paged(Pages.MANY)) {
      long end = 30_000_000;
      fast.run(end);
      while (slow.engine.count() < end) {
        slow.run(Math.min(end, slow.engine.count() + 2_000_000));
        // Lets host time pass, which must not affect the guest.
        LockSupport.parkNanos(30_000_000);
      }
      assertThat(slow.state()).usingRecursiveComparison().isEqualTo(fast.state());
      assertThat(Arrays.equals(ram(slow), ram(fast))).isTrue();
    }
  }

  /**
   * A load from two pages marks the first as accessed before it fails on the second. A stop behind
   * the jump that leads there has the same count, so a later one would be another point.
   */
  @Test
  void requestNeverStopsBetweenJumpAndException() throws InterruptedException {
    Assembler program =
        new Assembler()
            .la(T0, "handler")
            .csrw(Csr.STVEC, T0)
            .li(S0, Pages.MANY.virtual + 4096 - 4)
            .li(S1, LEVEL0)
            .label("loop")
            .j("load")
            .label("load")
            .ld(A0, 0, S0)
            .j("loop")
            .align(4)
            .label("handler")
            .ld(T0, 0, S1)
            .word(0xfbf2f293) // andi t0, t0, ~0x40
            .sd(T0, 0, S1)
            .sfence()
            .csrr(T0, Csr.SEPC)
            .addi(T0, T0, 4)
            .csrw(Csr.SEPC, T0)
            .word(0x10200073); // sret
    try (Guest guest = new Guest(program)) {
      guest.pte(ROOT, 2, LEVEL1, 1).pte(LEVEL1, 0, Guest.RAM, 0xcf).pte(LEVEL1, 1, LEVEL0, 1);
      guest.pte(LEVEL0, 0, Pages.MANY.virtual, SRW);
      guest.start(
          Csr.SUPERVISOR,
          Guest.RAM,
          Map.of(Csr.SATP, 8L << 60 | ROOT >>> 12, Csr.MEDELEG, 1L << 13));
      AtomicBoolean done = new AtomicBoolean();
      Thread other =
          new Thread(() -> {
            while (!done.get()) {
              guest.engine.requestStop();
              LockSupport.parkNanos(1000);
            }
          });
      other.start();
      int found = 0;
      for (int i = 0; i < 10_000; i++) {
        // Requests seldom stop a fast engine at the load, but limits do in each round of the loop.
        guest.run(i % 4 == 0 ? Long.MAX_VALUE : guest.engine.count() + 1);
        if (guest.pc() == Guest.RAM + program.offset("load")) {
          found++;
          assertThat(guest.engine.memory().getLong(LEVEL0) & 0x40).as("accessed").isZero();
        }
      }
      done.set(true);
      other.join();
      assertThat(found).isPositive();
    }
  }

  /** The log does not record where a run stops, so a stop must not affect the TLB. */
  @Test
  void accessedBitsDoNotDependOnStops() {
    assertStopsChangeNothing(toucher(Pages.AT_ONE_PLACE));
  }

  /** Two other pages take the places of a page in both parts of the TLB, while a loop uses it. */
  @Test
  void hotLoopRemembersNoPageThatTlbHasLost() {
    long page = Pages.AT_ONE_PLACE.virtual + 5 * 4096;
    Assembler program = new Assembler().li(S1, LEVEL1_OF_ALIASES);
    program.li(A0, page).li(A1, page + 1024 * 4096).li(A2, page + 2050 * 4096);
    program.label("again").sfence().ld(T0, 0, A1).ld(T0, 0, A0).ld(T0, 0, A2);
    program.ld(T0, 0, S1).addi(T0, T0, -0x40).sd(T0, 0, S1).addi(S0, ZERO, 100).j("loop");
    program
        .label("loop")
        .ld(T0, 0, A0)
        .add(T1, A1, ZERO)
        .ld(T0, 0, T1)
        .ld(T0, 0, S1)
        .add(SEEN, SEEN, T0);
    program.addi(S0, S0, -1).bne(S0, ZERO, "loop").j("again");
    assertStopsChangeNothing(program);
  }

  /** A loop at its physical address expects the same of its data, here in vain. */
  @Test
  void unmappedLoopReachesMappedPage() {
    long rounds = HOT / 6;
    Assembler program = new Assembler().li(A0, Pages.AT_ONE_PLACE.virtual).li(S0, rounds);
    program.label("loop").add(A1, A0, ZERO).ld(T0, 0, A1).addi(T0, T0, 1).sd(T0, 0, A1);
    program.addi(S0, S0, -1).bne(S0, ZERO, "loop").wfi();
    try (Guest guest = paged(program)) {
      guest.run(2 * HOT);
      assertThat(guest.engine.memory().getLong(Pages.MANY.virtual)).isEqualTo(rounds);
    }
  }

  private static void assertStopsChangeNothing(Assembler program) {
    try (Guest straight = paged(program);
        Guest halting = paged(program)) {
      long end = HOT;
      straight.run(end);
      Random random = new Random(1);
      while (halting.engine.count() < end) {
        halting.run(Math.min(end, halting.engine.count() + 1 + random.nextInt(20_000)));
      }
      assertThat(halting.state()).usingRecursiveComparison().isEqualTo(straight.state());
      assertThat(Arrays.equals(ram(halting), ram(straight))).isTrue();
    }
  }

  @Test
  void accessedBitsMatchAfterStateTransfer() {
    try (Guest old = paged(Pages.MANY);
        Guest joined = paged(Pages.MANY)) {
      old.run(HOT);
      byte[] ram = ram(old);
      joined.engine.memory().write(Guest.RAM, ram, 0, ram.length);
      joined.engine.importState(old.state());
      old.engine.dropCaches();
      long end = old.engine.count() + HOT;
      old.run(end);
      joined.run(end);
      assertThat(joined.state()).usingRecursiveComparison().isEqualTo(old.state());
      assertThat(Arrays.equals(ram(joined), ram(old))).isTrue();
    }
  }
}
