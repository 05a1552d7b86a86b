package vmft.channel.netty;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.DatagramChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.UnresolvedAddressException;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.channel.Heartbeat;
import vmft.channel.HostAndPort;
import vmft.core.Daemon;
import vmft.tls.Owner;
import vmft.tls.Sockets;
import vmft.tls.TlsSettings;

/**
 * Sends and receives heartbeats over UDP. Datagrams may be lost, duplicated or reordered; invalid
 * ones are ignored. With a key, each ends with an HMAC-SHA256. Methods may be called from any
 * thread.
 *
 * <p>An idle pair does little else, so this uses no Netty: the caller sends, and wakes no thread.
 */
public final class HeartbeatSocket implements AutoCloseable {
  private static final String MAC = "HmacSHA256";
  private static final int MAC_BYTES = 32;

  /**
   * The size of the buffer, which exceeds any heartbeat. The rest of a longer datagram is cut off.
   */
  private static final int MAX_BYTES = 2048;

  private static final Logger LOG = LoggerFactory.getLogger(HeartbeatSocket.class);

  /** It does not block, because the queue for an unreachable host may fill. */
  private final DatagramChannel socket;

  private final Selector arrivals;
  private final Supplier<List<byte[]>> keys;

  /** Set up for {@link #macSecret}, which costs more than a heartbeat. Guarded by this. */
  private Mac mac;

  private byte[] macSecret;

  private HeartbeatSocket(DatagramChannel socket, Supplier<List<byte[]>> keys) throws IOException {
    this.socket = socket;
    this.arrivals = Selector.open();
    socket.register(arrivals, SelectionKey.OP_READ);
    this.keys = keys;
  }

  /**
   * Opens a socket.
   *
   * @param address with port 0, the operating system chooses one; see {@link #port()}
   * @param tls decides whether other users of this computer are heard
   * @param keys returns the secrets shared with the present partners; none if heartbeats are not
   *     authenticated. See {@link LogChannel#heartbeatKey}.
   * @param listener receives each heartbeat and its sender's address, on the network thread. It
   *     must check machine and term.
   */
  public static HeartbeatSocket open(
      HostAndPort address,
      TlsSettings tls,
      Supplier<List<byte[]>> keys,
      BiConsumer<Heartbeat, InetSocketAddress> listener)
      throws IOException {
    InetSocketAddress own = address.toListenAddress();
    DatagramChannel socket = DatagramChannel.open();
    try {
      socket.bind(own).configureBlocking(false);
      HeartbeatSocket opened = new HeartbeatSocket(socket, keys);
      Predicate<InetSocketAddress> isHeard =
          tls.isOnlyForOwner(own)
              ? sender ->
                  Owner.hasSent(sender, new InetSocketAddress(own.getAddress(), opened.port()))
              : _ -> true;
      Daemon.start("heartbeat", () -> opened.receive(isHeard, listener));
      return opened;
    } catch (IOException | UnresolvedAddressException e) {
      socket.close();
      throw Sockets.cannotListen(own, e);
    }
  }

  private void receive(
      Predicate<InetSocketAddress> isHeard, BiConsumer<Heartbeat, InetSocketAddress> listener) {
    ByteBuffer datagram = ByteBuffer.allocate(MAX_BYTES);
    while (arrivals.isOpen()) {
      try {
        arrivals.select(ready -> {});
        if (socket.receive(datagram.clear()) instanceof InetSocketAddress sender
            && isHeard.test(sender)) {
          authenticate(datagram.flip())
              .flatMap(Heartbeat::decode)
              .ifPresent(heartbeat -> listener.accept(heartbeat, sender));
        }
      } catch (IOException | RuntimeException e) {
        LOG.debug("no heartbeat", e); // closed, or a datagram that makes no sense
      }
    }
  }

  public int port() {
    return socket.socket().getLocalPort();
  }

  /**
   * @param secret shared with that partner; null if heartbeats are not authenticated
   */
  public void send(Heartbeat heartbeat, InetSocketAddress to, byte[] secret) {
    byte[] content = heartbeat.encode();
    ByteBuffer datagram = ByteBuffer.allocate(content.length + MAC_BYTES).put(content);
    if (secret != null) {
      datagram.put(mac(secret, ByteBuffer.wrap(content)));
    }
    try {
      socket.send(datagram.flip(), to);
    } catch (IOException | IllegalArgumentException e) {
      // No route, or an unknown host. The missing heartbeats tell the partner as much.
    }
  }

  private synchronized byte[] mac(byte[] secret, ByteBuffer content) {
    try {
      if (!Arrays.equals(secret, macSecret)) {
        mac = Mac.getInstance(MAC);
        mac.init(new SecretKeySpec(secret, MAC));
        macSecret = secret;
      }
      mac.update(content);
      return mac.doFinal();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException(e); // every JDK has this algorithm
    }
  }

  /** Returns the content of a datagram; empty if no present partner has sent it. */
  private Optional<ByteBuffer> authenticate(ByteBuffer datagram) {
    List<byte[]> secrets = keys.get();
    if (secrets.isEmpty()) {
      return Optional.of(datagram);
    }
    int end = datagram.remaining() - MAC_BYTES;
    if (end < 0) {
      return Optional.empty();
    }
    byte[] found = new byte[MAC_BYTES];
    datagram.get(end, found);
    ByteBuffer content = datagram.slice(0, end);
    return secrets.stream()
            .anyMatch(secret -> MessageDigest.isEqual(found, mac(secret, content.duplicate())))
        ? Optional.of(content)
        : Optional.empty();
  }

  @Override
  public void close() {
    try (socket) {
      arrivals.close();
    } catch (IOException e) {
      // They are closed anyway.
    }
  }
}
