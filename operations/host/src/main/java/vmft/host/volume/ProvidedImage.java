package vmft.host.volume;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import vmft.core.VmftException;
import vmft.nbd.store.BlockStore;

/**
 * Refuses an image that is cut short, as after an interrupted copy. An image is hostile input, so
 * this class reads only sizes at fixed offsets, and follows nothing.
 */
public final class ProvidedImage {
  private static final int SECTOR = 512;

  /** Covers the superblock of Btrfs, which is the last one. */
  private static final int START_BYTES = 68 << 10;

  /** The extended attribute with the size of a complete copy. */
  private static final String SIZE = "user:vmft.bytes";

  private final ByteBuffer little = ByteBuffer.allocate(START_BYTES).order(ByteOrder.LITTLE_ENDIAN);
  private final ByteBuffer big = little.duplicate();

  private ProvidedImage(BlockStore image) throws IOException {
    image.read(0, little.slice(0, (int) Math.min(START_BYTES, image.bytes())));
  }

  /** Notes the size of a complete copy, if its file system has extended attributes. */
  public static void recordSize(Path path) throws IOException {
    byte[] size = Long.toString(Files.size(path)).getBytes(ISO_8859_1);
    try {
      Files.setAttribute(path, SIZE, size);
    } catch (IOException | UnsupportedOperationException e) {
      // the other checks remain
    }
  }

  /**
   * @param path for the message, and for a size that {@link #recordSize} has noted
   * @param volumeBytes the size that an image needs if nothing states its own; 0 for any
   */
  public static void requireWhole(Path path, BlockStore image, long volumeBytes)
      throws IOException {
    long stated = new ProvidedImage(image).statedBytes();
    long recorded = recordedBytes(path);
    require(path, image, stated, "is cut short: its file system or partition table has");
    requireRecordedSize(path, image);
    if (stated == 0 && recorded == 0) {
      require(
          path,
          image,
          volumeBytes,
          "may be cut short: nothing in it states its size, and the volume has");
    }
    require(
        path,
        image,
        Math.ceilDiv(image.bytes(), SECTOR) * SECTOR,
        "is cut short: whole sectors would have");
  }

  /** Refuses a file that is shorter than {@link #recordSize} has noted. */
  public static void requireRecordedSize(Path path, BlockStore image) {
    require(path, image, recordedBytes(path), "is cut short: the complete copy had");
  }

  private static void require(Path path, BlockStore image, long bytes, String problem) {
    if (bytes > image.bytes()) {
      throw VmftException.badInput(
          "%s %s %d bytes, the file only %d. Use a complete backup; to use this one anyway: truncate --size %3$d %1$s",
          path, problem, bytes, image.bytes());
    }
  }

  private static long recordedBytes(Path path) {
    try {
      return Long.parseLong(new String((byte[]) Files.getAttribute(path, SIZE), ISO_8859_1));
    } catch (IOException | UnsupportedOperationException | IllegalArgumentException e) {
      return 0;
    }
  }

  /** The largest size that a superblock or a partition table states; 0 if there is none. */
  private long statedBytes() {
    return LongStream.of(
            has(1080, "\123\357") ? ext() : 0,
            has(0, "XFSB") ? big.getLong(8) * big.getInt(4) : 0,
            has(0x1_0040, "_BHRfS_M") ? little.getLong(0x1_00d1) : 0, // of this device
            has(1024, "\020\040\365\362") ? little.getLong(1060) << little.getInt(1040) : 0, // F2FS
            has(3, "NTFS    ") ? little.getLong(40) * little.getChar(11) : 0,
            has(3, "EXFAT   ") ? little.getLong(72) << little.get(108) : 0,
            has(54, "FAT") || has(82, "FAT32") ? fat() : 0,
            has(0x8001, "CD001") ? unsigned(0x8050) * little.getChar(0x8080) : 0,
            has(0, "hsqs") ? little.getLong(40) : 0,
            has(512, "LABELONE") ? little.getLong(576) : 0, // LVM
            has(512, "EFI PART") ? (little.getLong(544) + 1) * SECTOR : 0,
            has(4096, "EFI PART") ? (little.getLong(4128) + 1) * 4096 : 0,
            has(510, "\125\252") ? masterBootRecord() : 0,
            0)
        .max()
        .orElseThrow();
  }

  private long ext() {
    boolean has64Bits = (little.getInt(1120) & 0x80) != 0;
    long blocks = unsigned(1028) | (has64Bits ? unsigned(1360) << 32 : 0);
    return unsigned(1048) <= 6 ? blocks << (10 + unsigned(1048)) : 0;
  }

  private long fat() {
    return (little.getChar(19) != 0 ? little.getChar(19) : unsigned(32)) * little.getChar(11);
  }

  /** The end of the last partition. Boot code in the table's place has other flags than these. */
  private long masterBootRecord() {
    int[] entries = {446, 462, 478, 494};
    return IntStream.of(entries).anyMatch(it -> (little.get(it) & 0x7f) != 0)
        ? 0
        : IntStream.of(entries)
            .filter(
                it -> little.get(it + 4) != 0 && little.get(it + 4) != (byte) 0xee) // unused, GPT
            .mapToLong(it -> (unsigned(it + 8) + unsigned(it + 12)) * SECTOR)
            .max()
            .orElse(0);
  }

  private boolean has(int offset, String signature) {
    return little.slice(offset, signature.length()).equals(ISO_8859_1.encode(signature));
  }

  private long unsigned(int offset) {
    return Integer.toUnsignedLong(little.getInt(offset));
  }
}
