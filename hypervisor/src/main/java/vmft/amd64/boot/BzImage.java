package vmft.amd64.boot;

import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.List;
import java.util.zip.GZIPInputStream;
import vmft.amd64.Boot;
import vmft.engine.AddressRange;
import vmft.image.BadImageException;
import vmft.image.GuestImage;

/**
 * A compressed Linux kernel for x86 (Documentation/arch/x86/boot.rst). The guest never runs its
 * 16-bit setup code. With zstd or gzip, the host can unpack the ELF file in it, which is faster
 * than its own decompressor.
 */
record BzImage(String name, ByteBuffer file) {
  // Offsets in the file
  private static final int SETUP_SECTORS = Boot.SETUP_HEADER;
  private static final int MAGIC = 0x202;
  private static final int VERSION = 0x206;
  private static final int FLAGS = 0x236;
  private static final int PAYLOAD = 0x248;
  private static final int PAYLOAD_BYTES = 0x24c;
  private static final int ADDRESS = 0x258;
  private static final int MEMORY_BYTES = 0x260;

  private static final int HDRS = 0x5372_6448;
  private static final int FIRST_WITH_FLAGS = 0x20c;
  private static final int SECTOR = 512;
  private static final int ENTRY_64 = 0x200;
  private static final int ZSTD = 0xfd2f_b528;
  private static final short GZIP = (short) 0x8b1f;

  private static final String WHOLE = "a whole kernel, found one that is cut off or damaged";

  /**
   * The limit for the unpacked size. No kernel is larger, and a small file could unpack to any
   * size.
   */
  private static final int MAX_BYTES = 512 << 20;

  BzImage {
    file = file.duplicate().order(ByteOrder.LITTLE_ENDIAN);
  }

  static boolean isOne(ByteBuffer file) {
    return file.remaining() >= MAGIC + Integer.BYTES
        && file.duplicate().order(ByteOrder.LITTLE_ENDIAN).getInt(MAGIC) == HDRS;
  }

  /** Checks all that needs no unpacking. Returns the end of the RAM that the kernel will fill. */
  long check(AddressRange ram) throws BadImageException {
    require(file.limit() >= Boot.SETUP_HEADER + Boot.SETUP_HEADER_BYTES, WHOLE);
    require(
        file.getChar(VERSION) >= FIRST_WITH_FLAGS && (file.get(FLAGS) & 1) != 0,
        "a 64-bit kernel, found a 32-bit one or one older than Linux 3.8");
    require(
        unsigned(PAYLOAD_BYTES) > Long.BYTES
            && payloadStart() + unsigned(PAYLOAD_BYTES) <= file.limit(),
        WHOLE);
    long end = file.getLong(ADDRESS) + unsigned(MEMORY_BYTES);
    require(
        ram.contains(file.getLong(ADDRESS), Math.max(unsigned(MEMORY_BYTES), file.limit())),
        "%d MiB of RAM for it, found %d; give the machine more memory"
            .formatted((end >>> 20) + 1, ram.end() >> 20));
    return end;
  }

  private void require(boolean holds, String expected) throws BadImageException {
    if (!holds) {
      throw new BadImageException(name, "expected " + expected);
    }
  }

  private long unsigned(int field) {
    return Integer.toUnsignedLong(file.getInt(field));
  }

  private long payloadStart() {
    return setupBytes() + unsigned(PAYLOAD);
  }

  private int setupBytes() {
    return ((file.get(SETUP_SECTORS) & 0xff) + 1) * SECTOR;
  }

  /** Whether {@link #unpack} knows the payload's compression. */
  boolean canUnpack() {
    return payload().getInt(0) == ZSTD || payload().getShort(0) == GZIP;
  }

  /** Returns an image in which the kernel unpacks itself. {@link #check} must have passed. */
  GuestImage withDecompressor() {
    ByteBuffer code = file.slice(setupBytes(), file.limit() - setupBytes());
    long address = file.getLong(ADDRESS);
    GuestImage.Segment all = new GuestImage.Segment(address, code, code.limit());
    return new GuestImage(name, address + ENTRY_64, List.of(all), "", GuestImage.Start.PLAIN);
  }

  private ByteBuffer payload() {
    return file.slice((int) payloadStart(), file.getInt(PAYLOAD_BYTES))
        .order(ByteOrder.LITTLE_ENDIAN);
  }

  byte[] setupHeader() {
    byte[] header = new byte[Boot.SETUP_HEADER_BYTES];
    file.get(Boot.SETUP_HEADER, header);
    return header;
  }

  /**
   * Unpacks the ELF file, whose size is in the last four bytes of the payload. {@link #check} must
   * have passed.
   */
  ByteBuffer unpack() throws BadImageException {
    ByteBuffer payload = payload();
    int size = payload.getInt(payload.limit() - Integer.BYTES);
    require(size > 0 && size <= MAX_BYTES, "a whole kernel, found one that is damaged");
    boolean isZstd = payload.getInt(0) == ZSTD;
    byte[] packed = new byte[payload.limit() - (isZstd ? Integer.BYTES : 0)];
    payload.get(0, packed);
    InputStream source = new ByteArrayInputStream(packed);
    try (InputStream in =
        isZstd ? new ZstdInputStreamNoFinalizer(source) : new GZIPInputStream(source)) {
      byte[] elf = new byte[size];
      require(
          in.readNBytes(elf, 0, size) == size && in.read() < 0,
          "a whole kernel, found one that is damaged");
      return ByteBuffer.wrap(elf);
    } catch (IOException e) {
      throw new BadImageException(name, "expected a whole kernel, found: " + e.getMessage());
    }
  }
}
