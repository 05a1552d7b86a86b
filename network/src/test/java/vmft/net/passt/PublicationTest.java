package vmft.net.passt;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.net.Publication;
import vmft.net.Publication.Protocol;
import vmft.testing.HostileInput;

class PublicationTest {
  @Test
  void survivesHostileText() {
    HostileInput.from("8080:80", "0.0.0.0:53:53/udp")
        .feedTextTo(
            text -> {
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
  void passesPublicationsToPasst() {
    List<String> line =
        PasstProcess.command(
            "/usr/bin/passt",
            Path.of("/tmp/x/socket"),
            List.of(Publication.parse("8080:80"), Publication.parse("0.0.0.0:53:5353/udp")));
    assertThat(line)
        .startsWith("setsid", "/usr/bin/passt")
        .contains("--one-off")
        .containsSequence("--socket", "/tmp/x/socket")
        .containsSequence("--address", "10.0.2.15")
        .as("frames that fit into the guest's buffers")
        .containsSequence("--mtu", "1500")
        .containsSequence("--tcp-ports", "127.0.0.1/8080:80")
        .containsSequence("--udp-ports", "0.0.0.0/53:5353");
  }

  /** What passt of Debian 12 prints last on a host without a default route. */
  @Test
  void missingDefaultRouteIsNotMistakenForABusyPort() {
    assertThat(PasstProcess.explain("External interface not usable"))
        .contains("no default route", "ip route add default")
        .doesNotContain("port is free");
  }
}
