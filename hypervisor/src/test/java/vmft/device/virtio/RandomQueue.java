package vmft.device.virtio;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.device.virtio.FakeDriver.INDIRECT;
import static vmft.device.virtio.FakeDriver.NEXT;
import static vmft.device.virtio.FakeDriver.WRITE;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import vmft.device.virtio.Virtqueue.Buffer;
import vmft.engine.GuestMemory;

/**
 * The driver's side of a queue that uses every freedom of the specification: any size, any order of
 * descriptors, buffers of single bytes at odd addresses, and indirect tables for any part of a
 * chain. Buffers fill RAM downwards from its last byte.
 */
final class RandomQueue {
  private static final int[] SIZES = {1, 2, 4, 16, 256, 1024};

  private final Random random;
  private final GuestMemory memory;
  private final int size;
  private final long table;
  private final long available;
  private final long used;
  private final List<Integer> free = new ArrayList<>();
  private final Map<Integer, Offered> offered = new HashMap<>();
  private long lowest;
  private int nextAvailable;
  private int nextUsed;

  private record Offered(int number, List<Integer> descriptors, List<Buffer> writable) {}

  /**
   * @param number of the request, from 0
   * @param writable all of its writable bytes
   * @param length what the device says it has written
   */
  record Used(int number, byte[] writable, int length) {}

  RandomQueue(FakeDriver driver, int index, Random random) {
    this.random = random;
    memory = driver.memory;
    size = SIZES[random.nextInt(SIZES.length)];
    table = FakeDriver.RAM;
    available = table + 16L * size;
    used = available + 0x1000;
    memory.putInt(available, 0);
    memory.putInt(used, 0);
    lowest = memory.base() + memory.size();
    IntStream.range(0, size).forEach(free::add);
    driver.register(VirtioDevice.QUEUE_SELECT, index);
    driver.register(VirtioDevice.QUEUE_SIZE, size);
    driver.setAddress(VirtioDevice.QUEUE_DESCRIPTORS, table);
    driver.setAddress(VirtioDevice.QUEUE_DRIVER, available);
    driver.setAddress(VirtioDevice.QUEUE_DEVICE, used);
    driver.register(VirtioDevice.QUEUE_READY, 1);
  }

  boolean hasRoom() {
    return !free.isEmpty();
  }

  /** Makes a request available. */
  void offer(byte[] readable, int writableBytes) {
    int most = size == 1 ? 2 : size; // a table of its own may always have two
    int parts = random.nextInt(4) == 0 ? most : 2 + random.nextInt(Math.min(most, 6) - 1);
    List<Buffer> buffers = split(readable.length, writableBytes == 0 ? parts : parts / 2);
    int done = 0;
    for (Buffer buffer : buffers) {
      memory.write(buffer.address(), readable, done, buffer.length());
      done += buffer.length();
    }
    int firstWritable = buffers.size();
    buffers.addAll(split(writableBytes, parts - firstWritable));

    boolean indirect = buffers.size() > free.size() || random.nextBoolean();
    int direct = indirect ? random.nextInt(Math.min(buffers.size(), free.size())) : buffers.size();
    Collections.shuffle(free, random);
    List<Integer> slots = List.copyOf(free.subList(0, direct + (indirect ? 1 : 0)));
    free.subList(0, slots.size()).clear();
    link(table, slots, buffers.subList(0, direct), firstWritable);
    if (indirect) {
      List<Buffer> rest = buffers.subList(direct, buffers.size());
      List<Integer> order = new ArrayList<>(IntStream.range(0, rest.size()).boxed().toList());
      Collections.shuffle(order.subList(1, order.size()), random);
      Buffer own = allocate(16 * rest.size());
      link(own.address(), order, rest, firstWritable - direct);
      // The device has to ignore WRITE here (§2.7.5.3.2).
      describe(table, slots.get(direct), own, INDIRECT | random.nextInt(2) * WRITE, 0);
    }
    offered.put(
        slots.get(0),
        new Offered(nextAvailable, slots, buffers.subList(firstWritable, buffers.size())));
    memory.putShort(available + 4 + 2L * (nextAvailable % size), slots.get(0));
    memory.putShort(available + 2, ++nextAvailable);
  }

  private List<Buffer> split(int bytes, int parts) {
    List<Buffer> buffers = new ArrayList<>();
    for (int left = bytes; left > 0; ) {
      int some =
          random.nextBoolean() ? 1 : 1 + random.nextInt(Math.min(left, 1 + 4 * bytes / parts));
      int length = buffers.size() == parts - 1 ? left : some;
      buffers.add(allocate(length));
      left -= length;
    }
    return buffers;
  }

  private Buffer allocate(int length) {
    Buffer buffer = new Buffer(lowest - length, length);
    lowest = buffer.address() - random.nextInt(3);
    assertThat(lowest).as("room for buffers").isGreaterThan(used + 0x3000);
    return buffer;
  }

  private void link(long into, List<Integer> slots, List<Buffer> buffers, int firstWritable) {
    for (int i = 0; i < buffers.size(); i++) {
      boolean more = i + 1 < slots.size();
      int flags = (more ? NEXT : 0) | (i >= firstWritable ? WRITE : 0);
      describe(
          into, slots.get(i), buffers.get(i), flags, more ? slots.get(i + 1) : random.nextInt());
    }
  }

  private void describe(long into, int slot, Buffer buffer, int flags, int next) {
    long at = into + 16L * slot;
    memory.putLong(at, buffer.address());
    memory.putInt(at + 8, buffer.length());
    memory.putShort(at + 12, flags);
    memory.putShort(at + 14, next);
  }

  /** The requests that the device has returned since the last call. */
  List<Used> takeUsed() {
    List<Used> all = new ArrayList<>();
    for (; nextUsed != memory.getShort(used + 2); nextUsed++) {
      long element = used + 4 + 8L * (nextUsed % size);
      Offered request = offered.remove(memory.getInt(element));
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      for (Buffer buffer : request.writable) {
        byte[] part = new byte[buffer.length()];
        memory.read(buffer.address(), part, 0, part.length);
        bytes.writeBytes(part);
      }
      free.addAll(request.descriptors);
      all.add(new Used(request.number, bytes.toByteArray(), memory.getInt(element + 4)));
    }
    if (offered.isEmpty()) {
      lowest = memory.base() + memory.size();
    }
    return all;
  }
}
