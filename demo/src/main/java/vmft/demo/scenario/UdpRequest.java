package vmft.demo.scenario;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;
import vmft.channel.HostAndPort;
import vmft.cluster.HostGroup;
import vmft.net.host.UdpSocket;
import vmft.packet.Ipv4Address;

/**
 * A request over UDP: the same datagram is sent again until the right response arrives. Servers
 * recognise retries by their sequence number. Confined to one thread.
 */
public final class UdpRequest {
  public static final Duration RETRY_AFTER = Duration.ofMillis(100);
  private static final int MAX_ANSWER_BYTES = 128;

  private final UdpSocket socket;
  private final Ipv4Address server;
  private final int port;
  private final byte[] datagram;
  private final long startNanos = System.nanoTime();
  private int sent;

  public UdpRequest(UdpSocket socket, Ipv4Address server, int port, byte[] datagram) {
    this.socket = socket;
    this.server = server;
    this.port = port;
    this.datagram = datagram;
  }

  /**
   * Sends until a response is accepted.
   *
   * @param accept decodes a payload; empty for a response to another request
   * @return empty after the timeout; the server may or may not have executed the request
   */
  public <R> Optional<R> send(
      Duration retryAfter, Duration timeout, Function<byte[], Optional<R>> accept)
      throws InterruptedException {
    while (System.nanoTime() - startNanos < timeout.toNanos()) {
      long retryNanos = System.nanoTime() + retryAfter.toNanos();
      socket.send(server, port, datagram, retryAfter);
      sent++;
      for (long left = retryAfter.toNanos(); left > 0; left = retryNanos - System.nanoTime()) {
        Optional<R> response =
            socket
                .receive(Duration.ofNanos(left))
                .flatMap(received -> accept.apply(received.payload()));
        if (response.isPresent()) {
          return response;
        }
      }
    }
    return Optional.empty();
  }

  /**
   * The same through a published port, on a socket of this computer.
   *
   * @param decode is empty for the answer to another request
   */
  public static <T> T sendTo(
      HostAndPort port, Duration retryAfter, byte[] request, Function<byte[], Optional<T>> decode)
      throws IOException, InterruptedException {
    try (DatagramSocket socket = new DatagramSocket()) {
      socket.setSoTimeout(Math.toIntExact(retryAfter.toMillis()));
      DatagramPacket packet = new DatagramPacket(new byte[MAX_ANSWER_BYTES], MAX_ANSWER_BYTES);
      for (long end = System.nanoTime() + HostGroup.PATIENCE.toNanos(); System.nanoTime() < end; ) {
        if (Thread.interrupted()) {
          throw new InterruptedException();
        }
        socket.send(new DatagramPacket(request, request.length, port.toSocketAddress()));
        try {
          socket.receive(packet);
          Optional<T> answer = decode.apply(Arrays.copyOf(packet.getData(), packet.getLength()));
          if (answer.isPresent()) {
            return answer.get();
          }
        } catch (SocketTimeoutException e) {
          // the request or its answer was lost
        }
      }
    }
    throw new IOException("no answer from " + port);
  }

  /** When the request was first sent, in monotonic nanoseconds. */
  public long startNanos() {
    return startNanos;
  }

  public int retries() {
    return Math.max(0, sent - 1);
  }
}
