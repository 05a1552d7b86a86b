package vmft.nbd.server.netty;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.LongToIntFunction;
import vmft.nbd.wire.ChunkPayload;
import vmft.nbd.wire.Greeting;
import vmft.nbd.wire.NbdError;
import vmft.nbd.wire.Option;
import vmft.nbd.wire.OptionReply;
import vmft.nbd.wire.ReplyHeader;
import vmft.nbd.wire.Request;

/** A blocking client that sends exactly what a test asks for. */
final class RawClient implements AutoCloseable {
  private static final int PATIENCE_MILLIS = 15_000;
  private static final int OPTION_REPLY_HEADER = 20;

  private final Socket socket = new Socket();
  private final DataInputStream in;
  private final OutputStream out;
  private boolean structured;

  /** A reply, with the data of a READ or the message of an error. */
  record Reply(long cookie, NbdError error, byte[] data, String message) {}

  private RawClient(InetSocketAddress address) throws IOException {
    socket.connect(address, PATIENCE_MILLIS);
    socket.setSoTimeout(PATIENCE_MILLIS);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(socket.getInputStream());
    out = socket.getOutputStream();
  }

  /** Connects and exchanges greetings. */
  static RawClient connect(InetSocketAddress address) throws IOException {
    RawClient client = new RawClient(address);
    client.take(Greeting.SERVER_BYTES);
    client.send(Greeting.encodeClient(Greeting.FIXED_NEWSTYLE | Greeting.NO_ZEROES));
    return client;
  }

  /** Opens an export with simple replies. */
  static RawClient open(InetSocketAddress address, String export) throws IOException {
    RawClient client = connect(address);
    client.go(export);
    return client;
  }

  /** Opens an export with structured replies. */
  static RawClient openStructured(InetSocketAddress address, String export) throws IOException {
    RawClient client = connect(address);
    client.ask(new Option.Plain(Option.STRUCTURED_REPLY));
    client.ask(new Option.MetaContexts(true, export, List.of("base:allocation")));
    client.structured = true;
    client.go(export);
    return client;
  }

  private void go(String export) throws IOException {
    OptionReply last = ask(new Option.Open(true, export, List.of()));
    if (!(last instanceof OptionReply.Ack)) {
      throw new IOException("refused: " + last);
    }
  }

  /** Sends an option and returns the last reply to it. */
  OptionReply ask(Option option) throws IOException {
    send(option.encode());
    while (true) {
      ByteBuffer header = take(OPTION_REPLY_HEADER);
      ByteBuffer data = take(header.getInt(16));
      ByteBuffer whole = ByteBuffer.allocate(OPTION_REPLY_HEADER + data.remaining());
      OptionReply reply = OptionReply.decode(whole.put(header).put(data).flip()).orElseThrow();
      if (reply instanceof OptionReply.Ack || reply instanceof OptionReply.Refusal) {
        return reply;
      }
    }
  }

  void send(ByteBuffer bytes) throws IOException {
    byte[] copy = new byte[bytes.remaining()];
    bytes.get(copy);
    out.write(copy);
  }

  void send(Request request, byte... data) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(Request.BYTES + data.length);
    request.encode(bytes);
    send(bytes.put(data).flip());
  }

  void write(long cookie, long offset, byte... data) throws IOException {
    send(new Request(Request.WRITE, cookie, offset, data.length), data);
  }

  /** Receives the reply to a request other than READ. */
  Reply reply() throws IOException {
    return reply(0);
  }

  /**
   * Receives a reply.
   *
   * @param length of the data that a READ requested
   */
  Reply reply(int length) throws IOException {
    return replyOf(cookie -> length);
  }

  /** Receives the reply to one of several requests, whose lengths are known by cookie. */
  Reply replyOf(LongToIntFunction length) throws IOException {
    return structured ? structuredReply() : simpleReply(length);
  }

  private Reply simpleReply(LongToIntFunction length) throws IOException {
    ReplyHeader.Simple header = (ReplyHeader.Simple) header(ReplyHeader.Simple.BYTES);
    NbdError error = NbdError.of(header.error());
    byte[] data = take(error == NbdError.OK ? length.applyAsInt(header.cookie()) : 0).array();
    return new Reply(header.cookie(), error, data, "");
  }

  private Reply structuredReply() throws IOException {
    ReplyHeader.Chunk chunk = (ReplyHeader.Chunk) header(ReplyHeader.Chunk.BYTES);
    ByteBuffer payload = take(chunk.length());
    if (chunk.type() == ReplyHeader.Chunk.OFFSET_DATA) {
      payload.getLong();
      byte[] data = new byte[payload.remaining()];
      payload.get(data);
      return new Reply(chunk.cookie(), NbdError.OK, data, "");
    }
    ChunkPayload decoded = ChunkPayload.decode(chunk.type(), payload);
    return decoded instanceof ChunkPayload.Failure failure
        ? new Reply(chunk.cookie(), NbdError.of(failure.error()), new byte[0], failure.message())
        : new Reply(chunk.cookie(), NbdError.OK, new byte[0], decoded.toString());
  }

  private ReplyHeader header(int bytes) throws IOException {
    return ReplyHeader.decode(take(bytes)).orElseThrow();
  }

  private ByteBuffer take(int bytes) throws IOException {
    byte[] taken = new byte[bytes];
    in.readFully(taken);
    return ByteBuffer.wrap(taken);
  }

  /** Reads the rest; returns whether the server closed the connection. */
  boolean isEnded() throws IOException {
    try {
      in.readAllBytes();
      return true;
    } catch (SocketException e) {
      return true;
    }
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
