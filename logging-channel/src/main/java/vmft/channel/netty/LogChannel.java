package vmft.channel.netty;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import vmft.channel.Frames;
import vmft.channel.Message;
import vmft.channel.Message.Refusal;
import vmft.channel.MessageCodec.UnsupportedVersionException;
import vmft.linux.LateProfiling;
import vmft.log.MalformedDataException;
import vmft.tls.Sockets;

/**
 * A connection between primary and backup. It delivers messages in order, and closes on the first
 * one that is malformed. Methods may be called from any thread and never block.
 */
public final class LogChannel {
  /**
   * The channel reports itself full at this many queued bytes: one maximum frame, or some 20,000
   * batches of an idle guest. A longer queue would only delay the acknowledgements outputs wait
   * for.
   */
  private static final int FULL_AT_BYTES = 1 << 20;

  /** A full channel becomes writable again here; the gap keeps it from flapping. */
  private static final int WRITABLE_AT_BYTES = FULL_AT_BYTES / 2;

  /**
   * Hard limit on queued bytes. A sender that respects {@link #isWritable} stays far below it;
   * beyond it the channel closes rather than exhaust memory.
   */
  static final int MAX_QUEUED_BYTES = 32 << 20;

  /** The most bytes that a caller writes itself. To wake up the network thread takes as long. */
  private static final int MAX_DIRECT_BYTES = 8 << 10;

  private static final long CLOSE_TIMEOUT_MILLIS = 1_000;

  private static final int HEARTBEAT_KEY_BYTES = 32;

  /** The traffic from which encryption is worth C2. A join has more, and a question far less. */
  private static final long BULK_BYTES = 256 << 10;

  /**
   * Receives the events of a channel, one at a time on its network thread. Implementations must
   * hand them over and return.
   */
  public interface Listener {
    /** A valid message, in the order the peer sent them. */
    void onMessage(Message message);

    /** A full channel has become writable again. */
    default void onWritable() {}

    /**
     * Either side has closed the channel. Called once, after the last message.
     *
     * @param reason one line
     */
    void onClosed(String reason);
  }

  private final Channel connection;
  private final String peer;
  private final Frames.Decoder decoder;
  private final AtomicLong queuedBytes = new AtomicLong();
  private final AtomicLong bytesSent = new AtomicLong();
  private final AtomicLong bytesReceived = new AtomicLong();

  private final Frames.Encoder encoder;
  private final boolean encrypted;

  /** Null until it is known, and on a plain connection. */
  private volatile byte[] heartbeatKey;

  /** Messages that wait for {@link #flush}. */
  private final Queue<Message> unflushed = new ConcurrentLinkedQueue<>();

  private volatile Listener listener;
  private volatile boolean full;
  private volatile String closeReason;

  /**
   * @param term the number that both sides must use; 0 to adopt the peer's
   * @param peer the other end's address; null if it has already disconnected
   */
  LogChannel(Channel connection, long term, InetSocketAddress peer) {
    this.connection = connection;
    this.encoder = new Frames.Encoder(term);
    this.decoder = new Frames.Decoder(term);
    this.encrypted = connection.pipeline().get(SslHandler.class) != null;
    this.peer = peer == null ? "a disconnected peer" : Sockets.format(peer);
    // When a write fails because the peer has died, what it sent before must still be read.
    connection.config().setAutoClose(false);
    connection.pipeline().addLast(new Receiver());
  }

  /** Sends a random key ahead of the first message. The connecting end calls this. */
  void chooseHeartbeatKey() {
    if (encrypted) {
      byte[] key = new byte[HEARTBEAT_KEY_BYTES];
      new SecureRandom().nextBytes(key);
      heartbeatKey = key;
      bytesSent.addAndGet(key.length);
      var _ = connection.write(Unpooled.wrappedBuffer(key));
    }
  }

  /** The secret that authenticates heartbeats between both ends; null on a plain connection. */
  public byte[] heartbeatKey() {
    return heartbeatKey;
  }

  /** Must be called before the first message arrives; later calls replace the listener. */
  void setListener(Listener newListener) {
    listener = newListener;
  }

  /**
   * Sends a message. A closed channel drops it. Senders should wait while {@link #isWritable()} is
   * false; a sender that never does finds the channel closed.
   *
   * @throws IllegalArgumentException if the message exceeds {@link Frames#MAX_PAYLOAD_BYTES}
   */
  public void send(Message message) {
    sendLater(message);
    flush();
  }

  /** Gives a message its place among the others, but leaves all work to {@link #flush}. */
  public void sendLater(Message message) {
    unflushed.add(message);
  }

  public synchronized void flush() {
    for (Message message = unflushed.poll(); message != null; message = unflushed.poll()) {
      write(message);
    }
  }

  private void write(Message message) {
    if (isClosing()) {
      return;
    }
    encoder.adopt(decoder.term());
    byte[] frame = encoder.encode(message);
    int written = mayWriteNow(frame) ? Sockets.writeNow(connection, frame) : 0;
    bytesSent.addAndGet(written);
    int left = frame.length - written;
    if (left == 0) {
      return;
    }
    long queued = queuedBytes.addAndGet(left);
    if (queued >= FULL_AT_BYTES) {
      full = true;
    }
    if (queued > MAX_QUEUED_BYTES) {
      close("the peer does not read: more than " + MAX_QUEUED_BYTES + " bytes are queued");
      return;
    }
    // Even on the network thread, queue the write: frames from other threads may be queued already.
    execute(() ->
        connection
            .writeAndFlush(Unpooled.wrappedBuffer(frame, written, left))
            .addListener(done -> onWritten(left, done.isSuccess())));
  }

  /** Whether the frame may leave on this thread: all earlier ones have left. */
  private boolean mayWriteNow(byte[] frame) {
    return frame.length <= MAX_DIRECT_BYTES && queuedBytes.get() == 0;
  }

  private void count(AtomicLong total, int bytes) {
    long before = total.getAndAdd(bytes);
    if (encrypted && before < BULK_BYTES && before + bytes >= BULK_BYTES) {
      LateProfiling.end();
    }
  }

  private void onWritten(int bytes, boolean success) {
    if (success) {
      count(bytesSent, bytes);
    }
    if (queuedBytes.addAndGet(-bytes) <= WRITABLE_AT_BYTES && full) {
      full = false;
      if (!isClosing()) {
        listener.onWritable();
      }
    }
  }

  /**
   * Whether the queue has room. If not, wait for {@link Listener#onWritable()}: this is how a slow
   * network or backup slows the guest down.
   */
  public boolean isWritable() {
    return !full;
  }

  /** Stops reading, so that TCP holds the peer back. Up to 1 MiB may still be delivered. */
  public void pauseReading() {
    connection.config().setAutoRead(false);
  }

  public void resumeReading() {
    connection.config().setAutoRead(true);
  }

  /** Bytes the operating system has accepted, including framing. */
  public long bytesSent() {
    return bytesSent.get();
  }

  /** Bytes received, including framing. */
  public long bytesReceived() {
    return bytesReceived.get();
  }

  long queuedBytes() {
    return queuedBytes.get();
  }

  /** The other end's address, for messages. */
  String peer() {
    return peer;
  }

  /**
   * Closes the channel after sending what is queued, within a second. No further message is
   * delivered. Only the first reason counts.
   *
   * @param reason one line
   */
  public synchronized void close(String reason) {
    flush();
    if (!isClosing()) {
      closeReason = reason;
      execute(this::flushAndClose);
    }
  }

  /** Closes the channel and blocks until it is closed. Must not be called on the network thread. */
  void closeAndWait() {
    close("this side has closed the connection");
    connection.closeFuture().awaitUninterruptibly(2 * CLOSE_TIMEOUT_MILLIS);
  }

  /** Whether messages may still reach the other end. */
  boolean isOpen() {
    return connection.isOpen() && !isClosing();
  }

  /** Whether this side has closed the channel, or is about to. */
  boolean isClosing() {
    return closeReason != null;
  }

  private void flushAndClose() {
    connection.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
    if (connection.isOpen()) {
      Future<?> timeout =
          connection
              .eventLoop()
              .schedule(this::closeNow, CLOSE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      connection.closeFuture().addListener(closed -> timeout.cancel(false));
    }
  }

  private void closeNow() {
    var _ = connection.close();
  }

  private void execute(Runnable task) {
    try {
      connection.eventLoop().execute(task);
    } catch (RejectedExecutionException e) {
      // The network thread has ended and closed the connection.
      closeReason = isClosing() ? closeReason : "the network thread has ended";
    }
  }

  /** Decodes what arrives and passes it to the listener. */
  private final class Receiver extends ByteToMessageDecoder {
    @Override
    public void channelRead(ChannelHandlerContext context, Object bytes) throws Exception {
      count(bytesReceived, ((ByteBuf) bytes).readableBytes());
      super.channelRead(context, bytes);
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out)
        throws MalformedDataException {
      if (encrypted && heartbeatKey == null) {
        if (in.readableBytes() >= HEARTBEAT_KEY_BYTES) {
          heartbeatKey = ByteBufUtil.getBytes(in.readSlice(HEARTBEAT_KEY_BYTES));
        }
        return;
      }
      ByteBuffer bytes = in.nioBuffer();
      Optional<Message> message = decoder.decode(bytes);
      in.skipBytes(bytes.position());
      if (message.isPresent() && !isClosing()) {
        listener.onMessage(message.get());
      }
    }

    /**
     * The inherited method would read on during a pause, because this decoder passes nothing on.
     */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      discardSomeReadBytes();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) throws Exception {
      try {
        super.channelInactive(context);
      } finally {
        String reason = closeReason;
        listener.onClosed(reason == null ? disconnection() : reason);
      }
    }

    /** A peer that requires TLS cannot say so on a plain connection. */
    private String disconnection() {
      return encrypted || bytesReceived() > 0
          ? "the peer disconnected"
          : "the peer disconnected without an answer (does it require certificates?)";
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      if (failure.getCause() instanceof UnsupportedVersionException version) {
        send(new Refusal(version.getMessage()));
      }
      close(Sockets.describe(failure));
    }
  }
}
