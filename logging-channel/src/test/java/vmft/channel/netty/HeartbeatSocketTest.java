package vmft.channel.netty;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import vmft.channel.Heartbeat;
import vmft.channel.Heartbeat.Sender;
import vmft.channel.HostAndPort;
import vmft.core.Term;
import vmft.tls.TlsSettings;

@Timeout(300)
class HeartbeatSocketTest {
  private static final HostAndPort FREE_PORT = new HostAndPort("127.0.0.1", 0);
  private static final Heartbeat BEAT = new Heartbeat(new Term("demo", 1), Sender.PRIMARY, 9);

  private record Heard(Heartbeat heartbeat, InetSocketAddress from) {}

  private final BlockingQueue<Heard> heard = new LinkedBlockingQueue<>();

  @Test
  void heartbeatArrivesWithReplyAddress() throws Exception {
    try (HeartbeatSocket backup = open();
        HeartbeatSocket primary = open()) {
      primary.send(BEAT, address(backup), null);
      Heard first = next();
      assertThat(first.heartbeat()).isEqualTo(BEAT);
      assertThat(first.from().getPort()).isEqualTo(primary.port());

      Heartbeat answer = new Heartbeat(new Term("demo", 1), Sender.BACKUP, 1);
      backup.send(answer, first.from(), null);
      assertThat(next().heartbeat()).isEqualTo(answer);
    }
  }

  @Test
  void ignoresGarbage() throws Exception {
    try (HeartbeatSocket backup = open();
        HeartbeatSocket primary = open();
        DatagramSocket stranger = new DatagramSocket()) {
      byte[] garbage = "hello there".getBytes(StandardCharsets.US_ASCII);
      stranger.send(
          new DatagramPacket(
              garbage, garbage.length, InetAddress.getLoopbackAddress(), backup.port()));

      primary.send(BEAT, address(backup), null);
      assertThat(next().heartbeat()).isEqualTo(BEAT);
    }
  }

  @Test
  void ignoresForgedHeartbeats() throws Exception {
    try (HeartbeatSocket backup = open(new byte[] {3}, new byte[] {1});
        HeartbeatSocket primary = open(new byte[] {1});
        HeartbeatSocket otherKey = open(new byte[] {2});
        HeartbeatSocket withoutKey = open()) {
      Heartbeat forged = new Heartbeat(new Term("demo", 1), Sender.PRIMARY, 1_000);
      otherKey.send(forged, address(backup), new byte[] {2});
      withoutKey.send(forged, address(backup), null);
      primary.send(BEAT, address(backup), new byte[] {1});
      assertThat(next().heartbeat()).isEqualTo(BEAT);
    }
  }

  @Test
  void reportsPortInUse() throws Exception {
    try (HeartbeatSocket holder = open()) {
      HostAndPort taken = new HostAndPort("127.0.0.1", holder.port());
      assertThatThrownBy(() ->
              HeartbeatSocket.open(taken, TlsSettings.LOCAL_ONLY, List::of, (beat, from) -> {}))
          .isInstanceOf(IOException.class)
          .hasMessageStartingWith("cannot listen on " + taken + ": ");
    }
  }

  @Test
  void survivesSendingToClosedPort() throws Exception {
    try (HeartbeatSocket gone = open();
        HeartbeatSocket backup = open();
        HeartbeatSocket primary = open()) {
      InetSocketAddress closed = address(gone);
      gone.close();
      for (int i = 0; i < 10; i++) {
        primary.send(BEAT, closed, null);
      }
      primary.send(BEAT, address(backup), null);
      assertThat(next().heartbeat()).isEqualTo(BEAT);
    }
  }

  private HeartbeatSocket open(byte[]... keys) throws IOException {
    return HeartbeatSocket.open(
        FREE_PORT,
        TlsSettings.LOCAL_ONLY,
        () -> List.of(keys),
        (beat, from) -> heard.add(new Heard(beat, from)));
  }

  private static InetSocketAddress address(HeartbeatSocket socket) {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), socket.port());
  }

  private Heard next() throws InterruptedException {
    Heard next = heard.poll(20, TimeUnit.SECONDS);
    assertThat(next).as("a heartbeat").isNotNull();
    return next;
  }
}
