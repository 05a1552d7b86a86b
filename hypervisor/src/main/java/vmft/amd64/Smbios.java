package vmft.amd64;

import static vmft.amd64.AcpiTables.ascii;
import static vmft.amd64.AcpiTables.bytes;
import static vmft.amd64.AcpiTables.little;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.stream.IntStream;
import vmft.engine.GuestMemory;

/**
 * The tables in which a PC names its maker and its UUID (SMBIOS 3.0). The maker is QEMU, because
 * cloud-init and systemd know the devices under that name.
 */
final class Smbios {
  /** Kernels search for the entry point from here to 1 MiB. */
  private static final int ADDRESS = 0xf_0000;

  private static final int ENTRY_BYTES = 24;
  private static final int TABLES = 32;

  private Smbios() {}

  static void write(String uuid, GuestMemory memory) {
    ByteBuffer all = little(256).position(TABLES);
    // Each table has a type, a length, a handle, its fields, and the texts that those number.
    // Linux distrusts the ACPI of a BIOS from before 2008.
    all.put(bytes(0, 24, 0, 0, 1, 2, 0, 0xe8, 3, 0)).putLong(1 << 3).put(bytes(0, 1 << 4));
    all.put(bytes(0, 0, 0xff, 0xff)).put(ascii("vmft\0" + "1\0" + "04/01/2014\0\0"));
    ByteBuffer id = ByteBuffer.wrap(HexFormat.of().parseHex(uuid.replace("-", "")));
    all.put(bytes(1, 27, 1, 0, 1, 2, 0, 0));
    all.putInt(id.getInt()).putShort(id.getShort()).putShort(id.getShort()).put(id);
    all.put(bytes(6, 0, 0)).put(ascii("QEMU\0Standard PC (vmft)\0\0"));
    all.put(bytes(127, 4, 2, 0, 0, 0));
    int end = all.position();
    all.rewind().put(ascii("_SM3_")).put(bytes(0, ENTRY_BYTES, 3, 0, 0, 1, 0));
    all.putInt(end - TABLES).putLong(ADDRESS + TABLES);
    all.put(5, (byte) -IntStream.range(0, ENTRY_BYTES).map(all::get).sum());
    memory.write(ADDRESS, AcpiTables.part(all, 0, end), 0, end);
  }
}
