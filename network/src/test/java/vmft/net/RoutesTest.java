package vmft.net;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;

/** A guest behind the gateways of three hosts. */
class RoutesTest {
  private static final List<String> HOSTS = List.of("a", "b", "c");
  private static final MacAddress GUEST = MacAddress.parse("02:00:00:00:00:01");
  private static final Ipv4Address CLIENT = Ipv4Address.parse("192.0.2.7");
  private static final int SYN = 0x02;
  private static final int ACK = 0x10;
  private static final int RST = 0x04;
  private static final int PUBLISHED = 53;

  private final Map<String, OwnFlows> gateways =
      HOSTS.stream()
          .collect(Collectors.toMap(host -> host, host -> new OwnFlows(Set.of(PUBLISHED))));
  private Routes routes = new Routes();

  @Test
  void answerReturnsThroughTheHostOfItsClientAlsoAfterATakeover() {
    assertThat(arrives("c", toGuest(Ipv4Packet.TCP, 40_000, 80, SYN))).isTrue();
    byte[] answer = fromGuest(Ipv4Packet.TCP, 80, 40_000, SYN | ACK);
    assertThat(routes.route(answer, HOSTS)).extracting(Routes.Delivery::host).containsExactly("c");
    routes = new Routes();
    assertThat(takers(answer)).containsExactly("c");
  }

  @Test
  void datagramOfAPublishedPortReturnsOnlyThroughItsHost() {
    assertThat(arrives("b", toGuest(Ipv4Packet.UDP, 40_000, PUBLISHED, 0))).isTrue();
    routes = new Routes();
    assertThat(takers(fromGuest(Ipv4Packet.UDP, PUBLISHED, 40_000, 0))).containsExactly("b");
  }

  @Test
  void guestsOwnConnectionsUseTheFirstHost() {
    assertThat(takers(fromGuest(Ipv4Packet.TCP, 50_000, 443, SYN))).containsExactly("a");
    assertThat(takers(fromGuest(Ipv4Packet.UDP, 50_000, 53, 0))).containsExactly("a");
  }

  @Test
  void noGatewaySeesTheConnectionOfAHostThatHasRestarted() {
    assertThat(takers(fromGuest(Ipv4Packet.TCP, 80, 40_000, ACK))).isEmpty();
  }

  @Test
  void secondConnectionFromTheSamePortWaitsUntilTheFirstHasEnded() {
    byte[] syn = toGuest(Ipv4Packet.TCP, 40_000, 80, SYN);
    assertThat(arrives("a", syn)).isTrue();
    assertThat(arrives("b", syn)).isFalse();
    assertThat(routes.admit("b", syn, host -> !host.equals("a"))).as("once a is dead").isTrue();
    assertThat(arrives("b", toGuest(Ipv4Packet.TCP, 40_000, 80, RST))).isTrue();
    assertThat(arrives("c", syn)).isTrue();
  }

  @Test
  void frameCutAtAnyByteGoesToAtLeastOneHost() {
    byte[] whole = fromGuest(Ipv4Packet.TCP, 80, 40_000, ACK);
    for (int length = EthernetFrame.HEADER_BYTES; length <= whole.length; length++) {
      byte[] frame = Arrays.copyOf(whole, length);
      assertThat(arrives("a", frame)).isTrue();
      assertThat(routes.route(frame, HOSTS)).isNotEmpty();
    }
  }

  private boolean arrives(String host, byte[] frame) {
    gateways.get(host).toGuest(frame);
    return routes.admit(host, frame, any -> true);
  }

  /** The hosts whose gateway gets the frame, unchanged. */
  private List<String> takers(byte[] frame) {
    return routes.route(frame, HOSTS).stream()
        .filter(
            it ->
                gateways
                    .get(it.host())
                    .fromGuest(it.frame())
                    .filter(got -> Arrays.equals(got, frame))
                    .isPresent())
        .map(Routes.Delivery::host)
        .toList();
  }

  private static byte[] toGuest(int protocol, int from, int to, int flags) {
    return new Ipv4Packet(CLIENT, GatewayPort.GUEST, protocol, header(from, to, flags))
        .toFrame(GatewayPort.MAC, GUEST)
        .encode();
  }

  private static byte[] fromGuest(int protocol, int from, int to, int flags) {
    return new Ipv4Packet(GatewayPort.GUEST, CLIENT, protocol, header(from, to, flags))
        .toFrame(GUEST, GatewayPort.MAC)
        .encode();
  }

  private static byte[] header(int from, int to, int flags) {
    return ByteBuffer.allocate(20)
        .putShort((short) from)
        .putShort((short) to)
        .put(13, (byte) flags)
        .array();
  }
}
