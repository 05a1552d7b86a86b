package vmft.device.virtio;

import static java.util.Map.entry;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;

/**
 * A virtio device as a PCI function shows it (§4.1): without the legacy interface, and with an
 * interrupt line in place of MSI-X. It only translates registers, so all state is the device's.
 */
public record VirtioPci(VirtioDevice device) {
  /** The size of its one window, which base address register 0 places. */
  public static final int WINDOW_BYTES = 0x1000;

  /** The size of its configuration space. */
  public static final int SPACE_BYTES = 256;

  // The parts of the window, each of PART_BYTES. A part's type of capability is its place plus 1.
  private static final int PART_BYTES = 0x100;
  private static final int COMMON = 0;
  private static final int NOTIFICATION = 0x100;
  private static final int INTERRUPT = 0x200;
  private static final int SPECIFIC = 0x300;

  // Fields of the common part that the MMIO transport lacks
  private static final int CONFIGURATION_VECTOR = 0x10;
  private static final int QUEUE_COUNT = 0x12;
  private static final int QUEUE_VECTOR = 0x1a;
  private static final int NO_VECTOR = 0xffff;

  /**
   * The register of the MMIO transport for each field of the common part, by the field's offset.
   */
  private static final Map<Integer, Integer> REGISTERS =
      Map.ofEntries(
          entry(0x00, VirtioDevice.DEVICE_FEATURES_SELECT),
          entry(0x04, VirtioDevice.DEVICE_FEATURES),
          entry(0x08, VirtioDevice.DRIVER_FEATURES_SELECT),
          entry(0x0c, VirtioDevice.DRIVER_FEATURES),
          entry(0x14, VirtioDevice.STATUS),
          entry(0x16, VirtioDevice.QUEUE_SELECT),
          entry(0x18, VirtioDevice.QUEUE_SIZE),
          entry(0x1c, VirtioDevice.QUEUE_READY),
          entry(0x20, VirtioDevice.QUEUE_DESCRIPTORS),
          entry(0x24, VirtioDevice.QUEUE_DESCRIPTORS + 4),
          entry(0x28, VirtioDevice.QUEUE_DRIVER),
          entry(0x2c, VirtioDevice.QUEUE_DRIVER + 4),
          entry(0x30, VirtioDevice.QUEUE_DEVICE),
          entry(0x34, VirtioDevice.QUEUE_DEVICE + 4));

  private static final int VENDOR = 0x1af4;
  private static final int FIRST_MODERN_DEVICE = 0x1040;
  private static final int FIRST_CAPABILITY = 0x40;
  private static final int CAPABILITY_BYTES = 20;
  private static final int VENDOR_SPECIFIC = 9;

  /** The configuration space, without the address of the window and the number of the interrupt. */
  public ByteBuffer configurationSpace() {
    int kind = (int) device.readBack(VirtioDevice.DEVICE_ID);
    int pciClass =
        switch (kind) {
          case 1 -> 0x0200; // Ethernet
          case 2, VirtioScsi.DEVICE -> 0x0100; // storage
          default -> 0x00ff;
        };
    int hasCapabilities = 1 << 4;
    ByteBuffer space = ByteBuffer.allocate(SPACE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
    space.putShort(0, (short) VENDOR).putShort(2, (short) (FIRST_MODERN_DEVICE + kind));
    space.put(0x06, (byte) hasCapabilities).putInt(0x08, pciClass << 16 | 1); // and the revision
    space.putShort(0x2c, (short) VENDOR).putShort(0x2e, (short) 0x1100); // the subsystem
    space.put(0x34, (byte) FIRST_CAPABILITY).put(0x3d, (byte) 1); // the pin INTA
    space.position(FIRST_CAPABILITY);
    for (int part = COMMON; part <= SPECIFIC; part += PART_BYTES) {
      int next = part == SPECIFIC ? 0 : space.position() + CAPABILITY_BYTES;
      space.put((byte) VENDOR_SPECIFIC).put((byte) next).put((byte) CAPABILITY_BYTES);
      space.put((byte) (part / PART_BYTES + 1)).putInt(0).putInt(part).putInt(PART_BYTES);
      space.putInt(0); // all queues are notified at one address
    }
    return space.rewind();
  }

  /** Reads from the window. */
  public long read(int offset, int size) {
    if (offset >= SPECIFIC) {
      return device.read(VirtioDevice.CONFIG + offset - SPECIFIC, size);
    }
    long value =
        switch (offset) {
          case INTERRUPT -> takeInterrupt();
          case QUEUE_COUNT -> device.queueCount();
          case CONFIGURATION_VECTOR, QUEUE_VECTOR -> NO_VECTOR;
          default -> REGISTERS.containsKey(offset) ? device.readBack(REGISTERS.get(offset)) : 0;
        };
    return value & -1L >>> Long.SIZE - Byte.SIZE * size;
  }

  private long takeInterrupt() {
    long causes = device.readBack(VirtioDevice.INTERRUPT_STATUS);
    device.write(VirtioDevice.INTERRUPT_ACKNOWLEDGE, Integer.BYTES, causes);
    return causes;
  }

  /** Writes to the window. */
  public void write(int offset, long value) {
    if (offset == NOTIFICATION) {
      device.write(VirtioDevice.QUEUE_NOTIFY, Integer.BYTES, value);
    } else if (REGISTERS.containsKey(offset)) {
      device.write(REGISTERS.get(offset), Integer.BYTES, value);
    }
  }
}
