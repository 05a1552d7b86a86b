package vmft.tls;

import io.netty.channel.Channel;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;
import vmft.core.Daemon;
import vmft.tls.SocketTable.Entry;

/**
 * Keeps the other users of this computer out of connections without TLS. Linux knows whose socket
 * the other end is, so that needs no secret, and one lookup for each connection. Root is always
 * trusted, because it can read this process's memory anyway. Thread-safe.
 */
public final class Owner {
  private static final int ROOT = 0;
  private static final AtomicBoolean HAS_WARNED = new AtomicBoolean();
  private static final AtomicBoolean IS_PREPARED = new AtomicBoolean();

  private Owner() {}

  /** Loads the lookup in the background, so that the first connection does not wait for it. */
  static void prepare() {
    if (!IS_PREPARED.getAndSet(true)) {
      Daemon.start("socket-table", SocketTable::load);
    }
  }

  /**
   * Whether a connection that a server has accepted comes from this user.
   *
   * @param client null if it has already disconnected
   */
  public static boolean hasOpened(SocketAddress client, SocketAddress server) {
    try {
      if (!(client instanceof InetSocketAddress from && server instanceof InetSocketAddress to)) {
        return false;
      }
      Optional<Entry> end = SocketTable.tcp(from, to).filter(it -> !it.listens());
      if (end.isPresent() && !isOwn(end.get())) {
        warnOnce(
            "port %d has refused another user of this computer (%s); --insecure would admit everyone"
                .formatted(to.getPort(), name(end.get())));
      }
      return end.filter(Owner::isOwn).isPresent();
    } catch (IOException e) {
      warnOnce(e.getMessage());
      return false;
    }
  }

  /** A stranger must not fill the log. */
  private static void warnOnce(String line) {
    if (!HAS_WARNED.getAndSet(true)) {
      LoggerFactory.getLogger(Owner.class).warn(line);
    }
  }

  /** See {@link #hasOpened(SocketAddress, SocketAddress)}. */
  public static boolean hasOpened(Socket accepted) {
    return hasOpened(accepted.getRemoteSocketAddress(), accepted.getLocalSocketAddress());
  }

  static boolean hasOpened(Channel accepted) {
    return hasOpened(accepted.remoteAddress(), accepted.localAddress());
  }

  /** Whether a datagram comes from this user. */
  public static boolean hasSent(InetSocketAddress sender, InetSocketAddress receiver) {
    try {
      return SocketTable.udp(sender, receiver).filter(Owner::isOwn).isPresent();
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Checks the server of a new connection, before anything is sent. A stranger can take any port
   * while its server is down.
   *
   * @throws IOException with a few words unless the server is this user's
   */
  public static void requireServer(SocketAddress server, SocketAddress client) throws IOException {
    InetSocketAddress to = (InetSocketAddress) server;
    Optional<Entry> end = SocketTable.tcp(to, (InetSocketAddress) client);
    if (end.isEmpty()) { // the connection waits at a listener, which port 0 selects
      end = SocketTable.tcp(to, new InetSocketAddress(to.getAddress(), 0));
    }
    if (!isOwn(end.orElseThrow(() -> new ConnectException("Connection refused")))) {
      throw new IOException(
          "that port belongs to another user of this computer, " + name(end.get()));
    }
  }

  private static String name(Entry socket) {
    return "user id " + Integer.toUnsignedString(socket.user());
  }

  private static boolean isOwn(Entry socket) {
    return socket.user() == SocketTable.OWN_USER || socket.user() == ROOT;
  }
}
