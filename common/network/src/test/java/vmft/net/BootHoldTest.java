package vmft.net;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.packet.TcpSegment.RST;
import static vmft.packet.TcpSegment.SYN;

import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;

class BootHoldTest {
  private static final int PORT = 80;

  private long now;
  private final BootHold hold = new BootHold(() -> now);

  @Test
  void onlyRefusalsDuringABootAreDropped() {
    byte[] refusal = tcp(PORT, 2000, 0, 8, RST | Segment.ACK);
    assertThat(hold.drops(refusal)).isFalse();

    hold.begin();
    assertThat(hold.drops(refusal)).isTrue();
    assertThat(hold.drops(tcp(PORT, 2000, 99, 0, RST))).as("an old connection's").isFalse();
    assertThat(hold.drops(unreachable(0))).as("network").isTrue();
    assertThat(hold.drops(unreachable(1))).as("host").isTrue();
    assertThat(hold.drops(unreachable(4))).as("too large").isFalse();
    assertThat(hold.drops(new byte[3])).isFalse();

    now += BootHold.LIMIT.toNanos();
    assertThat(hold.drops(refusal)).isFalse();
  }

  @Test
  void oneClientKnocksUntilThePortListensAndThenAllFollowInTurn() {
    hold.begin();
    for (int client = 1; client <= 10; client++) {
      hold.toGuest(syn(client));
    }
    assertThat(hold.takeRepetitions()).containsExactly(syn(1));
    assertThat(hold.takeRepetitions()).containsExactly(syn(1));

    assertThat(hold.drops(tcp(PORT, 1, 5, 8, SYN | Segment.ACK))).isFalse();
    assertThat(afterTimeout()).hasSize(8).startsWith(syn(2));
    assertThat(hold.takeRepetitions()).containsExactly(syn(10));
    assertThat(hold.takeRepetitions()).isEmpty();
    assertThat(afterTimeout()).hasSize(8).startsWith(syn(2));

    now += BootHold.LIMIT.toNanos();
    assertThat(hold.takeRepetitions()).isEmpty();
  }

  @Test
  void firstDataIsRepeatedUntilTheServersQueueHasTakenItsConnection() {
    byte[] welcome = tcp(PORT, 1, 5, 8, SYN | Segment.ACK);
    byte[] request = tcp(1, PORT, 8, 6, Segment.ACK, (byte) 'G');
    hold.begin();
    hold.toGuest(syn(1));
    assertThat(hold.drops(welcome)).isFalse();
    hold.toGuest(tcp(1, PORT, 8, 6, Segment.ACK));
    assertThat(afterTimeout()).as("the guest need not answer that").isEmpty();

    hold.toGuest(request);
    assertThat(hold.drops(welcome)).isFalse();
    assertThat(afterTimeout()).containsExactly(request);

    assertThat(hold.drops(tcp(PORT, 1, 6, 9, Segment.ACK))).isFalse();
    hold.toGuest(request);
    assertThat(afterTimeout()).isEmpty();
  }

  private List<byte[]> afterTimeout() {
    now += BootHold.ANSWER_TIMEOUT.toNanos();
    return hold.takeRepetitions();
  }

  private static byte[] syn(int clientPort) {
    return tcp(clientPort, PORT, 7, 0, SYN);
  }

  private static byte[] tcp(
      int from, int to, int sequence, int acknowledged, int flags, byte... data) {
    ByteBuffer header =
        ByteBuffer.allocate(20 + data.length).putShort((short) from).putShort((short) to);
    header.putInt(sequence).putInt(acknowledged).put((byte) (5 << 4)).put((byte) flags);
    return frame(Ipv4Packet.TCP, header.put(20, data).array());
  }

  private static byte[] unreachable(int code) {
    ByteBuffer error = ByteBuffer.allocate(36).put((byte) 3).put((byte) code);
    return frame(Ipv4Packet.ICMP, error.put(8 + 9, (byte) Ipv4Packet.TCP).array());
  }

  private static byte[] frame(int protocol, byte[] payload) {
    return new Ipv4Packet(GatewayPort.GATEWAY, GatewayPort.GUEST, protocol, payload)
        .toFrame(MacAddress.ZERO, MacAddress.ZERO)
        .encode();
  }
}
