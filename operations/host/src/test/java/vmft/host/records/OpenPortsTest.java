package vmft.host.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import vmft.net.Publication;

class OpenPortsTest {
  private static final Publication PORT = Publication.parse("8080:80");

  @Test
  void hostIsBehindUntilItHasTriedThePortsOfTheFleet() {
    assertThat(OpenPorts.of(Map.of("gone", List.of(PORT)), Stream.of()).isBehind(Fleet.NONE))
        .isTrue();
    assertThat(OpenPorts.of(Fleet.NONE.published(), Stream.of()).isBehind(Fleet.NONE)).isFalse();
  }

  @Test
  void nobodyWaitsForAHostThatDoesNotSay() {
    assertThat(HostFacts.parse("host;votes=true").ports().isBehind(Fleet.NONE)).isFalse();
  }

  @Test
  void recordNamesThePortsThatAreTaken() {
    OpenPorts ports = OpenPorts.of(Map.of("shop", List.of(PORT)), Stream.of(PORT, PORT));
    Fields fields = Fields.of("host");
    ports.addTo(fields);

    assertThat(HostFacts.parse(fields.toString()).ports()).isEqualTo(ports);
    assertThat(ports.failed()).containsExactly(8080);
  }
}
