package vmft.net;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.packet.TcpSegment.RST;
import static vmft.packet.TcpSegment.SYN;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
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
  void lastClientKnocksUntilThePortListensAndThenAllEnterInTheirOrder() {
    hold.begin();
    for (int client = 1; client <= 12; client++) {
      assertThat(hold.delays(syn(client))).isFalse();
    }
    assertThat(after(ClientQueue.RETRY_INTERVAL)).containsExactly(syn(12));
    assertThat(after(ClientQueue.TURN_INTERVAL)).isEmpty();
    assertThat(after(ClientQueue.RETRY_INTERVAL)).containsExactly(syn(12));

    serve(12);
    assertThat(hold.delays(syn(13))).as("a newcomer").isTrue();
    assertThat(hold.delays(syn(11))).as("a second attempt").isTrue();
    assertThat(hold.waitingClients()).isEqualTo(12);
    assertThat(hold.pause()).isEqualTo(ClientQueue.TURN_INTERVAL);
    assertThat(after(ClientQueue.TURN_INTERVAL)).containsExactly(syns(1, 8));
    assertThat(after(ClientQueue.TURN_INTERVAL)).isEmpty();

    IntStream.rangeClosed(1, 3).forEach(this::serve);
    assertThat(after(ClientQueue.TURN_INTERVAL)).containsExactly(syns(9, 11));
    assertThat(after(ClientQueue.RETRY_INTERVAL)).containsExactly(syns(4, 11));
    IntStream.rangeClosed(4, 11).forEach(this::serve);
    assertThat(after(ClientQueue.TURN_INTERVAL)).containsExactly(syn(13));
    assertThat(hold.delays(syn(14))).as("nobody waits").isFalse();

    now += BootHold.LIMIT.toNanos();
    assertThat(hold.takeDueFrames()).isEmpty();
  }

  @Test
  void clientsThatHaveGoneDelayOthersOnlyBriefly() {
    hold.begin();
    IntStream.rangeClosed(1, 100).forEach(it -> hold.delays(syn(it)));
    serve(100);
    assertThat(after(ClientQueue.TURN_INTERVAL)).containsExactly(syns(1, 8));

    assertThat(after(ClientQueue.MAX_STAY)).contains(syns(9, 16));
    assertThat(hold.delays(syn(101))).isTrue();
    now += ClientQueue.ORDERLY_PERIOD.toNanos();
    assertThat(hold.delays(syn(102))).isFalse();
  }

  @Test
  void idleClientsLeaveTheEntranceAfterTheirHandshake() {
    hold.begin();
    IntStream.rangeClosed(1, 10).forEach(it -> hold.delays(syn(it)));
    serve(10);
    assertThat(after(ClientQueue.TURN_INTERVAL)).hasSize(8);
    for (int client = 1; client <= 8; client++) {
      hold.drops(welcome(client));
      hold.delays(tcp(client, PORT, 8, 6, Segment.ACK));
    }

    assertThat(after(ClientQueue.TURN_INTERVAL)).containsExactly(syn(9));
  }

  @Test
  void firstDataIsRepeatedUntilTheServersQueueHasTakenItsConnection() {
    byte[] request = tcp(1, PORT, 8, 6, Segment.ACK, (byte) 'G');
    hold.begin();
    hold.delays(syn(1));
    assertThat(hold.drops(welcome(1))).isFalse();
    hold.delays(tcp(1, PORT, 8, 6, Segment.ACK));
    assertThat(after(ClientQueue.RETRY_INTERVAL)).as("the guest need not answer that").isEmpty();

    assertThat(hold.delays(request)).isFalse();
    assertThat(hold.drops(welcome(1))).isFalse();
    assertThat(after(ClientQueue.RETRY_INTERVAL)).containsExactly(request);

    assertThat(hold.drops(tcp(PORT, 1, 6, 9, Segment.ACK))).isFalse();
    hold.delays(request);
    assertThat(after(ClientQueue.MAX_STAY)).isEmpty();
  }

  @Test
  void clientsKeepTheirPlacesThroughASecondBoot() {
    hold.begin();
    IntStream.rangeClosed(1, 3).forEach(it -> hold.delays(syn(it)));
    serve(3);
    assertThat(after(ClientQueue.TURN_INTERVAL)).containsExactly(syns(1, 2));

    hold.begin();
    assertThat(after(ClientQueue.RETRY_INTERVAL)).containsExactly(syn(2));
    serve(2);
    assertThat(after(ClientQueue.TURN_INTERVAL)).containsExactly(syn(1));
  }

  private List<byte[]> after(Duration time) {
    now += time.toNanos();
    return hold.takeDueFrames();
  }

  /** The guest answers a client's SYN, and its server greets that client. */
  private void serve(int client) {
    assertThat(hold.drops(welcome(client))).isFalse();
    assertThat(hold.drops(tcp(PORT, client, 6, 8, Segment.ACK, (byte) '+'))).isFalse();
  }

  private static byte[] welcome(int client) {
    return tcp(PORT, client, 5, 8, SYN | Segment.ACK);
  }

  private static byte[][] syns(int first, int last) {
    return IntStream.rangeClosed(first, last).mapToObj(BootHoldTest::syn).toArray(byte[][]::new);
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
