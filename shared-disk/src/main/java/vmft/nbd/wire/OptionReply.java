package vmft.nbd.wire;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.Optional;

/** A server's reply to an {@link Option} ("Option reply types"). */
public sealed interface OptionReply {
  int ACK = 1;
  int SERVER = 2;
  int INFO = 3;
  int META_CONTEXT = 4;
  int ERR_UNSUP = 0x8000_0001;
  int ERR_POLICY = 0x8000_0002;
  int ERR_INVALID = 0x8000_0003;
  int ERR_PLATFORM = 0x8000_0004;
  int ERR_TLS_REQD = 0x8000_0005;
  int ERR_UNKNOWN = 0x8000_0006;
  int ERR_SHUTDOWN = 0x8000_0007;

  int HEADER_BYTES = 20;
  long MAGIC = 0x3e889045565a9L;

  /** The option that this replies to. */
  int option();

  /** The {@code NBD_REP} number. */
  int type();

  /** Success, and the last reply to the option. */
  record Ack(int option) implements OptionReply {
    @Override
    public int type() {
      return ACK;
    }
  }

  /** An export in a list, with an optional description. */
  record Server(int option, String name, String details) implements OptionReply {
    @Override
    public int type() {
      return SERVER;
    }
  }

  record Information(int option, Info info) implements OptionReply {
    @Override
    public int type() {
      return INFO;
    }
  }

  /** A metadata context that is available or was selected. */
  record MetaContext(int option, int id, String name) implements OptionReply {
    @Override
    public int type() {
      return META_CONTEXT;
    }
  }

  /**
   * Failure, and the last reply to the option.
   *
   * @param type an {@code ERR_} number
   * @param message for people; may be empty
   */
  record Refusal(int option, int type, String message) implements OptionReply {}

  /** A reply of unknown type, to be ignored. */
  record Unknown(int option, int type) implements OptionReply {}

  default ByteBuffer encode() {
    ByteBuffer data = data(this);
    return ByteBuffer.allocate(HEADER_BYTES + data.remaining())
        .putLong(MAGIC)
        .putInt(option())
        .putInt(type())
        .putInt(data.remaining())
        .put(data)
        .flip();
  }

  private static ByteBuffer data(OptionReply reply) {
    ByteBuffer out = ByteBuffer.allocate(Integer.BYTES + 2 * Text.MAX_BYTES);
    switch (reply) {
      case Server server -> {
        byte[] name = Text.encode(server.name());
        out.putInt(name.length).put(name).put(Text.encodeMessage(server.details()));
      }
      case Information information -> information.info().encode(out);
      case MetaContext context -> out.putInt(context.id()).put(Text.encode(context.name()));
      case Refusal refusal -> out.put(Text.encodeMessage(refusal.message()));
      default -> {}
    }
    return out.flip();
  }

  /** Takes the next reply off the buffer; empty if it is incomplete. */
  static Optional<OptionReply> decode(ByteBuffer in) throws ProtocolException {
    if (in.remaining() < HEADER_BYTES) {
      return Optional.empty();
    }
    int at = in.position();
    long magic = in.getLong(at);
    if (magic != MAGIC) {
      throw new ProtocolException(
          "option reply: expected the magic %x, found %x".formatted(MAGIC, magic));
    }
    int option = in.getInt(at + 8);
    int type = in.getInt(at + 12);
    Optional<ByteBuffer> data = Text.takeData(in, HEADER_BYTES, "option reply");
    return data.isEmpty() ? Optional.empty() : Optional.of(decode(option, type, data.get()));
  }

  private static OptionReply decode(int option, int type, ByteBuffer data)
      throws ProtocolException {
    if (type < 0) {
      return new Refusal(option, type, message(data));
    }
    return switch (type) {
      case ACK -> new Ack(option);
      case SERVER -> {
        String name = Text.takeWithLength(data, "export name");
        yield new Server(option, name, Text.take(data, data.remaining(), "details"));
      }
      case INFO -> new Information(option, Info.decode(data));
      case META_CONTEXT -> {
        Text.expect(data, Integer.BYTES, "metadata context");
        int id = data.getInt();
        yield new MetaContext(option, id, Text.take(data, data.remaining(), "metadata context"));
      }
      default -> new Unknown(option, type);
    };
  }

  /** A refusal stands even if its message is malformed. */
  private static String message(ByteBuffer data) {
    try {
      return Text.take(data, data.remaining(), "message");
    } catch (ProtocolException e) {
      return "";
    }
  }
}
