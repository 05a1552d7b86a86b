package vmft.sim.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.sim.EventQueue.SECOND;

import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import vmft.host.records.Setting;
import vmft.sim.Report;
import vmft.sim.Report.Figure;
import vmft.sim.SimRandom;
import vmft.sim.StoreBug;
import vmft.sim.WaiverCounts;
import vmft.sim.fleet.FleetSimulation.Focus;

class StoreSimulationTest {
  private static final int SEEDS = 150;

  /**
   * The number of seeds to search. It is by far enough for the rarest planted bug, whatever the
   * random sequence.
   */
  private static final int SEARCH = 1_000;

  @Test
  @Tag("slow")
  void durableMachineKeepsItsPromiseUnderEveryKindOfFault() {
    List<Report> reports =
        LongStream.range(0, SEEDS)
            .mapToObj(seed -> FleetSimulation.run(seed, Focus.STORES, null))
            .toList();

    assertThat(reports).filteredOn(it -> !it.passed()).isEmpty();
    assertThat(WaiverCounts.of(WaiverCounts.Kind.STORES, reports).excessive()).isEmpty();
    for (Figure figure :
        List.of(
            Figure.POWER_FAILURES,
            Figure.TORN,
            Figure.LAPSES,
            Figure.DAMAGE_FOUND,
            Figure.TAKEOVERS,
            Figure.BACKUPS,
            Figure.FOUNDINGS,
            Figure.CLONES,
            Figure.MOVES,
            Figure.ADVICE)) {
      assertThat(reports).as(figure.toString()).anyMatch(it -> it.count(figure) > 0);
    }
  }

  @Test
  void seedDeterminesTheRun() {
    assertThat(FleetSimulation.run(7, Focus.STORES, null).hash())
        .isEqualTo(FleetSimulation.run(7, Focus.STORES, null).hash());
  }

  /** {@link LyingCacheTest} has the bug that needs a failed sync. */
  @ParameterizedTest
  @EnumSource(
      names = {"NONE", "LOG_READ_FROM_CACHE"},
      mode = EnumSource.Mode.EXCLUDE)
  @Tag("slow")
  void plantedBugIsCaught(StoreBug bug) {
    Bugs planted =
        new Bugs() {
          @Override
          public StoreBug ofStores() {
            return bug;
          }
        };
    LongFunction<Report> run =
        bug == StoreBug.LAPSE_NOT_RECORDED
            ? seed -> FleetSimulation.run(seed, Focus.STORES, planted, null)
            : seed -> blackouts(seed, planted);
    String promise =
        switch (bug) {
          case VOLUME_NOT_FLUSHED, WRITES_NOT_REPEATED, VOLUME_AHEAD_OF_LOG ->
              "the guest reads what it has written";
          case ACKNOWLEDGED_ON_RECEIPT, LAPSE_NOT_RECORDED -> Truth.OLD_COPY;
          default -> "a store that is not damaged can be recovered";
        };

    assertThat(
            LongStream.range(0, SEARCH)
                .anyMatch(seed -> run.apply(seed).violation().orElse("").startsWith(promise)))
        .as(promise)
        .isTrue();
  }

  @Test
  @Tag("slow")
  void blackoutsAloneBreakNothing() {
    assertThat(LongStream.range(0, 10).mapToObj(it -> blackouts(it, Bugs.NONE)))
        .allMatch(Report::passed);
  }

  /** Other faults would make the bugs that only a power cut shows too rare for a short search. */
  private static Report blackouts(long seed, Bugs bugs) {
    List<Node> nodes = Stream.of("a", "b", "c").map(it -> new Node(it, false)).toList();
    World world = new World(new SimRandom(SimRandom.mix(seed)), nodes, bugs, null);
    HostFaults faults = new HostFaults(world);
    Map<Setting, String> settings =
        Map.of(Setting.VOLUME, "/data:1G", Setting.DURABLE, Setting.YES);
    return Report.of(
        seed,
        "",
        world.log,
        () -> {
          faults.startAll();
          new Operators(world, List.of("bank")).create(nodes.get(0), "bank", settings);
          for (int round = 0; round < 8; round++) {
            for (int left = 150; left > 0 && world.truth("bank").survivors().size() < 2; left--) {
              world.runFor(SECOND);
            }
            world.runFor(world.random.between(SECOND, 8 * SECOND));
            faults.strikePower(nodes.get(world.random.below(nodes.size())));
            world.runFor(3 * SECOND);
          }
        });
  }
}
