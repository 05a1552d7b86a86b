package vmft.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;
import vmft.packet.TcpSegment;

class LateAcksTest {
  private static final int FULL = 1448;
  private static final Flow FLOW = new Flow(Ipv4Packet.TCP, GatewayPort.GATEWAY, 20_000, 80);

  private final List<Segment> sent = new ArrayList<>();
  private final LateAcks acks = new LateAcks(sent::add);
  private final Segment ack = segment(Segment.ACK, 0);

  @Test
  void nextRequestReplacesTheAcknowledgementOfAnAnswer() {
    receive(FULL, 600);
    acks.toGuest(FLOW, ack);
    Segment request = segment(Segment.ACK, 80);
    acks.toGuest(FLOW, request);
    acks.releaseAll();
    assertThat(sent).containsExactly(request);
  }

  @Test
  void acknowledgementLeavesWithoutARequest() {
    receive(FULL, 600);
    acks.toGuest(FLOW, ack);
    assertThat(sent).isEmpty();
    assertThat(acks.isEmpty()).isFalse();
    acks.releaseAll();
    assertThat(sent).containsExactly(ack);
    assertThat(acks.isEmpty()).isTrue();
  }

  @Test
  void senderThatMayWaitIsAcknowledgedAtOnce() {
    for (int[] sizes : new int[][] {{100}, {FULL, FULL}, {FULL, FULL, FULL, FULL, FULL, 1}}) {
      receive(sizes);
      acks.toGuest(FLOW, ack);
    }
    assertThat(sent).hasSize(3);
  }

  @Test
  void answerThatContinuesReleasesItsAcknowledgement() {
    receive(FULL, 600);
    acks.toGuest(FLOW, ack);
    receive(FULL);
    assertThat(sent).containsExactly(ack);
  }

  /** A repeated acknowledgement reports a loss. */
  @ParameterizedTest
  @ValueSource(ints = {0, TcpSegment.FIN, TcpSegment.RST})
  void segmentWithoutDataFollowsTheHeldOne(int flag) {
    receive(FULL, 600);
    acks.toGuest(FLOW, ack);
    Segment next = segment(Segment.ACK | flag, 0);
    acks.toGuest(FLOW, next);
    assertThat(sent).containsExactly(ack, next);
  }

  private void receive(int... sizes) {
    for (int bytes : sizes) {
      acks.fromGuest(FLOW, segment(Segment.ACK, bytes));
    }
  }

  private static Segment segment(int flags, int dataBytes) {
    byte[] tcp = new byte[20 + dataBytes];
    tcp[12] = 5 << 4;
    tcp[13] = (byte) flags;
    Ipv4Packet packet = new Ipv4Packet(GatewayPort.GATEWAY, GatewayPort.GUEST, Ipv4Packet.TCP, tcp);
    return Segment.parse(packet.toFrame(MacAddress.ZERO, MacAddress.ZERO).encode()).orElseThrow();
  }
}
