package vmft.bench;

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

/** Requests to a guest through a published UDP port. */
public final class Datagrams {
  public static final Duration RETRY_AFTER = Duration.ofMillis(100);
  private static final int MAX_ANSWER_BYTES = 128;

  private Datagrams() {}

  /**
   * Repeats a request until it is answered.
   *
   * @param decode is empty for the answer to another request
   */
  public static <T> T ask(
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
}
