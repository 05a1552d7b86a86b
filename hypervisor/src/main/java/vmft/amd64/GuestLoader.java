package vmft.amd64;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import vmft.engine.GuestMemory;
import vmft.engine.MemorySnapshot;
import vmft.image.GuestImage;

/**
 * Loads a guest and enters it by Linux's 64-bit boot protocol (Documentation/arch/x86/boot.rst).
 * The first 4 GiB are mapped to themselves, and rsi points to the boot parameters.
 */
final class GuestLoader {
  // Physical addresses. Those from RESERVED to 1 MiB stay, because further harts start with them.
  private static final int STACK = 0x7000;
  private static final int PARAMETERS = 0x7000;
  private static final int COMMAND_LINE = 0x8000;
  private static final int RESERVED = 0x9_f000;
  private static final int GDT = 0xa_0000;
  private static final int PAGE_TABLES = 0xa_1000;

  private static final int PAGE = MemorySnapshot.PAGE_BYTES;
  private static final int MAPPED_GIB = 4;
  private static final int CODE_SELECTOR = 0x10;
  private static final int DATA_SELECTOR = 0x18;

  // Offsets in the boot parameters
  private static final int ACPI_ROOT = 0x070;
  private static final int RANGE_COUNT = 0x1e8;
  private static final int LOADER_TYPE = 0x210;
  private static final int INITRD = 0x218;
  private static final int INITRD_BYTES = 0x21c;
  private static final int COMMAND_LINE_POINTER = 0x228;
  private static final int RANGES = 0x2d0;

  private GuestLoader() {}

  /** Fills RAM, which must be zero. Returns the entry point. */
  static long load(GuestImage image, String arguments, byte[] acpiTables, GuestMemory memory) {
    Boot boot = Boot.of(image);
    GuestImage kernel = boot.kernel().get();
    kernel.copyTo(memory);
    if (image.start() instanceof Boot) {
      image.copyTo(memory);
    }
    write(memory, PARAMETERS, parameters(boot, memory.size()));
    write(memory, COMMAND_LINE, arguments.getBytes(StandardCharsets.ISO_8859_1));
    write(memory, AcpiTables.ADDRESS, acpiTables);
    memory.putLong(GDT + CODE_SELECTOR, 0x00af_9b00_0000_ffffL);
    memory.putLong(GDT + DATA_SELECTOR, 0x00cf_9300_0000_ffffL);
    int open = PageEntry.PRESENT | PageEntry.WRITABLE;
    memory.putLong(PAGE_TABLES, PAGE_TABLES + PAGE | open);
    for (long i = 0; i < MAPPED_GIB; i++) {
      memory.putLong(PAGE_TABLES + PAGE + Long.BYTES * i, i << 30 | PageEntry.LARGE | open);
    }
    return kernel.entry();
  }

  private static void write(GuestMemory memory, long address, byte[] bytes) {
    memory.write(address, bytes, 0, bytes.length);
  }

  private static byte[] parameters(Boot boot, long ramEnd) {
    ByteBuffer page = ByteBuffer.allocate(PAGE).order(ByteOrder.LITTLE_ENDIAN);
    page.put(Boot.SETUP_HEADER, boot.setupHeader());
    page.put(LOADER_TYPE, (byte) 0xff);
    page.putLong(ACPI_ROOT, AcpiTables.ADDRESS).putInt(COMMAND_LINE_POINTER, COMMAND_LINE);
    page.putInt(INITRD, (int) boot.initrd().base())
        .putInt(INITRD_BYTES, (int) boot.initrd().length());
    page.position(RANGES);
    addRange(page, 0, RESERVED);
    addRange(page, RESERVED, MemoryMap.GUEST_START);
    addRange(page, MemoryMap.GUEST_START, Math.min(ramEnd, MemoryMap.DEVICES));
    if (ramEnd > MemoryMap.HIGH_RAM) {
      addRange(page, MemoryMap.HIGH_RAM, ramEnd);
    }
    return page.array();
  }

  private static void addRange(ByteBuffer page, long start, long end) {
    page.put(RANGE_COUNT, (byte) (page.get(RANGE_COUNT) + 1));
    page.putLong(start).putLong(end - start).putInt(start == RESERVED ? 2 : 1);
  }

  /** The registers with which a hart starts. */
  static Amd64State entryState(long count, long entry) {
    return Amd64State.initial(count)
        .with(Reg.RIP, entry)
        .with(Reg.RSP, STACK)
        .with(Reg.RSI, PARAMETERS)
        .with(Reg.CR3, PAGE_TABLES)
        .with(Reg.GDT_BASE, GDT)
        .with(Reg.GDT_LIMIT, DATA_SELECTOR + 7)
        .with(Reg.CS, CODE_SELECTOR)
        .with(Reg.SS, DATA_SELECTOR)
        .with(Reg.DS, DATA_SELECTOR)
        .with(Reg.ES, DATA_SELECTOR);
  }
}
