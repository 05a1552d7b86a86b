package vmft.net.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import vmft.net.address.Lan;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;
import vmft.packet.UdpDatagram;
import vmft.testing.HostileInput;

class GuestAddressTest {
  private static final MacAddress CARD = MacAddress.parse("52:54:00:ab:cd:ef");
  private static final byte[] DISCOVER =
      new UdpDatagram(
              68, 67, HexFormat.of().parseHex("010106" + "00".repeat(233) + "63825363350101ff"))
          .toPacket(Ipv4Address.ANY, Ipv4Address.BROADCAST)
          .toFrame(CARD, MacAddress.BROADCAST)
          .encode();

  private final List<byte[]> answers = new ArrayList<>();
  private final GuestAddress address =
      GuestAddress.in(
              Lan.parse("192.168.1.50/22;192.168.1.1;9.9.9.9;1500"),
              List.of("lan.example.", "b"),
              answers::add)
          .orElseThrow();

  private static byte[] announcement(String sender) {
    return ArpPacket.gratuitous(CARD, Ipv4Address.parse(sender));
  }

  @Test
  void requestGetsTheAddressAndStaysOutOfTheNetwork() {
    assertThat(address.takes(DISCOVER)).isTrue();

    assertThat(answers)
        .singleElement()
        .extracting(HexFormat.of()::formatHex)
        .asString()
        .startsWith("525400abcdef")
        .contains("c0a80132", "0104fffffc00", "0304c0a80101", "060409090909")
        .contains("7710036c616e076578616d706c6500016200");
    assertThat(GuestAddress.behindGateways(answers::add).takes(DISCOVER))
        .as("a gateway answers")
        .isFalse();
  }

  @Test
  void otherAddressIsAWarningUntilTheGuestHasTheRightOne() {
    assertThat(address.takes(announcement("0.0.0.0"))).isFalse();
    assertThat(address.warning(true, 1)).isEmpty();

    assertThat(address.takes(announcement("10.1.1.7"))).isFalse();
    assertThat(address.warning(true, 1).orElseThrow()).contains("10.1.1.7", "192.168.1.50");

    assertThat(address.takes(announcement("192.168.1.50"))).isFalse();
    assertThat(address.warning(true, 1)).isEmpty();
  }

  @Test
  void silentGuestIsAWarningAfterAMinuteAsTheLiveReplica() {
    List<Boolean> warns = new ArrayList<>();
    for (int second = 1; second <= 200; second++) {
      assertThat(address.takes(announcement("192.168.1.50"))).as("its replica's").isFalse();
      warns.add(address.warning(second > 100, TimeUnit.SECONDS.toNanos(second)).isPresent());
    }
    assertThat(warns.indexOf(true)).isEqualTo(160);

    ArpPacket question =
        ArpPacket.parse(EthernetFrame.parse(answers.get(0)).orElseThrow().payload()).orElseThrow();
    assertThat(
            address.takes(ArpPacket.replyTo(question, CARD).toFrame(question.senderMac()).encode()))
        .isTrue();
    assertThat(address.warning(true, TimeUnit.SECONDS.toNanos(201))).isEmpty();
  }

  @Test
  void damagedFramesGetOnlySmallAnswers() {
    HostileInput.from(DISCOVER, announcement("10.1.1.7")).feedTo(address::takes);

    assertThat(answers).allMatch(it -> it.length < 512);
  }
}
