package vmft.nbd.client;

import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongFunction;
import vmft.nbd.client.ClientRequest.Operation;
import vmft.nbd.wire.ChunkPayload;
import vmft.nbd.wire.ChunkPayload.Extent;
import vmft.nbd.wire.NbdError;
import vmft.nbd.wire.ReplyHeader;

/**
 * Assembles answers from a server's replies. Data is copied once, to its final place. Replies that
 * do not match the requests in flight raise a {@link ProtocolException}.
 */
public final class ReplyDecoder {
  private static final byte[] NO_DATA = {};

  private final ClientHandshake.Agreement agreement;
  private final LongFunction<Optional<ClientRequest>> inFlight;
  private final Answers answers;

  /** Structured replies of which some chunks are missing, by cookie. */
  private final Map<Long, StructuredReply> unfinished = new HashMap<>();

  /** The reply or chunk being received; null between them. */
  private ReplyHeader header;

  private DataChunk data;

  /** Receives complete answers. */
  @FunctionalInterface
  public interface Answers {
    void onReply(long cookie, NbdError error, byte[] data, Map<String, List<Extent>> extents);
  }

  /** Data of a read that is being received. */
  private static final class DataChunk {
    private final byte[] into;
    private final int end;
    private int at;

    DataChunk(byte[] into, int at, int length) {
      this.into = into;
      this.at = at;
      this.end = at + length;
    }

    /** Copies what is available; returns whether the chunk is complete. */
    boolean fill(ByteBuffer in) {
      int length = Math.min(end - at, in.remaining());
      in.get(into, at, length);
      at += length;
      return at == end;
    }
  }

  /**
   * @param inFlight finds the request with a given cookie
   */
  public ReplyDecoder(
      ClientHandshake.Agreement agreement,
      LongFunction<Optional<ClientRequest>> inFlight,
      Answers answers) {
    this.agreement = agreement;
    this.inFlight = inFlight;
    this.answers = answers;
  }

  /** Consumes as much of the buffer as possible. The rest must be offered again with more data. */
  public void take(ByteBuffer in) throws ProtocolException {
    boolean progress = true;
    while (progress) {
      progress = header == null ? takeHeader(in) : takeBody(in);
    }
  }

  private boolean takeHeader(ByteBuffer in) throws ProtocolException {
    Optional<ReplyHeader> found = ReplyHeader.decode(in);
    if (found.isPresent()) {
      header = found.get();
      if (header instanceof ReplyHeader.Simple simple) {
        beginSimple(simple);
      }
    }
    return found.isPresent();
  }

  private void beginSimple(ReplyHeader.Simple simple) throws ProtocolException {
    ClientRequest request = request(simple.cookie());
    boolean ok = simple.error() == 0;
    boolean hasData = ok && request.operation() == Operation.READ;
    boolean hasExtents = ok && request.operation() == Operation.EXTENTS;
    if ((hasData && agreement.structured())
        || hasExtents
        || unfinished.containsKey(simple.cookie())) {
      throw new ProtocolException(
          "reply: expected a structured reply to a %s, found a simple one"
              .formatted(request.operation()));
    }
    int length = hasData ? (int) request.length() : 0;
    data = hasData ? new DataChunk(new byte[length], 0, length) : null;
  }

  private boolean takeBody(ByteBuffer in) throws ProtocolException {
    if (data == null && header instanceof ReplyHeader.Chunk chunk) {
      return takeChunk(chunk, in);
    }
    if (data != null && !data.fill(in)) {
      return false;
    }
    finish();
    return true;
  }

  private boolean takeChunk(ReplyHeader.Chunk chunk, ByteBuffer in) throws ProtocolException {
    boolean isData = chunk.type() == ReplyHeader.Chunk.OFFSET_DATA;
    if (in.remaining() < (isData ? ChunkPayload.OFFSET_BYTES : chunk.length())) {
      return false;
    }
    StructuredReply reply = reply(chunk);
    if (isData) {
      int length = chunk.length() - ChunkPayload.OFFSET_BYTES;
      data = new DataChunk(reply.data, reply.place(in.getLong(), length), length);
    } else {
      ByteBuffer payload = in.slice(in.position(), chunk.length());
      in.position(in.position() + chunk.length());
      reply.add(ChunkPayload.decode(chunk.type(), payload));
      finish();
    }
    return true;
  }

  private StructuredReply reply(ReplyHeader.Chunk chunk) throws ProtocolException {
    if (!agreement.structured()) {
      throw new ProtocolException("reply: expected a simple reply, found a structured one");
    }
    StructuredReply reply = unfinished.get(chunk.cookie());
    if (reply == null) {
      reply = new StructuredReply(request(chunk.cookie()), agreement.contexts());
      unfinished.put(chunk.cookie(), reply);
    }
    return reply;
  }

  private ClientRequest request(long cookie) throws ProtocolException {
    return inFlight
        .apply(cookie)
        .orElseThrow(() ->
            new ProtocolException(
                "reply: expected the cookie of a request in flight, found " + cookie));
  }

  private void finish() throws ProtocolException {
    ReplyHeader done = header;
    byte[] bytes = data == null ? NO_DATA : data.into;
    header = null;
    data = null;
    if (done instanceof ReplyHeader.Simple simple) {
      answers.onReply(simple.cookie(), NbdError.of(simple.error()), bytes, Map.of());
    } else if (((ReplyHeader.Chunk) done).done()) {
      unfinished.remove(done.cookie()).finish(done.cookie(), answers);
    }
  }

  /** An answer that arrives in chunks, in any order. */
  private static final class StructuredReply {
    private final ClientRequest request;
    private final Map<Integer, String> contextNames;
    private final byte[] data;
    private final Ranges filled = new Ranges();
    private final Map<String, List<Extent>> extents = new HashMap<>();
    private long missing;
    private NbdError error = NbdError.OK;

    StructuredReply(ClientRequest request, Map<Integer, String> contextNames) {
      this.request = request;
      this.contextNames = contextNames;
      boolean reads = request.operation() == Operation.READ;
      this.data = reads ? new byte[(int) request.length()] : NO_DATA;
      this.missing = data.length;
    }

    /** Reserves the place of a chunk in {@link #data}; each byte may arrive only once. */
    int place(long offset, long length) throws ProtocolException {
      long from = offset - request.offset();
      if (from < 0 || length < 1 || from > data.length - length) {
        throw new ProtocolException(
            "reply: expected data from %d to %d, found %d bytes at %d"
                .formatted(request.offset(), request.offset() + data.length, length, offset));
      }
      if (filled.overlaps(from, from + length)) {
        throw new ProtocolException("reply: expected each byte once, found one twice at " + offset);
      }
      filled.add(from, from + length);
      missing -= length;
      return (int) from;
    }

    void add(ChunkPayload payload) throws ProtocolException {
      switch (payload) {
        case ChunkPayload.Hole hole -> place(hole.offset(), hole.length());
        case ChunkPayload.Failure failure when error == NbdError.OK -> {
          NbdError found = NbdError.of(failure.error());
          error = found == NbdError.OK ? NbdError.EINVAL : found;
        }
        case ChunkPayload.BlockStatus status -> addExtents(status);
        default -> {}
      }
    }

    private void addExtents(ChunkPayload.BlockStatus status) throws ProtocolException {
      String name = contextNames.get(status.context());
      if (request.operation() != Operation.EXTENTS || name == null || extents.containsKey(name)) {
        throw new ProtocolException(
            "reply: expected a selected metadata context, found id " + status.context());
      }
      if (status.extents().stream().anyMatch(extent -> extent.length() < 1)) {
        throw new ProtocolException("reply: expected extents of at least 1 byte, found 0");
      }
      extents.put(name, status.extents());
    }

    /** Completes the answer; a successful one must contain everything that was requested. */
    void finish(long cookie, Answers answers) throws ProtocolException {
      if (error != NbdError.OK) {
        answers.onReply(cookie, error, NO_DATA, Map.of());
        return;
      }
      boolean lacksExtents = request.operation() == Operation.EXTENTS && extents.isEmpty();
      if (missing != 0 || lacksExtents) {
        throw new ProtocolException(
            "reply: expected %d more bytes of a %s, found the end"
                .formatted(missing, request.operation()));
      }
      answers.onReply(cookie, NbdError.OK, data, extents);
    }
  }
}
