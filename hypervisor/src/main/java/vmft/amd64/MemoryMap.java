package vmft.amd64;

import java.util.List;
import java.util.stream.Stream;
import vmft.engine.MemorySnapshot;
import vmft.machine.Place;
import vmft.machine.VirtioSlots;

/**
 * Physical addresses and interrupts of the devices. Snapshots contain the devices in this order.
 * The interrupt controllers come after all that have a line, because restoring those may change it.
 */
public enum MemoryMap implements Place {
  VIRTIO_0(0xfeb0_0000L, 16),
  VIRTIO_1(0xfeb0_1000L, 17),
  VIRTIO_2(0xfeb0_2000L, 18),
  VIRTIO_3(0xfeb0_3000L, 19),
  VIRTIO_4(0xfeb0_4000L, 20),
  VIRTIO_5(0xfeb0_5000L, 21),
  VIRTIO_6(0xfeb0_6000L, 22),
  VIRTIO_7(0xfeb0_7000L, 23),
  /** The device that ends the machine, for guests without ACPI and for their exit codes. */
  FINISHER(0xfeb0_8000L, 0),
  MAILBOX(0xfeb0_9000L, 0),
  UART(0, 4),
  RTC(0, 0),
  // These exist only with PCI, and only if the machine has so many devices.
  VIRTIO_8(0xfeb1_0000L, 8),
  VIRTIO_9(0xfeb1_1000L, 9),
  VIRTIO_10(0xfeb1_2000L, 10),
  VIRTIO_11(0xfeb1_3000L, 11),
  VIRTIO_12(0xfeb1_4000L, 12),
  VIRTIO_13(0xfeb1_5000L, 13),
  VIRTIO_14(0xfeb1_6000L, 14),
  VIRTIO_15(0xfeb1_7000L, 15),
  IO_APIC(0xfec0_0000L, 0),
  LOCAL_APICS(0, 0),
  // These exist only with PCI. The power button has no state.
  PCI_BUS(0, 0),
  HANDOVER(0, 0),
  POWER_BUTTON(0, 5);

  /** The address from which devices hide any RAM, up to {@link #HIGH_RAM}. */
  public static final long DEVICES = VIRTIO_0.base;

  public static final long HIGH_RAM = 1L << 32;

  /**
   * The lowest address for the kernel and all other parts of a guest. A PC's firmware would use the
   * RAM below it.
   */
  public static final long GUEST_START = 1 << 20;

  // I/O ports
  static final int UART_PORT = 0x3f8;
  static final int UART_PORTS = 8;
  static final int RTC_PORT = 0x70;
  static final int RTC_PORTS = 2;
  static final int SLEEP_PORT = 0x600;
  static final int SLEEP_STATUS_PORT = 0x601;
  static final int RESET_PORT = 0x602;
  static final int HANDOVER_PORT = 0x604;
  static final int HANDOVER_PORTS = 4;
  static final int PCI_PORT = 0xcf8;
  static final int PCI_PORTS = 8;

  private static final List<MemoryMap> SLOTS =
      Stream.of(values()).filter(it -> it.name().startsWith("VIRTIO")).toList();

  /** The slots that every machine has. */
  static final List<MemoryMap> VIRTIO = SLOTS.subList(0, VirtioSlots.COUNT);

  private final long base;
  private final int interrupt;

  /**
   * Defines a device's place.
   *
   * @param base 0 for a device that is reached through ports or MSRs
   */
  MemoryMap(long base, int interrupt) {
    this.base = base;
    this.interrupt = interrupt;
  }

  /** Returns the places of a machine's virtio slots. */
  static List<MemoryMap> of(VirtioSlots slots) {
    return SLOTS.subList(0, Math.max(VirtioSlots.COUNT, slots.devices().size()));
  }

  boolean isSlot() {
    return SLOTS.contains(this);
  }

  @Override
  public long base() {
    return base;
  }

  @Override
  public int size() {
    return base == 0 ? 0 : MemorySnapshot.PAGE_BYTES;
  }

  @Override
  public int interrupt() {
    return interrupt;
  }
}
