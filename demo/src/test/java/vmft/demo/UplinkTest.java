package vmft.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.PortUnreachableException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import vmft.channel.HostAndPort;
import vmft.cluster.Cluster;
import vmft.cluster.Pair;

/** A program with an ordinary socket talks to a protected machine through a gateway. */
@Tag("end-to-end")
class UplinkTest {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final int RETRY_AFTER_MILLIS = 200;

  // guest-images/kv/PROTOCOL.md
  private static final int MAGIC = 0x0031564b;
  private static final byte GET = 1;
  private static final byte PUT = 2;
  private static final int STATUS_AT = 20;
  private static final int VALUE_AT = 21;

  @TempDir private Path folder;

  @Test
  void ordinarySocketReadsAfterFailoverWhatItWroteBefore() throws Exception {

    HostAndPort published = Cluster.freePort();
    try (TestCluster cluster = new TestCluster(folder, published.port() + ":7000/udp")) {
      try (Pair pair = cluster.startPair("kv");
          DatagramSocket client = new DatagramSocket()) {
        client.connect(published.toSocketAddress());

        assertThat(ask(client, 1, PUT, 42).get(STATUS_AT)).isZero();
        pair.primary().kill();
        ByteBuffer answer = ask(client, 2, GET, 0);

        assertThat(answer.get(STATUS_AT)).isZero();
        assertThat(answer.getLong(VALUE_AT)).isEqualTo(42);
      }
    }
  }

  /** Retries until the answer arrives, as UDP clients must. */
  private static ByteBuffer ask(DatagramSocket client, long sequence, byte operation, long value)
      throws IOException {
    byte[] request =
        ByteBuffer.allocate(45)
            .order(ByteOrder.LITTLE_ENDIAN)
            .putInt(MAGIC)
            .putLong(1)
            .putLong(sequence)
            .put(operation)
            .putLong(7)
            .putLong(value)
            .array();
    client.setSoTimeout(RETRY_AFTER_MILLIS);
    long giveUpAt = System.nanoTime() + TIMEOUT.toNanos();
    while (System.nanoTime() < giveUpAt) {
      client.send(new DatagramPacket(request, request.length));
      DatagramPacket answer = new DatagramPacket(new byte[100], 100);
      try {
        client.receive(answer);
      } catch (SocketTimeoutException | PortUnreachableException e) {
        continue;
      }
      ByteBuffer response = ByteBuffer.wrap(answer.getData()).order(ByteOrder.LITTLE_ENDIAN);
      if (response.getLong(12) == sequence) {
        return response;
      }
    }
    throw new AssertionError("no answer within " + TIMEOUT);
  }
}
