package vmft.net.netty;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import vmft.tls.Sockets;

/**
 * Writes all frames of one connection to or from a switch, in order. Frames between two flushes
 * share a system call. If possible the caller makes it, which saves a thread wake-up. Thread-safe.
 */
final class FrameWriter {
  /**
   * The most bytes that a caller writes itself. To wake up the connection's thread takes as long.
   */
  private static final int MAX_DIRECT_BYTES = 8 << 10;

  private static final AttributeKey<FrameWriter> OF_CONNECTION =
      AttributeKey.valueOf("vmft.frames");

  private final Channel connection;

  private final List<byte[]> unflushed = new ArrayList<>();
  private int unflushedBytes;

  /** Bytes that the connection's thread has yet to write. */
  private final AtomicInteger queuedBytes = new AtomicInteger();

  private FrameWriter(Channel connection) {
    this.connection = connection;
  }

  /** The one writer of a connection. Call it on the connection's thread. */
  static FrameWriter of(Channel connection) {
    connection.attr(OF_CONNECTION).setIfAbsent(new FrameWriter(connection));
    return connection.attr(OF_CONNECTION).get();
  }

  /** Adds a frame, unless the queue is full. */
  synchronized boolean offer(byte[] frame) {
    if (queuedBytes.get() + unflushedBytes + frame.length > SwitchServer.QUEUE_BYTES) {
      return false;
    }
    add(frame);
    return true;
  }

  /** Sends a frame for the switch itself, even if the queue is full. */
  synchronized void sendControl(byte[] frame) {
    add(frame);
    flush();
  }

  private void add(byte[] frame) {
    unflushed.add(frame);
    unflushedBytes += Integer.BYTES + frame.length;
  }

  synchronized void flush() {
    if (unflushed.isEmpty()) {
      return;
    }
    ByteBuffer stream = ByteBuffer.allocate(unflushedBytes);
    for (byte[] frame : unflushed) {
      stream.putInt(frame.length).put(frame);
    }
    unflushed.clear();
    unflushedBytes = 0;
    byte[] bytes = stream.array();
    boolean direct = bytes.length <= MAX_DIRECT_BYTES && queuedBytes.get() == 0;
    int written = direct ? Sockets.writeNow(connection, bytes) : 0;
    if (written < bytes.length) {
      queue(bytes, written);
    }
  }

  /**
   * Queues bytes, also on the connection's thread, because bytes from other threads may be queued
   * already.
   */
  private void queue(byte[] bytes, int from) {
    int length = bytes.length - from;
    queuedBytes.addAndGet(length);
    try {
      connection
          .eventLoop()
          .execute(() ->
              connection
                  .writeAndFlush(Unpooled.wrappedBuffer(bytes, from, length))
                  .addListener(done -> queuedBytes.addAndGet(-length)));
    } catch (RejectedExecutionException e) {
      // The thread has ended and closed the connection.
    }
  }
}
