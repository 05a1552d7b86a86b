package vmft.device.virtio;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import vmft.device.Device.ConsoleInput;
import vmft.device.RoundTrip;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.MemoryDisk;
import vmft.device.disk.RemoteDisk;
import vmft.device.virtio.VirtioDevice.Slot;
import vmft.log.MalformedDataException;
import vmft.testing.HostileInput;

/**
 * Random drivers that misuse every register and ring, each on two identical devices. A device must
 * never access memory outside RAM, throw an exception or differ from its twin. A failing run prints
 * its seed.
 */
class HostileDriverTest {
  private static final int SEEDS = Integer.getInteger("vmft.hostileSeeds", 60);
  private static final int STEPS = 120;

  /** The feature bits of the network card's offloads, and of indirect descriptors. */
  private static final int ALL_OFFLOADS = 1 << 28 | 0x9983;

  private enum Kind {
    NET,
    BLOCK,
    REMOTE_BLOCK,
    RNG,
    BALLOON,
    CONSOLE
  }

  /** A device with its own RAM and a record of its outputs. */
  private static final class Bench {
    final FakeDriver driver = new FakeDriver();
    final List<String> seen = new ArrayList<>();
    final VirtioDevice device;
    final Runnable input;

    Bench(Kind kind, Random inputs) {
      switch (kind) {
        case NET -> {
          VirtioNet net =
              new VirtioNet(
                  new Slot(this::line, driver.dma, false),
                  (what, data) -> output(data),
                  new byte[6]);
          device = net;
          input =
              () -> {
                if (net.acceptsFrame()) {
                  net.receive(new byte[14 + inputs.nextInt(3000 + net.largeFrameRoom())], 0);
                }
              };
        }
        case BLOCK -> {
          MemoryDisk image = new MemoryDisk(1 << 20);
          device =
              new VirtioImageDisk(new Slot(this::line, driver.dma, false), image.copyOnWrite());
          input = () -> {};
        }
        case REMOTE_BLOCK -> {
          VirtioRemoteDisk disk =
              RemoteDevices.block(
                  new Slot(this::line, driver.dma, false),
                  new RemoteDisk(RemoteDisk.Use.SHARED, 1 << 20, true, "test"),
                  (what, data) -> output(data));
          device = disk;
          input = () -> answer(disk, inputs);
        }
        case BALLOON -> {
          device = new VirtioBalloon(new Slot(this::line, driver.dma, false));
          input = () -> offerChain(inputs, VirtioBalloon.REPORTS);
        }
        case RNG -> {
          VirtioRng rng = new VirtioRng(new Slot(this::line, driver.dma, false));
          device = rng;
          input =
              () -> {
                if (rng.bytesWanted() > 0) {
                  rng.supply(new byte[1 + inputs.nextInt(rng.bytesWanted())]);
                }
              };
        }
        default -> {
          VirtioConsole console =
              new VirtioConsole(
                  new Slot(this::line, driver.dma, false), (what, data) -> output(data));
          device = console;
          input = () -> type(console, inputs);
        }
      }
      driver.drive(device);
    }

    private static void type(ConsoleInput console, Random inputs) {
      if (console.acceptsInput()) {
        console.receive(inputs.nextInt(256));
      }
    }

    private static void answer(VirtioRemoteDisk disk, Random inputs) {
      List<DiskRequest> asked = disk.requests.outstanding();
      if (!asked.isEmpty()) {
        DiskRequest request = asked.get(inputs.nextInt(asked.size()));
        if (request.operation() == DiskRequest.Operation.READ) {
          disk.requests.receiveData(
              request.number(), 0, new byte[Math.min(request.length(), 4096)]);
        }
        disk.requests.complete(request.number(), inputs.nextInt(4) > 0);
      }
    }

    private void line(boolean high) {
      seen.add(high ? "high" : "low");
    }

    private void output(byte[] data) {
      seen.add(data.length + " bytes " + Arrays.hashCode(data));
    }

    void misuse(Random random) {
      switch (random.nextInt(12)) {
        case 0 -> {
          driver.features = random.nextBoolean() ? 0 : random.nextInt() & ALL_OFFLOADS;
          driver.start(device instanceof VirtioBalloon ? 3 : 2);
        }
        case 1 -> driver.negotiate();
        case 2, 3 -> pokeRegister(random);
        case 4 -> driver.setAddresses(random.nextInt(4), sizeFrom(random), addressFrom(random));
        case 5 -> driver.register(VirtioDevice.QUEUE_READY, random.nextInt(2));
        case 6 -> pokeRam(random);
        case 7, 8 -> offerChain(random, random.nextInt(2));
        case 9 -> driver.setAvailableIndex(random.nextInt(2), random.nextInt(1 << 16));
        case 10 -> input.run();
        default -> driver.register(VirtioDevice.QUEUE_NOTIFY, random.nextInt(5) - 1);
      }
      device.service();
      if (device.hasPostponed() && random.nextBoolean()) {
        device.preparePostponed();
        device.servicePostponed();
      }
    }

    private void pokeRegister(Random random) {
      int offset = random.nextInt(0x140);
      int size = 1 << random.nextInt(3);
      if (random.nextBoolean()) {
        device.write(offset, size, random.nextInt() & (1L << 8 * size) - 1);
      } else {
        seen.add("read " + device.read(offset, size));
      }
    }

    /** Usually an address within the rings. */
    private void pokeRam(Random random) {
      driver.memory.putInt(FakeDriver.RAM + (random.nextInt(0x2000) & ~3), random.nextInt());
    }

    private void offerChain(Random random, int queue) {
      for (int index = 0; index < FakeDriver.QUEUE_SIZE; index++) {
        driver.descriptor(
            queue,
            index,
            addressFrom(random),
            lengthFrom(random),
            random.nextInt(random.nextInt(8) == 0 ? 8 : 4),
            random.nextInt(4) == 0 ? random.nextInt() : index + 1);
      }
      plausibleHeader(random);
      driver.makeAvailable(queue, random.nextInt(FakeDriver.QUEUE_SIZE + 1));
      driver.register(VirtioDevice.QUEUE_NOTIFY, queue);
    }

    /** Makes some block requests almost valid. */
    private void plausibleHeader(Random random) {
      driver.descriptor(0, 0, FakeDriver.RAM + 0x8000, 16, 1, 1);
      driver.memory.putInt(FakeDriver.RAM + 0x8000, random.nextInt(2));
      driver.memory.putLong(FakeDriver.RAM + 0x8008, random.nextInt(2100));
    }

    private static int sizeFrom(Random random) {
      return random.nextBoolean() ? 1 << random.nextInt(16) : random.nextInt();
    }

    private static long addressFrom(Random random) {
      return switch (random.nextInt(8)) {
        case 0 -> random.nextLong();
        case 1 -> FakeDriver.RAM + FakeDriver.RAM_BYTES - random.nextInt(1 << 13);
        case 2 -> FakeDriver.RAM - random.nextInt(4);
        case 3 -> FakeDriver.RAM + random.nextInt(0x3000);
        default -> FakeDriver.RAM + (random.nextInt(FakeDriver.RAM_BYTES) & ~0xfff);
      };
    }

    private static long lengthFrom(Random random) {
      return switch (random.nextInt(8)) {
        case 0 -> random.nextInt();
        case 1 -> 0;
        case 2 -> FakeDriver.RAM_BYTES;
        case 3 -> 1;
        default -> 512L << random.nextInt(5);
      };
    }

    long ramChecksum() {
      CRC32C crc = new CRC32C();
      crc.update(driver.memory.view());
      return crc.getValue();
    }
  }

  @ParameterizedTest
  @EnumSource(Kind.class)
  void hostileDriversNeverCauseExceptionsOrDivergence(Kind kind) {
    int broken = 0;
    for (long seed = 0; seed < SEEDS; seed++) {
      Bench one = new Bench(kind, new Random(seed));
      Bench other = new Bench(kind, new Random(seed));
      broken += runTwins(one, other, seed) ? 1 : 0;
    }
    assertThat(broken).as("runs in which the device asked for its reset").isGreaterThan(SEEDS / 2);
  }

  /** A forged snapshot is refused, or leads to a device that works. */
  @ParameterizedTest
  @EnumSource(Kind.class)
  void deviceSurvivesHostileState(Kind kind) {
    byte[][] states = new byte[20][];
    Arrays.setAll(states, seed -> stateOfUsedDevice(kind, seed));
    HostileInput.from(states)
        .refusedWith(MalformedDataException.class)
        .inputs(20)
        .allocatingAtMost(32 << 20)
        .feedTo(state -> {
          Bench bench = new Bench(kind, new Random(1));
          try {
            bench.device.restore(ByteBuffer.wrap(state));
          } catch (RuntimeException e) {
            throw new MalformedDataException("refused");
          }
          Random random = new Random(state.length);
          for (int step = 0; step < STEPS; step++) {
            bench.input.run();
            bench.misuse(random);
          }
        });
  }

  private static byte[] stateOfUsedDevice(Kind kind, int seed) {
    Bench bench = new Bench(kind, new Random(seed));
    Random random = new Random(seed);
    bench.driver.start(2);
    for (int step = 0; step < 5; step++) {
      bench.offerChain(random, random.nextInt(2));
      bench.device.service();
    }
    return RoundTrip.save(bench.device);
  }

  /**
   * @return whether the device was broken at any time
   */
  private static boolean runTwins(Bench one, Bench other, long seed) {
    Random random = new Random(seed);
    Random same = new Random(seed);
    boolean broken = false;
    for (int step = 0; step < STEPS; step++) {
      one.misuse(random);
      other.misuse(same);
      broken |= one.driver.needsReset();
      other.driver.needsReset();
      assertThat(RoundTrip.save(one.device))
          .as("seed %d, step %d", seed, step)
          .isEqualTo(RoundTrip.save(other.device));
    }
    assertThat(one.seen).as("seed %d", seed).isEqualTo(other.seen);
    assertThat(one.ramChecksum()).as("seed %d", seed).isEqualTo(other.ramChecksum());
    return broken;
  }
}
