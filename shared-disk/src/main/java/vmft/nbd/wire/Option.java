package vmft.nbd.wire;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A client's message of the handshake ("Option types"). */
public sealed interface Option {
  int EXPORT_NAME = 1;
  int ABORT = 2;
  int LIST = 3;
  int STARTTLS = 5;
  int INFO = 6;
  int GO = 7;
  int STRUCTURED_REPLY = 8;
  int LIST_META_CONTEXT = 9;
  int SET_META_CONTEXT = 10;

  int HEADER_BYTES = 16;

  /** The {@code NBD_OPT} number. */
  int code();

  /** Opens an export in the old form, which has no reply for a refusal. */
  record OpenByName(String name) implements Option {
    @Override
    public int code() {
      return EXPORT_NAME;
    }
  }

  /** ABORT, LIST, STARTTLS or STRUCTURED_REPLY, which carry no data. */
  record Plain(int code) implements Option {}

  /**
   * Opens an export (GO) or only asks about it (INFO).
   *
   * @param requests types of {@link Info} to include in the reply
   */
  record Open(boolean opens, String name, List<Integer> requests) implements Option {
    public Open {
      requests = List.copyOf(requests);
    }

    @Override
    public int code() {
      return opens ? GO : INFO;
    }
  }

  /** Selects metadata contexts (SET_META_CONTEXT) or lists them (LIST_META_CONTEXT). */
  record MetaContexts(boolean sets, String export, List<String> queries) implements Option {
    public MetaContexts {
      queries = List.copyOf(queries);
    }

    @Override
    public int code() {
      return sets ? SET_META_CONTEXT : LIST_META_CONTEXT;
    }
  }

  /** An unknown option; its data is skipped. */
  record Unknown(int code) implements Option {}

  /** An option with malformed data. The connection stays usable. */
  record Invalid(int code, String reason) implements Option {}

  default ByteBuffer encode() {
    byte[] data = data(this);
    return ByteBuffer.allocate(HEADER_BYTES + data.length)
        .putLong(Greeting.OPTION_MAGIC)
        .putInt(code())
        .putInt(data.length)
        .put(data)
        .flip();
  }

  private static byte[] data(Option option) {
    switch (option) {
      case OpenByName open -> {
        return Text.encode(open.name());
      }
      case Open open -> {
        byte[] name = Text.encode(open.name());
        int bytes = Integer.BYTES + name.length + Short.BYTES * (1 + open.requests().size());
        ByteBuffer out = ByteBuffer.allocate(bytes).putInt(name.length).put(name);
        out.putShort((short) open.requests().size());
        open.requests().forEach(type -> out.putShort(type.shortValue()));
        return out.array();
      }
      case MetaContexts contexts -> {
        byte[] export = Text.encode(contexts.export());
        List<byte[]> queries = contexts.queries().stream().map(Text::encode).toList();
        int bytes = queries.stream().mapToInt(query -> Integer.BYTES + query.length).sum();
        ByteBuffer out = ByteBuffer.allocate(2 * Integer.BYTES + export.length + bytes);
        out.putInt(export.length).put(export).putInt(queries.size());
        queries.forEach(query -> out.putInt(query.length).put(query));
        return out.array();
      }
      default -> {
        return new byte[0];
      }
    }
  }

  /** Takes the next option off the buffer; empty if it is incomplete. */
  static Optional<Option> decode(ByteBuffer in) throws ProtocolException {
    if (in.remaining() < HEADER_BYTES) {
      return Optional.empty();
    }
    int at = in.position();
    long magic = in.getLong(at);
    if (magic != Greeting.OPTION_MAGIC) {
      throw new ProtocolException("option: expected IHAVEOPT, found %016x".formatted(magic));
    }
    int code = in.getInt(at + 8);
    return Text.takeData(in, HEADER_BYTES, "option").map(data -> decode(code, data));
  }

  private static Option decode(int code, ByteBuffer data) {
    try {
      Option option =
          switch (code) {
            case EXPORT_NAME -> new OpenByName(Text.take(data, data.remaining(), "export name"));
            case ABORT, LIST, STARTTLS, STRUCTURED_REPLY -> new Plain(code);
            case INFO, GO -> open(code == GO, data);
            case LIST_META_CONTEXT, SET_META_CONTEXT ->
                metaContexts(code == SET_META_CONTEXT, data);
            default -> new Unknown(code);
          };
      boolean ignoresData = code == ABORT || option instanceof Unknown;
      if (data.hasRemaining() && !ignoresData) {
        throw new ProtocolException(
            "option: expected no more data, found %d bytes".formatted(data.remaining()));
      }
      return option;
    } catch (ProtocolException e) {
      return new Invalid(code, e.getMessage());
    }
  }

  private static Option open(boolean opens, ByteBuffer data) throws ProtocolException {
    String name = Text.takeWithLength(data, "export name");
    Text.expect(data, Short.BYTES, "information requests");
    int count = data.getShort() & 0xffff;
    Text.expect(data, (long) Short.BYTES * count, "information requests");
    List<Integer> requests = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      requests.add(data.getShort() & 0xffff);
    }
    return new Open(opens, name, requests);
  }

  private static Option metaContexts(boolean sets, ByteBuffer data) throws ProtocolException {
    String export = Text.takeWithLength(data, "export name");
    Text.expect(data, Integer.BYTES, "queries");
    long count = Integer.toUnsignedLong(data.getInt());
    Text.expect(data, Integer.BYTES * count, "queries");
    List<String> queries = new ArrayList<>();
    for (long i = 0; i < count; i++) {
      queries.add(Text.takeWithLength(data, "query"));
    }
    return new MetaContexts(sets, export, queries);
  }
}
