package vmft.net.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.net.Flow;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.testing.HostileInput;

/** What the gateway reads of the guest's messages. */
class MessagesTest {
  /** The address of "db". */
  static final byte[] QUERY = hex("1234 0100 0001 0000 0000 0000 02646200 0001 0001");

  /** "db.lan" is an alias of "x.lan", which has 192.0.2.5. */
  static final byte[] LONGER_ANSWER =
      hex(
          "1234 8180 0001 0002 0000 0000 026462036c616e00 0001 0001"
              + "c00c 0005 0001 0000003c 0004 0178c00f c024 0001 0001 0000003c 0004 c0000205");

  static final byte[] ANSWER =
      hex(
          "1234 8180 0001 0001 0000 0000 02646200 0001 0001"
              + "02646200 0001 0001 0000003c 0004 c0000205");

  @Test
  void onlyNamesWithoutDotsAreSearched() {
    List<DnsQuery> longer = new DnsQuery(QUERY).inDomains(List.of(".", "lan"));
    assertThat(longer).hasSize(1);
    assertThat(longer.get(0).inDomains(List.of("lan"))).isEmpty();
    assertThat(new DnsQuery(QUERY).adopt(LONGER_ANSWER)).contains(ANSWER);
    assertThat(new DnsQuery(QUERY).adopt(longer.get(0).serverFailure())).isEmpty();
  }

  @Test
  void dhcpGrantsOnlyTheGuestsAddress() {
    assertThat(dhcpAnswer("350101")).contains("0a00020f", "350102", "03040a000202", "06040a000203");
    assertThat(dhcpAnswer("350103 32040a00020f")).contains("0a00020f", "350105");
    assertThat(dhcpAnswer("350103 3204c0000205")).contains("350106").doesNotContain("0a00020f");
    assertThat(Dhcp.answer(dhcp("350103 3604c0000201"), Dhcp.Lease.OF_GATEWAY))
        .as("for another server")
        .isEmpty();
  }

  @Test
  void damagedMessagesGetABoundedAnswerOrNone() {
    HostileInput.from(QUERY, LONGER_ANSWER, dhcp("350103 32040a00020f"))
        .feedTo(bytes -> {
          Dhcp.answer(bytes, Dhcp.Lease.OF_GATEWAY)
              .ifPresent(it -> assertThat(it.payload()).hasSizeLessThan(512));
          if (bytes.length >= DnsQuery.HEADER_BYTES) {
            assertThat(new DnsQuery(bytes).inDomains(List.of("lan"))).hasSizeLessThan(2);
            new DnsQuery(QUERY)
                .adopt(bytes)
                .ifPresent(it -> assertThat(it).hasSizeBetween(QUERY.length, 512));
          }
        });
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"0.0.0.0", "127.0.0.53", "224.0.0.1", "255.255.255.255", "10.0.2.3", "248.1.2.3"})
  void guestOpensNothingTo(String address) {
    assertThat(Addresses.destinationOf(new Flow(Ipv4Packet.UDP, Ipv4Address.parse(address), 1, 1)))
        .isEmpty();
  }

  private static String dhcpAnswer(String options) {
    return HexFormat.of()
        .formatHex(Dhcp.answer(dhcp(options), Dhcp.Lease.OF_GATEWAY).orElseThrow().payload());
  }

  private static byte[] dhcp(String options) {
    return hex("010106" + "00".repeat(233) + "63825363" + options + "ff");
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits.replace(" ", ""));
  }
}
