package vmft.trace;

import java.nio.ByteBuffer;
import java.util.Locale;
import vmft.core.Checksum;

/**
 * A trace file is a fixed preamble followed by sections: the header, the blocks of log entries with
 * marks between them, an index of the blocks, and a footer that points to the index. A file without
 * index and footer was not closed. Each section is
 *
 * <pre>
 *   kind (1 byte) | length of body (4) | CRC32C of kind, length and body (4) | body
 * </pre>
 */
record TraceSection(Kind kind, ByteBuffer body) {
  static final int HEADER_BYTES = 1 + Integer.BYTES + Integer.BYTES;

  /** The content of a section, with its code in the file and the maximum length of its body. */
  enum Kind {
    HEADER('H', 1 << 20),
    BLOCK('B', TraceBlock.MAX_BODY_BYTES),
    MARKS('M', MarkCodec.MAX_BODY_BYTES),
    INDEX('I', Integer.MAX_VALUE - HEADER_BYTES),
    /** The offset of the index. */
    FOOTER('F', Long.BYTES);

    final byte code;
    final int maxBodyBytes;

    Kind(char code, int maxBodyBytes) {
      this.code = (byte) code;
      this.maxBodyBytes = maxBodyBytes;
    }

    /** The kind with this code; null if there is none. */
    static Kind ofCode(byte code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      return null;
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The section as stored in the file. */
  ByteBuffer encode() {
    return ByteBuffer.allocate(HEADER_BYTES + body.remaining())
        .put(kind.code)
        .putInt(body.remaining())
        .putInt(checksum())
        .put(body.duplicate())
        .flip();
  }

  int sizeInFile() {
    return HEADER_BYTES + body.remaining();
  }

  int checksum() {
    return Checksum.of(
        ByteBuffer.allocate(1 + Integer.BYTES).put(kind.code).putInt(body.remaining()).flip(),
        body);
  }
}
