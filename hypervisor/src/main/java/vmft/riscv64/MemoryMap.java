package vmft.riscv64;

import vmft.machine.Architecture;
import vmft.machine.Place;
import vmft.machine.PlatformBus;

/**
 * Physical addresses and interrupt sources of the devices, as on QEMU's {@code virt} board.
 * Snapshots contain the devices in this order, so new ones come last.
 */
public enum MemoryMap implements Place {
  FINISHER(0x0010_0000, 0x1000, 0),
  RTC(0x0010_1000, 0x1000, 11),
  CLINT(0x0200_0000, 0x1_0000, 0),
  PLIC(0x0c00_0000, 0x60_0000, 0),
  UART(0x1000_0000, 0x1000, 10),
  VIRTIO_0(0x1000_1000, 0x1000, 1),
  VIRTIO_1(0x1000_2000, 0x1000, 2),
  VIRTIO_2(0x1000_3000, 0x1000, 3),
  VIRTIO_3(0x1000_4000, 0x1000, 4),
  VIRTIO_4(0x1000_5000, 0x1000, 5),
  VIRTIO_5(0x1000_6000, 0x1000, 6),
  VIRTIO_6(0x1000_7000, 0x1000, 7),
  VIRTIO_7(0x1000_8000, 0x1000, 8),
  /**
   * The bus for {@linkplain MachineConfig#devices devices of a Java program}. Only machines with
   * such devices have it.
   */
  PLATFORM_BUS(0x0400_0000, PlatformBus.MAX_DEVICES * PlatformBus.WINDOW_BYTES, 0);

  public static final long RAM_BASE = Architecture.RISCV64.ramBase();

  private final long base;
  private final int size;
  private final int interrupt;

  MemoryMap(long base, int size, int interrupt) {
    this.base = base;
    this.size = size;
    this.interrupt = interrupt;
  }

  @Override
  public long base() {
    return base;
  }

  @Override
  public int size() {
    return size;
  }

  /** Source number at the PLIC; 0 if the device has none. */
  @Override
  public int interrupt() {
    return interrupt;
  }

  /** Whether this is a virtio slot, with or without a device. */
  public boolean isVirtio() {
    return base >= VIRTIO_0.base && base <= VIRTIO_7.base;
  }

  /**
   * @param slot number of a virtio slot, as in QEMU's {@code virtio-mmio-bus.0}
   */
  public static MemoryMap virtio(int slot) {
    return values()[VIRTIO_0.ordinal() + slot];
  }
}
