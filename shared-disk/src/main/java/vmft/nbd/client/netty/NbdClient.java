package vmft.nbd.client.netty;

import io.netty.channel.EventLoop;
import io.netty.channel.EventLoopGroup;
import io.netty.handler.ssl.SslContext;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import vmft.nbd.ExportName;
import vmft.nbd.Holder;
import vmft.nbd.NbdException;
import vmft.nbd.NbdException.Reason;
import vmft.nbd.NbdUri;
import vmft.nbd.client.BlockClient;
import vmft.nbd.client.ClientCore;
import vmft.nbd.client.ClientRequest;
import vmft.nbd.client.ClientSettings;
import vmft.nbd.client.ClientState;
import vmft.nbd.client.ExportInfo;
import vmft.nbd.client.RequestSplitter;
import vmft.nbd.wire.NbdError;
import vmft.tls.Sockets;

/** A {@link BlockClient} over TCP, with or without TLS. */
public final class NbdClient implements BlockClient {
  private static final byte[] NO_DATA = {};

  private final EventLoopGroup group = Sockets.thread("disk-client");
  private final EventLoop loop = group.next();
  private final ClientSettings settings;
  private final ClientCore core;
  private final Connector connector;

  private NbdClient(
      NbdUri uri,
      ExportName export,
      ClientSettings settings,
      Optional<SslContext> tls,
      Consumer<ClientState> listener) {
    this.settings = settings;
    this.core = new ClientCore(settings, listener, System.nanoTime());
    if (export.holder().isEmpty()) {
      core.openAnonymously();
    }
    this.connector = new Connector(loop, uri, export, settings, tls, core);
  }

  /**
   * Opens an export. Blocks, and retries an unreachable server until the timeout.
   *
   * @param holder empty for an anonymous client, which may read, and write only as long as no
   *     machine has owned the export. Ignored by servers that do not fence: see {@link
   *     ExportInfo#fenced}
   * @param listener receives changes of the state on the network thread, possibly before this
   *     method returns
   */
  public static NbdClient open(
      NbdUri uri, Optional<Holder> holder, ClientSettings settings, Consumer<ClientState> listener)
      throws NbdException {
    return open(uri, ExportName.of(uri.export(), holder), settings, listener);
  }

  /**
   * Opens a read-only view of the export as it is now. The view ends with its connection; the
   * client is then {@linkplain ClientState.Kind#SHUT_OUT shut out}.
   *
   * <p>Servers other than ours cannot freeze an export and show its changing content.
   *
   * @param flushed see {@link ExportName#flushed}; waits for the owner's flush if necessary
   */
  public static NbdClient openFrozen(NbdUri uri, boolean flushed, ClientSettings settings)
      throws NbdException {
    return open(uri, ExportName.frozen(uri.export(), flushed), settings, state -> {});
  }

  private static NbdClient open(
      NbdUri uri, ExportName export, ClientSettings settings, Consumer<ClientState> listener)
      throws NbdException {
    NbdClient client = new NbdClient(uri, export, settings, tlsContext(uri, settings), listener);
    try {
      client.loop.execute(client.connector::start);
      client.awaitOpened(uri);
      return client;
    } catch (NbdException e) {
      client.close();
      throw e;
    }
  }

  private void awaitOpened(NbdUri uri) throws NbdException {
    try {
      connector.opened().get(settings.openTimeout().toNanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      throw new NbdException(
          Reason.UNREACHABLE,
          "%s (tried for %.1f s)"
              .formatted(connector.lastFault(), settings.openTimeout().toMillis() / 1e3),
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new NbdException(Reason.UNREACHABLE, uri + ": interrupted while opening", e);
    } catch (ExecutionException e) {
      NbdException cause = (NbdException) e.getCause();
      throw new NbdException(cause.reason(), cause.getMessage(), cause);
    }
  }

  private static Optional<SslContext> tlsContext(NbdUri uri, ClientSettings settings)
      throws NbdException {
    InetSocketAddress server = InetSocketAddress.createUnresolved(uri.host(), uri.port());
    if (uri.tls()) {
      return Optional.of(settings.tls().clientContext());
    }
    if (!uri.isSocketFile() && settings.tls().protects(server)) {
      throw new NbdException(
          Reason.UNFIT, uri + " is not encrypted; use nbds:// instead of nbd://");
    }
    return Optional.empty();
  }

  @Override
  public ExportInfo info() {
    return core.info();
  }

  @Override
  public ClientState state() {
    return core.state();
  }

  // ---- requests --------------------------------------------------------------------------------

  @Override
  public void read(long offset, int length, ReadCallback done) {
    RequestSplitter splitter = splitter();
    if (splitter.allows(offset, length)) {
      submit(splitter.read(offset, length, done));
    } else {
      onLoop(() -> done.onDone(NbdError.EINVAL, NO_DATA));
    }
  }

  @Override
  public void write(long offset, byte[] bytes, IoCallback done) {
    modify(offset, bytes.length, done, splitter -> splitter.write(offset, bytes, done));
  }

  @Override
  public void trim(long offset, long length, IoCallback done) {
    modify(
        offset,
        length,
        done,
        splitter -> info().canTrim() ? splitter.trim(offset, length, done) : succeed(done));
  }

  @Override
  public void writeZeroes(long offset, long length, boolean mayTrim, IoCallback done) {
    modify(offset, length, done, splitter -> splitter.zeroes(offset, length, mayTrim, done));
  }

  @Override
  public void flush(IoCallback done) {
    submit(info().canFlush() ? List.of(core.flush(done)) : succeed(done));
  }

  @Override
  public void extents(long offset, long length, ExtentsCallback done) {
    RequestSplitter splitter = splitter();
    if (info().contexts().isEmpty()) {
      onLoop(() -> done.onDone(NbdError.ENOTSUP, Map.of()));
    } else if (splitter.allows(offset, length)) {
      submit(splitter.extents(offset, length, done));
    } else {
      onLoop(() -> done.onDone(NbdError.EINVAL, Map.of()));
    }
  }

  private RequestSplitter splitter() {
    return new RequestSplitter(info(), settings.maxRequestBytes());
  }

  private void modify(
      long offset,
      long length,
      IoCallback done,
      Function<RequestSplitter, List<ClientRequest>> requests) {
    RequestSplitter splitter = splitter();
    if (info().readOnly()) {
      onLoop(() -> done.onDone(NbdError.EPERM));
    } else if (splitter.allows(offset, length)) {
      submit(requests.apply(splitter));
    } else {
      onLoop(() -> done.onDone(NbdError.EINVAL));
    }
  }

  /** Answers a request that the server does not support and that may be skipped. */
  private List<ClientRequest> succeed(IoCallback done) {
    onLoop(() -> done.onDone(NbdError.OK));
    return List.of();
  }

  private void submit(List<ClientRequest> requests) {
    if (!requests.isEmpty()) {
      onLoop(() -> core.submit(requests, System.nanoTime()));
    }
  }

  // ---- reopening and closing -------------------------------------------------------------------

  @Override
  public void reopen(Holder holder, OpenCallback done) {
    onLoop(() -> {
      core.reopen(done, "opening as " + holder, System.nanoTime());
      connector.reopen(holder);
    });
  }

  @Override
  public void close() {
    onLoop(() -> {
      connector.stop();
      core.close(System.nanoTime());
    });
    Sockets.stop(group);
  }

  private void onLoop(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException e) {
      // The client is closed, so its requests are dropped.
    }
  }
}
