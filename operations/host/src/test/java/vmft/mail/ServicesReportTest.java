package vmft.mail;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ServicesReportTest {
  private static ServicesReport of(String... states) {
    return new ServicesReport(
        0,
        0,
        0,
        Stream.of(states).map(it -> new ServicesReport.Service("web", it, "", 0)).toList(),
        List.of());
  }

  @Test
  void restartsAndWarningsHaveLinesOfTheirOwn() {
    String lines =
        "db healthy \nweb running restart 3\n#restarts web 3\n#warning TZ\n#later line\n";
    byte[] message = ("\0".repeat(16) + lines).getBytes(StandardCharsets.US_ASCII);

    ServicesReport report = ServicesReport.parse(message, Duration.ZERO).orElseThrow();

    assertThat(report.services()).map(ServicesReport.Service::restarts).containsExactly(0, 3);
    assertThat(report.warnings()).containsExactly("TZ");
    assertThat(report.lines()).contains("WARNING: TZ");
  }

  @Test
  void warnsOnlyIfNoServiceIsLeft() {
    assertThat(of("completed").warnings()).singleElement().asString().contains("foreground");
    assertThat(of("completed", "running").warnings()).isEmpty();
    assertThat(of("failed").warnings()).isEmpty();
  }
}
