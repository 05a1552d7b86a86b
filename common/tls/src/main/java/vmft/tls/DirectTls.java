package vmft.tls;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;

/**
 * The TLS of a {@link DirectSocket}: other threads than Netty's can encrypt and write, too.
 *
 * <p>Records must reach the socket in the order of their encryption. So Netty's thread holds a lock
 * wherever it may encrypt, which includes reading: it answers a request for new keys there.
 */
final class DirectTls extends SslHandler {
  /**
   * The attribute that holds a connection's TLS. Unlike the handlers, it stays when the connection
   * closes, so nothing leaves unencrypted.
   */
  static final AttributeKey<DirectTls> OF_CONNECTION = AttributeKey.valueOf("vmft.tls");

  private final ReentrantLock lock = new ReentrantLock();

  /**
   * The handler's context once the handshake is over. It is null until an ordinary write has left,
   * and with it the handshake's last message.
   */
  private volatile ChannelHandlerContext established;

  /** The last record that another thread has encrypted. What remains of it has to leave next. */
  private ByteBuffer record = ByteBuffer.allocate(0);

  private interface Step {
    void take() throws Exception;
  }

  DirectTls(SSLEngine engine, Executor handshakes) {
    super(engine, handshakes);
  }

  /** Returns the number of bytes taken, which may be 0. They precede all later writes. */
  int writeNow(ByteBuffer bytes) throws IOException {
    ChannelHandlerContext context = established;
    if (context == null || context.executor().inEventLoop() || !lock.tryLock()) {
      return 0;
    }
    try {
      ChannelOutboundBuffer queued = context.channel().unsafe().outboundBuffer();
      boolean isNext =
          !record.hasRemaining()
              && queued != null
              && queued.totalPendingWriteBytes() == 0
              && engine().getHandshakeStatus() == HandshakeStatus.NOT_HANDSHAKING;
      return isNext ? encryptAndWrite(bytes, context) : 0;
    } finally {
      lock.unlock();
    }
  }

  private int encryptAndWrite(ByteBuffer bytes, ChannelHandlerContext context) throws IOException {
    int room = engine().getSession().getPacketBufferSize();
    record = record.capacity() < room ? ByteBuffer.allocate(room) : record.clear();
    int taken;
    try {
      taken = engine().wrap(bytes, record).bytesConsumed();
    } finally {
      record.flip();
    }
    try {
      var _ = ((DirectSocket) context.channel()).writeNow(record);
    } catch (IOException e) {
      // Netty's thread meets the same error with the rest, and reports it.
    }
    if (record.hasRemaining()) {
      try {
        context.executor().execute(context.channel()::flush);
      } catch (RejectedExecutionException e) {
        // The thread has ended and closed the connection.
      }
    }
    return taken;
  }

  private void inOrder(ChannelHandlerContext context, Step step) throws Exception {
    lock.lock();
    try {
      if (record.hasRemaining()) {
        byte[] rest = new byte[record.remaining()];
        record.get(rest);
        var _ = context.writeAndFlush(Unpooled.wrappedBuffer(rest));
      }
      step.take();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void write(ChannelHandlerContext context, Object bytes, ChannelPromise promise)
      throws Exception {
    if (established == null && !promise.isVoid()) {
      // In a task of its own, because the handshake completes the first writes without the lock.
      promise.addListener(left -> {
        if (left.isSuccess()) {
          context.executor().execute(() -> established = context);
        }
      });
    }
    super.write(context, bytes, promise);
  }

  @Override
  public void flush(ChannelHandlerContext context) throws Exception {
    inOrder(context, () -> super.flush(context));
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) throws Exception {
    inOrder(context, () -> super.channelRead(context, bytes));
  }

  @Override
  public void close(ChannelHandlerContext context, ChannelPromise promise) throws Exception {
    inOrder(context, () -> super.close(context, promise));
  }
}
