package vmft.host.doctor;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import vmft.core.Daemon;
import vmft.run.Ports;
import vmft.tas.raft.LinkProbe;

/**
 * A free port of the replicas' range and one of their services' range, which other hosts try to
 * reach. No TCP connection is read. A datagram is returned only if it has the secret of the {@link
 * Offer}.
 */
final class TestPorts implements Closeable {
  private static final int CONNECT_MILLIS = 2500;
  private static final int BIND_ATTEMPTS = 10;
  private static final int DATAGRAMS = 5;
  private static final int MAX_TCP_PORTS = 3;
  private static final int SECRET_BYTES = 36;

  private final ServerSocket replica = new ServerSocket();
  private final ServerSocket service = new ServerSocket();
  private final DatagramSocket heartbeats = new DatagramSocket(null);
  private final Offer offer;

  /** The ports that a host wants to have tried. */
  record Offer(List<Integer> tcp, int udp, String secret) {
    Offer {
      tcp = List.copyOf(tcp);
      if (tcp.size() > MAX_TCP_PORTS
          || secret.length() != SECRET_BYTES
          || Stream.concat(tcp.stream(), Stream.of(udp)).anyMatch(it -> it < 1 || it > 65_535)) {
        throw new IllegalArgumentException("expected a few ports and a secret");
      }
    }
  }

  /**
   * Opens the ports. It chooses others if a free one is taken before it is bound.
   *
   * @param gateway the port at which this host's gateway listens already; 0 to leave it out
   */
  static TestPorts open(String address, int gateway) throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        return new TestPorts(address, gateway);
      } catch (BindException e) {
        if (attempt == BIND_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  private TestPorts(String address, int gateway) throws IOException {
    try {
      InetSocketAddress first = Ports.forReplica(address).toListenAddress();
      replica.bind(first);
      heartbeats.bind(first);
      service.bind(Ports.forService(address).toListenAddress());
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
    offer =
        new Offer(
            Stream.of(gateway, replica.getLocalPort(), service.getLocalPort())
                .filter(it -> it > 0)
                .toList(),
            heartbeats.getLocalPort(),
            UUID.randomUUID().toString());
    Daemon.start("test-ports", this::echo);
  }

  Offer offer() {
    return offer;
  }

  private void echo() {
    try {
      while (true) {
        DatagramPacket packet = new DatagramPacket(new byte[SECRET_BYTES], SECRET_BYTES);
        heartbeats.receive(packet);
        if (MessageDigest.isEqual(packet.getData(), offer.secret.getBytes(UTF_8))) {
          heartbeats.send(packet);
        }
      }
    } catch (IOException e) {
      // closed, or this host's firewall refuses the answer
    }
  }

  /** The offered ports of another host that this one does not reach, such as {@code 7213/udp}. */
  static List<String> unreached(String address, Offer offer) {
    List<String> closed = new ArrayList<>();
    offer.tcp.stream()
        .filter(port -> !connects(address, port))
        .forEach(port -> closed.add(port + "/tcp"));
    if (!echoes(address, offer)) {
      closed.add(offer.udp + "/udp");
    }
    return closed;
  }

  static boolean connects(String address, int port) {
    return LinkProbe.connects(address, port, Duration.ofMillis(CONNECT_MILLIS));
  }

  private static boolean echoes(String address, Offer offer) {
    byte[] secret = offer.secret.getBytes(UTF_8);
    DatagramPacket answer = new DatagramPacket(new byte[secret.length], secret.length);
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.setSoTimeout(CONNECT_MILLIS / DATAGRAMS);
      for (int sent = 0; sent < DATAGRAMS && !Arrays.equals(answer.getData(), secret); sent++) {
        socket.send(
            new DatagramPacket(secret, secret.length, InetAddress.getByName(address), offer.udp));
        try {
          socket.receive(answer);
        } catch (SocketTimeoutException e) {
          // one lost datagram is no firewall
        }
      }
      return Arrays.equals(answer.getData(), secret);
    } catch (IOException e) {
      return false;
    }
  }

  @Override
  public void close() {
    try (replica;
        service;
        heartbeats) {
      // only closes
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
