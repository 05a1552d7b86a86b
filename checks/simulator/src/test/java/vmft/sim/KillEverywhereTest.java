package vmft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.sim.JoinBugs.Change;
import vmft.sim.JoinBugs.KillDuringChange;
import vmft.sim.PlantedBugs.KillAtStep;
import vmft.sim.Report.Figure;

/**
 * Repeats one run without faults and kills a host at the next step each time: between any two
 * actions of its replica, and between any two stages of a disk request.
 */
@Tag("end-to-end")
class KillEverywhereTest {
  // Short runs in which no fault occurs.
  private static final long SHARED_DISK = 770;
  private static final long BACKUP_READS_SHARED_DISK = 3027;
  private static final long SEPARATE_DISKS = 5996;

  /** A seed without faults, in which dead hosts are replaced. */
  private static final long JOIN = 671;

  /** The new host has a newer release, which takes the machine over instead of protecting it. */
  private static final long NEWER_RELEASE = 3907;

  /**
   * A seed like {@link #JOIN}, in which no later host has a newer release, which would take over.
   */
  private static final long REPEATED_JOIN = 1144;

  /** A seed like {@link #REPEATED_JOIN}, with separate disks. */
  private static final long JOIN_WITH_COPY_OF_DISK = 13152;

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {SHARED_DISK, BACKUP_READS_SHARED_DISK, SEPARATE_DISKS})
  void runsWithoutFaults(long seed) {
    Report report = Simulation.run(seed);
    assertThat(report.count(Figure.FAULTS)).isZero();
    assertThat(report.count(Figure.OUTPUTS)).isGreaterThan(20);
    assertThat(report.count(Figure.WRITES)).isGreaterThan(10);
    assertThat(report.count(Figure.DISKS_COMPARED) > 0).isEqualTo(seed == SEPARATE_DISKS);
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {SHARED_DISK, BACKUP_READS_SHARED_DISK, SEPARATE_DISKS})
  void survivesPrimaryKilledAtAnyStep(long seed) {
    List<Report> reports = killAtEveryStep(Role.PRIMARY, seed);
    assertThat(reports).allMatch(Report::passed);
    assertThat(reports.stream().filter(report -> report.count(Figure.TAKEOVERS) > 0).count())
        .isGreaterThan(reports.size() * 9L / 10);
    assertThat(reports.stream().filter(report -> report.count(Figure.REPEATS) > 0)).isNotEmpty();
    long reissuing = reports.stream().filter(report -> report.count(Figure.REISSUED) > 0).count();
    if (seed == SEPARATE_DISKS) {
      assertThat(reissuing).isZero();
    } else {
      assertThat(reissuing).isGreaterThan(50);
    }
  }

  @ParameterizedTest(name = "seed {0}")
  @ValueSource(longs = {SHARED_DISK, BACKUP_READS_SHARED_DISK, SEPARATE_DISKS})
  void survivesBackupKilledAtAnyStep(long seed) {
    List<Report> reports = killAtEveryStep(Role.BACKUP, seed);
    assertThat(reports).allMatch(Report::passed);
    assertThat(reports).noneMatch(report -> report.count(Figure.TAKEOVERS) > 0);
  }

  private static List<Report> killAtEveryStep(Role role, long seed) {
    KillAtStep never = new KillAtStep(role, Integer.MAX_VALUE);
    Simulation.run(seed, null, never);
    assertThat(never.steps()).isGreaterThan(50);
    return IntStream.rangeClosed(1, never.steps())
        .parallel()
        .mapToObj(step -> Simulation.run(seed, null, new KillAtStep(role, step)))
        .toList();
  }

  /**
   * The live replica or the new backup dies at any step of the join. The machine is lost if the
   * live one dies before {@code Begin}, and only then.
   */
  @ParameterizedTest
  @CsvSource({
    "PRIMARY, " + REPEATED_JOIN,
    "BACKUP, " + REPEATED_JOIN,
    "PRIMARY, " + JOIN_WITH_COPY_OF_DISK,
    "BACKUP, " + JOIN_WITH_COPY_OF_DISK
  })
  @Tag("campaign")
  void survivesAnyDeathWhileNewBackupJoins(Role victim, long seed) {
    List<Report> reports = killAtEveryStep(Change.JOIN, victim, seed);
    assertThat(reports).allMatch(Report::passed);
    assertThat(reports.size()).isGreaterThan(40);
    long takeovers = reports.stream().filter(report -> report.count(Figure.TAKEOVERS) > 0).count();
    if (victim == Role.PRIMARY) {
      assertThat(takeovers).isBetween(20L, reports.size() - 5L);
    } else {
      assertThat(takeovers).isZero();
    }
  }

  /**
   * Kills a replica at any step of a newer release's takeover, as in a join. Whichever replica dies
   * later, the other one has a right to the machine.
   */
  @ParameterizedTest
  @EnumSource(Role.class)
  void survivesAnyDeathWhileANewerReleaseTakesOver(Role victim) {
    KillDuringChange never = new KillDuringChange(Change.JOIN, victim, Integer.MAX_VALUE);
    Report undisturbed = Simulation.run(NEWER_RELEASE, null, never);
    assertThat(undisturbed.count(Figure.TAKEOVERS)).isPositive();
    assertThat(killAtEveryStep(Change.JOIN, victim, NEWER_RELEASE, never.steps()))
        .hasSizeGreaterThan(40)
        .allMatch(Report::passed);
  }

  /** Whichever replica dies while the machine is handed over, the other one has a right to it. */
  @ParameterizedTest
  @EnumSource(Role.class)
  void survivesAnyDeathDuringHandOver(Role victim) {
    List<Report> reports = killAtEveryStep(Change.HAND_OVER, victim, JOIN);
    assertThat(reports).allMatch(Report::passed);
    if (victim == Role.PRIMARY) {
      assertThat(reports).allMatch(report -> report.count(Figure.TAKEOVERS) > 0);
    }
  }

  private static List<Report> killAtEveryStep(Change change, Role victim, long seed) {
    KillDuringChange never = new KillDuringChange(change, victim, Integer.MAX_VALUE);
    Report undisturbed = Simulation.run(seed, null, never);
    assertThat(undisturbed.count(Figure.BACKUPS)).isEqualTo(2);
    assertThat(undisturbed.count(Figure.TAKEOVERS)).isEqualTo(change == Change.JOIN ? 0 : 1);
    return killAtEveryStep(change, victim, seed, never.steps());
  }

  private static List<Report> killAtEveryStep(Change change, Role victim, long seed, int steps) {
    return IntStream.rangeClosed(1, steps)
        .parallel()
        .mapToObj(step -> Simulation.run(seed, null, new KillDuringChange(change, victim, step)))
        .toList();
  }

  /** The backup cannot replay, and its buffers fill up; that needs a longer run. */
  @Test
  void primaryContinuesWithoutBackupWhoseDiskIsDead() {
    List<String> events = new ArrayList<>();
    Report report = Simulation.run(68, events::add, SeparateDiskBugs.backupDiskNeverAnswers());
    assertThat(report.violation()).isEmpty();
    assertThat(events).anyMatch(event -> event.contains("primary reports CLIENTS_SERVED"));
  }
}
