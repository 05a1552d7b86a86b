package vmft.amd64;

import static vmft.amd64.AcpiTables.ascii;
import static vmft.amd64.AcpiTables.bytes;
import static vmft.amd64.AcpiTables.little;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.machine.CardName;

/** The DSDT, which lists the board's devices in the language AML (ACPI 6.4, chapters 6 and 20). */
final class AcpiDevices {
  // Operators of AML
  private static final int NAME = 0x08;
  private static final int BYTE = 0x0a;
  private static final int STRING = 0x0d;
  private static final int SCOPE = 0x10;
  private static final int BUFFER = 0x11;
  private static final int PACKAGE = 0x12;
  private static final int EXTENDED = 0x5b;
  private static final int DEVICE = 0x82;
  private static final int DOUBLE_WORD = 0x0c;
  private static final int METHOD = 0x14;
  private static final int THIRD_ARGUMENT = 0x6a;
  private static final int NOTIFY = 0x86;
  private static final int IF = 0xa0;
  private static final int RETURN = 0xa4;

  private AcpiDevices() {}

  static byte[] of(int harts, Optional<PciBus> pci) {
    List<byte[]> bus = new ArrayList<>(List.of(ascii("\\_SB_")));
    for (int hart = 0; hart < harts; hart++) {
      bus.add(device("CPU" + hart, "ACPI0007", hart));
    }
    byte[] uart = ports(MemoryMap.UART_PORT, MemoryMap.UART_PORTS);
    bus.add(device("COM1", "PNP0501", 0, uart, interrupt(MemoryMap.UART, true)));
    bus.add(device("RTC_", "PNP0B00", 0, ports(MemoryMap.RTC_PORT, MemoryMap.RTC_PORTS)));
    if (pci.isPresent()) {
      bus.addAll(List.of(hostBridge(pci.get()), device("PWRB", "PNP0C0C", 0), buttonEvents()));
    } else {
      MemoryMap.VIRTIO.forEach(slot -> bus.add(virtioSlot(slot)));
    }
    byte[] off =
        name("_S5_", sized(bytes(PACKAGE), bytes(2, BYTE, AcpiTables.POWER_OFF >> 2 & 7, 0)));
    return join(sized(bytes(SCOPE), bus.toArray(byte[][]::new)), off);
  }

  private static byte[] virtioSlot(MemoryMap slot) {
    byte[] window =
        little(12).put(bytes(0x86, 9, 0, 1)).putInt((int) slot.base()).putInt(slot.size()).array();
    return device(
        "VIO" + slot.ordinal(), "LNRO0005", slot.ordinal(), window, interrupt(slot, false));
  }

  /** The PCI bus, with its number, its addresses, and the interrupt of each device. */
  private static byte[] hostBridge(PciBus pci) {
    int bus = pci.card.bus();
    byte[] numbers = bytes(0x88, 13, 0, 2, 0x0c, 0, 0, 0, bus, 0, bus, 0, 0, 0, 1, 0);
    boolean hasMore = pci.functions.stream().anyMatch(it -> !MemoryMap.VIRTIO.contains(it.slot()));
    byte[] addresses =
        join(slots(MemoryMap.VIRTIO_0), hasMore ? slots(MemoryMap.VIRTIO_8) : bytes());
    byte[][] routes =
        pci.functions.stream()
            .map(it ->
                list(
                    number(it.number() << 16 | 0xffff),
                    number(0),
                    number(0),
                    number(it.slot().interrupt())))
            .toArray(byte[][]::new);
    return device(
        "PCI0",
        identity("PNP0A03", 0, numbers, addresses),
        name("_BBN", number(bus)),
        name("_PRT", list(routes)),
        card(pci.card));
  }

  /** The addresses of eight slots, as a window of the bus. */
  private static byte[] slots(MemoryMap firstSlot) {
    int first = (int) firstSlot.base();
    int size = MemoryMap.VIRTIO.size() * firstSlot.size();
    return little(26)
        .put(bytes(0x87, 23, 0, 0, 0x0c, 1))
        .putInt(0)
        .putInt(first)
        .putInt(first + size - 1)
        .putInt(0)
        .putInt(size)
        .array();
  }

  /**
   * Returns the description from which Linux names the network card: a slot that it could eject, or
   * an index with a label.
   */
  private static byte[] card(CardName card) {
    List<byte[]> parts = new ArrayList<>(List.of(name("_ADR", number(card.device() << 16))));
    card.slot().ifPresent(it -> parts.addAll(List.of(name("_SUN", number(it)), method("_EJ0", 1))));
    byte[] onlyLabels = sized(bytes(BUFFER), bytes(BYTE, 1, 1 << 7 | 1));
    card.onboardIndex()
        .ifPresent(it ->
            parts.add(
                method(
                    "_DSM",
                    4,
                    sized(bytes(IF), bytes(THIRD_ARGUMENT, RETURN), list(number(it), text(""))),
                    join(bytes(RETURN), onlyLabels))));
    return device("CARD", parts.toArray(byte[][]::new));
  }

  /** The generic event device, which turns an interrupt into a press of the power button. */
  private static byte[] buttonEvents() {
    return device(
        "GED_",
        identity("ACPI0013", 0, interrupt(MemoryMap.POWER_BUTTON, true)),
        method("_EVT", 1, bytes(NOTIFY), ascii("PWRB"), number(0x80)));
  }

  private static byte[] device(String name, String kind, int number, byte[]... resources) {
    return device(name, identity(kind, number, resources));
  }

  private static byte[] device(String name, byte[]... content) {
    return sized(bytes(EXTENDED, DEVICE), ascii(name), join(content));
  }

  private static byte[] identity(String kind, int number, byte[]... resources) {
    byte[] list = join(join(resources), bytes(0x79, 0));
    return join(
        name("_HID", text(kind)),
        name("_UID", bytes(BYTE, number)),
        resources.length == 0
            ? bytes()
            : name("_CRS", sized(bytes(BUFFER), bytes(BYTE, list.length), list)));
  }

  private static byte[] method(String name, int arguments, byte[]... body) {
    return sized(bytes(METHOD), ascii(name), bytes(arguments), join(body));
  }

  private static byte[] list(byte[]... elements) {
    return sized(bytes(PACKAGE), bytes(elements.length), join(elements));
  }

  private static byte[] number(int value) {
    return little(5).put((byte) DOUBLE_WORD).putInt(value).array();
  }

  private static byte[] text(String value) {
    return join(bytes(STRING), ascii(value + '\0'));
  }

  private static byte[] ports(int first, int number) {
    return bytes(0x47, 1, first, first >> 8, first, first >> 8, 1, number);
  }

  private static byte[] interrupt(MemoryMap device, boolean edge) {
    return bytes(0x89, 6, 0, edge ? 3 : 1, 1, device.interrupt(), 0, 0, 0);
  }

  private static byte[] name(String name, byte[] value) {
    return join(bytes(NAME), ascii(name), value);
  }

  /** Encodes an operator, then the length of the rest in two bytes, and then the parts. */
  private static byte[] sized(byte[] operator, byte[]... parts) {
    byte[] body = join(parts);
    int length = body.length + 2;
    return join(operator, bytes(0x40 | length & 15, length >> 4), body);
  }

  private static byte[] join(byte[]... parts) {
    ByteArrayOutputStream joined = new ByteArrayOutputStream();
    Stream.of(parts).forEach(joined::writeBytes);
    return joined.toByteArray();
  }
}
