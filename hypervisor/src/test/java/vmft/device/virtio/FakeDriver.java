package vmft.device.virtio;

import java.nio.ByteBuffer;
import vmft.engine.GuestMemory;

/** A minimal guest driver that can also misbehave. Its queues have 8 entries. */
final class FakeDriver {
  static final long RAM = 0x8000_0000L;
  static final int RAM_BYTES = 1 << 20;
  static final int QUEUE_SIZE = 8;
  static final int NEXT = 1;
  static final int WRITE = 2;
  static final int INDIRECT = 4;
  static final long INDIRECT_DESCRIPTORS = 1L << 28;

  private static final long QUEUE_STRIDE = 0x1000;
  private static final long DRIVER_RING = 0x400;
  private static final long DEVICE_RING = 0x800;

  final GuestMemory memory;
  long bytesReportedWritten;

  /** The lower half of the features that the driver accepts. */
  long features;

  /** The device's view of the same RAM, which records writes. */
  final GuestMemory dma;

  private VirtioDevice device;

  FakeDriver() {
    this(RAM_BYTES);
  }

  FakeDriver(int ramBytes) {
    ByteBuffer ram = ByteBuffer.allocateDirect(ramBytes);
    memory = new GuestMemory(RAM, ram, (address, length) -> {});
    dma = new GuestMemory(RAM, ram, (address, length) -> bytesReportedWritten += length);
  }

  FakeDriver(GuestMemory ram) {
    memory = ram;
    dma = ram;
  }

  void drive(VirtioDevice transport) {
    device = transport;
  }

  long register(int offset) {
    return device.read(offset, 4);
  }

  void register(int offset, long value) {
    device.write(offset, 4, value);
  }

  /** Negotiates VERSION_1 and {@link #features}, sets up all queues and starts the device. */
  void start(int queues) {
    negotiate();
    for (int queue = 0; queue < queues; queue++) {
      setUp(queue);
    }
    register(VirtioDevice.STATUS, 0x0f);
    device.service();
  }

  void negotiate() {
    register(VirtioDevice.STATUS, 0);
    register(VirtioDevice.STATUS, 1);
    register(VirtioDevice.STATUS, 3);
    register(VirtioDevice.DRIVER_FEATURES_SELECT, 1);
    register(VirtioDevice.DRIVER_FEATURES, 1);
    register(VirtioDevice.DRIVER_FEATURES_SELECT, 0);
    register(VirtioDevice.DRIVER_FEATURES, features);
    register(VirtioDevice.STATUS, 0x0b);
  }

  void setUp(int queue) {
    setAddresses(queue, QUEUE_SIZE, ring(queue, 0));
    register(VirtioDevice.QUEUE_READY, 1);
  }

  void setAddresses(int queue, int size, long base) {
    register(VirtioDevice.QUEUE_SELECT, queue);
    register(VirtioDevice.QUEUE_SIZE, size);
    setAddress(VirtioDevice.QUEUE_DESCRIPTORS, base);
    setAddress(VirtioDevice.QUEUE_DRIVER, base + DRIVER_RING);
    setAddress(VirtioDevice.QUEUE_DEVICE, base + DEVICE_RING);
  }

  void setAddress(int lowRegister, long address) {
    register(lowRegister, address & 0xffff_ffffL);
    register(lowRegister + 4, address >>> 32);
  }

  void descriptor(int queue, int index, long address, long length, int flags, int next) {
    long at = ring(queue, 16L * index);
    memory.putLong(at, address);
    memory.putInt(at + 8, (int) length);
    memory.putShort(at + 12, flags);
    memory.putShort(at + 14, next);
  }

  /** Makes the chain at {@code head} available without notifying the device. */
  void makeAvailable(int queue, int head) {
    int index = availableIndex(queue);
    memory.putShort(ring(queue, DRIVER_RING + 4 + 2L * (index % QUEUE_SIZE)), head);
    setAvailableIndex(queue, index + 1);
  }

  int availableIndex(int queue) {
    return memory.getShort(ring(queue, DRIVER_RING + 2));
  }

  void setAvailableIndex(int queue, int index) {
    memory.putShort(ring(queue, DRIVER_RING + 2), index);
  }

  void suppressInterrupts(int queue) {
    memory.putShort(ring(queue, DRIVER_RING), 1);
  }

  /** Notifies the device and lets it work until it is done, as if the hart had stopped. */
  void kick(int queue) {
    register(VirtioDevice.QUEUE_NOTIFY, queue);
    device.service();
    while (device.hasPostponed()) {
      device.preparePostponed();
      device.servicePostponed();
    }
  }

  int usedIndex(int queue) {
    return memory.getShort(ring(queue, DEVICE_RING + 2));
  }

  int usedHead(int queue, int index) {
    return memory.getInt(ring(queue, DEVICE_RING + 4 + 8L * (index % QUEUE_SIZE)));
  }

  int usedLength(int queue, int index) {
    return memory.getInt(ring(queue, DEVICE_RING + 8 + 8L * (index % QUEUE_SIZE)));
  }

  boolean needsReset() {
    return (register(VirtioDevice.STATUS) & VirtioDevice.NEEDS_RESET) != 0;
  }

  private static long ring(int queue, long offset) {
    return RAM + queue * QUEUE_STRIDE + offset;
  }
}
