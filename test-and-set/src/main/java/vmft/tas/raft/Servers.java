package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import vmft.core.Daemon;
import vmft.tas.Reached;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.Command.MalformedCommandException;
import vmft.tas.raft.Frame.Kind;
import vmft.tls.TlsSettings;

/**
 * A client's connections to the servers of a group. Each method asks one server, and blocks. It
 * throws {@link Declined} if the server cannot serve the request, and {@link
 * SocketTimeoutException} if the server is slow. After another failure, the next call connects
 * again. Thread-safe.
 *
 * <p>Ratis is loaded only once a server turns out to be one of the {@link OldServers}.
 */
final class Servers implements AutoCloseable {
  /** How often a client looks whether an old server has been upgraded. */
  private static final Duration UPGRADE_CHECK = Duration.ofSeconds(30);

  private final ArbiterGroup group;
  private final TlsSettings tls;
  private final boolean encrypted;
  private final Duration timeout;

  /** The Raft group of each server of a cluster, as of its last answer. */
  private final Map<Member, UUID> raftGroups = new ConcurrentHashMap<>();

  /** The calls of {@link #awaitChange} that wait, one for each thread. */
  private final Set<Watch> watches = ConcurrentHashMap.newKeySet();

  private record Watch(Member server, CompletableFuture<Frame> answer) {}

  private final Map<Member, ServerConnection> connections = new HashMap<>();
  private final Set<Member> old = new HashSet<>();

  /** The way to old servers, or null while no server is old. */
  private OldServers fallback;

  private boolean closed;

  /** The server has answered, but it cannot serve the request. Usually it does not lead. */
  static final class Declined extends IOException {
    private static final long serialVersionUID = 1L;

    Declined(String why) {
      super(why);
    }
  }

  private interface Call<C, T> {
    T on(C connection) throws IOException;
  }

  /**
   * @param timeout limits how long each request blocks
   */
  Servers(ArbiterGroup group, TlsSettings tls, Duration timeout) {
    this.group = group;
    this.tls = tls;
    this.encrypted = group.isProtectedBy(tls);
    this.timeout = timeout;
  }

  ArbiterGroup group() {
    return group;
  }

  /** A cluster has another Raft group after each first start, so its servers have to tell it. */
  UUID raftGroupOf(Member server) throws IOException {
    if (group.cluster().isEmpty()) {
      return group.uuid();
    }
    return call(
        server,
        connection -> {
          UUID known = raftGroups.get(server);
          return known != null
              ? known
              : ask(server, connection, Kind.GROUP, Frame.NO_GROUP, new byte[0]).group();
        },
        ratis -> ratis.raftGroupOf(server));
  }

  /** Returns, or throws {@link Declined}, if the server runs. */
  void ping(Member server) throws IOException {
    var unused =
        call(
            server,
            connection -> ask(server, connection, Kind.GROUP, Frame.NO_GROUP, new byte[0]),
            ratis ->
                ratis.execute(
                    server, ratis.raftGroupOf(server), Command.Probe.create().encodeRequest()));
  }

  /**
   * @param request see {@link Command#encodeRequest}
   * @return a {@link Command.Reply} and what belongs to it
   */
  ByteBuffer execute(Member server, UUID raftGroup, byte[] request) throws IOException {
    return call(
        server,
        connection ->
            ByteBuffer.wrap(ask(server, connection, Kind.COMMAND, raftGroup, request).body()),
        ratis -> ratis.execute(server, raftGroup, request));
  }

  /**
   * Brings a copy of the leader's claims up to date, or nearer to that.
   *
   * @return empty if the server runs an earlier release, which only knows {@link Command.Read}
   */
  Optional<Mirror> update(Member server, UUID raftGroup, Mirror mirror) throws IOException {
    return call(
        server,
        connection -> {
          Frame answer = ask(server, connection, Kind.CHANGES, raftGroup, mirror.next().encode());
          try {
            return Optional.of(mirror.after(ByteBuffer.wrap(answer.body())));
          } catch (MalformedCommandException e) {
            throw new Declined(e.getMessage());
          }
        },
        ratis -> Optional.empty());
  }

  /**
   * Waits until the leader has a claim that a copy lacks.
   *
   * @param most at most a minute
   * @return false after that time
   */
  boolean awaitChange(Member server, UUID raftGroup, Mirror mirror, Duration most)
      throws IOException {
    byte[] question = mirror.next().encode();
    ByteBuffer body = ByteBuffer.allocate(Short.BYTES + question.length);
    body.putShort((short) most.toMillis()).put(question);
    ServerConnection connection =
        connectionUnlessOld(server).orElseThrow(ServerConnection.OldRelease::new);
    Watch watch =
        new Watch(server, connection.send(Kind.WATCH, raftGroup, body.array(), most).copy());
    watches.add(watch);
    try {
      byte[] answer = await(server, watch.answer).body();
      return answer.length > 0 && answer[0] != 0;
    } catch (CancellationException e) {
      return true;
    } finally {
      watches.remove(watch);
    }
  }

  /** A former leader may be frozen, and would never report a change. */
  void endWatchesExceptAt(Member leader) {
    for (Watch watch : watches) {
      if (!watch.server.equals(leader)) {
        watch.answer.cancel(false);
      }
    }
  }

  /** Asks a server for its standing. Returns empty if it runs an earlier release. */
  Optional<Standing> standing(Member server, UUID raftGroup) throws IOException {
    byte[] question = Standing.question(Optional.empty());
    return call(
        server,
        connection -> {
          Frame answer = ask(server, connection, Kind.STANDING, raftGroup, question);
          try {
            return Optional.of(Standing.decode(ByteBuffer.wrap(answer.body())));
          } catch (MalformedCommandException e) {
            throw new Declined(e.getMessage());
          }
        },
        ratis -> ratis.standing(server, raftGroup));
  }

  /** Asks whom a server reaches at this host's address. It neither blocks nor fails. */
  CompletableFuture<Reached> callBack(Member server, Member self) {
    byte[] question = Callbacks.question(self);
    Duration held = Callbacks.TIMEOUT.multipliedBy(2);
    try {
      return connectionUnlessOld(server)
          .map(it -> it.send(Kind.CALL_BACK, Frame.NO_GROUP, question, held))
          .map(it -> it.handle(Callbacks::outcome))
          .orElseGet(() -> CompletableFuture.completedFuture(Reached.UNKNOWN));
    } catch (IOException e) {
      return CompletableFuture.completedFuture(Reached.SILENT);
    }
  }

  /**
   * Whether a server answers a full packet; an old one is taken to. It neither blocks nor fails.
   */
  CompletableFuture<Boolean> probeLink(Member server) {
    try {
      return connectionUnlessOld(server)
          .map(LinkProbe::probe)
          .orElseGet(() -> CompletableFuture.completedFuture(true));
    } catch (IOException e) {
      return CompletableFuture.completedFuture(false);
    }
  }

  synchronized boolean isConnectedTo(Member server) {
    return connections.containsKey(server) && connections.get(server).isOpen();
  }

  private <T> T call(Member server, Call<ServerConnection, T> direct, Call<OldServers, T> otherwise)
      throws IOException {
    Optional<ServerConnection> connection = connectionUnlessOld(server);
    try {
      if (connection.isPresent()) {
        return direct.on(connection.get());
      }
    } catch (ServerConnection.OldRelease e) {
      // gRPC follows
    }
    return otherwise.on(fallbackFor(server));
  }

  /** An upgraded server still speaks gRPC, so requests never wait for the check. */
  private synchronized Optional<ServerConnection> connectionUnlessOld(Member server)
      throws IOException {
    requireOpen();
    ServerConnection connection = connections.get(server);
    if (connection == null
        || connection.hasEnded(old.contains(server) ? UPGRADE_CHECK : Duration.ZERO)) {
      connection = new ServerConnection(server, encrypted, tls, timeout);
      connections.put(server, connection);
    }
    if (connection.isOpen() && old.remove(server) && old.isEmpty()) {
      closeFallback();
    }
    return old.contains(server) ? Optional.empty() : Optional.of(connection);
  }

  private synchronized OldServers fallbackFor(Member server) throws IOException {
    requireOpen();
    old.add(server);
    raftGroups.remove(server);
    if (fallback == null) {
      fallback = new OldServers(group, tls, timeout);
    }
    return fallback;
  }

  private void requireOpen() throws IOException {
    if (closed) {
      throw new IOException("the client is closed");
    }
  }

  private Frame ask(
      Member server, ServerConnection connection, byte kind, UUID raftGroup, byte[] body)
      throws IOException {
    return await(server, connection.send(kind, raftGroup, body));
  }

  private Frame await(Member server, CompletableFuture<Frame> request) throws IOException {
    Frame answer;
    try {
      answer = request.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause
          ? cause
          : new SocketTimeoutException("no answer within " + timeout.toMillis() + " ms");
    }
    if (answer.group().equals(Frame.NO_GROUP)) {
      raftGroups.remove(server);
    } else {
      raftGroups.put(server, answer.group());
    }
    if (answer.code() != Frame.Status.DONE) {
      throw new Declined(new String(answer.body(), UTF_8).replaceAll("\\p{Cntrl}", "?"));
    }
    return answer;
  }

  /** The connections of gRPC may take seconds to close. */
  private void closeFallback() {
    if (fallback != null) {
      Daemon.start("test-and-set-close", fallback::close);
      fallback = null;
    }
  }

  @Override
  public synchronized void close() {
    closed = true;
    connections.values().forEach(ServerConnection::close);
    closeFallback();
  }
}
