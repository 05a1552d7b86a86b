package vmft.device.virtio;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.device.virtio.FakeDriver.INDIRECT;
import static vmft.device.virtio.FakeDriver.NEXT;
import static vmft.device.virtio.FakeDriver.RAM;
import static vmft.device.virtio.FakeDriver.WRITE;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.MemoryDisk;
import vmft.device.disk.RemoteDisk;
import vmft.device.virtio.RandomQueue.Used;
import vmft.device.virtio.VirtioDevice.Slot;
import vmft.engine.GuestMemory;
import vmft.engine.LargeBuffer;

/** Valid but unusual sequences of requests, and extreme ones, for every device. */
@Timeout(value = 600, threadMode = Timeout.ThreadMode.SEPARATE_THREAD) // a device may never return
class UnusualDriverTest {
  private static final int SEEDS = Integer.getInteger("vmft.rounds", 30);
  private static final int BATCHES = 4;
  private static final int NET_HEADER = 12;
  private static final long MERGEABLE_BUFFERS = 1 << 15;
  private static final long FLUSH = 1 << 9;
  private static final int SECTOR = 512;
  private static final int DISK_BYTES = 512 << 10;

  private enum Kind {
    NET,
    CONSOLE,
    RNG,
    IMAGE_DISK,
    REMOTE_DISK
  }

  private FakeDriver driver = new FakeDriver(4 << 20);
  private final List<byte[]> outputs = new ArrayList<>();
  private final List<String> notes = new ArrayList<>();
  private final MemoryDisk image = new MemoryDisk(DISK_BYTES);
  private VirtioDevice device;

  @ParameterizedTest
  @EnumSource(names = {"NET", "CONSOLE"})
  void outputsAreWhatDriverHasSent(Kind kind) {
    int header = kind == Kind.NET ? NET_HEADER : 0;
    forEachSeed(random -> {
      RandomQueue queue = start(kind, 1, 0, random);
      for (int batch = 0; batch < BATCHES; batch++) {
        List<byte[]> expected = new ArrayList<>();
        outputs.clear();
        while (queue.hasRoom() && expected.size() < 8) {
          int length = kind == Kind.NET ? length(random, 14, 65_535) : length(random, 1, 65_536);
          byte[] bytes = bytes(random, header + length);
          queue.offer(bytes, 0);
          expected.add(Arrays.copyOfRange(bytes, header, bytes.length));
        }
        driver.kick(1);
        assertThat(outputs).containsExactlyElementsOf(expected);
        assertThat(queue.takeUsed()).hasSameSizeAs(expected);
      }
    });
  }

  @Test
  void framesArriveWholeInMergedBuffers() {
    forEachSeed(random -> {
      RandomQueue queue = start(Kind.NET, 0, MERGEABLE_BUFFERS, random);
      VirtioNet net = (VirtioNet) device;
      for (int batch = 0; batch < BATCHES; batch++) {
        int room = 0;
        int buffers = 0;
        for (; queue.hasRoom() && room < 60_000 && buffers < 20; buffers++) {
          int length = length(random, NET_HEADER + 14, 5_000);
          queue.offer(new byte[0], length);
          room += length;
        }
        byte[] frame = bytes(random, room - NET_HEADER - random.nextInt(2));
        assertThat(net.needsMoreBuffers(frame.length)).isFalse();
        net.receive(frame, 0);
        ByteBuffer packet =
            ByteBuffer.wrap(written(queue.takeUsed())).order(ByteOrder.LITTLE_ENDIAN);
        assertThat(packet.getShort(10)).isEqualTo((short) buffers);
        assertThat(packet.position(NET_HEADER)).isEqualTo(ByteBuffer.wrap(frame));
      }
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"CONSOLE", "RNG"})
  void inputsArriveInOrder(Kind kind) {
    forEachSeed(random -> {
      RandomQueue queue = start(kind, 0, 0, random);
      for (int batch = 0; batch < BATCHES; batch++) {
        int requests = 0;
        for (; queue.hasRoom() && requests < 8; requests++) {
          queue.offer(new byte[0], length(random, 1, 3_000));
        }
        driver.kick(0);
        ByteArrayOutputStream given = new ByteArrayOutputStream();
        for (int i = 0; i < requests; i++) {
          given.writeBytes(giveInput(random));
        }
        assertThat(written(queue.takeUsed())).isEqualTo(given.toByteArray());
      }
    });
  }

  /** The requests of a batch use separate parts of the disk, so their order does not matter. */
  @ParameterizedTest
  @EnumSource(names = {"IMAGE_DISK", "REMOTE_DISK"})
  void disksReturnWhatWasWritten(Kind kind) {
    int share = DISK_BYTES / 8;
    byte[] original = image.content();
    forEachSeed(random -> {
      RandomQueue queue = start(kind, 0, random.nextBoolean() ? FLUSH : 0, random);
      byte[] model = original.clone();
      byte[] remote = original.clone();
      List<byte[]> answers = new ArrayList<>();
      for (int batch = 0; batch < BATCHES; batch++) {
        int requests = 0;
        for (; queue.hasRoom() && requests < 8; requests++) {
          int length = SECTOR * length(random, 0, share / SECTOR);
          int at = DISK_BYTES - (requests + 1) * share + random.nextInt(2) * (share - length);
          boolean write = random.nextBoolean();
          ByteBuffer request = ByteBuffer.allocate(16 + (write ? length : 0));
          request.order(ByteOrder.LITTLE_ENDIAN).putLong(write ? 1 : 0).putLong(at / SECTOR);
          request.put(bytes(random, request.remaining()));
          request.get(16, model, at, write ? length : 0);
          byte[] data = Arrays.copyOfRange(model, at, write ? at : at + length);
          answers.add(Arrays.copyOf(data, data.length + 1)); // status OK
          queue.offer(request.array(), data.length + 1);
        }
        driver.kick(0);
        answerAll(remote, random);
        List<Used> done = queue.takeUsed();
        assertThat(done).hasSize(requests);
        done.forEach(
            used -> assertThat(written(List.of(used))).isEqualTo(answers.get(used.number())));
      }
    });
  }

  /** Descriptors that name each other and the rings. The device serves them or asks for a reset. */
  @ParameterizedTest
  @EnumSource
  void tangledTablesEnd(Kind kind) {
    int broken = 0;
    for (int seed = 0; seed < 10 * SEEDS; seed++) {
      Random random = new Random(seed);
      int queue = startPlainly(kind);
      for (int i = 0; i < FakeDriver.QUEUE_SIZE; i++) {
        long table =
            RAM + 0x1000L * queue + (random.nextInt(4) == 0 ? 0x400 : 16L * random.nextInt(2));
        driver.descriptor(
            queue, i, table, 16L << random.nextInt(4), random.nextInt(8), random.nextInt(8));
      }
      driver.setAvailableIndex(queue, 0);
      driver.makeAvailable(queue, random.nextInt(FakeDriver.QUEUE_SIZE));
      notes.clear();
      driver.kick(queue);
      assertThat(notes.stream().filter(note -> note.contains("stopped")))
          .as("seed %d", seed)
          .hasSize(driver.needsReset() ? 1 : 0);
      broken += driver.needsReset() ? 1 : 0;
    }
    assertThat(broken).isBetween(1, 10 * SEEDS - 1);
  }

  @ParameterizedTest
  @EnumSource
  void indirectDescriptorThatNamesItselfIsRefused(Kind kind) {
    int queue = startPlainly(kind);
    driver.descriptor(queue, 0, RAM + 0x1000L * queue, 16, INDIRECT, 0);
    driver.makeAvailable(queue, 0);
    driver.kick(queue);
    assertThat(driver.needsReset()).isTrue();
    assertThat(notes).singleElement().asString().contains("indirect descriptor");
  }

  @ParameterizedTest
  @EnumSource
  void bufferOfTwoGibibytesIsRefused(Kind kind) {
    driver = new FakeDriver(largeRam());
    int queue = startPlainly(kind);
    driver.descriptor(queue, 0, RAM + 0x8000, 1L << 31, kind == Kind.RNG ? WRITE : 0, 0);
    driver.makeAvailable(queue, 0);
    driver.kick(queue);
    assertThat(driver.needsReset()).isTrue();
    assertThat(notes).singleElement().asString().contains("expected less than 2 GiB");
  }

  /** Sums of their lengths are negative or small in 32 bits. */
  @ParameterizedTest
  @EnumSource
  void chainsOfLargestBuffersAreServedOrRefused(Kind kind) {
    driver = new FakeDriver(largeRam());
    boolean disk = kind == Kind.IMAGE_DISK || kind == Kind.REMOTE_DISK;
    for (int buffers = 1; buffers < FakeDriver.QUEUE_SIZE; buffers++) {
      int queue = startPlainly(kind);
      int direction = queue == 0 ? WRITE : 0;
      driver.descriptor(queue, 0, RAM + 0x8000, 16, NEXT | (disk ? 0 : direction), 1);
      for (int i = 1; i <= buffers; i++) {
        driver.descriptor(
            queue, i, RAM + 0x9000, Integer.MAX_VALUE, direction | (i < buffers ? NEXT : 0), i + 1);
      }
      driver.setAvailableIndex(queue, 0);
      driver.makeAvailable(queue, 0);
      driver.kick(queue);
      assertThat(driver.needsReset()).isEqualTo(kind == Kind.CONSOLE);
      assertThat(outputs).isEmpty();
      if (disk) {
        assertThat(driver.memory.getByte(RAM + 0x9000 + Integer.MAX_VALUE - 1))
            .as("I/O error")
            .isOne();
        driver.memory.putByte(RAM + 0x9000 + Integer.MAX_VALUE - 1, 0);
      } else if (device instanceof VirtioRng rng) {
        assertThat(rng.bytesWanted()).isEqualTo(1024);
      }
    }
  }

  /** 3 GiB, of which only the first MiB of each GiB can be touched. */
  private static GuestMemory largeRam() {
    LargeBuffer bytes = new LargeBuffer(3L << 30, (offset, length) -> ByteBuffer.allocate(1 << 20));
    return new GuestMemory(RAM, bytes, (address, length) -> {});
  }

  private void forEachSeed(Consumer<Random> test) {
    for (int seed = 0; seed < SEEDS; seed++) {
      try {
        test.accept(new Random(seed * 0x9e37_79b9_7f4a_7c15L));
        assertThat(notes).isEmpty();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError("seed " + seed + ": " + e + " " + notes, e);
      }
    }
  }

  private void plug(Kind kind, long features) {
    Slot slot = new Slot(high -> {}, driver.dma, false, note -> notes.add(note.text()));
    RemoteDisk remote = new RemoteDisk(RemoteDisk.Use.SHARED, DISK_BYTES, true, "test");
    device =
        switch (kind) {
          case NET -> new VirtioNet(slot, (what, data) -> outputs.add(data), new byte[6]);
          case CONSOLE -> new VirtioConsole(slot, (what, data) -> outputs.add(data));
          case RNG -> new VirtioRng(slot);
          case IMAGE_DISK -> new VirtioImageDisk(slot, image.copyOnWrite());
          case REMOTE_DISK -> RemoteDevices.block(slot, remote, (what, data) -> {});
        };
    driver.drive(device);
    driver.features = FakeDriver.INDIRECT_DESCRIPTORS | features;
  }

  private RandomQueue start(Kind kind, int index, long features, Random random) {
    plug(kind, features);
    driver.negotiate();
    RandomQueue queue = new RandomQueue(driver, index, random);
    driver.register(VirtioDevice.STATUS, 0x0f);
    return queue;
  }

  /** Returns the queue whose requests a notification starts. */
  private int startPlainly(Kind kind) {
    plug(kind, 0);
    int queue = kind == Kind.NET || kind == Kind.CONSOLE ? 1 : 0;
    driver.setAvailableIndex(queue, 0);
    driver.start(queue + 1);
    return queue;
  }

  private byte[] giveInput(Random random) {
    if (device instanceof VirtioRng rng) {
      byte[] bytes = bytes(random, length(random, 1, rng.bytesWanted()));
      rng.supply(bytes);
      return bytes;
    }
    byte[] typed = bytes(random, 1);
    ((VirtioConsole) device).receive(typed[0] & 0xff);
    return typed;
  }

  /** Plays the server of a remote disk, which answers in any order. */
  private void answerAll(byte[] content, Random random) {
    while (device instanceof VirtioRemoteDisk disk && !disk.requests.outstanding().isEmpty()) {
      DiskRequest request =
          disk.requests.outstanding().get(random.nextInt(disk.requests.outstanding().size()));
      int at = (int) request.offset();
      if (request.operation() == DiskRequest.Operation.READ) {
        disk.requests.receiveData(
            request.number(), 0, Arrays.copyOfRange(content, at, at + request.length()));
      }
      System.arraycopy(request.data(), 0, content, at, request.data().length);
      disk.requests.complete(request.number(), true);
    }
  }

  private static byte[] written(List<Used> requests) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    requests.forEach(used -> all.write(used.writable(), 0, used.length()));
    return all.toByteArray();
  }

  /** Often one of the limits, which are inclusive. */
  private static int length(Random random, int least, int most) {
    return switch (random.nextInt(6)) {
      case 0 -> least;
      case 1 -> most;
      default -> least + random.nextInt(Math.min(most - least + 1, 2000));
    };
  }

  private static byte[] bytes(Random random, int length) {
    byte[] bytes = new byte[length];
    random.nextBytes(bytes);
    return bytes;
  }
}
