package vmft.snapshot;

import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import java.nio.ByteBuffer;
import vmft.core.Checksum;
import vmft.log.MalformedDataException;

/**
 * A part of a snapshot, as bytes:
 *
 * <pre>
 *   kind (1 byte) | length of body (4) | CRC32C of kind, length and body (4) | body
 * </pre>
 */
record Part(Kind kind, ByteBuffer body) {
  static final int HEADER_BYTES = 1 + Integer.BYTES + Integer.BYTES;

  /** Leaves room for data that cannot be compressed. */
  static final int MAX_BYTES = SnapshotWriter.MAX_DATA_BYTES + (64 << 10);

  /** What the body contains, in the order of the stream. */
  enum Kind {
    PAGES,
    /** Blocks that the guest has written to its image disk. */
    BLOCKS,
    /** Registers and devices. */
    STATE,
    /** The number of parts before this one. */
    END
  }

  byte[] encode() {
    ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + body.remaining());
    out.put((byte) kind.ordinal()).putInt(body.remaining());
    out.putInt(checksum(kind.ordinal(), body));
    return out.put(body.duplicate()).array();
  }

  static Part decode(byte[] bytes) throws MalformedDataException {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    if (bytes.length < HEADER_BYTES || length(in) != bytes.length) {
      throw new MalformedDataException("a part has another length than it says");
    }
    int kind = in.get();
    int checksum = in.getInt(1 + Integer.BYTES);
    ByteBuffer body = in.position(HEADER_BYTES).slice();
    if (checksum != checksum(kind, body)) {
      throw new MalformedDataException("checksum does not match");
    }
    if (kind < 0 || kind >= Kind.values().length) {
      throw new MalformedDataException("part of unknown kind " + kind);
    }
    return new Part(Kind.values()[kind], body);
  }

  /** Length of the whole part that starts here. */
  static int length(ByteBuffer header) throws MalformedDataException {
    int length = header.getInt(1);
    if (length < 0 || length > MAX_BYTES - HEADER_BYTES) {
      throw new MalformedDataException("a part is too long: " + Integer.toUnsignedString(length));
    }
    return HEADER_BYTES + length;
  }

  private static int checksum(int kind, ByteBuffer body) {
    return Checksum.of(
        ByteBuffer.allocate(1 + Integer.BYTES).put((byte) kind).putInt(body.remaining()).flip(),
        body);
  }

  /** Decompresses the rest of a body, which must yield exactly {@code size} bytes. */
  static void decompress(ByteBuffer in, byte[] data, int size) throws MalformedDataException {
    long found;
    try {
      found =
          Zstd.decompressByteArray(
              data, 0, size, in.array(), in.arrayOffset() + in.position(), in.remaining());
    } catch (ZstdException e) {
      throw new MalformedDataException("cannot decompress a part: " + e.getMessage());
    }
    if (found != size) {
      throw new MalformedDataException(
          "expected a part with " + size + " bytes of data, found " + found);
    }
  }
}
