package vmft.nbd.wire;

import java.net.ProtocolException;
import java.nio.ByteBuffer;

/** What a server reports about an export ({@code NBD_REP_INFO}). */
public sealed interface Info {
  int EXPORT = 0;
  int NAME = 1;
  int DESCRIPTION = 2;
  int BLOCK_SIZE = 3;

  record Export(long bytes, TransmissionFlags flags) implements Info {
    void put(ByteBuffer out) {
      out.putLong(bytes).putShort((short) flags.bits());
    }

    static Export take(ByteBuffer in) throws ProtocolException {
      Text.expect(in, Long.BYTES + Short.BYTES, "export");
      long bytes = in.getLong();
      if (bytes < 0) {
        throw new ProtocolException(
            "export: expected a size below 2^63 bytes, found " + Long.toUnsignedString(bytes));
      }
      return new Export(bytes, new TransmissionFlags(in.getShort()));
    }
  }

  /** The server's canonical name of the export. */
  record Name(String name) implements Info {}

  record Description(String text) implements Info {}

  /**
   * Limits for requests, in bytes ("Size constraints").
   *
   * @param minimum smallest length, and alignment; a power of 2
   * @param preferred smallest length that the server handles efficiently
   * @param maximum longest payload of a request
   */
  record BlockSize(int minimum, int preferred, long maximum) implements Info {}

  /** Information of unknown type, to be ignored. */
  record Other(int type) implements Info {}

  default void encode(ByteBuffer out) {
    switch (this) {
      case Export export -> export.put(out.putShort((short) EXPORT));
      case Name name -> out.putShort((short) NAME).put(Text.encode(name.name()));
      case Description description ->
          out.putShort((short) DESCRIPTION).put(Text.encodeMessage(description.text()));
      case BlockSize size -> {
        out.putShort((short) BLOCK_SIZE).putInt(size.minimum()).putInt(size.preferred());
        out.putInt((int) size.maximum());
      }
      case Other other -> out.putShort((short) other.type());
    }
  }

  static Info decode(ByteBuffer data) throws ProtocolException {
    Text.expect(data, Short.BYTES, "information");
    int type = data.getShort() & 0xffff;
    return switch (type) {
      case EXPORT -> Export.take(data);
      case NAME -> new Name(Text.take(data, data.remaining(), "export name"));
      case DESCRIPTION -> new Description(Text.take(data, data.remaining(), "description"));
      case BLOCK_SIZE -> {
        Text.expect(data, 3 * Integer.BYTES, "block size");
        yield new BlockSize(data.getInt(), data.getInt(), Integer.toUnsignedLong(data.getInt()));
      }
      default -> new Other(type);
    };
  }
}
