package vmft.demo.scenario;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongFunction;
import vmft.channel.HostAndPort;
import vmft.cluster.HostGroup;
import vmft.net.host.HostStack;
import vmft.net.host.UdpSocket;

/**
 * A client of a guest's UDP server. It numbers its requests, and sends each one again until the
 * right response arrives. Servers recognise retries by their sequence number. Not thread-safe.
 */
public abstract class UdpClient implements ClientThreads.Connection {

  public static final Duration PUBLISHED_RETRY_AFTER = Duration.ofMillis(100);
  private static final int MAX_ANSWER_BYTES = 128;

  protected final long id;
  private final UdpSocket socket;
  private final int port;
  private final Duration retryAfter;
  private final Duration timeout;

  // Of the last request
  private long sequence;
  private long startNanos;
  private int sent;

  /**
   * @param id unique among all clients that this server ever has; a random number will do
   * @param timeout after which a request is given up
   */
  protected UdpClient(HostStack host, int port, long id, Duration retryAfter, Duration timeout) {
    this.socket = host.open(0);
    this.port = port;
    this.id = id;
    this.retryAfter = retryAfter;
    this.timeout = timeout;
  }

  /**
   * Sends the next request until a response is accepted.
   *
   * @param encode gets its sequence number
   * @param accept decodes a payload; empty for a response to another request
   * @return empty after the timeout; the server may or may not have executed the request
   */
  protected final <R> Optional<R> send(
      LongFunction<byte[]> encode, Function<byte[], Optional<R>> accept)
      throws InterruptedException {
    byte[] datagram = encode.apply(++sequence);
    startNanos = System.nanoTime();
    sent = 0;
    while (System.nanoTime() - startNanos < timeout.toNanos()) {
      long retryNanos = System.nanoTime() + retryAfter.toNanos();
      socket.send(SwitchCapture.GUEST, port, datagram, retryAfter);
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
   * Sends a request through a published port, on a socket of this computer, until a response is
   * accepted.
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

  protected final long sequence() {
    return sequence;
  }

  /** When the last request was first sent, in monotonic nanoseconds. */
  protected final long startNanos() {
    return startNanos;
  }

  protected final int retries() {
    return Math.max(0, sent - 1);
  }

  @Override
  public final void close() {
    socket.close();
  }
}
