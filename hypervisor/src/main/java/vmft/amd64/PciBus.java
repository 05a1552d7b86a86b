package vmft.amd64;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import vmft.device.Device;
import vmft.device.StateWriter;
import vmft.device.virtio.VirtioDevice;
import vmft.device.virtio.VirtioPci;
import vmft.machine.CardName;
import vmft.machine.Devices;
import vmft.machine.VirtioSlots;

/**
 * One PCI bus with the virtio devices. As a {@link Device}, it is the eight ports of configuration
 * mechanism 1 (PCI Local Bus Specification 3.0, §3.2.2.3.2), which it gets byte by byte. Each
 * device starts with the address and the interrupt of its virtio slot, as if firmware had set it
 * up.
 */
final class PciBus implements Device {
  /** A device on the bus, and its configuration space. */
  record Function(int number, MemoryMap slot, VirtioPci registers, ByteBuffer space) {}

  // Offsets among the ports
  private static final int DATA = 4;
  private static final int ENABLED = 1 << 31;

  // Offsets in a configuration space
  private static final int COMMAND = 0x04;
  private static final int HEADER_TYPE = 0x0e;
  private static final int BASE_ADDRESS = 0x10;
  private static final int INTERRUPT_LINE = 0x3c;

  // Bits of the command. A device transfers data and interrupts whatever they say.
  private static final int DECODES_MEMORY = 1 << 1;
  private static final int IS_MASTER = 1 << 2;

  private static final int SEVERAL_FUNCTIONS = 0x80;

  /** The bits of a configuration space that a guest can change. */
  private static final ByteBuffer WRITABLE =
      newSpace()
          .put(COMMAND, (byte) (DECODES_MEMORY | IS_MASTER))
          .putInt(BASE_ADDRESS, -VirtioPci.WINDOW_BYTES)
          .put(INTERRUPT_LINE, (byte) 0xff);

  /** Device 0 of bus 0, with QEMU's generic ID. Without it, Linux does not trust these ports. */
  private static final ByteBuffer HOST_BRIDGE =
      newSpace().putInt(0, 0x0008_1b36).putInt(8, 0x0600_0000);

  final CardName card;
  final List<Function> functions = new ArrayList<>();

  private final int busNumber;
  private int selected;

  PciBus(VirtioSlots slots, Devices devices) {
    card = slots.pci().orElseThrow();
    busNumber = card.bus();
    int free = 0;
    for (MemoryMap slot : MemoryMap.of(slots)) {
      if (devices.at(slot) instanceof VirtioDevice device) {
        boolean isCard = MemoryMap.of(slots).indexOf(slot) == slots.of(VirtioSlots.Kind.NET);
        free += free + 1 == card.device() ? 2 : 1;
        functions.add(
            new Function(isCard ? card.device() : free, slot, new VirtioPci(device), newSpace()));
      }
    }
    reset();
  }

  private static ByteBuffer newSpace() {
    return ByteBuffer.allocate(VirtioPci.SPACE_BYTES).order(ByteOrder.LITTLE_ENDIAN);
  }

  /** The device whose window has a physical address; null if there is none. */
  VirtioPci at(long address) {
    for (Function each : functions) {
      long base = Integer.toUnsignedLong(each.space.getInt(BASE_ADDRESS));
      if ((address & -VirtioPci.WINDOW_BYTES) == base
          && (each.space.get(COMMAND) & DECODES_MEMORY) != 0) {
        return each.registers;
      }
    }
    return null;
  }

  private boolean selects(int bus, int device) {
    return (selected & -VirtioPci.SPACE_BYTES) == (ENABLED | bus << 16 | device << 11);
  }

  /** The selected configuration space of a virtio device; null if another or none is selected. */
  private ByteBuffer selectedSpace() {
    return functions.stream()
        .filter(it -> selects(busNumber, it.number))
        .map(Function::space)
        .findFirst()
        .orElse(null);
  }

  private int selectedByte(int port) {
    return selected & VirtioPci.SPACE_BYTES - Integer.BYTES | port - DATA;
  }

  @Override
  public long read(int port, int size) {
    if (port < DATA) {
      return Integer.toUnsignedLong(selected) >>> Byte.SIZE * port & 0xff;
    }
    ByteBuffer space = selects(0, 0) ? HOST_BRIDGE : selectedSpace();
    return space == null ? 0xff : space.get(selectedByte(port)) & 0xff;
  }

  @Override
  public void write(int port, int size, long value) {
    if (port < DATA) {
      selected = selected & ~(0xff << Byte.SIZE * port) | (int) value << Byte.SIZE * port;
    } else if (selectedSpace() != null) {
      change(selectedSpace(), selectedByte(port), (int) value);
    }
  }

  private static void change(ByteBuffer space, int offset, int value) {
    int writable = WRITABLE.get(offset);
    space.put(offset, (byte) (space.get(offset) & ~writable | value & writable));
  }

  @Override
  public void reset() {
    selected = 0;
    for (Function each : functions) {
      boolean hasFunctions = each.number == card.device() && card.hasFunctions();
      each.space
          .put(0, each.registers.configurationSpace().array())
          .put(COMMAND, (byte) DECODES_MEMORY)
          .put(HEADER_TYPE, (byte) (hasFunctions ? SEVERAL_FUNCTIONS : 0))
          .putInt(BASE_ADDRESS, (int) each.slot.base())
          .put(INTERRUPT_LINE, (byte) each.slot.interrupt());
    }
  }

  @Override
  public void save(StateWriter out) {
    out.putInt(selected);
    for (Function each : functions) {
      byte[] space = new byte[VirtioPci.SPACE_BYTES];
      each.space.get(0, space);
      out.putBytes(space);
    }
  }

  @Override
  public void restore(ByteBuffer in) {
    selected = in.getInt();
    for (Function each : functions) {
      for (int offset = 0; offset < VirtioPci.SPACE_BYTES; offset++) {
        change(each.space, offset, in.get());
      }
    }
  }
}
