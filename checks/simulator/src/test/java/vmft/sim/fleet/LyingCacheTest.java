package vmft.sim.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.sim.EventQueue.SECOND;

import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.host.records.Setting;
import vmft.sim.Report;
import vmft.sim.SimRandom;
import vmft.sim.StoreBug;

@Tag("slow")
class LyingCacheTest {
  private static final Map<Setting, String> VOLUME = Map.of(Setting.VOLUME, "/data:1G");
  private static final Map<Setting, String> DURABLE =
      Map.of(Setting.VOLUME, "/data:1G", Setting.DURABLE, Setting.YES);

  @Test
  void failedSyncsLoseNothing() {
    for (Map<Setting, String> settings : List.of(VOLUME, DURABLE)) {
      assertThat(runs(settings, Bugs.NONE).limit(4))
          .allMatch(Report::passed)
          .anyMatch(it -> it.count(Report.Figure.FAILED_SYNCS) > 0);
    }
  }

  @Test
  void joinThatTrustsTheCacheIsCaught() {
    Bugs planted =
        new Bugs() {
          @Override
          public boolean joinsReadTheDisk() {
            return false;
          }
        };
    assertThat(firstViolation(VOLUME, planted)).startsWith(Truth.OLD_COPY);
  }

  @Test
  void recoveryThatTrustsTheCacheIsCaught() {
    Bugs planted =
        new Bugs() {
          @Override
          public StoreBug ofStores() {
            return StoreBug.LOG_READ_FROM_CACHE;
          }
        };
    assertThat(firstViolation(DURABLE, planted))
        .startsWith("a store that is not damaged can be recovered");
  }

  private static String firstViolation(Map<Setting, String> settings, Bugs bugs) {
    return runs(settings, bugs).flatMap(it -> it.violation().stream()).findFirst().orElse("none");
  }

  private static Stream<Report> runs(Map<Setting, String> settings, Bugs bugs) {
    return LongStream.range(0, 200).mapToObj(seed -> run(seed, settings, bugs));
  }

  /** Runs a seed in which only syncs and the power fail. */
  private static Report run(long seed, Map<Setting, String> settings, Bugs bugs) {
    List<Node> nodes = List.of(new Node("a", false), new Node("b", false), new Node("c", true));
    World world = new World(new SimRandom(SimRandom.mix(seed)), nodes, bugs, null);
    HostFaults faults = new HostFaults(world);
    LyingCache cache = new LyingCache(world, faults, world.random.fork());
    return Report.of(
        seed,
        "",
        world.log,
        () -> {
          faults.startAll();
          Operators operators = new Operators(world, List.of("bank"));
          operators.create(nodes.get(0), "bank", settings);
          for (int round = 0; round < 4; round++) {
            for (int left = 150; left > 0 && world.truth("bank").survivors().size() < 2; left--) {
              world.runFor(SECOND);
            }
            world.runFor(5 * SECOND);
            cache.strike();
            world.runFor(45 * SECOND);
          }
        });
  }
}
