package vmft.tls;

import io.netty.bootstrap.AbstractBootstrap;
import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioChannelOption;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.channels.UnresolvedAddressException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;
import jdk.net.ExtendedSocketOptions;

/** What all servers and clients share: threads, sockets, and error messages for people. */
public final class Sockets {
  private static final long SHUTDOWN_TIMEOUT_MILLIS = 2_000;

  static {
    // Netty would look for a hardware address, and warn on a host without one. It only puts the
    // address into the names of connections, which never leave this process.
    System.getProperties().putIfAbsent("io.netty.machineId", "02:00:00:00:00:01");
    // Netty would record a stack trace for some of the buffers of each connection.
    System.getProperties().putIfAbsent("io.netty.leakDetection.level", "disabled");
    // It would load Java's flight recorder.
    System.getProperties().putIfAbsent("io.netty.jfr.enabled", "false");
  }

  private Sockets() {}

  /** One thread, so that the state of a server or client needs no locks. See {@link #threads}. */
  public static EventLoopGroup thread(String name) {
    return threads(name, 1);
  }

  /** Daemon threads: a forgotten connection never keeps the process alive. */
  public static EventLoopGroup threads(String name, int count) {
    return new MultiThreadIoEventLoopGroup(
        count, new DefaultThreadFactory(name, true), NioIoHandler.newFactory());
  }

  /** Ends the threads with all their connections. Must not be called on one of them. */
  public static void stop(EventLoopGroup threads) {
    threads
        .shutdownGracefully(0, SHUTDOWN_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
        .awaitUninterruptibly(SHUTDOWN_TIMEOUT_MILLIS);
  }

  /**
   * Prepares a TCP server; {@link #bind} starts it.
   *
   * @param newcomers limits the connections that have not sent a valid message yet
   * @param entrance sees each new connection first, and refuses it before anything is read; see
   *     {@link TlsSettings#accepting}
   * @param accept sets up the other connections
   */
  public static ServerBootstrap server(
      EventLoopGroup threads,
      Newcomers newcomers,
      Predicate<Channel> entrance,
      Consumer<Channel> accept) {
    return new ServerBootstrap()
        .group(threads)
        .channelFactory(DirectSocket.Server::new)
        .childOption(ChannelOption.TCP_NODELAY, true)
        .childHandler(
            initializer(connection -> {
              if (entrance.test(connection)) {
                accept.accept(connection);
                newcomers.add(connection);
              } else {
                var _ = connection.close();
              }
            }));
  }

  /**
   * Opens a listening socket. If that fails, its threads end.
   *
   * @throws IOException if the address cannot be used; one line for the user
   */
  public static Channel bind(AbstractBootstrap<?, ?> socket, InetSocketAddress address)
      throws IOException {
    ChannelFuture bound = socket.bind(address).awaitUninterruptibly();
    if (bound.isSuccess()) {
      return bound.channel();
    }
    stop(socket.config().group());
    throw cannotListen(address, bound.cause());
  }

  /** One line for the user. */
  public static IOException cannotListen(InetSocketAddress address, Throwable cause) {
    String advice =
        cause instanceof BindException ? "; choose a free port and an address of this host" : "";
    return new IOException(
        "cannot listen on " + format(address) + ": " + describe(cause) + advice, cause);
  }

  /**
   * Prepares a TCP client.
   *
   * @param setUp called with each new connection before it is established
   */
  public static Bootstrap client(EventLoopGroup thread, Duration timeout, Consumer<Channel> setUp) {
    int timeoutMillis = (int) Math.max(1, Math.min(timeout.toMillis(), Integer.MAX_VALUE));
    return new Bootstrap()
        .group(thread)
        .channelFactory(DirectSocket::new)
        .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, timeoutMillis)
        .option(ChannelOption.TCP_NODELAY, true)
        .handler(initializer(setUp));
  }

  public static ChannelInitializer<Channel> initializer(Consumer<Channel> setUp) {
    return new ChannelInitializer<>() {
      @Override
      protected void initChannel(Channel connection) {
        setUp.accept(connection);
      }
    };
  }

  /** Closes an idle connection if the other end does not answer three probes. */
  public static void probe(Channel connection, int idleSeconds, int intervalSeconds) {
    connection.config().setOption(ChannelOption.SO_KEEPALIVE, true);
    connection
        .config()
        .setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPIDLE), idleSeconds);
    connection
        .config()
        .setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPINTERVAL), intervalSeconds);
    connection.config().setOption(NioChannelOption.of(ExtendedSocketOptions.TCP_KEEPCOUNT), 3);
  }

  /**
   * Limits the output that waits in a connection. A full connection becomes writable again when
   * half of it has left; the gap keeps it from flapping.
   */
  public static void limitQueue(Channel connection, int bytes) {
    connection.config().setWriteBufferWaterMark(new WriteBufferWaterMark(bytes / 2, bytes));
  }

  /** Lets messages that are written in a row share a system call. */
  public static ChannelHandler fewerFlushes() {
    return new FlushConsolidationHandler(
        FlushConsolidationHandler.DEFAULT_EXPLICIT_FLUSH_AFTER_FLUSHES,
        /* consolidateWhenNoReadInProgress= */ true);
  }

  /**
   * Writes to a connection without waking up its thread, as far as the socket takes the bytes. Only
   * while nothing else waits to be written.
   *
   * @return the number of bytes written; 0 after an error, which the next ordinary write reports
   */
  public static int writeNow(Channel connection, byte[] bytes) {
    try {
      if (!connection.isActive()) {
        return 0;
      }
      DirectSocket socket = (DirectSocket) connection;
      DirectTls tls = connection.attr(DirectTls.OF_CONNECTION).get();
      return tls == null
          ? socket.writeNow(ByteBuffer.wrap(bytes))
          : tls.writeNow(ByteBuffer.wrap(bytes));
    } catch (IOException e) {
      return 0;
    }
  }

  /** The message of a network error, without class names and Netty's wrapper. */
  public static String describe(Throwable failure) {
    if (failure instanceof DecoderException && failure.getCause() != null) {
      return describe(failure.getCause());
    }
    if (failure instanceof UnknownHostException || failure instanceof UnresolvedAddressException) {
      return "unknown host";
    }
    String message = failure.getMessage();
    return message == null || message.isBlank() ? failure.getClass().getSimpleName() : message;
  }

  /** {@code HOST:PORT}, with brackets around an IPv6 address. */
  public static String format(InetSocketAddress address) {
    String host = address.getHostString();
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + address.getPort();
  }
}
