package vmft.soak;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.Arrays;
import java.util.Optional;
import vmft.check.Operation.Answer;
import vmft.check.Operation.Request;
import vmft.check.Operation.Request.Kind;
import vmft.demo.hosts.LabHosts;
import vmft.demo.kv.KvClient;

/** A number in the guest kv, which a client counts up through a published port. */
final class Counter implements AutoCloseable {
  private static final int RETRY_MILLIS = 100;

  private final DatagramSocket socket = new DatagramSocket();
  private final InetSocketAddress port;
  private long count;

  Counter(String host, int port) throws IOException {
    this.port = new InetSocketAddress(host, port);
    socket.setSoTimeout(RETRY_MILLIS);
  }

  /**
   * Adds one, and waits for the answer.
   *
   * @return whether the guest has counted exactly this client's requests
   */
  boolean add() throws IOException {
    count++;
    long client = port.getPort();
    byte[] request = KvClient.encode(client, count, new Request(Kind.ADD, 0, 1, 0));
    for (long end = System.nanoTime() + LabHosts.PATIENCE.toNanos(); System.nanoTime() < end; ) {
      socket.send(new DatagramPacket(request, request.length, port));
      Optional<Answer> answer = receive(client);
      if (answer.isPresent()) {
        return answer.get().value() == count;
      }
    }
    throw new IOException("no answer from " + port);
  }

  /** Skips late answers to earlier requests. */
  private Optional<Answer> receive(long client) throws IOException {
    DatagramPacket response = new DatagramPacket(new byte[64], 64);
    Optional<Answer> answer = Optional.empty();
    try {
      while (answer.isEmpty()) {
        socket.receive(response);
        answer =
            KvClient.decode(Arrays.copyOf(response.getData(), response.getLength()), client, count);
      }
    } catch (SocketTimeoutException e) {
      // the caller asks again
    }
    return answer;
  }

  @Override
  public void close() {
    socket.close();
  }
}
