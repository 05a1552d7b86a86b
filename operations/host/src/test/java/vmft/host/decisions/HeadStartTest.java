package vmft.host.decisions;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.host.records.Holder;
import vmft.host.records.Setting;
import vmft.host.records.Situation;
import vmft.mail.ServicesReport;

/** When the first backup may join a machine whose services boot. */
class HeadStartTest {
  private static final Map<Setting, String> SERVICES = Map.of(Setting.SERVICES, "main=0");

  private static Situation booted(Map<Setting, String> settings) {
    String holder = Holder.running("ra", "a", Optional.empty(), true).text();
    return new Situation()
        .described(Situation.NAME, settings)
        .claimed(holder + " " + Situation.at("a"));
  }

  /**
   * @param state of the only service; null if the guest has reported nothing
   */
  private static boolean waits(Situation at, int place, String state, long vacantSeconds) {
    return waits(at, place, state, 0, vacantSeconds);
  }

  private static boolean waits(
      Situation at, int place, String state, int clients, long vacantSeconds) {
    return Placement.isHeadStart(
        at.machine(),
        place,
        false,
        Optional.ofNullable(state)
            .map(it -> new ServicesReport.Service(ServicesReport.ONLY, it, "", 0))
            .map(it -> new ServicesReport(0, 0, 0, List.of(it), List.of())),
        clients,
        Duration.ofSeconds(vacantSeconds));
  }

  @ParameterizedTest
  @CsvSource({
    ", 19, true",
    ", 20, false",
    "waiting, 19, true",
    "starting, 0, false",
    "failed, 0, false"
  })
  void firstHostWaitsUntilAServiceRunsOrTheLimitPasses(String state, long seconds, boolean waits) {
    assertThat(waits(booted(SERVICES), 0, state, seconds)).isEqualTo(waits);
  }

  @Test
  void waitingClientsComeFirstUntilTheLimit() {
    assertThat(waits(booted(SERVICES), 0, "running", 1, 19)).isTrue();
    assertThat(waits(booted(SERVICES), 0, "running", 1, 20)).isFalse();
  }

  @Test
  void nextHostLeavesTheFirstOneAWholeTurn() {
    assertThat(waits(booted(SERVICES), 1, "running", 29)).isTrue();
    assertThat(waits(booted(SERVICES), 1, "running", 30)).isFalse();
  }

  @Test
  void guestWithoutServicesGetsItsBackupAtOnce() {
    assertThat(waits(booted(Map.of()), 0, null, 0)).isFalse();
  }

  @Test
  void machineThatContinuesGetsItsBackupAtOnce() {
    assertThat(waits(booted(SERVICES).runsOn("a"), 0, null, 0)).isFalse();
  }

  @Test
  void lostBackupIsReplacedAtOnce() {
    Situation at = booted(SERVICES);
    assertThat(Placement.isHeadStart(at.machine(), 0, true, Optional.empty(), 0, Duration.ZERO))
        .isFalse();
  }
}
