package vmft.sim.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.sim.EventQueue.SECOND;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.host.records.Setting;
import vmft.net.address.Lan;
import vmft.sim.SimRandom;

/** The error of a replica that no survey has foreseen reaches the status of every host. */
class FailedReplicaTest {
  private static final String NAME = "bank";
  private static final String ADDRESS = "10.0.2.15/24";

  private static final Bugs BLIND =
      new Bugs() {
        @Override
        public boolean surveysNetwork() {
          return false;
        }
      };

  @ParameterizedTest(name = "detached: {0}")
  @ValueSource(booleans = {true, false})
  void everyHostNamesTheErrorUntilAJoinSucceeds(boolean detached) {
    List<Node> nodes = Stream.of("a", "b", "w").map(it -> new Node(it, it.equals("w"))).toList();
    World world = new World(new SimRandom(1), nodes, BLIND, null);
    world.reportsObstacles = true;
    new HostFaults(world).startAll();
    Operators operators = new Operators(world, List.of(NAME));
    Map<Setting, String> given =
        Map.of(Setting.ADDRESS, ADDRESS, Setting.LAN, Lan.of(ADDRESS).text());
    nodes.get(1).equipment.removeCard();

    if (detached) {
      operators.create(nodes.get(0), NAME, given);
    } else {
      CommandProcess.up(
          world,
          nodes.get(0),
          NAME,
          operators.request(nodes.get(0), given, false, false, Set.of()));
      world.runFor(20 * SECOND);
      operators.upEverywhere(world.truth(NAME));
      nodes.get(2).tasks.stream()
          .filter(CommandProcess.class::isInstance)
          .toList()
          .forEach(Task::kill);
    }
    world.runFor(60 * SECOND);

    assertThat(nodes)
        .allSatisfy(it ->
            assertThat(new Status(world).sentence(NAME, it))
                .contains("b has a replica that ended with: the address is in no network"));

    nodes.get(1).equipment.restore();
    world.runFor(60 * SECOND);

    assertThat(new Status(world).saysProtected(NAME, nodes.get(2))).isTrue();
    assertThat(world.arbiter.fleet().complaints(world.arbiter.fleet().machine(NAME))).isEmpty();
  }
}
