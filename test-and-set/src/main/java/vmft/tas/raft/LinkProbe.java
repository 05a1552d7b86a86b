package vmft.tas.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeoutException;
import vmft.core.Daemon;
import vmft.core.TimeLimit;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tas.raft.Frame.Kind;
import vmft.tls.TlsSettings;

/**
 * Finds out whether a full packet reaches the server of another host, and its answer returns. It
 * has connections of its own, because a packet that keeps getting lost blocks all that follow it.
 * Thread-safe.
 *
 * <p>Every 2 s, or 6 s while all is calm, each host sends 2 KiB to every other one. After five
 * probes without an answer it records the link as broken, if the arbiter or a third host still
 * hears from the other end.
 */
public final class LinkProbe implements AutoCloseable {
  /** The body of a probe, which is more than an Ethernet frame carries. Servers ignore it. */
  private static final byte[] PADDING = new byte[2048];

  private static final Duration CONNECT_TIMEOUT = TimeLimit.ofSeconds(2);

  private final TlsSettings tls;
  private final Duration timeout;
  private final Map<Member, ServerConnection> connections = new HashMap<>();
  private boolean closed;

  /** A host's refusal. The message is its reason, unchecked. */
  public static final class Declined extends IOException {
    private static final long serialVersionUID = 1L;

    Declined(String reason) {
      super(reason);
    }
  }

  public LinkProbe(TlsSettings tls, Duration timeout) {
    this.tls = tls;
    this.timeout = timeout;
  }

  /** The hosts whose port accepts connections, as even that of a starved process does. Blocks. */
  public static Set<String> listening(ArbiterGroup group) {
    Map<String, CompletableFuture<Boolean>> attempts = new HashMap<>();
    for (Member server : group.members()) {
      attempts.put(
          server.id(),
          CompletableFuture.supplyAsync(
              () -> connects(server.host(), server.port(), CONNECT_TIMEOUT),
              it -> Daemon.start("link-probe", it)));
    }
    attempts.values().removeIf(it -> !it.join());
    return Set.copyOf(attempts.keySet());
  }

  /** Whether a TCP port accepts a connection. Blocks. */
  public static boolean connects(String address, int port, Duration timeout) {
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(address, port), (int) timeout.toMillis());
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Blocks. Any answer counts, also a refusal. */
  public boolean reaches(ArbiterGroup group, String id) {
    return group
        .member(id)
        .flatMap(server -> connection(group, server))
        .map(it -> probe(it).join())
        .orElse(false);
  }

  /**
   * Asks a host's {@linkplain HostArbiter#examineWith examiner}. Blocks.
   *
   * @throws Declined if the examiner fails, or the host has none
   * @throws IOException with a few words if it does not answer
   */
  public byte[] examine(ArbiterGroup group, Member server, byte[] question) throws IOException {
    try {
      Frame answer =
          connection(group, server)
              .orElseThrow()
              .send(Kind.EXAMINE, Frame.NO_GROUP, question)
              .join();
      if (answer.code() != Frame.Status.DONE) {
        throw new Declined(new String(answer.body(), UTF_8));
      }
      return answer.body();
    } catch (CompletionException e) {
      throw new IOException(
          e.getCause() instanceof TimeoutException
              ? "no answer within " + timeout.toSeconds() + " s"
              : RaftSettings.describe(e),
          e);
    }
  }

  static CompletableFuture<Boolean> probe(ServerConnection connection) {
    return connection
        .send(Kind.GROUP, Frame.NO_GROUP, PADDING)
        .handle((_, failure) -> failure == null);
  }

  private synchronized Optional<ServerConnection> connection(ArbiterGroup group, Member server) {
    connections.forEach((member, connection) -> {
      if (!group.members().contains(member)) {
        connection.close();
      }
    });
    connections.values().removeIf(it -> it.hasEnded(Duration.ZERO));
    if (!closed && !connections.containsKey(server)) {
      connections.put(server, new ServerConnection(server, group.isProtectedBy(tls), tls, timeout));
    }
    return Optional.ofNullable(connections.get(server));
  }

  @Override
  public synchronized void close() {
    closed = true;
    connections.values().forEach(ServerConnection::close);
  }
}
