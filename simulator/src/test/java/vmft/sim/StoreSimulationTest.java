package vmft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import vmft.sim.Report.Figure;

class StoreSimulationTest {
  private static final int SEEDS = 150;
  private static final int SEEDS_FOR_A_BUG = 5_000;

  /** Seeds that show the rarer bugs; they are tried first. */
  private static final long[] TELLING_SEEDS = {0, 14, 53, 86, 286, 762};

  @Test
  void durableMachineKeepsItsPromiseUnderEveryKindOfFault() {
    List<Report> reports =
        LongStream.range(0, SEEDS).mapToObj(seed -> StoreSimulation.run(seed, null)).toList();

    assertThat(reports).filteredOn(it -> !it.passed()).isEmpty();
    for (Figure figure :
        List.of(
            Figure.POWER_FAILURES,
            Figure.TORN,
            Figure.LAPSES,
            Figure.DAMAGE_FOUND,
            Figure.TAKEOVERS,
            Figure.BACKUPS)) {
      assertThat(reports).as(figure.toString()).anyMatch(it -> it.count(figure) > 0);
    }
  }

  @Test
  void fullCheckpointThatIsDeletedBeforeItGetsItsNameOnlyLetsTheStoreLapse() {
    Report report = StoreSimulation.run(49_209, null);

    assertThat(report.passed()).isTrue();
    assertThat(report.count(Figure.LAPSES)).isPositive();
  }

  @Test
  void seedDeterminesTheRun() {
    assertThat(StoreSimulation.run(7, null).hash()).isEqualTo(StoreSimulation.run(7, null).hash());
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void plantedBugIsCaught(StoreBug bug) {
    assertThat(
            LongStream.concat(LongStream.of(TELLING_SEEDS), LongStream.range(0, SEEDS_FOR_A_BUG))
                .anyMatch(seed -> !StoreSimulation.run(seed, null, bug).passed()))
        .isTrue();
  }
}
