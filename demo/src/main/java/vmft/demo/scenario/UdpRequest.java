package vmft.demo.scenario;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import vmft.net.host.UdpSocket;
import vmft.packet.Ipv4Address;

/**
 * A request over UDP: the same datagram is sent again until the right response arrives. Servers
 * recognise retries by their sequence number. Confined to one thread.
 */
public final class UdpRequest {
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

  /** When the request was first sent, in monotonic nanoseconds. */
  public long startNanos() {
    return startNanos;
  }

  public int retries() {
    return Math.max(0, sent - 1);
  }
}
