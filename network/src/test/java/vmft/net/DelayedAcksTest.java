package vmft.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import vmft.packet.TcpSegment;

class DelayedAcksTest {
  private static final Segment.Route ROUTE = new Segment.Route(1, 40_000, 2, 6379);

  private final List<String> received = new ArrayList<>();
  private int timers;
  private final DelayedAcks acks = new DelayedAcks(this::receive, () -> timers++);

  /** The client has got 100 bytes, and takes turns with the guest. */
  @BeforeEach
  void takeTurns() {
    request(96);
    for (int acknowledged = 97; acknowledged <= 100; acknowledged++) {
      ack(acknowledged);
      request(acknowledged);
    }
    assertThat(received).hasSize(1 + 2 * DelayedAcks.TURNS);
    received.clear();
  }

  @Test
  void nextRequestReplacesTheAcknowledgement() {
    ack(105);
    request(105);
    ack(110);
    request(110);

    assertThat(received).containsExactly("request 105", "request 110");
    assertThat(timers).isEqualTo(1);
  }

  @Test
  void acknowledgementWithoutARequestLeavesWithTheTimer() {
    ack(105);
    assertThat(received).isEmpty();
    acks.onTimer();
    request(105);
    ack(110);

    assertThat(received).containsExactly("ack 105", "request 105");
    assertThat(timers).isEqualTo(2);
  }

  /** With Nagle's algorithm, the second part waits for the acknowledgement of the first. */
  @Test
  void answersInTwoPartsAreAcknowledgedAtOnce() {
    ack(105);
    ack(110);
    assertThat(received).containsExactly("ack 105", "ack 110");

    for (int acknowledged = 120; acknowledged < 200; acknowledged += 10) {
      request(acknowledged - 10);
      ack(acknowledged - 5);
      assertThat(received).endsWith("ack " + (acknowledged - 5));
      ack(acknowledged);
    }
  }

  @Test
  void duplicateIsNotDelayed() {
    ack(100);

    assertThat(received).containsExactly("ack 100");
  }

  @Test
  void acknowledgementOfAStreamIsNotDelayed() {
    ack(3_000);

    assertThat(received).containsExactly("ack 3000");
  }

  @Test
  void endOfTheConnectionDoesNotOvertakeTheAcknowledgement() {
    ack(105);
    send(Segment.ACK | TcpSegment.FIN, 106, 0);

    assertThat(received).containsExactly("ack 105", "ack 106");
  }

  private void ack(int acknowledged) {
    send(Segment.ACK, acknowledged, 0);
  }

  private void request(int acknowledged) {
    send(Segment.ACK, acknowledged, 20);
  }

  private void send(int flags, int acknowledged, int bytes) {
    Segment.Header header = new Segment.Header(flags, 0, acknowledged, 1000);
    acks.accept(Segment.encode(GatewayPort.MAC, GatewayPort.MAC, ROUTE, header, new byte[bytes]));
  }

  private void receive(byte[] frame) {
    Segment segment = Segment.parse(frame).orElseThrow();
    received.add((segment.dataBytes() > 0 ? "request " : "ack ") + segment.acknowledged());
  }
}
