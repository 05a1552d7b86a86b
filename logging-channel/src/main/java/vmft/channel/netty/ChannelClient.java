package vmft.channel.netty;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ConnectTimeoutException;
import io.netty.channel.EventLoopGroup;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import vmft.channel.HostAndPort;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;

/**
 * The connecting end of the logging channel: a primary that looks for its backup, or a new backup
 * that joins a running machine.
 */
public final class ChannelClient implements AutoCloseable {
  private static final long RETRY_MILLIS = 50;

  private final EventLoopGroup network = Sockets.thread("channel-client");
  private final TlsSettings tls;
  private volatile LogChannel channel;

  /**
   * @param tls decides whether the connection is encrypted
   */
  public ChannelClient(TlsSettings tls) {
    this.tls = tls;
  }

  /**
   * Connects to a replica, which may still be starting: retries until the timeout. Blocks.
   *
   * @param term its number; 0 if the other replica decides about it
   * @param listener may be called before this method returns
   */
  public LogChannel connect(
      HostAndPort replica, long term, Duration timeout, LogChannel.Listener listener)
      throws IOException {
    return connect(replica, term, timeout, listener, /* mayStart= */ true);
  }

  /**
   * @param mayStart false for a replica that has listened already, so that a refusal proves its end
   */
  LogChannel connect(
      HostAndPort replica,
      long term,
      Duration timeout,
      LogChannel.Listener listener,
      boolean mayStart)
      throws IOException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (true) {
      Duration left = Duration.ofNanos(deadline - System.nanoTime());
      ChannelFuture attempt = connect(replica.toSocketAddress(), term, left, listener);
      if (attempt.awaitUninterruptibly().isSuccess()) {
        return channel;
      }
      if (!mayStart
          && attempt.cause() instanceof ConnectException failure
          && !(failure instanceof ConnectTimeoutException)) {
        throw new IOException(
            "no replica runs at %s (%s)".formatted(replica, Sockets.describe(failure)));
      }
      if (deadline - System.nanoTime() <= TimeUnit.MILLISECONDS.toNanos(RETRY_MILLIS)) {
        throw new IOException(
            String.format(
                "no replica at %s answered within %.1f s (%s); start it or correct the address",
                replica, timeout.toMillis() / 1e3, Sockets.describe(attempt.cause())));
      }
      try {
        TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("interrupted while connecting to the other replica");
      }
    }
  }

  /** Like {@link #connect}, for a replica that listens already or never will. */
  public LogChannel connectOnce(
      HostAndPort replica, long term, Duration timeout, LogChannel.Listener listener)
      throws IOException {
    ChannelFuture attempt = connect(replica.toSocketAddress(), term, timeout, listener);
    if (!attempt.awaitUninterruptibly().isSuccess()) {
      throw new IOException(Sockets.describe(attempt.cause()));
    }
    return channel;
  }

  private ChannelFuture connect(
      InetSocketAddress replica, long term, Duration timeout, LogChannel.Listener listener) {
    Consumer<Channel> encryption = tls.connecting(replica);
    return Sockets.client(
            network,
            timeout,
            connection -> {
              encryption.accept(connection);
              channel = new LogChannel(connection, term, replica);
              channel.setListener(listener);
              channel.chooseHeartbeatKey();
            })
        .connect(replica);
  }

  /** Closes the connection. Blocks until it is closed. */
  @Override
  public void close() {
    if (channel != null) {
      channel.closeAndWait();
    }
    Sockets.stop(network);
  }
}
