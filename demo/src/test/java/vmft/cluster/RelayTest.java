package vmft.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import vmft.channel.HostAndPort;

class RelayTest {
  private static final int TIMEOUT_MILLIS = 10_000;

  /** Nothing may arrive for this long; a fault would arrive in microseconds. */
  private static final int SILENCE_MILLIS = 200;

  private final HostAndPort listen = Cluster.freePort();
  private final HostAndPort target = Cluster.freePort();
  private ServerSocket backup;
  private Relay relay;

  @BeforeEach
  void start() throws IOException {
    backup = new ServerSocket();
    backup.bind(target.toSocketAddress());
    relay = new Relay(listen, target);
  }

  @AfterEach
  void stop() throws IOException {
    relay.close();
    backup.close();
  }

  @Test
  void bytesPassBothWaysUntilTheCut() throws IOException {
    try (Socket near = new Socket(listen.host(), listen.port());
        Socket far = backup.accept()) {
      near.setSoTimeout(TIMEOUT_MILLIS);
      far.setSoTimeout(TIMEOUT_MILLIS);
      near.getOutputStream().write(1);
      assertThat(far.getInputStream().read()).isEqualTo(1);
      far.getOutputStream().write(2);
      assertThat(near.getInputStream().read()).isEqualTo(2);

      relay.cut();
      near.getOutputStream().write(3);
      near.shutdownOutput();
      far.setSoTimeout(SILENCE_MILLIS);
      assertThatThrownBy(() -> far.getInputStream().read())
          .as("neither the byte nor the end of the connection")
          .isInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void endOfConnectionPassesBeforeTheCut() throws IOException {
    try (Socket near = new Socket(listen.host(), listen.port());
        Socket far = backup.accept()) {
      far.setSoTimeout(TIMEOUT_MILLIS);
      near.close();
      assertThat(far.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void heldBytesArriveOnRelease() throws IOException {
    try (Socket near = new Socket(listen.host(), listen.port());
        Socket far = backup.accept()) {
      near.setSoTimeout(TIMEOUT_MILLIS);
      far.setSoTimeout(SILENCE_MILLIS);
      relay.hold();
      near.getOutputStream().write(new byte[] {1, 2});
      assertThatThrownBy(() -> far.getInputStream().read())
          .isInstanceOf(SocketTimeoutException.class);
      assertThat(relay.held()).containsExactly(1, 2);
      far.getOutputStream().write(3);
      assertThat(near.getInputStream().read()).as("responses are not held").isEqualTo(3);

      relay.release();
      far.setSoTimeout(TIMEOUT_MILLIS);
      assertThat(far.getInputStream().readNBytes(2)).containsExactly(1, 2);
      assertThat(relay.held()).isEmpty();
    }
  }

  @Test
  void datagramsPassBothWaysUntilTheCut() throws IOException {
    try (DatagramSocket near = new DatagramSocket();
        DatagramSocket far = new DatagramSocket(target.toSocketAddress())) {
      near.setSoTimeout(TIMEOUT_MILLIS);
      far.setSoTimeout(TIMEOUT_MILLIS);
      near.send(datagram(1, listen.toSocketAddress()));
      DatagramPacket arrived = new DatagramPacket(new byte[9], 9);
      far.receive(arrived);
      far.send(datagram(2, (InetSocketAddress) arrived.getSocketAddress()));
      near.receive(arrived);
      assertThat(arrived.getData()[0]).isEqualTo((byte) 2);

      relay.cut();
      near.send(datagram(3, listen.toSocketAddress()));
      far.setSoTimeout(SILENCE_MILLIS);
      assertThatThrownBy(() -> far.receive(arrived)).isInstanceOf(SocketTimeoutException.class);
    }
  }

  private static DatagramPacket datagram(int content, InetSocketAddress to) {
    return new DatagramPacket(new byte[] {(byte) content}, 1, to);
  }
}
