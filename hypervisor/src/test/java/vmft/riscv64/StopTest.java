package vmft.riscv64;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.riscv64.Assembler.A0;
import static vmft.riscv64.Assembler.S0;
import static vmft.riscv64.Assembler.T0;
import static vmft.riscv64.Assembler.ZERO;

import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import vmft.engine.StopReason;

/** Stops requested by other threads and by devices. */
class StopTest extends EveryEngineTest {
  private static Assembler spin() {
    return new Assembler().label("loop").caddi(A0, 1).j("loop");
  }

  @Test
  void requestFromOtherThreadStopsAtJump() throws InterruptedException {
    try (Guest guest = new Guest(spin())) {
      for (int i = 0; i < 50; i++) {
        CountDownLatch started = new CountDownLatch(1);
        Thread other =
            new Thread(() -> {
              started.countDown();
              guest.engine.requestStop();
            });
        other.start();
        started.await();
        assertThat(guest.run(Long.MAX_VALUE)).isEqualTo(StopReason.REQUESTED);
        assertThat(guest.engine.count() % 2).isZero();
        assertThat(guest.x(A0)).isEqualTo(guest.engine.count() / 2);
        other.join();
      }
    }
  }

  /** The ecall does not retire, so the handler starts at the same count. */
  @Test
  void neverStopsBehindExceptionWithoutNewCount() throws InterruptedException {
    Assembler program =
        new Assembler()
            .la(T0, "handler")
            .csrw(Csr.MTVEC, T0)
            .label("loop")
            .ecall()
            .j("loop")
            .align(4)
            .label("handler")
            .csrr(T0, Csr.MEPC)
            .addi(T0, T0, 4)
            .csrw(Csr.MEPC, T0)
            .mret();
    try (Guest guest = new Guest(program)) {
      AtomicBoolean done = new AtomicBoolean();
      Thread other =
          new Thread(() -> {
            while (!done.get()) {
              guest.engine.requestStop();
              LockSupport.parkNanos(1000);
            }
          });
      other.start();
      long last = -1;
      for (int i = 0; i < 2000; i++) {
        guest.run(Long.MAX_VALUE);
        long count = guest.engine.count();
        assertThat(guest.pc()).isNotEqualTo(Guest.RAM + program.offset("handler"));
        assertThat(count).isGreaterThanOrEqualTo(last);
        last = count;
      }
      done.set(true);
      other.join();
      assertThat(last).isGreaterThan(0);
    }
  }

  /** Branches forward and plain instructions are no places to stop, whatever the engine. */
  @Test
  void stopsOnlyBehindJumps() {
    Assembler program =
        new Assembler()
            .beq(ZERO, ZERO, "forward")
            .nop()
            .label("forward")
            .csrr(A0, Csr.MSCRATCH)
            .fencei()
            .nop()
            .jal(ZERO, "on")
            .nop()
            .label("on")
            .nop()
            .ecall();
    try (Guest guest = new Guest(program)) {
      assertThat(guest.run(1)).isEqualTo(StopReason.LIMIT);
      assertThat(guest.engine.count()).isEqualTo(5);
      assertThat(guest.pc()).isEqualTo(Guest.RAM + program.offset("on"));
      assertThat(guest.run(6)).isEqualTo(StopReason.LIMIT);
      assertThat(guest.engine.count()).isEqualTo(6);
      assertThat(guest.pc()).as("before the exception").isEqualTo(Guest.RAM + 4 * 8);
    }
  }

  /** Without this stop, code without a jump could run through all of virtual memory. */
  @Test
  void stopsWhereCodeContinuesInOtherPage() {
    Map<Integer, Assembler> programs =
        Map.of(
            0x1000,
            new Assembler().padTo(0x2000),
            0x1002,
            new Assembler().padTo(0xffe).nop(),
            0x1100,
            new Assembler().padTo(0x200).beq(ZERO, ZERO, "on").padTo(0x1100).label("on"));
    programs.forEach((stop, program) -> {
      try (Guest guest = new Guest(program.padTo(0x3000))) {
        assertThat(guest.run(1)).isEqualTo(StopReason.LIMIT);
        assertThat(guest.pc()).isEqualTo(Guest.RAM + stop);
        assertThat(guest.run(guest.engine.count() + 1)).isEqualTo(StopReason.LIMIT);
        assertThat(guest.pc()).isEqualTo(Guest.RAM + 0x2000);
      }
    });
  }

  /** System instructions are executed outside generated code. */
  @Test
  void stopsBehindSystemInstructionAtEndOfPage() {
    Map<Integer, Long> timer = Map.of(Csr.MIE, (long) Csr.MTIP);
    for (int word : new int[] {0xb020_2573 /* csrr a0, minstret */, 0x1050_0073 /* wfi */}) {
      Assembler program = new Assembler().padTo(0xffc).word(word).padTo(0x2000);
      try (Guest guest = new Guest(program).start(Csr.MACHINE, Guest.RAM, timer)) {
        guest.engine.setInterruptLines(Csr.MTIP);
        assertThat(guest.run(1)).isEqualTo(StopReason.LIMIT);
        assertThat(guest.pc()).isEqualTo(Guest.RAM + 0x1000);
      }
    }
  }

  @Test
  void requestStopsSlowInstructionsAtNextJump() {
    Assembler program =
        new Assembler()
            .li(S0, TestBus.BASE)
            .sw(ZERO, 0x38, S0)
            .label("loop")
            .csrr(A0, Csr.MSCRATCH)
            .j("loop");
    try (Guest guest = new Guest(program)) {
      assertThat(guest.run(1_000_000)).isEqualTo(StopReason.REQUESTED);
      assertThat(guest.engine.count()).isLessThan(10);
    }
  }

  /** A handler that fails itself never jumps. */
  @Test
  void stopsGuestThatOnlyTraps() {
    Assembler program =
        new Assembler()
            .la(T0, "handler")
            .csrw(Csr.MTVEC, T0)
            .align(4)
            .label("handler")
            .caddi(A0, 1)
            .half(0x9002);
    try (Guest guest = new Guest(program)) {
      assertThat(guest.run(1000)).isEqualTo(StopReason.LIMIT);
      assertThat(guest.engine.count()).isEqualTo(1000);
      assertThat(guest.run(1001)).isEqualTo(StopReason.LIMIT);
      assertThat(guest.engine.count()).isEqualTo(1001);
    }
  }

  /** The interrupt stays pending, so the guest never gets behind the handler's MRET. */
  @Test
  void stopsGuestThatOnlyHandlesInterrupts() {
    Assembler program =
        new Assembler()
            .la(T0, "handler")
            .csrw(Csr.MTVEC, T0)
            .li(T0, Csr.MTIP)
            .csrw(Csr.MIE, T0)
            .csrrs(ZERO, Csr.MSTATUS, T0)
            .li(T0, 8)
            .csrrs(ZERO, Csr.MSTATUS, T0)
            .label("loop")
            .j("loop")
            .align(4)
            .label("handler")
            .caddi(A0, 1)
            .mret();
    try (Guest guest = new Guest(program)) {
      guest.engine.setInterruptLines(Csr.MTIP);
      assertThat(guest.run(1000)).isEqualTo(StopReason.LIMIT);
      assertThat(guest.x(A0)).isGreaterThan(400);
      assertThat(guest.pc()).isEqualTo(Guest.RAM + program.offset("handler"));
      guest.engine.setInterruptLines(0);
      guest.run(2000);
      assertThat(guest.pc()).isEqualTo(Guest.RAM + program.offset("loop"));
    }
  }

  /** The handler enables interrupts again before it comes to a jump. */
  @Test
  @Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void stopsGuestThatOnlyEntersInterruptHandler() {
    Assembler program =
        new Assembler()
            .la(T0, "handler")
            .csrw(Csr.MTVEC, T0)
            .li(T0, Csr.MTIP)
            .csrw(Csr.MIE, T0)
            .li(T0, 8)
            .align(4)
            .label("handler")
            .caddi(A0, 1)
            .csrrs(ZERO, Csr.MSTATUS, T0)
            .cnop();
    try (Guest guest = new Guest(program)) {
      guest.engine.setInterruptLines(Csr.MTIP);
      assertThat(guest.run(1000)).isEqualTo(StopReason.LIMIT);
      assertThat(guest.engine.count()).isBetween(1000L, 1001L);
      assertThat(guest.pc()).isEqualTo(Guest.RAM + program.offset("handler"));
    }
  }

  @Test
  void requestWhileStoppedEndsNextRun() {
    try (Guest guest = new Guest(spin())) {
      guest.engine.requestStop();
      assertThat(guest.run(1000)).isEqualTo(StopReason.REQUESTED);
      assertThat(guest.engine.count()).isZero();
      assertThat(guest.run(1000)).isEqualTo(StopReason.LIMIT);
    }
  }

  @Test
  void ignoresRequestAfterClose() {
    Guest guest = new Guest(spin());
    guest.close();
    guest.engine.requestStop();
    guest.engine.close();
    assertThatThrownBy(() -> guest.run(1)).hasMessageContaining("closed");
  }

  @Test
  void deviceStopsRunAtNextJump() {
    Assembler program =
        new Assembler().li(S0, TestBus.BASE).sw(A0, 8, S0).nop().label("l").caddi(A0, 1).j("l");
    try (Guest guest = new Guest(program)) {
      assertThat(guest.run(1000)).isEqualTo(StopReason.ATTENTION);
      assertThat(guest.engine.count()).isEqualTo(8);
      assertThat(guest.x(A0)).as("ran to the next jump").isEqualTo(1);
      assertThat(guest.bus.accesses).containsExactly("write 4 of 0x0 at +8");
      assertThat(guest.bus.countAtWrite).isEqualTo(4);
      assertThat(guest.run(1000)).isEqualTo(StopReason.LIMIT);
    }
  }

  @Test
  void attentionTakesPrecedenceOverLimit() {
    Assembler program = new Assembler().li(S0, TestBus.BASE).sw(A0, 8, S0).label("l").j("l");
    try (Guest guest = new Guest(program)) {
      assertThat(guest.run(6)).isEqualTo(StopReason.ATTENTION);
      assertThat(guest.run(6)).isEqualTo(StopReason.LIMIT);
      assertThat(guest.engine.count()).isEqualTo(6);
    }
  }

  @Test
  void splitsEightByteDeviceAccesses() {
    Assembler program =
        new Assembler()
            .li(S0, TestBus.BASE)
            .li(A0, 0x8765_4321L)
            .lb(A0, 1, S0)
            .lw(A0, 4, S0)
            .sw(A0, 0x20, S0)
            .sd(A0, 0x28, S0)
            .amoaddw(A0, A0, S0)
            .wfi();
    try (Guest guest = new Guest(program)) {
      guest.run(100);
      assertThat(guest.bus.accesses)
          .containsExactly(
              "read 1 at +1",
              "read 4 at +4",
              "write 4 of 0x0 at +32",
              "write 4 of 0x0 at +40",
              "write 4 of 0x0 at +44",
              "read 4 at +0",
              "write 4 of 0x0 at +0");
    }
  }

  @Test
  void deviceExceptionPropagatesFromRun() {
    Assembler program = new Assembler().li(S0, TestBus.BASE).sw(ZERO, 0x18, S0).label("l").j("l");
    try (Guest guest = new Guest(program)) {
      assertThatThrownBy(() -> guest.run(1000))
          .isInstanceOf(IllegalStateException.class)
          .hasMessage("device broken");
    }
  }
}
