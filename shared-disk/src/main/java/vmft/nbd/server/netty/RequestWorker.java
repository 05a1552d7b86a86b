package vmft.nbd.server.netty;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.List;
import vmft.nbd.server.RequestRunner;
import vmft.nbd.server.RequestRunner.Outcome;
import vmft.nbd.server.ServerHandshake.Agreement;
import vmft.nbd.server.Session;
import vmft.nbd.wire.ChunkPayload;
import vmft.nbd.wire.NbdError;
import vmft.nbd.wire.ReplyHeader;
import vmft.nbd.wire.ReplyHeader.Chunk;
import vmft.nbd.wire.Request;

/** Executes the requests of a connection and encodes the replies. Thread-safe. */
final class RequestWorker {
  private final Session session;
  private final RequestRunner runner;
  private final Agreement agreement;
  private final ByteBufAllocator allocator;

  RequestWorker(
      Session session, RequestRunner runner, Agreement agreement, ByteBufAllocator allocator) {
    this.session = session;
    this.runner = runner;
    this.agreement = agreement;
    this.allocator = allocator;
  }

  /**
   * Executes a request that arrived at the session.
   *
   * @param data of a WRITE; otherwise empty
   */
  ByteBuf execute(Request request, ByteBuffer data) {
    return request.type() == Request.READ && request.length() > 0
        ? read(request)
        : reply(request, runner.run(request, data));
  }

  /** Reads from the storage directly into the reply. */
  private ByteBuf read(Request request) {
    int length = (int) request.length();
    ByteBuf reply;
    try {
      reply = dataReply(request, length);
    } catch (OutOfMemoryError e) {
      session.forget(); // only this request fails
      return reply(request, Outcome.failed(NbdError.ENOMEM, "out of memory"));
    }
    Outcome outcome = runner.run(request, reply.internalNioBuffer(reply.writerIndex(), length));
    if (outcome.ok()) {
      return reply.writerIndex(reply.writerIndex() + length);
    }
    reply.release();
    return reply(request, outcome);
  }

  /** Starts a reply with room for data after the writer index. */
  private ByteBuf dataReply(Request request, int length) {
    if (!agreement.structured()) {
      return start(new ReplyHeader.Simple(NbdError.OK.code(), request.cookie()), length);
    }
    int payload = ChunkPayload.OFFSET_BYTES + length;
    return start(new Chunk(Chunk.DONE, Chunk.OFFSET_DATA, request.cookie(), payload), payload)
        .writeLong(request.offset());
  }

  /** Encodes a reply without data. */
  ByteBuf reply(Request request, Outcome outcome) {
    if (!agreement.structured()) {
      return start(new ReplyHeader.Simple(outcome.error().code(), request.cookie()), 0);
    }
    List<? extends ChunkPayload> payloads =
        !outcome.ok()
            ? List.of(new ChunkPayload.Failure(outcome.error().code(), outcome.message()))
            : outcome.statuses().isEmpty() ? List.of(new ChunkPayload.None()) : outcome.statuses();
    ByteBuf all = allocator.directBuffer();
    for (int i = 0; i < payloads.size(); i++) {
      ChunkPayload payload = payloads.get(i);
      ByteBuffer bytes = payload.encode();
      int flags = i == payloads.size() - 1 ? Chunk.DONE : 0;
      ByteBuffer header = ByteBuffer.allocate(Chunk.BYTES);
      new Chunk(flags, payload.type(), request.cookie(), bytes.remaining()).encode(header);
      all.writeBytes(header.flip()).writeBytes(bytes);
    }
    return all;
  }

  private ByteBuf start(ReplyHeader header, int payload) {
    ByteBuf out = allocator.directBuffer(header.bytes() + payload);
    header.encode(out.internalNioBuffer(0, header.bytes()));
    return out.writerIndex(header.bytes());
  }
}
