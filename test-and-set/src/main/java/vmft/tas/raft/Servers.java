package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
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
 */
final class Servers implements AutoCloseable {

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

  private boolean closed;

  /** The server has answered, but it cannot serve the request. Usually it does not lead. */
  static final class Declined extends IOException {
    private static final long serialVersionUID = 1L;

    Declined(String why) {
      super(why);
    }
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
    UUID known = raftGroups.get(server);
    return known != null ? known : ask(server, Kind.GROUP, Frame.NO_GROUP, new byte[0]).group();
  }

  /** Returns, or throws {@link Declined}, if the server runs. */
  void ping(Member server) throws IOException {
    var _ = ask(server, Kind.GROUP, Frame.NO_GROUP, new byte[0]);
  }

  /**
   * @param request see {@link Command#encodeRequest}
   * @return a {@link Command.Reply}
   */
  ByteBuffer execute(Member server, UUID raftGroup, byte[] request) throws IOException {
    return ByteBuffer.wrap(ask(server, Kind.COMMAND, raftGroup, request).body());
  }

  /** Brings a copy of the leader's claims up to date, or nearer to that. */
  Mirror update(Member server, UUID raftGroup, Mirror mirror) throws IOException {
    Frame answer = ask(server, Kind.CHANGES, raftGroup, mirror.next().encode());
    try {
      return mirror.after(ByteBuffer.wrap(answer.body()));
    } catch (MalformedCommandException e) {
      throw new Declined(e.getMessage());
    }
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
    ServerConnection connection = connection(server);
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

  Standing standing(Member server, UUID raftGroup) throws IOException {
    Frame answer = ask(server, Kind.STANDING, raftGroup, Standing.question(Optional.empty()));
    try {
      return Standing.decode(ByteBuffer.wrap(answer.body()));
    } catch (MalformedCommandException e) {
      throw new Declined(e.getMessage());
    }
  }

  /** Asks whom a server reaches at this host's address. It neither blocks nor fails. */
  CompletableFuture<Reached> callBack(Member server, Member self) {
    byte[] question = Callbacks.question(self);
    Duration held = Callbacks.TIMEOUT.multipliedBy(2);
    try {
      return connection(server)
          .send(Kind.CALL_BACK, Frame.NO_GROUP, question, held)
          .handle(Callbacks::outcome);
    } catch (IOException e) {
      return CompletableFuture.completedFuture(Reached.SILENT);
    }
  }

  /** Whether a server answers a full packet. It neither blocks nor fails. */
  CompletableFuture<Boolean> probeLink(Member server) {
    try {
      return LinkProbe.probe(connection(server));
    } catch (IOException e) {
      return CompletableFuture.completedFuture(false);
    }
  }

  synchronized boolean isConnectedTo(Member server) {
    return connections.containsKey(server) && connections.get(server).isOpen();
  }

  private synchronized ServerConnection connection(Member server) throws IOException {
    if (closed) {
      throw new IOException("the client is closed");
    }
    return connections.compute(
        server,
        (_, last) ->
            last == null || last.hasEnded(Duration.ZERO)
                ? new ServerConnection(server, encrypted, tls, timeout)
                : last);
  }

  private Frame ask(Member server, byte kind, UUID raftGroup, byte[] body) throws IOException {
    return await(server, connection(server).send(kind, raftGroup, body));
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

  @Override
  public synchronized void close() {
    closed = true;
    connections.values().forEach(ServerConnection::close);
  }
}
