package vmft.nbd.server.netty;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import vmft.nbd.server.RequestRunner;
import vmft.nbd.server.RequestRunner.Outcome;
import vmft.nbd.server.ServerHandshake.Agreement;
import vmft.nbd.server.Session;
import vmft.nbd.wire.NbdError;
import vmft.nbd.wire.Request;

/**
 * A connection with an open export. Its event loop receives requests and sends replies. The loop
 * also executes small reads and writes while the storage is fast, which saves handing them to
 * another thread; see {@link Latency}.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
final class TransmissionHandler extends ByteToMessageDecoder {
  /** Limits for requests in the pool; the connection is not read while one is reached. */
  private static final int MAX_REQUESTS = 256;

  private static final long MAX_BYTES = 8 << 20;

  /** Size at which replies are sent although more requests are waiting. */
  private static final int FLUSH_BYTES = 256 << 10;

  private final NbdServer server;
  private final Session session;
  private final RequestRunner runner;
  private final Agreement agreement;
  private final Latency latency;

  /** Replies from the pool; bounded by the requests in it. */
  private final Queue<Reply> replies = new ConcurrentLinkedQueue<>();

  private final AtomicBoolean deliveryScheduled = new AtomicBoolean();
  private ChannelHandlerContext context;
  private RequestWorker worker;

  /** The WRITE whose data is being received; null if there is none. */
  private IncomingWrite incoming;

  private int pooledRequests;
  private long pooledBytes;
  private int unsentBytes;

  /** Whether further input is ignored, because the client leaves or is gone. */
  private boolean leaving;

  private boolean shuttingDown;

  private record Reply(Request request, ByteBuf bytes, long nanos) {}

  TransmissionHandler(NbdServer server, Session session, Agreement agreement) {
    this.server = server;
    this.session = session;
    this.agreement = agreement;
    this.runner = new RequestRunner(session, agreement);
    this.latency = new Latency(session.store().mayStall());
  }

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    this.context = context;
    this.worker = new RequestWorker(session, runner, agreement, context.alloc());
  }

  // ---- receiving -------------------------------------------------------------------------------

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
      throws ProtocolException {
    if (leaving) {
      in.skipBytes(in.readableBytes());
    } else if (incoming != null) {
      if (incoming.take(in)) {
        IncomingWrite write = incoming;
        incoming = null;
        onReceived(write);
      }
    } else if (in.readableBytes() >= Request.BYTES && !isFull()) {
      Request request = Request.decode(in.internalNioBuffer(in.readerIndex(), Request.BYTES));
      in.skipBytes(Request.BYTES);
      onRequest(request, in);
    }
  }

  private void onRequest(Request request, ByteBuf in) {
    if (request.type() == Request.DISCONNECT) {
      leaving = true;
      closeWhenIdle();
      return;
    }
    Optional<Outcome> objection = check(request);
    boolean runsHere = latency.allowsLoop(request);
    boolean dataIsHere = runsHere && in.readableBytes() >= request.payload();
    if (request.payload() > 0 && (objection.isPresent() || !dataIsHere)) {
      incoming = new IncomingWrite(request, objection.isEmpty());
    } else if (objection.isPresent()) {
      send(worker.reply(request, objection.get()));
    } else if (runsHere) {
      executeHere(request, in);
    } else {
      executeInPool(request, null);
    }
  }

  private void onReceived(IncomingWrite write) {
    Request request = write.request;
    if (write.data == null) {
      Optional<Outcome> objection = check(request);
      send(
          worker.reply(
              request,
              objection.orElseGet(() -> Outcome.failed(NbdError.ENOMEM, "out of memory"))));
    } else if (latency.allowsLoop(request)) {
      executeHere(request, write.data);
      write.data.release();
    } else {
      executeInPool(request, write.data);
    }
  }

  private Optional<Outcome> check(Request request) {
    return shuttingDown
        ? Optional.of(Outcome.failed(NbdError.ESHUTDOWN, "the server is shutting down"))
        : runner.check(request);
  }

  /** A WRITE whose data is being received. */
  private final class IncomingWrite {
    private final Request request;

    /**
     * The request's data. It is null if the data is skipped, because the request is refused or
     * memory is short.
     */
    private ByteBuf data;

    private long missing;

    IncomingWrite(Request request, boolean accepted) {
      this.request = request;
      this.missing = request.payload();
      try {
        this.data = accepted ? context.alloc().directBuffer((int) request.length()) : null;
      } catch (OutOfMemoryError e) {
        this.data = null; // only this request fails
      }
    }

    /** Takes its data off the buffer; returns whether all of it was received. */
    boolean take(ByteBuf in) {
      int part = (int) Math.min(missing, in.readableBytes());
      if (data == null) {
        in.skipBytes(part);
      } else {
        data.writeBytes(in, part);
      }
      missing -= part;
      return missing == 0;
    }
  }

  // ---- executing -------------------------------------------------------------------------------

  /** Executes a request on the event loop and takes the data of a WRITE off the buffer. */
  private void executeHere(Request request, ByteBuf data) {
    int length = (int) request.payload();
    session.arrive();
    long start = System.nanoTime();
    ByteBuf reply = worker.execute(request, data.internalNioBuffer(data.readerIndex(), length));
    latency.onExecuted(request, System.nanoTime() - start);
    data.skipBytes(length);
    send(reply);
  }

  private void executeInPool(Request request, ByteBuf data) {
    pooledRequests++;
    pooledBytes += weight(request);
    session.arrive();
    server
        .storageThreads()
        .execute(() -> {
          try {
            long start = System.nanoTime();
            ByteBuffer payload = data == null ? ByteBuffer.allocate(0) : data.nioBuffer();
            ByteBuf bytes = worker.execute(request, payload);
            if (data != null) {
              data.release();
            }
            deliver(new Reply(request, bytes, System.nanoTime() - start));
          } catch (RuntimeException e) {
            // A bug. Close the connection, so that the client does not wait for an answer.
            context.executor().execute(() -> exceptionCaught(context, e));
          }
        });
    pauseOrResume();
  }

  private static long weight(Request request) {
    return request.carriesData() ? request.length() : 0;
  }

  /** Passes a reply to the loop, which is woken once for all replies that are waiting. */
  private void deliver(Reply reply) {
    replies.add(reply);
    if (deliveryScheduled.compareAndSet(false, true)) {
      context.executor().execute(this::sendReplies);
    }
  }

  private void sendReplies() {
    deliveryScheduled.set(false); // first, so that a reply added from now on is not missed
    for (Reply reply = replies.poll(); reply != null; reply = replies.poll()) {
      pooledRequests--;
      pooledBytes -= weight(reply.request());
      latency.onExecuted(reply.request(), reply.nanos());
      send(reply.bytes());
    }
    flush();
    closeWhenIdle();
    pauseOrResume();
  }

  /**
   * Measures the latency of the storage to decide where to execute requests. The page cache answers
   * faster than a request can be handed to another thread. But the loop must not wait for a device,
   * because that would serialize the requests. The pool takes over when more than about one in five
   * requests is slow.
   */
  private static final class Latency {
    private static final long SLOW_NANOS = 100_000;

    /**
     * The longest request that the event loop executes itself. Longer ones gain more from parallel
     * execution than they lose.
     */
    private static final int MAX_LENGTH = 256 << 10;

    private static final int STEP_UP = 4;
    private static final int MAX_SCORE = 8 * STEP_UP;

    private final boolean mayStall;

    /** Rises by {@link #STEP_UP} with each slow request and falls by 1 with each fast one. */
    private int score;

    Latency(boolean mayStall) {
      this.mayStall = mayStall;
    }

    boolean allowsLoop(Request request) {
      return !mayStall
          && request.carriesData()
          && request.length() <= MAX_LENGTH
          && !request.has(Request.FLAG_FUA)
          && score < MAX_SCORE / 2;
    }

    void onExecuted(Request request, long nanos) {
      if (request.carriesData()) {
        score = nanos > SLOW_NANOS ? Math.min(MAX_SCORE, score + STEP_UP) : Math.max(0, score - 1);
      }
    }
  }

  // ---- sending and flow control ----------------------------------------------------------------

  private void send(ByteBuf reply) {
    unsentBytes += reply.readableBytes();
    context.write(reply, context.voidPromise());
    if (unsentBytes >= FLUSH_BYTES) {
      flush();
    }
  }

  private void flush() {
    if (unsentBytes > 0) {
      unsentBytes = 0;
      context.flush();
    }
  }

  private boolean isFull() {
    return pooledRequests >= MAX_REQUESTS
        || pooledBytes >= MAX_BYTES
        || !context.channel().isWritable();
  }

  private void pauseOrResume() {
    boolean reading = !isFull();
    if (context.channel().config().isAutoRead() == reading) {
      return;
    }
    context.channel().config().setAutoRead(reading);
    if (reading) {
      context.executor().execute(this::decodeBuffered);
    }
  }

  /** Decodes input that was received before a pause. */
  private void decodeBuffered() {
    try {
      channelRead(context, Unpooled.EMPTY_BUFFER);
      flush();
    } catch (Exception e) {
      exceptionCaught(context, e);
    }
  }

  /** Does not request more input during a pause, as the inherited method does. */
  @Override
  public void channelReadComplete(ChannelHandlerContext context) {
    discardSomeReadBytes();
    flush();
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    pauseOrResume();
  }

  // ---- closing ---------------------------------------------------------------------------------

  /** Refuses further requests, and closes the connection once all others are answered. */
  void shutDown() {
    shuttingDown = true;
    closeWhenIdle();
  }

  private void closeWhenIdle() {
    if ((leaving || shuttingDown) && pooledRequests == 0) {
      leaving = true;
      context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(done -> context.close());
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    super.channelInactive(context);
    leaving = true;
    session.close();
    if (incoming != null && incoming.data != null) {
      incoming.data.release();
    }
    incoming = null;
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
    leaving = true;
    server.onFault(context.channel(), cause);
    context.close();
  }
}
