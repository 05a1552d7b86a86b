package vmft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.sim.Report.Figure;

/** A sample; {@code ./vmft simulate --seeds 0..100000} searches for long. */
class SimulationTest {
  private static final int SEEDS = 300;
  private static final int DAILY_SEEDS = 100;

  @Test
  void firstSeedsPass() {
    assertThat(runAll(0, 20)).allMatch(Report::passed);
  }

  @Test
  @Tag("slow")
  void fixedSeedsPass() {
    List<Report> reports = runAll(0, SEEDS);
    assertThat(reports.stream().limit(100).map(Report::hash).distinct())
        .as("different seeds give different runs")
        .hasSize(100);
    assertCoverage(reports);
  }

  /**
   * Each day brings other seeds, such as 20261224000000 and following. All runs of a day use the
   * same ones, so a failure can be reproduced by running the test again.
   */
  @Test
  @Tag("slow")
  void seedsOfTodayPass() {
    String date = LocalDate.now(ZoneOffset.UTC).format(DateTimeFormatter.BASIC_ISO_DATE);
    long first = Long.parseLong(date) * 1_000_000;
    System.out.printf("Seeds of today: %d..%d%n", first, first + DAILY_SEEDS - 1);
    runAll(first, DAILY_SEEDS);
  }

  /** In this seed, the last outputs wait for a backup that has lost its disk. */
  @Test
  void machineGoesOffDespiteAStuckBackup() {
    List<String> story = new ArrayList<>();

    assertThat(Simulation.run(500022168, story::add).violation()).isEmpty();
    assertThat(story).anyMatch(it -> it.contains("it has replayed nothing for 10 s"));
  }

  /** In this seed, the backup's separate disk is too slow for the guest, permanently. */
  @Test
  @Tag("slow")
  void clientsAreServedDespiteASlowDiskOfTheBackup() {
    List<String> story = new ArrayList<>();

    assertThat(Simulation.run(100914, story::add).violation()).isEmpty();
    assertThat(
            story.stream().filter(it -> it.contains("the backup has not flushed its disk")).count())
        .as("times that clients wait for the backup's disk")
        .isGreaterThan(10);
  }

  /** A failed report names its seed and the command that reproduces it. */
  private static List<Report> runAll(long first, int count) {
    List<Report> reports =
        LongStream.range(first, first + count).parallel().mapToObj(Simulation::run).toList();
    assertThat(reports.stream().filter(report -> !report.passed()).limit(3)).isEmpty();
    return reports;
  }

  /** Seeds are only worth running if enough happens in them. */
  private static void assertCoverage(List<Report> reports) {
    assertThat(countAbove(0, reports, Figure.TAKEOVERS)).isGreaterThan(SEEDS / 5);
    assertThat(countAbove(1, reports, Figure.TAKEOVERS)).isGreaterThan(SEEDS / 25);
    assertThat(reports.stream().mapToLong(it -> Math.max(0, it.count(Figure.BACKUPS) - 1)).sum())
        .isGreaterThan(SEEDS / 4);
    assertThat(SEEDS - countAbove(0, reports, Figure.FAULTS)).isGreaterThan(SEEDS / 20);
    assertThat(countAbove(0, reports, Figure.REPEATS)).isGreaterThan(SEEDS / 100);
    assertThat(countAbove(0, reports, Figure.LATE)).isGreaterThan(SEEDS / 500);
    assertThat(sum(reports, Figure.DIGESTS_COMPARED)).isGreaterThan(50L * SEEDS);
    assertThat(sum(reports, Figure.REQUESTS)).isGreaterThan(20L * SEEDS);

    assertThat(sum(reports, Figure.DISK_REQUESTS)).isGreaterThan(100L * SEEDS);
    assertThat(sum(reports, Figure.WRITES)).isGreaterThan(30L * SEEDS);
    assertThat(sum(reports, Figure.DISKS_COMPARED)).isGreaterThan(10L * SEEDS);
    assertThat(countAbove(0, reports, Figure.RESETS)).isGreaterThan(SEEDS / 20);
    assertThat(countAbove(0, reports, Figure.REISSUED)).isGreaterThan(SEEDS / 20);
    assertThat(countAbove(0, reports, Figure.REFUSED)).isGreaterThan(SEEDS / 200);
    assertThat(countAbove(0, reports, Figure.POWER_FAILURES)).isGreaterThan(SEEDS / 25);
  }

  private static long countAbove(long bound, List<Report> reports, Figure figure) {
    return reports.stream().filter(report -> report.count(figure) > bound).count();
  }

  private static long sum(List<Report> reports, Figure figure) {
    return reports.stream().mapToLong(report -> report.count(figure)).sum();
  }

  @Test
  void sameSeedGivesSameEvents() {
    for (long seed = 0; seed < 10; seed++) {
      assertThat(eventsOf(seed)).isEqualTo(eventsOf(seed));
    }
  }

  private static List<String> eventsOf(long seed) {
    List<String> events = new ArrayList<>();
    Report report = Simulation.run(seed, events::add);
    events.add(report.toString());
    events.add(Long.toHexString(report.hash()));
    return events;
  }
}
