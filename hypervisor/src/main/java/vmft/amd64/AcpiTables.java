package vmft.amd64;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.stream.IntStream;

/** Describes the machine to its guest (ACPI specification 6.4, chapters 5, 6 and 20). */
final class AcpiTables {
  /** The address of the first table, the root pointer. Kernels look for it there. */
  static final int ADDRESS = 0xe_0000;

  /** What the guest writes to the sleep port to power off: state 5, and the bit that enables it. */
  static final int POWER_OFF = 5 << 2 | 1 << 5;

  static final int RESET = 1;

  private static final int ROOT_POINTER_BYTES = 36;
  private static final int HEADER_BYTES = 36;
  private static final String OEM = "VMFT  ";

  private final ByteBuffer all = little(4096).position(48);

  private AcpiTables() {}

  /** The tables, to be loaded to {@link #ADDRESS}. */
  static byte[] of(int harts, Optional<PciBus> pci) {
    AcpiTables tables = new AcpiTables();
    long fixed =
        tables.add("FACP", 6, fixedHardware(tables.add("DSDT", 2, AcpiDevices.of(harts, pci))));
    long apics = tables.add("APIC", 5, interruptControllers(harts));
    long root = tables.add("XSDT", 1, little(16).putLong(fixed).putLong(apics).array());
    int end = tables.all.position();
    tables.all.rewind().put(ascii("RSD PTR \0" + OEM)).put((byte) 2).putInt(0);
    tables.all.putInt(ROOT_POINTER_BYTES).putLong(root);
    tables.sum(0, 20, 8);
    tables.sum(0, ROOT_POINTER_BYTES, 32);
    return part(tables.all, 0, end);
  }

  /** Appends a table with its header and checksum, and returns its address. */
  private long add(String signature, int revision, byte[] body) {
    int start = all.position() + 15 & -16;
    all.position(start).put(ascii(signature)).putInt(HEADER_BYTES + body.length);
    all.put(bytes(revision, 0)).put(ascii(OEM + "MICROVM ")).putInt(1).put(ascii("VMFT")).putInt(1);
    all.put(body);
    sum(start, HEADER_BYTES + body.length, 9);
    return (long) ADDRESS + start;
  }

  private void sum(int start, int length, int field) {
    all.put(start + field, (byte) -IntStream.range(start, start + length).map(all::get).sum());
  }

  /** The FADT. Offsets count from the start of its header, as in the specification. */
  private static byte[] fixedHardware(long devices) {
    int noVga = 1 << 2;
    int noButtons = 3 << 4;
    int hasReset = 1 << 10;
    int hardwareReduced = 1 << 20;
    ByteBuffer table = little(276);
    table.put(108, (byte) CmosClock.CENTURY).putShort(109, (short) noVga);
    table.putInt(112, noButtons | hasReset | hardwareReduced);
    table.put(116, port(MemoryMap.RESET_PORT)).put(128, (byte) RESET).put(131, (byte) 4);
    table.putLong(140, devices);
    table.put(244, port(MemoryMap.SLEEP_PORT)).put(256, port(MemoryMap.SLEEP_STATUS_PORT));
    return part(table, HEADER_BYTES, table.capacity());
  }

  /** A generic address: one byte in the space of I/O ports. */
  private static byte[] port(int number) {
    return little(12).put(bytes(1, 8, 0, 1)).putLong(number).array();
  }

  /** The MADT: local APICs, the I/O APIC, and the mailbox. */
  private static byte[] interruptControllers(int harts) {
    ByteBuffer table = little(8 + 8 * harts + 12 + 16).putInt((int) LocalApic.ADDRESS).putInt(0);
    for (int hart = 0; hart < harts; hart++) {
      table.put(bytes(0, 8, hart, hart)).putInt(1);
    }
    table.put(bytes(1, 12, 0, 0)).putInt((int) MemoryMap.IO_APIC.base()).putInt(0);
    table.put(bytes(0x10, 16, 0, 0)).putInt(0).putLong(MemoryMap.MAILBOX.base());
    return part(table, 0, table.capacity());
  }

  static byte[] bytes(int... values) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    IntStream.of(values).forEach(bytes::write);
    return bytes.toByteArray();
  }

  static byte[] part(ByteBuffer buffer, int start, int end) {
    byte[] part = new byte[end - start];
    buffer.get(start, part);
    return part;
  }

  static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  static ByteBuffer little(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
