package vmft.sim.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import vmft.sim.Report;
import vmft.sim.Report.Figure;
import vmft.sim.StoreBug;
import vmft.sim.fleet.FleetSimulation.Focus;

class StoreSimulationTest {
  private static final int SEEDS = 150;
  private static final Map<StoreBug, Long> FIRST_SEEDS =
      Map.of(
          StoreBug.RECOVERED_LOG_NOT_SYNCED,
          103L,
          StoreBug.VOLUME_NOT_FLUSHED,
          383L,
          StoreBug.VOLUME_AHEAD_OF_LOG,
          142L,
          StoreBug.ACKNOWLEDGED_ON_RECEIPT,
          669L);

  @Test
  void durableMachineKeepsItsPromiseUnderEveryKindOfFault() {
    List<Report> reports =
        LongStream.range(0, SEEDS)
            .mapToObj(seed -> FleetSimulation.run(seed, Focus.STORES, null))
            .toList();

    assertThat(reports).filteredOn(it -> !it.passed()).isEmpty();
    for (Figure figure :
        List.of(
            Figure.POWER_FAILURES,
            Figure.TORN,
            Figure.LAPSES,
            Figure.DAMAGE_FOUND,
            Figure.TAKEOVERS,
            Figure.BACKUPS,
            Figure.FOUNDINGS,
            Figure.ADVICE)) {
      assertThat(reports).as(figure.toString()).anyMatch(it -> it.count(figure) > 0);
    }
  }

  @Test
  void seedDeterminesTheRun() {
    assertThat(FleetSimulation.run(7, Focus.STORES, null).hash())
        .isEqualTo(FleetSimulation.run(7, Focus.STORES, null).hash());
  }

  @ParameterizedTest
  @EnumSource(names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void plantedBugIsCaught(StoreBug bug) {
    Bugs planted =
        new Bugs() {
          @Override
          public StoreBug ofStores() {
            return bug;
          }
        };
    assertThat(
            Seeds.from(FIRST_SEEDS.getOrDefault(bug, 0L))
                .anyMatch(seed -> !FleetSimulation.run(seed, Focus.STORES, planted, null).passed()))
        .isTrue();
  }
}
