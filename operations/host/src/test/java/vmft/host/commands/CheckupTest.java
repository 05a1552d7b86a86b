package vmft.host.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.host.records.Fleet;
import vmft.host.records.HostRecord;
import vmft.host.records.Setting;
import vmft.host.records.Situation;

class CheckupTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          127.0.0.1 | 127.0.0.1 | 0.0.0.0:7000:7000/udp                 | 0.0.0.0:7000/udp
          127.0.0.1 | 127.0.0.1 | 127.0.0.1:7000:7000/udp               | 127.0.0.1:7000/udp
          one       | two       | 0.0.0.0:81:1/tcp 0.0.0.0:82:2/tcp     | one:81-82, two:81-82
          one       | two       | 127.0.0.1:81:1/tcp [::1]:82:2/tcp     | 127.0.0.1:81, [::1]:82
          """)
  void clientsAreToldWhereAPortListens(String a, String b, String ports, String expected) {
    Fleet fleet = new Fleet(List.of(host("a", a), host("b", b)), Map.of());

    assertThat(
            Checkup.clients(
                Situation.blueprint(Map.of(Setting.PUBLISH, ports)), List.of("a", "b"), fleet))
        .isEqualTo(expected);
  }

  private static HostRecord host(String name, String address) {
    return new HostRecord(name, address, 1, Optional.empty(), Duration.ZERO, null);
  }
}
