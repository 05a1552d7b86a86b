package vmft.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.StandardCharsets;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import vmft.engine.StopReason;
import vmft.image.BadImageException;
import vmft.image.GuestImage;
import vmft.log.Invariants.InvariantViolation;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.ConsoleInput;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.FrameReceived;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogEntry.RandomBytes;
import vmft.log.LogEntry.TimerExpired;
import vmft.log.StateDigest;
import vmft.replay.Output;
import vmft.riscv64.MemoryMap;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.boot.RiscvImages;

/** The machine with a scripted engine. */
class MachineTest {
  private static final long UART = MemoryMap.UART.base();
  private static final long MTIMECMP = MemoryMap.CLINT.base() + 0x4000;
  private static final long PLIC = MemoryMap.PLIC.base();
  private static final long FINISHER = MemoryMap.FINISHER.base();
  private static final byte[] CODE = {0x13, 0x05, 0x10, 0x00};
  private static final MachineConfig CONFIG = MachineConfig.DEFAULT.withMemoryMiB(4);

  private ScriptedEngine engine;
  private final Machine machine = newMachine(CONFIG);

  private Machine newMachine(MachineConfig config) {
    try {
      GuestImage image = RiscvImages.parse("test", CODE, config.imageRange());
      return new Machine(config, image, (RiscvEngine.Factory) this::newEngine);
    } catch (BadImageException e) {
      throw new AssertionError(e);
    }
  }

  private ScriptedEngine newEngine(long ramBase, long ramBytes, RiscvBus bus) {
    engine = new ScriptedEngine(ramBase, ramBytes, bus);
    return engine;
  }

  @Test
  void startsGuestWithHartIdAndDeviceTree() {
    assertThat(engine.state.pc()).isEqualTo(MemoryMap.RAM_BASE);
    assertThat(engine.state.privilege()).isEqualTo(3);
    assertThat(engine.state.x()[10]).isZero();
    long tree = engine.state.x()[11];
    assertThat(Integer.reverseBytes(engine.memory().getInt(tree))).isEqualTo(0xd00d_feed);
    assertThat(engine.memory().getInt(MemoryMap.RAM_BASE)).isEqualTo(0x0010_0513);
  }

  @Test
  void consoleOutputCollectsUntilGuestWaits() {
    engine.blocks.add(bus -> bus.write(UART, 1, 'h'));
    engine.blocks.add(bus -> bus.write(UART, 1, 'i'));
    engine.waitsAtEnd = true;
    assertThat(machine.run(100)).isEqualTo(StopReason.ATTENTION);
    assertThat(machine.takeOutputs()).isEmpty();
    assertThat(machine.run(100)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
    assertThat(machine.takeOutputs())
        .usingRecursiveFieldByFieldElementComparator()
        .containsExactly(console(20, "hi"));
  }

  @Test
  void busyGuestsOutputLeavesAtACountThatNoStopChanges() {
    engine.blocks.add(bus -> bus.write(UART, 1, 'x'));
    engine.blocks.addAll(Collections.nCopies(10_000, bus -> {}));
    assertThat(machine.run(50_000)).isEqualTo(StopReason.ATTENTION);
    assertThat(machine.run(500)).isEqualTo(StopReason.LIMIT);
    assertThat(machine.takeOutputs()).isEmpty();
    assertThat(machine.run(50_000)).isEqualTo(StopReason.ATTENTION);
    assertThat(machine.takeOutputs())
        .usingRecursiveFieldByFieldElementComparator()
        .containsExactly(console(20_010, "x"));
    assertThat(machine.run(50_000)).isEqualTo(StopReason.LIMIT);
    assertThat(machine.takeOutputs()).isEmpty();
  }

  private static Output console(long count, String text) {
    return new Output(count, OutputKind.CONSOLE, text.getBytes(StandardCharsets.US_ASCII));
  }

  @Test
  void harmlessAccessDoesNotStopHart() {
    engine.blocks.add(bus -> bus.read(UART + 5, 1));
    engine.blocks.add(bus -> bus.write(UART + 7, 1, 5));
    assertThat(machine.run(20)).isEqualTo(StopReason.LIMIT);
  }

  @Test
  void newDeadlineStopsHart() {
    engine.blocks.add(bus -> setTimer(bus, 1000));
    engine.blocks.add(bus -> setTimer(bus, 500));
    assertThat(machine.run(100)).isEqualTo(StopReason.ATTENTION);
    assertThat(machine.timerDeadline()).isEqualTo(1000);
    assertThat(machine.run(100)).isEqualTo(StopReason.ATTENTION);
    assertThat(machine.timerDeadline()).isEqualTo(500);
  }

  @Test
  void timerInterruptReachesHartUntilGuestSetsNewDeadline() {
    engine.blocks.add(bus -> setTimer(bus, 1000));
    machine.run(10);
    assertThat(machine.timerDeadline()).isEqualTo(1000);
    machine.apply(new TimerExpired(10));
    assertThat(machine.timerDeadline()).isEqualTo(-1);
    assertThat(engine.lines).isEqualTo(RiscvEngine.MTIP);

    engine.blocks.add(bus -> setTimer(bus, 2000));
    assertThat(machine.run(20)).isEqualTo(StopReason.ATTENTION);
    assertThat(engine.lines).isZero();
  }

  @Test
  void alarmOfRealTimeClockInterruptsThroughPlic() {
    long clock = MemoryMap.RTC.base();
    engine.blocks.add(bus -> {
      bus.write(PLIC + 4 * 11, 4, 1);
      bus.write(PLIC + 0x2000, 4, 1 << 11);
      setTimer(bus, 2000);
      bus.write(clock + 0x10, 4, 1);
      bus.write(clock + 0x0c, 4, 0);
      bus.write(clock + 0x08, 4, 100_000);
    });
    assertThat(machine.run(100)).isEqualTo(StopReason.ATTENTION);
    assertThat(machine.timerDeadline()).isEqualTo(1000);
    machine.apply(new TimerExpired(10));
    assertThat(engine.lines).isEqualTo(RiscvEngine.MEIP);
    assertThat(machine.timerDeadline()).isEqualTo(2000);
  }

  @Test
  void clearedInterruptLeavesHartWithinTheAccess() {
    assertThat(engine.lines).as("mtimecmp is 0").isEqualTo(RiscvEngine.MTIP);
    engine.blocks.add(bus -> {
      setTimer(bus, 1000);
      assertThat(engine.lines).isZero();
    });
    machine.run(10);
  }

  @Test
  void machineThatMustNotRestartEndsAtFirstReset() {
    Machine once = newMachine(CONFIG.withoutRestart());
    engine.blocks.add(bus -> bus.write(FINISHER, 4, 0x7777));
    once.run(100);
    assertThat(once.poweredOff()).isTrue();
    assertThat(once.exitCode()).isZero();
  }

  @Test
  void consoleInputInterruptsThroughPlic() {
    engine.blocks.add(bus -> {
      setTimer(bus, 1000);
      bus.write(UART + 1, 1, 1);
      bus.write(PLIC + 4 * 10, 4, 1);
      bus.write(PLIC + 0x2000, 4, 1 << 10);
    });
    machine.run(10);
    machine.apply(new ConsoleInput(10, 'a'));
    assertThat(engine.lines).isEqualTo(RiscvEngine.MEIP);

    engine.blocks.add(bus -> assertThat(bus.read(PLIC + 0x20_0004, 4)).isEqualTo(10));
    assertThat(machine.run(100)).isEqualTo(StopReason.ATTENTION);
    assertThat(engine.lines).isZero();
  }

  @Test
  void waitingHartRunsOnlyWithPendingInterrupt() {
    engine.blocks.add(bus -> setTimer(bus, 5));
    machine.run(10);
    engine.waitsAtEnd = true;
    assertThat(machine.run(100)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
    assertThat(machine.waiting()).isTrue();
    engine.blocks.add(bus -> {});
    assertThat(machine.run(100)).isEqualTo(StopReason.WAIT_FOR_INTERRUPT);
    assertThat(engine.blocks).hasSize(1);
    machine.apply(new TimerExpired(10));
    assertThat(machine.waiting()).isFalse();
    machine.run(100);
    assertThat(engine.blocks).isEmpty();
  }

  @Test
  void guestPowersOffPermanently() {
    engine.blocks.add(bus -> {
      bus.write(UART, 1, '!');
      bus.write(FINISHER, 4, 3 << 16 | 0x3333);
    });
    machine.run(100);
    assertThat(machine.poweredOff()).isTrue();
    assertThat(machine.exitCode()).isEqualTo(3);
    assertThat(machine.takeOutputs()).hasSize(1);
    assertThatThrownBy(() -> machine.run(100)).isInstanceOf(InvariantViolation.class);
    assertThatThrownBy(() -> machine.apply(new TimerExpired(10)))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void operatorPowersOff() {
    machine.apply(new Control(0, Command.POWER_OFF));
    assertThat(machine.poweredOff()).isTrue();
    assertThat(machine.exitCode()).isZero();
  }

  @Test
  void resetReloadsImageAndKeepsCount() {
    PageChecksums atPowerOn = machine.pageChecksums();
    engine.blocks.add(bus -> {
      setTimer(bus, 1);
      bus.write(UART + 7, 1, 0x55);
      engine.memory().putLong(MemoryMap.RAM_BASE, -1);
      engine.memory().putLong(MemoryMap.RAM_BASE + 0x10_0000, -1);
      engine.state.x()[5] = 7;
    });
    machine.run(10);
    machine.apply(new TimerExpired(10));
    machine.apply(new Control(10, Command.RESET));
    assertThat(machine.count()).isEqualTo(10);
    assertThat(engine.lines).isEqualTo(RiscvEngine.MTIP);
    assertThat(engine.memory().getInt(MemoryMap.RAM_BASE)).isEqualTo(0x0010_0513);
    assertThat(machine.timerDeadline()).isEqualTo(-1);
    assertThat(machine.pageChecksums()).isEqualTo(atPowerOn);
  }

  @Test
  void rejectsEventAtOtherCount() {
    assertThatThrownBy(() -> machine.apply(new Control(1, Command.POWER_OFF)))
        .isInstanceOf(IllegalStateException.class)
        .hasMessage("event: expected count 0, found 1");
  }

  @Test
  void rejectsUnexpectedEvents() {
    assertThat(machine.acceptsFrame()).isFalse();
    assertThat(machine.randomBytesWanted()).isZero();
    assertThatThrownBy(() -> machine.apply(new TimerExpired(0)))
        .isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> machine.apply(new FrameReceived(0, new byte[60])))
        .isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(() -> machine.apply(new RandomBytes(0, new byte[4])))
        .isInstanceOf(IllegalStateException.class);
  }

  @Test
  void virtioDevicesAreWhereTheUserPlacesThem() {
    Machine placed = newMachine(CONFIG.withSlots(VirtioSlots.parse("legacy,none,rng")));
    engine.blocks.add(bus -> {
      assertThat(bus.read(0x1000_1008, 4)).as("empty").isZero();
      assertThat(bus.read(0x1000_2008, 4)).as("entropy").isEqualTo(4);
      assertThat(bus.read(0x1000_2004, 4)).as("legacy transport").isEqualTo(1);
      assertThat(bus.read(0x1000_3008, 4)).as("no network").isZero();
    });
    placed.run(10);
    assertThat(engine.blocks).isEmpty();
  }

  @Test
  void explainsStoppedDevicesToOperatorButNotWithoutEnd() {
    for (int i = 0; i < 200; i++) {
      engine.blocks.add(bus -> {
        bus.write(0x1000_3070, 4, 0); // resets the entropy source
        bus.write(0x1000_3038, 4, 5000); // queue size
        bus.write(0x1000_3044, 4, 1); // ready
      });
      machine.run(10_000);
    }
    assertThat(machine.takeNotes())
        .hasSize(100)
        .allMatch(
            note -> note.text().startsWith("virtio entropy source stopped until the guest resets"));
    assertThat(machine.takeNotes()).isEmpty();
  }

  @Test
  void unknownRegistersReadZero() {
    engine.blocks.add(bus -> {
      assertThat(bus.read(0x1000_1000, 4)).isEqualTo(0x7472_6976);
      assertThat(bus.read(0x1000_1008, 4)).isZero();
      assertThat(bus.read(UART + 0xffc, 4)).isZero();
    });
    machine.run(10);
    assertThat(engine.blocks).isEmpty();
  }

  @Test
  void equalMachinesHaveEqualDigests() {
    ScriptedEngine first = engine;
    Machine twin = newMachine(CONFIG);
    assertThat(twin.digest(true)).isEqualTo(machine.digest(true));
    first.state.x()[9] ^= 1;
    assertThat(twin.digest(false)).isNotEqualTo(machine.digest(false));
  }

  @Test
  void fullDigestCoversMemory() {
    PageChecksums before = machine.pageChecksums();
    StateDigest full = machine.digest(true);
    StateDigest small = machine.digest(false);
    engine.memory().putByte(MemoryMap.RAM_BASE + 0x12_3456, 1);
    assertThat(machine.digest(true)).isNotEqualTo(full);
    assertThat(machine.digest(false)).isEqualTo(small);
    assertThat(machine.pageChecksums().differencesFrom(before))
        .containsExactly(MemoryMap.RAM_BASE + 0x12_3000);
  }

  @Test
  void listingNamesRegistersAndDevices() {
    engine.state.x()[2] = 0x8000_1000L;
    assertThat(machine.listing())
        .containsEntry("count", "0")
        .containsEntry("x2/sp", "0000000080001000")
        .containsEntry("mip", "0000000000000000")
        .containsKey("device uart");
  }

  private static void setTimer(RiscvBus bus, int ticks) {
    bus.write(MTIMECMP, 4, ticks);
    bus.write(MTIMECMP + 4, 4, 0);
  }
}
