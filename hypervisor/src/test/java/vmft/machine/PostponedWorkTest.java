package vmft.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.device.disk.DiskImage;
import vmft.device.disk.ImageDisk;
import vmft.engine.StopReason;
import vmft.image.GuestImage;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.replay.MachineSnapshot;
import vmft.riscv64.MemoryMap;
import vmft.riscv64.RiscvBus;
import vmft.riscv64.RiscvEngine;
import vmft.riscv64.boot.RiscvImages;

/**
 * Work that devices postpone takes effect at a count that depends on the guest alone: after all
 * events of that count, and before the next instruction.
 */
@Tag("slow")
class PostponedWorkTest {
  private static final long DISK = 0x1000_1000;
  private static final long TABLE = MemoryMap.RAM_BASE + 0x10_0000;
  private static final long DATA = MemoryMap.RAM_BASE + 0x20_0000;
  private static final int SECTOR = 512;
  private static final int SECTORS = 40 << 11;

  private ScriptedEngine engine;
  private boolean hostIsReady = true;
  private Machine machine;

  /** Full of sevens, on a host that may stall. */
  private final class Image implements DiskImage {
    @Override
    public long bytes() {
      return (long) SECTORS * SECTOR;
    }

    @Override
    public boolean prepare(List<Extent> extents) {
      return hostIsReady;
    }

    @Override
    public void read(long offset, byte[] into, int length) {
      assertThat(hostIsReady).isTrue();
      Arrays.fill(into, 0, length, (byte) 7);
    }
  }

  @BeforeEach
  void powerOn() throws Exception {
    ImageDisk disk =
        new ImageDisk(ImageDisk.Mode.READ_ONLY, (long) SECTORS * SECTOR, 0, "ab".repeat(32));
    MachineConfig config = MachineConfig.DEFAULT.withDisk(disk);
    GuestImage image = RiscvImages.parse("test", new byte[] {0x13, 0, 0, 0}, config.imageRange());
    machine =
        new Machine(
            config,
            image,
            new Image(),
            (RiscvEngine.Factory)
                (base, bytes, bus) -> engine = new ScriptedEngine(base, bytes, bus));
  }

  /** Reads from the start of the disk. */
  private void read(RiscvBus bus, int bytes) {
    long header = TABLE + 0x1000;
    descriptor(0, header, 16, 1);
    descriptor(1, DATA, bytes, 3);
    descriptor(2, header + 16, 1, 2);
    engine.memory().putShort(TABLE + 0x802, engine.memory().getShort(TABLE + 0x802) + 1);
    bus.write(DISK + 0x38, 4, 8); // queue size
    bus.write(DISK + 0x80, 4, TABLE);
    bus.write(DISK + 0x90, 4, TABLE + 0x800);
    bus.write(DISK + 0xa0, 4, TABLE + 0x900);
    bus.write(DISK + 0x44, 4, 1); // ready
    bus.write(DISK + 0x50, 4, 0); // notify
  }

  private void descriptor(int index, long address, int length, int flags) {
    engine.memory().putLong(TABLE + 16L * index, address);
    engine.memory().putInt(TABLE + 16L * index + 8, length);
    engine.memory().putShort(TABLE + 16L * index + 12, flags);
    engine.memory().putShort(TABLE + 16L * index + 14, index + 1);
  }

  private int completed() {
    return engine.memory().getShort(TABLE + 0x902);
  }

  @Test
  void guestStandsStillWhileItsHostsDiskStalls() {
    hostIsReady = false;
    engine.blocks.add(bus -> read(bus, SECTOR));
    engine.blocks.add(bus -> assertThat(completed()).isEqualTo(1));
    assertThat(machine.run(1000)).isEqualTo(StopReason.ATTENTION);
    for (int turn = 0; turn < 3; turn++) {
      assertThat(machine.run(1000)).isEqualTo(StopReason.ATTENTION);
      assertThat(machine.count()).isEqualTo(10);
    }
    machine.apply(new Control(10, Command.CHECKPOINT));
    assertThat(completed()).isZero();
    hostIsReady = true;
    machine.run(1000);
    assertThat(machine.count()).isEqualTo(20);
    assertThat(engine.memory().getByte(DATA)).isEqualTo(7);
  }

  /** An event in between would come before the work in a replay. */
  @Test
  void machineLeavesTheCountAtWhichDevicesWorked() {
    engine.blocks.add(bus -> read(bus, SECTOR));
    engine.blocks.add(bus -> {});
    engine.blocks.add(bus -> {}); // the stop was requested before this
    machine.run(1000);
    engine.emptyRuns = 3;
    machine.run(1000);
    assertThat(completed()).isEqualTo(1);
    assertThat(machine.count()).isEqualTo(20);
  }

  @Test
  void largeReadContinuesAtCountsThatNoStopChanges() {
    engine.blocks.add(bus -> read(bus, 20 << 20));
    for (int i = 0; i < 10_000; i++) {
      engine.blocks.add(bus -> {});
    }
    machine.run(1000);
    machine.run(100);
    machine.run(500); // other machines do not stop here
    assertThat(engine.memory().getByte(DATA + (8 << 20))).isZero();
    machine.run(100_000);
    assertThat(machine.count()).isEqualTo(20_010);
    machine.run(100_000);
    assertThat(machine.count()).isEqualTo(40_010);
    assertThat(completed()).isZero();
    machine.run(40_020);
    assertThat(completed()).isEqualTo(1);
  }

  @Test
  void idleGuestDoesNotDelayItsRead() {
    engine.blocks.add(bus -> {
      bus.write(MemoryMap.CLINT.base() + 0x4004, 4, -1); // no timer interrupt
      read(bus, 20 << 20);
    });
    engine.waitsAtEnd = true;
    machine.run(1000);
    for (int stop = 0; stop < 3; stop++) {
      assertThat(machine.waiting()).as("stop %d", stop).isFalse();
      engine.blocks.add(bus -> {});
      machine.run(1000);
    }
    assertThat(completed()).isEqualTo(1);
    assertThat(machine.count()).isEqualTo(40);
    assertThat(machine.waiting()).isTrue();
  }

  /**
   * The host's storage stalls, the host stops the guest anywhere, and a new machine continues a
   * saved one.
   */
  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void hostMakesNoDifference(long seed) throws Exception {
    List<String> undisturbed = history(seed, null);
    assertThat(completed()).isGreaterThan(3);
    assertThat(history(seed, new Random(seed))).isEqualTo(undisturbed);
  }

  /**
   * @param host null for one that does not disturb the machine
   */
  private List<String> history(long seed, Random host) throws Exception {
    powerOn();
    Random guest = new Random(seed);
    for (int i = 0; i < 20_000; i++) {
      int bytes = SECTOR * (1 + guest.nextInt(SECTORS / 3)); // up to four stops
      boolean reads = guest.nextInt(100) == 0;
      engine.blocks.add(bus -> {
        if (reads && completed() == engine.memory().getShort(TABLE + 0x802)) {
          read(bus, bytes);
        }
      });
    }
    List<String> history = new ArrayList<>();
    for (long at = 0; at < 150_000; ) {
      at += 10L * (1 + guest.nextInt(2_000));
      while (machine.count() < at) {
        hostIsReady = host == null || host.nextInt(3) > 0;
        engine.emptyRuns = host == null ? 0 : host.nextInt(2);
        machine.run(host == null ? at : Math.min(at, machine.count() + 1 + host.nextInt(5_000)));
      }
      machine.apply(new Control(at, Command.CHECKPOINT));
      history.add(completed() + " at " + at + ": " + machine.digest(false));
      if (host != null && host.nextInt(6) == 0) {
        continueFromSnapshot();
      }
    }
    return history;
  }

  private void continueFromSnapshot() throws Exception {
    Deque<Consumer<RiscvBus>> program = engine.blocks;
    try (MachineSnapshot snapshot = machine.snapshot()) {
      powerOn();
      while (!machine.restore(snapshot.nextPart())) {}
    }
    engine.blocks.addAll(program);
  }
}
