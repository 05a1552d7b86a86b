package vmft.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.watch.Reports.machine;
import static vmft.watch.Reports.replica;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.mail.ServicesReport;
import vmft.protocol.ReplicaState;
import vmft.watch.WatchPages.Published;

class WatchPagesTest {
  private final MachineHistory machine = new MachineHistory("kv-\"<b>");

  @Test
  void healthFailsWhileAMachineIsNotProtected() {
    assertThat(WatchPages.at("/health", List.of(), Optional.empty(), Optional.empty()).status())
        .isEqualTo("200 OK");
    update(ReplicaState.PRIMARY);
    assertThat(page("/health")).startsWith("kv-1 is PROTECTED since ");
    assertThat(
            WatchPages.at("/health", List.of(machine), Optional.empty(), Optional.empty()).status())
        .isEqualTo("200 OK");
    update(ReplicaState.UNPROTECTED);
    assertThat(page("/health")).startsWith("kv-1 is NOT PROTECTED since ");
    assertThat(
            WatchPages.at("/health", List.of(machine), Optional.empty(), Optional.empty()).status())
        .startsWith("503 ");
  }

  @ParameterizedTest
  @CsvSource({
    "healthy,0,200,PROTECTED",
    "completed,0,200,PROTECTED",
    "starting,0,503,service db is starting",
    "unhealthy,0,503,service db is UNHEALTHY",
    "failed,0,503,service db has FAILED",
    "healthy,60000,503,UNKNOWN"
  })
  void healthFailsWhileAServiceIsDown(String state, long ageMillis, String status, String text) {
    ServicesReport services =
        new ServicesReport(
            ageMillis, 0, 0, List.of(new ServicesReport.Service("db", state, "", 2)), List.of());
    machine.update(machine(replica("a:7200", ReplicaState.PRIMARY, 1, services)), 0);

    assertThat(
            WatchPages.at("/health", List.of(machine), Optional.empty(), Optional.empty()).status())
        .startsWith(status);
    assertThat(page("/health")).contains(text);
    assertThat(page("/metrics"))
        .containsPattern("vmft_services_down.* " + (status.equals("200") ? 0 : 1))
        .containsPattern("vmft_service_up.*db.* " + (status.equals("200") ? 1 : 0));
    assertThat(
            page("/metrics")
                .lines()
                .anyMatch(it -> it.matches("vmft_service_restarts_total.*db.* 2.0")))
        .isEqualTo(ageMillis == 0);
  }

  @Test
  void metricsAreThoseOfTheLiveReplica() {
    update(ReplicaState.PRIMARY);
    assertThat(page("/metrics").lines())
        .contains(
            "vmft_protected{machine=\"kv-\\\"<b>\"} 1.0",
            "vmft_backup_lag_seconds{machine=\"kv-\\\"<b>\"} 0.003",
            "vmft_log_entries_total{machine=\"kv-\\\"<b>\"} 4000.0");
    machine.fallSilent("it does not answer", 0);
    assertThat(page("/metrics").lines().filter(line -> !line.startsWith("#")))
        .containsExactlyInAnyOrder(
            "vmft_tolerated_failures{machine=\"kv-\\\"<b>\"} 0.0",
            "vmft_archive_alarm{machine=\"kv-\\\"<b>\"} 0.0",
            "vmft_protected{machine=\"kv-\\\"<b>\"} 0.0",
            "vmft_answers{machine=\"kv-\\\"<b>\"} 0.0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"alerts.yml", "dashboard.json"})
  void rulesAndDashboardUseFiguresThatExist(String file) throws IOException {
    var services =
        new ServicesReport(
            0, 0, 0, List.of(new ServicesReport.Service("db", "running", "", 0)), List.of());
    machine.update(machine(replica("a:7200", ReplicaState.PRIMARY, 1, services)), 0);
    machine.onFindings("a", List.of(), 0);
    Set<String> existing = figures(metrics(machine).replaceAll("(?m)^#.*", ""));
    Set<String> used = figures(Files.readString(Path.of("../../docs/monitoring", file)));
    assertThat(used).isNotEmpty().isSubsetOf(existing);
  }

  @Test
  void metricsKeepTheirReleasedNamesAndTypes() {
    update(ReplicaState.PRIMARY);
    assertThat(page("/metrics").lines().filter(line -> line.startsWith("# TYPE ")))
        .containsExactlyInAnyOrder(
            "# TYPE vmft_protected gauge",
            "# TYPE vmft_answers gauge",
            "# TYPE vmft_archive_alarm gauge",
            "# TYPE vmft_tolerated_failures gauge",
            "# TYPE vmft_damaged_blocks gauge",
            "# TYPE vmft_clients_wait gauge",
            "# TYPE vmft_services_down gauge",
            "# TYPE vmft_guest_deaths_total counter",
            "# TYPE vmft_term gauge",
            "# TYPE vmft_log_entries_total counter",
            "# TYPE vmft_log_bytes_total counter",
            "# TYPE vmft_backup_lag_seconds gauge",
            "# TYPE vmft_output_hold_seconds gauge");
  }

  @Test
  void nameCannotBreakALineOfMetrics() {
    assertThat(metrics(new MachineHistory("a\nb\\é")).lines())
        .contains("vmft_protected{machine=\"a\\nb\\\\é\"} 0.0");
  }

  @Test
  void metricsSayWhenTheCertificateEnds() {
    assertThat(metrics().lines())
        .contains("vmft_certificate_expiry_timestamp_seconds 2.000000001E9");
  }

  @Test
  void readinessSaysWhetherClientsReachEachMachineThroughThisHost() {
    Published web = new Published("web", false, Optional.empty());
    Published db = new Published("db", false, Optional.of("it does not answer"));
    Published old = new Published("old", true, Optional.empty());

    assertThat(ready("/ready", web, old)).isEqualTo("200 OK: This host serves web.\n");
    assertThat(ready("/ready", web, db))
        .startsWith("503 ")
        .endsWith("This host does not serve db: it does not answer.\n");
    assertThat(ready("/ready/web", web, db)).startsWith("200 ");
    assertThat(ready("/ready/db", web, db)).startsWith("503 ");
    assertThat(ready("/ready/old", old)).startsWith("503 ").contains("it is stopped");
    assertThat(ready("/ready/we", web)).startsWith("503 ");
    assertThat(ready("/ready")).as("a witness").startsWith("503 ");
    assertThat(WatchPages.readiness("/readyz", List.of(web))).isEmpty();
  }

  private static String ready(String path, Published... published) {
    WatchPages.Page page = WatchPages.readiness(path, List.of(published)).orElseThrow();
    return page.status() + ": " + page.text();
  }

  private static String metrics(MachineHistory... machines) {
    Optional<Instant> certificateEnd = Optional.of(Instant.ofEpochSecond(2_000_000_001));
    return WatchPages.at(
            "/metrics",
            List.of(machines),
            Optional.of(new Votes(true, 3, 3, List.of())),
            certificateEnd)
        .text();
  }

  private static Set<String> figures(String text) {
    return Pattern.compile("vmft_\\w+")
        .matcher(text)
        .results()
        .map(MatchResult::group)
        .collect(Collectors.toSet());
  }

  private void update(ReplicaState state) {
    machine.update(machine(replica("a:7200", state, 1)), 0);
  }

  private String page(String path) {
    return WatchPages.at(path, List.of(machine), Optional.empty(), Optional.empty()).text();
  }
}
