package vmft.machine;

import static vmft.testing.Fuzzing.check;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.device.disk.DiskConfig;
import vmft.device.disk.DiskImage;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.ImageDisk;
import vmft.device.disk.MemoryDisk;
import vmft.device.disk.RemoteDisk;
import vmft.image.BadImageException;
import vmft.image.GuestImage;
import vmft.log.EntryCodec;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.MalformedDataException;
import vmft.packet.EthernetFrame;
import vmft.packet.LargeFrame;
import vmft.packet.TcpFrame;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.riscv64.Boot;
import vmft.riscv64.MemoryMap;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.boot.RiscvImages;
import vmft.testing.FuzzTarget;
import vmft.testing.Fuzzing;
import vmft.testing.Seed;
import vmft.testing.Steps;

/**
 * A guest that uses all devices and the firmware, the events that a host would apply, and forged
 * states of that machine.
 */
@Tag("slow")
final class DevicesFuzzTest implements FuzzTarget {
  private static final MemoryDisk IMAGE = new MemoryDisk(1 << 20);
  private static final int DISK = 0;
  private static final int NET = 1;
  private static final int RNG = 2;
  private static final int CONSOLE = 3;
  private static final long INDIRECT = 1 << 28;
  private static final List<Long> EXTENSIONS =
      List.of(
          0L,
          1L,
          2L,
          3L,
          4L,
          5L,
          6L,
          7L,
          8L,
          0x10L,
          0x5449_4d45L,
          0x73_5049L,
          0x5246_4e43L,
          0x48_534dL,
          0x5352_5354L,
          0x4442_434eL);

  private enum Step {
    START,
    OFFER,
    DAMAGE,
    WRITE,
    READ,
    CALL,
    FRAME,
    INPUT,
    DISK_ANSWER,
    WAIT,
    CONTROL,
    MOVE
  }

  @Test
  void survivesDamagedSequences() throws Exception {
    Fuzzing.briefly(this, 100);
  }

  @Override
  public List<String> aims() {
    return List.of(
        "vmft.device.", "vmft.riscv64.SbiFirmware", "vmft.machine.Board", "vmft.machine.Harts");
  }

  @Override
  public long maxAllocatedBytes() {
    return 1L << 30; // a step may reset the machine, or move all of its RAM
  }

  @Override
  public List<byte[]> seeds() {
    List<Seed> seeds = new ArrayList<>();
    for (int variant = 0; variant < 4; variant++) {
      seeds.addAll(
          List.of(diskSeed(variant), netSeed(variant), streamSeed(variant), boardSeed(variant)));
    }
    return seeds.stream()
        .map(seed -> step(step(seed, Step.MOVE).pick(0), Step.WAIT).pick(9).build())
        .toList();
  }

  private static Seed machine(int variant) {
    return new Seed().pick(variant, variant / 3, variant, variant, variant / 2);
  }

  private static Seed step(Seed seed, Step step) {
    return seed.pick(step.ordinal());
  }

  private static Seed diskSeed(int variant) {
    Seed seed = step(machine(variant), Step.START).pick(DISK).number(INDIRECT).pick(6);
    for (int type : new int[] {0, 1, 4, 8, 11, 13}) {
      ByteBuffer request = ByteBuffer.allocate(32).order(ByteOrder.LITTLE_ENDIAN);
      request.putLong(type).putLong(8).putLong(16).putInt(8);
      int readable = type == 0 || type == 8 ? 1 : 2;
      step(seed, Step.OFFER).pick(DISK, 0, variant, 0, readable, 3 - readable);
      seed.number(16, type > 8 ? 16 : type == 4 ? 0 : 4096, 1).bytes(request.array());
      step(seed, Step.DISK_ANSWER).pick(0, 1);
    }
    return seed;
  }

  private static Seed netSeed(int variant) {
    long offloads = variant % 2 == 0 ? 0x9983 : 0;
    Seed seed = step(machine(variant), Step.START).pick(NET).number(INDIRECT | offloads).pick(6);
    ByteBuffer frame = ByteBuffer.allocate(54).putLong(0x5254_0012_3456_5254L).putInt(1);
    frame.putShort((short) 0x0800).putInt(0x4500_0000 + 4040).putInt(0x4000).putInt(0x4006_0000);
    frame.putLong(0x0a00_020f_0a00_0202L).putInt(7).putInt(0).putInt(9).putInt(0x5018_1000);
    ByteBuffer header = ByteBuffer.allocate(12).order(ByteOrder.LITTLE_ENDIAN);
    header.putShort((short) (offloads == 0 ? 0 : 0x0101)).putShort((short) 54);
    header.putShort((short) 1448).putShort((short) 34).putShort((short) 16);
    step(seed, Step.OFFER)
        .pick(NET, 1, variant / 2, 0, 1, 0)
        .number(offloads == 0 ? 100 : 12 + 4054);
    seed.bytes(header.rewind(), frame.duplicate().rewind());
    step(seed, Step.OFFER).pick(NET, 0, 0, 20, 0, 1).number(2048).text("");
    return step(seed, Step.FRAME).bytes(frame.array()).number(4000, 1448);
  }

  private static Seed streamSeed(int variant) {
    Seed seed = machine(variant);
    for (int device : new int[] {RNG, CONSOLE}) {
      step(seed, Step.START).pick(device).number(0).pick(3);
      step(seed, Step.OFFER).pick(device, 0, 0, 0, 0, 1).number(64).text("");
    }
    step(seed, Step.OFFER).pick(CONSOLE, 1, 0, 0, 1, 0).number(5).text("hello");
    return step(seed, Step.INPUT).pick('x');
  }

  private static Seed boardSeed(int variant) {
    Seed seed = machine(variant);
    write(seed, MemoryMap.PLIC, 4L * MemoryMap.UART.interrupt(), 1);
    write(seed, MemoryMap.PLIC, 0x2000, -1);
    write(seed, MemoryMap.UART, 1, 3);
    write(seed, MemoryMap.UART, 0, 'a');
    write(seed, MemoryMap.CLINT, 0x4000, 5);
    write(seed, MemoryMap.RTC, 8, 5);
    step(seed, Step.INPUT).pick('x');
    step(seed, Step.READ).pick(MemoryMap.PLIC.ordinal(), 2).number(0x20_0004);
    for (int extension = 9; extension < EXTENSIONS.size(); extension++) {
      step(seed, Step.CALL).pick(extension, variant).number(1, MemoryMap.RAM_BASE, 0);
    }
    return seed;
  }

  private static void write(Seed seed, MemoryMap place, long offset, long value) {
    step(seed, Step.WRITE)
        .pick(place.ordinal(), place == MemoryMap.UART ? 0 : 2)
        .number(offset, value);
  }

  @Override
  public void run(Steps steps) throws Exception {
    Guest guest = new Guest(steps);
    boolean alive = true;
    while (alive && steps.next() && !guest.machine.poweredOff()) {
      Step step = steps.pick(List.of(Step.values()));
      if (step == Step.MOVE) {
        alive = guest.move();
      } else {
        guest.take(step);
      }
    }
  }

  private static final class Guest {
    private final Steps steps;
    private final MachineConfig config;
    private final GuestImage image;
    private final List<FuzzedDriver> drivers = new ArrayList<>();
    private ScriptedEngine engine;
    private Machine machine;
    private int moves;

    Guest(Steps steps) throws BadImageException {
      this.steps = steps;
      DiskConfig remote = new RemoteDisk(RemoteDisk.Use.SHARED, IMAGE.bytes(), true, "disk");
      DiskConfig disk =
          steps.pick(List.of(IMAGE.copyOnWrite().config(), remote, IMAGE.readOnly().config()));
      boolean legacy = steps.flag();
      config =
          MachineConfig.DEFAULT
              .withMemoryMiB(4)
              .withDisk(disk)
              .withSlots(new VirtioSlots(VirtioSlots.DEFAULT.devices(), legacy))
              .withHarts(1 + steps.pick(3))
              .withConsole(steps.pick(List.of(MachineConfig.Console.values())));
      GuestImage code =
          RiscvImages.parse("code", new byte[] {0x13, 5, 0x10, 0}, config.imageRange());
      image =
          new GuestImage(
              code.name(),
              code.entry(),
              code.segments(),
              code.sha256(),
              steps.flag() ? Boot.SUPERVISOR : Boot.MACHINE);
      for (int slot = 0; slot <= CONSOLE; slot++) {
        drivers.add(
            new FuzzedDriver(
                slot, legacy, (address, value) -> execute(bus -> bus.write(address, 4, value))));
      }
      machine = create();
      machine.powerOn(0);
    }

    private Machine create() {
      DiskImage disk = config.disk().orElseThrow() instanceof ImageDisk ? IMAGE : null;
      return new Machine(
          config,
          image,
          disk,
          (RiscvEngine.Factory)
              (base, bytes, bus) -> engine = new ScriptedEngine(base, bytes, bus));
    }

    void take(Step step) {
      switch (step) {
        case START ->
            steps.pick(drivers).start(machine.memory(), steps.number(), 1 << steps.pick(11));
        case OFFER -> steps.pick(drivers).offer(machine.memory(), steps);
        case DAMAGE -> steps.pick(drivers).damage(machine.memory(), steps);
        case WRITE, READ -> access(step == Step.WRITE);
        case CALL -> callFirmware();
        case FRAME -> receiveFrame();
        case INPUT -> supplyInput(steps.pick(256));
        case DISK_ANSWER -> answerDisk(steps.pick(256), steps.flag());
        case WAIT -> idle(steps.pick(256));
        case CONTROL ->
            apply(
                new LogEntry.Control(
                    machine.count(), steps.pick(List.of(Command.RESET, Command.NEXT_HART))));
        case MOVE -> throw new AssertionError(step);
      }
    }

    private void access(boolean writes) {
      MemoryMap place =
          steps.pick(List.copyOf(EnumSet.complementOf(EnumSet.of(MemoryMap.PLATFORM_BUS))));
      int size = 1 << steps.pick(3);
      long address = place.base() + (steps.upTo(place.size() - 1) & -size);
      long value = writes ? steps.number() & (1L << 8 * size) - 1 : 0;
      execute(writes ? bus -> bus.write(address, size, value) : bus -> bus.read(address, size));
    }

    private void callFirmware() {
      long extension = steps.pick(EXTENSIONS);
      int function = steps.pick(8);
      long[] arguments = {steps.number(), steps.number(), steps.number()};
      execute(bus -> {
        System.arraycopy(arguments, 0, engine.state.x(), 10, arguments.length);
        engine.writeRegister(16, function);
        engine.writeRegister(17, extension);
        engine.callsFirmware = Boot.of(image).supervisor();
      });
    }

    /** One frame, or the segments of a large one, joined as far as the guest has room. */
    private void receiveFrame() {
      byte[] start = steps.bytes();
      byte[] frame = Arrays.copyOf(start, start.length + steps.upTo(60_000));
      int segmentBytes = Math.max(64, steps.upTo(9000));
      Queue<byte[]> frames = new ArrayDeque<>();
      TcpFrame.parse(frame)
          .ifPresentOrElse(
              tcp -> tcp.segments(segmentBytes).forEach(frames::add), () -> frames.add(frame));
      frames.removeIf(each -> !EthernetFrame.isFrame(each));
      while (!frames.isEmpty() && machine.acceptsFrame()) {
        LargeFrame taken = LargeFrame.takeFrom(frames, machine.largeFrameRoom());
        apply(new LogEntry.FrameReceived(machine.count(), taken.frame(), taken.segmentBytes()));
      }
    }

    private void supplyInput(int value) {
      if (machine.acceptsConsoleInput()) {
        apply(new LogEntry.ConsoleInput(machine.count(), value));
      }
      if (machine.randomBytesWanted() > 0) {
        apply(new LogEntry.RandomBytes(machine.count(), new byte[machine.randomBytesWanted()]));
      }
    }

    private void answerDisk(int which, boolean ok) {
      List<DiskRequest> requests = machine.diskRequests();
      if (requests.isEmpty()) {
        return;
      }
      DiskRequest request = requests.get(which % requests.size());
      boolean reads = ok && request.operation() == DiskRequest.Operation.READ;
      for (int at = 0; reads && at < request.length(); at += EntryCodec.MAX_DISK_DATA_BYTES) {
        byte[] data = new byte[Math.min(request.length() - at, EntryCodec.MAX_DISK_DATA_BYTES)];
        apply(new LogEntry.DiskData(machine.count(), request.number(), at, data));
      }
      apply(new LogEntry.DiskDone(machine.count(), request.number(), ok));
    }

    private void idle(int time) {
      engine.clock += (long) time * time;
      execute(bus -> engine.skip(200L * time));
      if (!machine.poweredOff() && machine.timerDeadline() >= 0) {
        apply(new LogEntry.TimerExpired(machine.count()));
      }
    }

    private void execute(Consumer<RiscvBus> instructions) {
      if (!machine.poweredOff()) {
        engine.blocks.add(instructions);
        machine.run(machine.count() + 1);
        engine.blocks.clear(); // a waiting hart executes nothing
        transmit();
      }
    }

    private void apply(LogEntry.Event event) {
      EntryCodec.pack(List.of(event)); // the log must take it, too
      machine.apply(event);
      transmit();
    }

    private void transmit() {
      for (Output output : machine.takeOutputs()) {
        EntryCodec.pack(List.of(output.entry()));
        switch (output.kind()) {
          case LARGE_FRAME -> LargeFrame.parse(output.data()).sendTo(frame -> true);
          case DISK -> DiskRequest.parse(output.data());
          case FRAME, CONSOLE -> {}
        }
      }
    }

    /**
     * Continues on a new machine, from a snapshot whose registers may be forged.
     *
     * @return false if it refuses the snapshot
     */
    boolean move() throws Exception {
      if (moves++ == 3) {
        return false; // they are slow
      }
      apply(new LogEntry.Control(machine.count(), Command.CHECKPOINT));
      Machine old = machine;
      int forgeries = steps.pick(4);
      long clock = engine.clock;
      try (MachineSnapshot snapshot = forgeries == 0 ? old.snapshot() : forged(forgeries)) {
        machine = create();
        engine.clock = clock;
        for (byte[] part = snapshot.nextPart(); part != null; part = snapshot.nextPart()) {
          machine.restore(part);
        }
      } catch (MalformedDataException e) {
        check(forgeries > 0, "own snapshot is refused: %s", e.getMessage());
        return false;
      }
      check(
          forgeries > 0 || machine.digest(false).equals(old.digest(false)),
          "restored machine differs");
      return true;
    }

    private MachineSnapshot forged(int forgeries) throws MalformedDataException {
      byte[] state = SavedState.of(machine);
      for (int i = 0; i < forgeries; i++) {
        int at = steps.upTo(state.length - Long.BYTES);
        byte[] value = ByteBuffer.allocate(Long.BYTES).putLong(steps.number()).array();
        int length = 1 << steps.pick(4);
        System.arraycopy(value, Long.BYTES - length, state, at, length);
      }
      return SavedState.snapshot(state, machine.memory());
    }
  }
}
