package vmft.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.device.disk.MemoryDisk;
import vmft.engine.GuestClock;
import vmft.engine.GuestMemory;
import vmft.image.BadImageException;
import vmft.image.GuestImage;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.ConsoleInput;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.Event;
import vmft.log.LogEntry.FrameReceived;
import vmft.log.LogEntry.RandomBytes;
import vmft.log.LogEntry.TimerExpired;
import vmft.log.MalformedDataException;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.riscv64.MemoryMap;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.boot.RiscvImages;
import vmft.setup.Engine;
import vmft.testing.HostileInput;

/**
 * A guest that accesses random registers with random values, combined with random events. It must
 * cause no exceptions, and equal seeds must lead to equal states.
 */
class RandomGuestTest {
  private static final int STEPS = 3_000;
  private static final int[] SIZES = {1, 2, 4};
  private static final MemoryDisk DISK = new MemoryDisk(1 << 20);
  private static final MachineConfig CONFIG =
      MachineConfig.DEFAULT
          .withMemoryMiB(4)
          .withHarts(2)
          .withConsole(MachineConfig.Console.VIRTIO)
          .withDisk(DISK.copyOnWrite().config());

  /** The opcodes of loads, stores, calculations, jumps, traps and CSRs. */
  private static final int[] OPCODES = {
    3, 7, 15, 19, 27, 35, 39, 47, 51, 59, 83, 99, 103, 111, 115
  };

  /** Continues behind an instruction that traps. */
  private static final int[] TRAP_HANDLER = {
    0x0000_0297, // auipc t0, 0
    0x0142_8293, // addi t0, t0, handler
    0x3052_9073, // csrw mtvec, t0
    0x0180_006f, // j end
    0x0000_0013, // nop
    0x3410_22f3, // handler: csrr t0, mepc
    0x0042_8293, // addi t0, t0, 4
    0x3412_9073, // csrw mepc, t0
    0x3020_0073, // mret
  };

  private static final byte[] CODE = {0x13, 0x05, 0x10, 0x00};

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10})
  void twinsStayEqualWithRandomGuests(long seed) throws Exception {
    assertThat(historyOf(seed, Integer.MAX_VALUE)).isEqualTo(historyOf(seed, Integer.MAX_VALUE));
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {11, 12, 13})
  void restoredMachinesContinueLikeOriginal(long seed) throws Exception {
    assertThat(historyOf(seed, 500)).isEqualTo(historyOf(seed, Integer.MAX_VALUE));
  }

  /**
   * @param life steps until a new machine continues from a snapshot
   */
  private static List<String> historyOf(long seed, int life) throws Exception {
    Random random = new Random(seed);
    ScriptedEngine[] engine = new ScriptedEngine[1];
    Machine machine = machine(engine);
    List<String> history = new ArrayList<>();
    for (int step = 0; step < STEPS && !machine.poweredOff(); step++) {
      step(machine, engine[0], random);
      machine.takeOutputs().forEach(output -> history.add(describe(output)));
      if (step % 100 == 0) {
        history.add(machine.count() + " " + machine.digest(true));
      }
      if (step % life == life - 1 && !machine.poweredOff()) {
        long clock = engine[0].clock;
        machine = restored(machine, engine);
        engine[0].clock = clock;
      }
    }
    history.add(machine.count() + " " + machine.digest(true) + " " + machine.exitCode());
    return history;
  }

  private static void step(Machine machine, ScriptedEngine engine, Random random) {
    long accesses = random.nextLong();
    engine.blocks.add(bus -> poke(bus, new Random(accesses)));
    engine.clock += random.nextInt(100);
    machine.run(machine.count() + 1);
    possibleEvent(machine, random).ifPresent(machine::apply);
  }

  /** A hostile snapshot is refused, or leads to a machine that works. */
  @Test
  void machineSurvivesHostileState() throws Exception {
    ScriptedEngine[] engine = new ScriptedEngine[1];
    Random random = new Random(21);
    Machine used = machine(engine);
    for (int step = 0; step < 500; step++) {
      step(used, engine[0], random);
    }
    HostileInput.from(stateOf(used))
        .refusedWith(MalformedDataException.class)
        .inputs(50)
        .allocatingAtMost(32 << 20)
        .feedTo(state -> {
          Machine machine = machine(engine);
          restore(machine, forged(state));
          Random accesses = new Random(state.length);
          for (int step = 0; step < 100 && !machine.poweredOff(); step++) {
            step(machine, engine[0], accesses);
          }
        });
  }

  /** Does what {@link #machineSurvivesHostileState} does, with code that really runs. */
  @Test
  void hartSurvivesHostileState() throws Exception {
    ByteBuffer code = ByteBuffer.allocate(1 << 16).order(ByteOrder.LITTLE_ENDIAN);
    code.asIntBuffer().put(TRAP_HANDLER);
    code.position(TRAP_HANDLER.length * 4);
    for (Random random = new Random(22); code.hasRemaining(); ) {
      code.putInt(random.nextInt() & ~0x7f | OPCODES[random.nextInt(OPCODES.length)]);
    }
    MachineConfig config = MachineConfig.DEFAULT.withMemoryMiB(4).withCpu(MachineConfig.Cpu.FULL);
    GuestImage image = RiscvImages.parse("random", code.array(), config.imageRange());
    byte[] valid;
    try (Machine used = new Machine(config, image, Engine.JIT.factory())) {
      used.run(100);
      valid = stateOf(used);
    }
    HostileInput.from(valid)
        .refusedWith(MalformedDataException.class)
        .inputs(30)
        .allocatingAtMost(32 << 20)
        .feedTo(state -> {
          try (Machine machine = new Machine(config, image, Engine.JIT.factory())) {
            restore(machine, forged(state));
            machine.memory().write(MemoryMap.RAM_BASE, code.array(), 0, code.capacity());
            machine.answerLive(new GuestClock(0, System.nanoTime()));
            long end = machine.count() + 10_000;
            while (machine.count() < end && !machine.waiting() && !machine.poweredOff()) {
              machine.run(end);
              machine.drainAnswers((kind, count, value) -> {});
            }
            machine.digest(true);
          }
        });
  }

  private static MachineSnapshot forged(byte[] state) {
    GuestMemory page = new GuestMemory(0, ByteBuffer.allocate(4096), (address, length) -> {});
    return SavedState.snapshot(state, page);
  }

  private static byte[] stateOf(Machine machine) throws Exception {
    machine.takeOutputs();
    machine.apply(new Control(machine.count(), Command.CHECKPOINT));
    return SavedState.of(machine);
  }

  private static void restore(Machine machine, MachineSnapshot snapshot)
      throws MalformedDataException {
    while (!machine.restore(snapshot.nextPart())) {
      assertThat(machine.count()).isZero();
    }
  }

  private static Machine machine(ScriptedEngine[] engine) throws BadImageException {
    GuestImage image = RiscvImages.parse("random", CODE, CONFIG.imageRange());
    return new Machine(
        CONFIG,
        image,
        DISK,
        (RiscvEngine.Factory)
            (base, bytes, bus) -> engine[0] = new ScriptedEngine(base, bytes, bus));
  }

  private static Machine restored(Machine old, ScriptedEngine[] engine) throws Exception {
    old.apply(new Control(old.count(), Command.CHECKPOINT));
    Machine fresh = machine(engine);
    try (MachineSnapshot snapshot = old.snapshot()) {
      restore(fresh, snapshot);
    }
    assertThat(fresh.digest(true)).isEqualTo(old.digest(true));
    return fresh;
  }

  private static void poke(RiscvBus bus, Random random) {
    for (int i = random.nextInt(5); i >= 0; i--) {
      long address = randomAddress(random);
      int size = random.nextInt(3) == 0 ? SIZES[random.nextInt(SIZES.length)] : 4;
      if (random.nextInt(3) == 0) {
        bus.read(address, size);
      } else {
        bus.write(address, size, randomValue(random));
      }
    }
  }

  /** Usually an address with a register, sometimes any address in the window. */
  private static long randomAddress(Random random) {
    MemoryMap[] places =
        EnumSet.complementOf(EnumSet.of(MemoryMap.PLATFORM_BUS)).toArray(MemoryMap[]::new);
    MemoryMap place = places[random.nextInt(places.length)];
    int span = random.nextInt(4) == 0 ? place.size() : Math.min(place.size(), 0x110);
    return place.base() + random.nextInt(span / 4) * 4L;
  }

  private static long randomValue(Random random) {
    return switch (random.nextInt(4)) {
      case 0 -> random.nextInt(16);
      case 1 -> MemoryMap.RAM_BASE + random.nextInt(1 << 20) * 16L;
      case 2 -> 1L << random.nextInt(32);
      default -> random.nextLong();
    };
  }

  private static Optional<Event> possibleEvent(Machine machine, Random random) {
    long now = machine.count();
    List<Event> possible = new ArrayList<>();
    if (machine.poweredOff()) {
      return Optional.empty();
    }
    if (machine.timerDeadline() >= 0) {
      possible.add(new TimerExpired(now));
    }
    if (machine.acceptsConsoleInput()) {
      possible.add(new ConsoleInput(now, random.nextInt(256)));
    }
    if (machine.acceptsFrame()) {
      possible.add(new FrameReceived(now, new byte[random.nextInt(2000)]));
    }
    if (machine.randomBytesWanted() > 0) {
      possible.add(new RandomBytes(now, new byte[machine.randomBytesWanted()]));
    }
    if (random.nextInt(500) == 0) {
      possible.add(new Control(now, Command.RESET));
    }
    return possible.isEmpty()
        ? Optional.empty()
        : Optional.of(possible.get(random.nextInt(possible.size())));
  }

  private static String describe(Output output) {
    return output.count() + " " + output.kind() + " " + Arrays.toString(output.data());
  }
}
