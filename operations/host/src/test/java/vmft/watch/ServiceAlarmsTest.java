package vmft.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.mail.ServicesReport;

class ServiceAlarmsTest {
  private static final long SIZE = 100 << 20;

  private final ServiceAlarms alarms = new ServiceAlarms();

  private List<String> eventsAt(int second, ServicesReport report) {
    List<String> events = new ArrayList<>();
    alarms.update("shop", report, second * 1000L, (kind, text) -> events.add(kind + " " + text));
    return events;
  }

  private static ServicesReport web(String state, int restarts) {
    return new ServicesReport(
        0, SIZE, SIZE, List.of(new ServicesReport.Service("web", state, "", restarts)), List.of());
  }

  private static ServicesReport free(long mebibytes) {
    return new ServicesReport(0, SIZE, mebibytes << 20, List.of(), List.of());
  }

  @Test
  void serviceThatKeepsFailingRaisesOneAlarm() {
    assertThat(eventsAt(0, web("starting", 0))).isEmpty();
    assertThat(eventsAt(5, web("restarting", 0)))
        .containsExactly("down shop: service web is RESTARTING.");
    assertThat(eventsAt(6, web("running", 1))).isEmpty();
    assertThat(eventsAt(30, web("running", 2))).isEmpty();
    assertThat(eventsAt(59, web("running", 2))).isEmpty();
    assertThat(eventsAt(60, web("running", 2)))
        .containsExactly("up shop: its services are up again.");
  }

  @Test
  void restartBetweenTwoReportsCountsButEarlierOnesDoNot() {
    assertThat(eventsAt(0, web("running", 4))).isEmpty();
    assertThat(eventsAt(9, web("running", 5))).singleElement().asString().startsWith("down ");
  }

  @Test
  void plannedStopRaisesNoAlarm() {
    assertThat(eventsAt(0, web("stopped", 0))).isEmpty();
  }

  @Test
  void silentGuestIsDown() {
    assertThat(eventsAt(0, new ServicesReport(11_000, SIZE, SIZE, List.of(), List.of())))
        .singleElement()
        .asString()
        .contains("down ", "silent for 11 s");
  }

  @Test
  void volumeAroundTheLimitRaisesOneAlarm() {
    assertThat(eventsAt(0, free(11))).isEmpty();
    assertThat(eventsAt(1, free(9)))
        .containsExactly("filling shop: its volume has 9 of 100 MiB free.");
    assertThat(eventsAt(2, free(11))).isEmpty();
    assertThat(eventsAt(3, free(9))).isEmpty();
    assertThat(eventsAt(4, free(50))).isEmpty();
    assertThat(eventsAt(5, free(9))).hasSize(1);
  }
}
