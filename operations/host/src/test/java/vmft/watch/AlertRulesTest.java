package vmft.watch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class AlertRulesTest {
  @Test
  void prometheusRaisesTheExpectedAlerts() throws Exception {
    Process promtool =
        new ProcessBuilder("promtool", "test", "rules", "src/test/resources/alerts-test.yml")
            .redirectErrorStream(true)
            .start();
    String output = new String(promtool.getInputStream().readAllBytes(), UTF_8);

    assertThat(promtool.waitFor()).as(output).isZero();
    assertThat(output).contains("SUCCESS");
  }
}
