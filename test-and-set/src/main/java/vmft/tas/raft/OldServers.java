package vmft.tas.raft;

import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.RaftException;
import org.apache.ratis.util.function.CheckedSupplier;
import vmft.tas.raft.ArbiterGroup.Member;
import vmft.tls.TlsSettings;

/**
 * Asks servers of the fourth preview and earlier through the client of Ratis, during an upgrade.
 * See {@link Servers} for the methods. Their signatures name nothing of Ratis, so that callers do
 * not load it.
 */
final class OldServers implements AutoCloseable {
  private final ArbiterGroup group;
  private final TlsSettings tls;
  private final Duration timeout;

  /**
   * The client, or null before the first request. Opening it takes seconds, so no lock of a caller
   * is held.
   */
  private GroupClient client;

  private boolean closed;

  OldServers(ArbiterGroup group, TlsSettings tls, Duration timeout) {
    this.group = group;
    this.tls = tls;
    this.timeout = timeout;
  }

  UUID raftGroupOf(Member server) throws IOException {
    return translate(() -> client().raftGroupOf(server).getUuid());
  }

  ByteBuffer execute(Member server, UUID raftGroup, byte[] request) throws IOException {
    return translate(() -> client().execute(server, RaftGroupId.valueOf(raftGroup), request));
  }

  Optional<Standing> standing(Member server, UUID raftGroup) throws IOException {
    return translate(
        () -> client().standing(server, RaftGroupId.valueOf(raftGroup), Optional.empty()));
  }

  private static <T> T translate(CheckedSupplier<T, IOException> call) throws IOException {
    try {
      return call.get();
    } catch (RaftException e) {
      throw new Servers.Declined(RaftSettings.describe(e));
    } catch (IOException e) {
      String why = RaftSettings.describe(e);
      throw GroupClient.isTimeout(e) ? new SocketTimeoutException(why) : new IOException(why, e);
    }
  }

  private synchronized GroupClient client() throws IOException {
    if (closed) {
      throw new IOException("the client is closed");
    }
    if (client == null) {
      client = new GroupClient(group, tls, timeout);
    }
    return client;
  }

  @Override
  public synchronized void close() {
    closed = true;
    if (client != null) {
      client.close();
    }
  }
}
