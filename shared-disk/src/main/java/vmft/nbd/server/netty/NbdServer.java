package vmft.nbd.server.netty;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.RecvByteBufAllocator;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketException;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import vmft.nbd.server.Exports;
import vmft.nbd.server.ServerEvent;
import vmft.tls.Newcomers;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;

/**
 * An NBD server. Public methods must not be called on its own threads.
 *
 * <p>It admits 64 clients, 32 MiB per request, and 256 requests or 8 MiB in progress per
 * connection. FLUSH and FUA use fdatasync. The metadata contexts {@code vmft:sha256-0} to {@code
 * -3} give a digest for each 64 KiB. There are at most 4 frozen views at a time, and each ends with
 * its connection.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write or close ends the connection
public final class NbdServer implements AutoCloseable {
  /** Bytes of unsent replies at which a connection stops reading requests. */
  private static final int QUEUE_BYTES = 16 << 20;

  /** Receives a large write in one piece, or many small requests. */
  private static final RecvByteBufAllocator RECEIVE_BUFFERS =
      new AdaptiveRecvByteBufAllocator(1 << 10, 64 << 10, 512 << 10);

  /** Up to this many connections have a loop for themselves, which may execute requests. */
  private static final int LOOPS = 16;

  private final Exports exports;
  private final Optional<SslContext> tls;
  private final ServerSettings settings;
  private final Consumer<ServerEvent> events;
  private final EventLoopGroup loops = Sockets.threads("nbd-server", LOOPS);
  private final ExecutorService storageThreads;
  private final ExecutorService openingThreads =
      Executors.newCachedThreadPool(new DefaultThreadFactory("nbd-opening", true));
  private final ChannelGroup connections =
      new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

  /** The connections that have opened an export, or are about to. The others are newcomers. */
  private final ChannelGroup clients = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  private final Newcomers newcomers;
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile Channel listener;

  private NbdServer(
      Optional<SslContext> tls,
      Exports exports,
      ServerSettings settings,
      Consumer<ServerEvent> events) {
    this.tls = tls;
    this.exports = exports;
    this.settings = settings;
    this.events = events;
    this.newcomers = new Newcomers(settings.handshakeTimeout());
    this.storageThreads =
        Executors.newFixedThreadPool(
            settings.storageThreads(), new DefaultThreadFactory("nbd-storage", true));
  }

  /**
   * Starts a server and returns once clients can connect.
   *
   * @param address port 0 selects a free port; see {@link #address}
   * @param tls decides whether clients need a certificate, and {@code nbds://}
   * @param exports are not closed by the server
   * @param events called on any thread; must not block for long
   */
  public static NbdServer start(
      InetSocketAddress address,
      TlsSettings tls,
      Exports exports,
      ServerSettings settings,
      Consumer<ServerEvent> events)
      throws IOException {
    Optional<SslContext> context =
        tls.protects(address) ? Optional.of(tls.serverContext()) : Optional.empty();
    NbdServer server = new NbdServer(context, exports, settings, events);
    try {
      server.listener =
          Sockets.bind(
              Sockets.server(
                      server.loops, server.newcomers, tls.admittingUsers(address), server::accept)
                  .childOption(ChannelOption.RECVBUF_ALLOCATOR, RECEIVE_BUFFERS),
              address);
      return server;
    } catch (IOException e) {
      throw new IOException("disk server: " + e.getMessage(), e);
    }
  }

  private void accept(Channel channel) {
    connections.add(channel);
    channel.pipeline().addLast("handshake", new HandshakeHandler(this));
    Sockets.limitQueue(channel, QUEUE_BYTES);
    // Detect a host without power after a minute, so that it does not hold an export forever.
    Sockets.probe(channel, /* idleSeconds= */ 30, /* intervalSeconds= */ 10);
  }

  public InetSocketAddress address() {
    return (InetSocketAddress) listener.localAddress();
  }

  // ---- for the connections ---------------------------------------------------------------------

  /** A newcomer asks for an export. Returns false if there are too many clients. */
  boolean admit(Channel newcomer) {
    newcomers.admit(newcomer);
    clients.add(newcomer);
    if (clients.size() <= settings.maxConnections()) {
      return true;
    }
    String limit = "limit of %d connections reached".formatted(settings.maxConnections());
    report(ServerEvent.Kind.REFUSED, newcomer, limit);
    return false;
  }

  /** The connection did not get its export. It may ask for another one. */
  void onRefused(Channel client, String reason) {
    clients.remove(client);
    newcomers.add(client);
    report(ServerEvent.Kind.REFUSED, client, reason);
  }

  private void report(ServerEvent.Kind kind, Channel client, String what) {
    if (newcomers.mayReport()) {
      tell(kind, remote(client) + ": " + what);
    }
  }

  Exports exports() {
    return exports;
  }

  /** Returns the server's TLS, or empty if connections are plain. */
  Optional<SslContext> tls() {
    return tls;
  }

  ServerSettings settings() {
    return settings;
  }

  /** Executes requests. */
  Executor storageThreads() {
    return storageThreads;
  }

  /** Opens exports, which may wait for requests. */
  Executor openingThreads() {
    return openingThreads;
  }

  void tell(ServerEvent.Kind kind, String detail) {
    events.accept(new ServerEvent(kind, detail));
  }

  /** Reports why a connection will be closed, unless the client closed it. */
  void onFault(Channel channel, Throwable fault) {
    if (!(fault instanceof SocketException)) {
      report(ServerEvent.Kind.FAULT, channel, Sockets.describe(fault) + "; connection closed");
    }
  }

  /** The client's address, for people. */
  static String remote(Channel channel) {
    return channel.remoteAddress() instanceof InetSocketAddress address
        ? Sockets.format(address)
        : "unknown address";
  }

  // ---- shutdown --------------------------------------------------------------------------------

  /** Stops the server. Requests in flight are completed and answered, later ones refused. */
  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    long timeoutMillis = settings.shutdownTimeout().toMillis();
    listener.close().awaitUninterruptibly();
    connections.forEach(NbdServer::shutDown);
    connections.newCloseFuture().awaitUninterruptibly(timeoutMillis, TimeUnit.MILLISECONDS);
    connections.close().awaitUninterruptibly();
    openingThreads.shutdown();
    storageThreads.shutdown();
    try {
      storageThreads.awaitTermination(timeoutMillis, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    Sockets.stop(loops);
  }

  private static void shutDown(Channel connection) {
    connection
        .eventLoop()
        .execute(() -> {
          TransmissionHandler handler = connection.pipeline().get(TransmissionHandler.class);
          if (handler == null) {
            connection.close();
          } else {
            handler.shutDown();
          }
        });
  }
}
