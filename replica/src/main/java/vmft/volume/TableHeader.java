package vmft.volume;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Optional;
import vmft.core.Checksum;
import vmft.nbd.store.BlockStore;

/**
 * The start of a table. It fits into one sector, which a power cut does not tear.
 *
 * @param revision grows with each header that is written
 * @param key of the {@link BlockHash}
 * @param bytes of the volume
 * @param root covers the summaries outside the hot zones
 * @param unproven whether the hot zones may have blocks that never had a checksum
 * @param hot the zones in which blocks may have changed without their checksums
 */
record TableHeader(long revision, long key, long bytes, long root, boolean unproven, BitSet hot) {
  private static final int BYTES = 512;
  private static final int ZONES_AT = 44;
  private static final int CRC_AT = BYTES - Integer.BYTES;
  private static final long MAGIC = ByteBuffer.wrap("vmftsum1".getBytes(US_ASCII)).getLong();

  static final int MAX_ZONES = (CRC_AT - ZONES_AT) * Byte.SIZE;

  /** The later one of the two; empty if both are damaged. */
  static Optional<TableHeader> read(BlockStore table) {
    Optional<TableHeader> first = read(table, 0, Reading.CACHED);
    Optional<TableHeader> second = read(table, Layout.HEADER_DISTANCE, Reading.CACHED);
    return second
        .filter(it -> first.isEmpty() || it.revision > first.get().revision)
        .or(() -> first);
  }

  private static Optional<TableHeader> read(BlockStore table, long offset, Reading reading) {
    ByteBuffer in = ByteBuffer.allocate(BYTES);
    try {
      reading.read(table, offset, in);
    } catch (IOException e) {
      return Optional.empty();
    }
    if (in.flip().getLong() != MAGIC || in.getInt(CRC_AT) != crc(in)) {
      return Optional.empty();
    }
    BitSet hot = BitSet.valueOf(in.slice(ZONES_AT, CRC_AT - ZONES_AT));
    return Optional.of(
            new TableHeader(
                in.getLong(), in.getLong(), in.getLong(), in.getLong(), in.getInt() != 0, hot))
        .filter(it -> it.bytes > 0);
  }

  /** Whether the disk has this header in both places of a table. */
  boolean isIn(BlockStore table) {
    return read(table, 0, Reading.UNCACHED).equals(Optional.of(this))
        && read(table, Layout.HEADER_DISTANCE, Reading.UNCACHED).equals(Optional.of(this));
  }

  /** Writes both, without a flush. */
  void write(BlockStore table) throws IOException {
    ByteBuffer out = ByteBuffer.allocate(BYTES).putLong(MAGIC).putLong(revision).putLong(key);
    out.putLong(bytes).putLong(root).putInt(unproven ? 1 : 0).put(hot.toByteArray());
    out.putInt(CRC_AT, crc(out));
    table.write(0, out.clear());
    table.write(Layout.HEADER_DISTANCE, out.clear());
  }

  private static int crc(ByteBuffer header) {
    return Checksum.of(header.duplicate().clear().limit(CRC_AT));
  }
}
