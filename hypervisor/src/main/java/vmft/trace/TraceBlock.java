package vmft.trace;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.List;
import vmft.log.EntryCodec;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.log.MalformedDataException;

/**
 * A block of log entries in a trace file: what the index knows about it, and the encoding of its
 * section. The body consists of the fields of this record except the offset, the size of the packed
 * entries, and the packed entries compressed with zstd.
 *
 * @param offset of the block's section in the file
 * @param first position of the first entry
 * @param firstCount instruction count of the first entry
 * @param entryCount number of entries, at least 1
 * @param writtenAtMillis wall clock when the block was written, in milliseconds since 1970 UTC
 */
public record TraceBlock(
    long offset, LogPosition first, long firstCount, int entryCount, long writtenAtMillis) {
  /** A block is complete when its packed entries reach this size. */
  static final int FULL_AT_BYTES = 64 << 10;

  private static final int MAX_PACKED_BYTES = FULL_AT_BYTES + EntryCodec.MAX_ENTRY_BYTES;
  private static final int FIELD_BYTES = 2 * Long.BYTES + Integer.BYTES + Long.BYTES;
  private static final int BODY_HEADER_BYTES = FIELD_BYTES + Integer.BYTES;

  /** Incompressible data grows by less than a tenth. */
  static final int MAX_BODY_BYTES = BODY_HEADER_BYTES + MAX_PACKED_BYTES * 11 / 10;

  static final int INDEX_ENTRY_BYTES = Long.BYTES + FIELD_BYTES;

  /** Position after the last entry. */
  public LogPosition end() {
    return first.plus(entryCount);
  }

  /**
   * @param packed the entries, packed by {@link vmft.log.EntryEncoder}
   */
  TraceSection toSection(byte[] packed) {
    byte[] compressed = Zstd.compress(packed);
    ByteBuffer body = ByteBuffer.allocate(BODY_HEADER_BYTES + compressed.length);
    putFields(body);
    return new TraceSection(
        TraceSection.Kind.BLOCK, body.putInt(packed.length).put(compressed).flip());
  }

  static TraceBlock fromSection(TraceSection section, long offset) throws MalformedDataException {
    return getFields(section.body().duplicate(), offset);
  }

  /** Unpacks the entries of this block's section. */
  List<LogEntry> entries(TraceSection section) throws MalformedDataException {
    ByteBuffer body = section.body().duplicate();
    if (!getFields(body, offset).equals(this)) {
      throw new MalformedDataException("block differs from its description in the index");
    }
    int packedSize = body.getInt();
    if (packedSize < 0 || packedSize > MAX_PACKED_BYTES) {
      throw new MalformedDataException(
          "expected at most " + MAX_PACKED_BYTES + " bytes of entries, found " + packedSize);
    }
    byte[] compressed = new byte[body.remaining()];
    body.get(compressed);
    List<LogEntry> entries;
    try {
      entries = EntryCodec.unpack(Zstd.decompress(compressed, packedSize), entryCount);
    } catch (ZstdException e) {
      throw new MalformedDataException("entries cannot be decompressed: " + e.getMessage());
    }
    if (entries.get(0).count() != firstCount) {
      throw new MalformedDataException("first entry has another instruction count than the block");
    }
    return entries;
  }

  void putTo(ByteBuffer index) {
    index.putLong(offset);
    putFields(index);
  }

  static TraceBlock getFrom(ByteBuffer index) throws MalformedDataException {
    return getFields(index, index.getLong());
  }

  private void putFields(ByteBuffer out) {
    out.putLong(first.value()).putLong(firstCount).putInt(entryCount).putLong(writtenAtMillis);
  }

  private static TraceBlock getFields(ByteBuffer in, long offset) throws MalformedDataException {
    try {
      long first = in.getLong();
      long firstCount = in.getLong();
      int entryCount = in.getInt();
      if (first >= 0 && firstCount >= 0 && entryCount >= 1) {
        return new TraceBlock(offset, new LogPosition(first), firstCount, entryCount, in.getLong());
      }
    } catch (BufferUnderflowException e) {
      // reported below
    }
    throw new MalformedDataException("invalid description of a block");
  }
}
