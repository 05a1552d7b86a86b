package vmft.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.net.Publication.Protocol;
import vmft.testing.HostileInput;

class PublicationTest {
  @Test
  void survivesHostileText() {
    HostileInput.from("8080:80", "0.0.0.0:53:53/udp")
        .feedTextTo(text -> {
          Publication publication = Publication.parse(text);
          assertThat(Publication.parse(publication.toString())).isEqualTo(publication);
        });
  }

  @Test
  void publishesOnLoopbackByDefault() {
    assertThat(Publication.parse("8080:80"))
        .isEqualTo(new Publication("127.0.0.1", 8080, 80, Protocol.TCP));
  }

  @Test
  void parsesHostAndProtocol() {
    assertThat(Publication.parse("0.0.0.0:53:5353/udp"))
        .isEqualTo(new Publication("0.0.0.0", 53, 5353, Protocol.UDP));
    assertThat(Publication.parse("8080:80/tcp").protocol()).isEqualTo(Protocol.TCP);
  }

  @Test
  void parsesItsOwnText() {
    Publication publication = Publication.parse("10.1.2.3:8080:80/udp");
    assertThat(Publication.parse(publication.toString())).isEqualTo(publication);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "80", "8080:", ":80", "0:80", "8080:65536", "a:80", "8080:80/sctp", "h:1:2"})
  void rejectsOtherFormsInOneLine(String text) {
    assertThatThrownBy(() -> Publication.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageStartingWith("expected [HOST:]PORT:GUESTPORT[/udp]")
        .hasMessageEndingWith("found \"" + text + "\"")
        .hasMessageNotContaining("\n");
  }

  @Test
  void ipv6AddressIsInBrackets() {
    Publication publication = Publication.parse("[fd00::1]:8080:80");
    assertThat(Publication.addressOf(publication.host()).orElseThrow().getHostAddress())
        .isEqualTo("fd00:0:0:0:0:0:0:1");
    assertThat(publication.ipv6Twin()).isEmpty();
    assertThat(Publication.addressOf("localhost")).as("names are not resolved").isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "0.0.0.0, 10.1.2.3, true",
    "0.0.0.0, [fd00::1], true",
    "127.0.0.1, [::1], true",
    "127.0.0.1, [::], true",
    "10.1.2.3, [::], false",
    "10.1.2.3, 127.0.0.1, false"
  })
  void portsOverlapWithTheirIpv6Twins(String one, String other, boolean overlap) {
    assertThat(Publication.parse(one + ":80:80").overlaps(Publication.parse(other + ":80:81")))
        .isEqualTo(overlap);
  }
}
