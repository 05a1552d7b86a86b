package vmft.nbd.client.netty;

import io.netty.bootstrap.Bootstrap;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.nio.NioDomainSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.util.concurrent.Future;
import java.net.UnixDomainSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import vmft.nbd.ExportName;
import vmft.nbd.Holder;
import vmft.nbd.NbdException;
import vmft.nbd.NbdException.Reason;
import vmft.nbd.NbdUri;
import vmft.nbd.client.ClientCore;
import vmft.nbd.client.ClientHandshake;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.ReplyDecoder;
import vmft.tls.Sockets;

/** Maintains one connection to the server and reconnects. Runs on the network thread. */
final class Connector {
  private static final long MIN_TICK_MILLIS = 10;

  private final EventLoop loop;
  private final NbdUri uri;
  private final ClientSettings settings;
  private final Optional<SslContext> tls;
  private final ClientCore core;

  /** Completes with the first opening. Until then, refusals end the client instead of a retry. */
  private final CompletableFuture<Void> opened = new CompletableFuture<>();

  private volatile NbdException lastFault;
  private ExportName export;
  private ServerConnection current;
  private Future<?> nextAttempt;
  private Future<?> ticks;
  private boolean stopped;

  Connector(
      EventLoop loop,
      NbdUri uri,
      ExportName export,
      ClientSettings settings,
      Optional<SslContext> tls,
      ClientCore core) {
    this.loop = loop;
    this.uri = uri;
    this.export = export;
    this.settings = settings;
    this.tls = tls;
    this.core = core;
    this.lastFault = unreachable("no answer");
  }

  CompletableFuture<Void> opened() {
    return opened;
  }

  /** Why the last attempt failed; for any thread. */
  String lastFault() {
    return lastFault.getMessage();
  }

  void start() {
    long millis = Math.max(MIN_TICK_MILLIS, TimeUnit.NANOSECONDS.toMillis(core.tickNanos()));
    ticks = loop.scheduleAtFixedRate(this::tick, millis, millis, TimeUnit.MILLISECONDS);
    attempt();
  }

  private void tick() {
    if (current != null) {
      core.onTick(System.nanoTime()).ifPresent(why -> current.giveUp(unreachable(why)));
    }
  }

  /** Closes the connection and opens the export for another holder. */
  void reopen(Holder holder) {
    leave();
    export = ExportName.of(uri.export(), Optional.of(holder));
    attempt();
  }

  void stop() {
    stopped = true;
    leave();
    if (ticks != null) {
      ticks.cancel(false);
    }
  }

  private void leave() {
    if (nextAttempt != null) {
      nextAttempt.cancel(false);
    }
    if (current != null) {
      current.leave(core.state().pending() == 0);
      current = null;
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the check does nothing after a handshake
  private void attempt() {
    if (stopped || current != null) {
      return;
    }
    ServerConnection connection = new ServerConnection(uri, export, settings.contexts(), tls, this);
    current = connection;
    connect(connection)
        .addListener(done -> {
          if (!done.isSuccess()) {
            connection.onConnectFailed(done.cause());
          }
        });
    loop.schedule(
        () -> checkAgreed(connection), settings.connectTimeout().toNanos(), TimeUnit.NANOSECONDS);
  }

  private ChannelFuture connect(ServerConnection connection) {
    if (uri.isSocketFile()) {
      return new Bootstrap()
          .group(loop)
          .channel(NioDomainSocketChannel.class)
          .handler(connection)
          .connect(UnixDomainSocketAddress.of(uri.host()));
    }
    return Sockets.client(
            loop,
            settings.connectTimeout(),
            channel -> {
              channel.pipeline().addLast(connection);
              // A dead server, or a firewall that forgot an idle connection, must not delay the
              // next request.
              Sockets.probe(channel, /* idleSeconds= */ 10, /* intervalSeconds= */ 5);
            })
        .connect(uri.host(), uri.port());
  }

  private void checkAgreed(ServerConnection connection) {
    if (connection == current && !connection.agreed()) {
      connection.giveUp(unreachable("the handshake timed out; check that this is an NBD server"));
    }
  }

  private NbdException unreachable(String why) {
    return new NbdException(Reason.UNREACHABLE, uri + ": " + why);
  }

  /**
   * The server opened the export.
   *
   * @return the decoder for its replies; empty if the connection was given up
   */
  Optional<ReplyDecoder> onAgreed(
      ServerConnection connection, ClientHandshake.Agreement agreement) {
    Optional<String> mismatch = core.onOpened(connection, agreement.info(), System.nanoTime());
    if (mismatch.isPresent()) {
      connection.giveUp(new NbdException(Reason.UNFIT, uri + ": " + mismatch.get()));
      return Optional.empty();
    }
    export = export.begun(); // by the next connection, the disk may belong to another machine
    opened.complete(null);
    return Optional.of(
        new ReplyDecoder(
            agreement,
            core::inFlight,
            (cookie, error, data, extents) ->
                core.onReply(cookie, error, data, extents, System.nanoTime())
                    .ifPresent(why -> connection.giveUp(unreachable(why)))));
  }

  /** The connection ended. Called once, and last. */
  void onEnded(ServerConnection connection, NbdException why) {
    if (current != connection) {
      return;
    }
    current = null;
    lastFault = why;
    core.onLost(why.getMessage(), System.nanoTime());
    if (!stopped && mayRetry(why)) {
      nextAttempt = loop.schedule(this::attempt, core.nextPauseNanos(), TimeUnit.NANOSECONDS);
    }
  }

  private boolean mayRetry(NbdException why) {
    if (!opened.isDone()) {
      if (why.reason() != Reason.UNREACHABLE) {
        opened.completeExceptionally(why);
      }
      return !opened.isDone();
    }
    if (opened.isCompletedExceptionally()) {
      return false;
    }
    boolean lostView = export.frozen() && core.info().fenced();
    if (lostView) {
      core.onShutOut("the reading cannot resume: " + why.getMessage(), System.nanoTime());
    } else if (why.reason() == Reason.FENCED) {
      core.onShutOut(why.getMessage(), System.nanoTime());
    }
    return !lostView && why.reason() != Reason.FENCED;
  }
}
