package vmft.sim.fleet;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import vmft.sim.Report;
import vmft.sim.SimRandom;

/**
 * Most hosts are lost, and an operator founds the arbiter anew on the others, as the guide says.
 * Later each lost host returns or is replaced. Before that, the lost hosts may run on with the old
 * arbiter, in a world of their own.
 */
final class MajorityLoss {
  private final World world;
  private final HostFaults faults;
  private final SimRandom random;

  /** The world of the lost hosts, if they run on. */
  private Optional<World> apart = Optional.empty();

  MajorityLoss(World world, HostFaults faults) {
    this.world = world;
    this.faults = faults;
    this.random = world.random;
  }

  /** Happens at most once in a run. */
  void strike() {
    if (world.foundedAt > 0
        || !world.givenUp.isEmpty()
        || world.nodes.stream().anyMatch(it -> it.unmounted != null)) {
      return;
    }
    int remaining = 1 + random.below(world.nodes.size() / 2);
    while (world.nodes.size() > remaining) {
      lose(world.nodes.get(random.below(world.nodes.size())));
    }
    boolean runOn = random.chance(40);
    long founding = faults.aWhile();
    world.queue.after(founding, () -> foundAnew(runOn));
    world.queue.after(
        founding + faults.aWhile() + (runOn ? faults.aWhile() : 0),
        () -> end(it -> random.chance(70)));
  }

  void lose(Node node) {
    faults.begin(node, "is lost");
    node.cutPower();
    node.fuse = 0;
    world.nodes.remove(node);
    world.givenUp.add(node);
    world.machines.values().forEach(Truth::afterWipe);
  }

  /**
   * @param runOn whether the lost hosts start again, and reach only each other
   */
  void foundAnew(boolean runOn) {
    faults.begin("arbiter", "is founded anew on", List.copyOf(world.nodes));
    world.log.count(Report.Figure.FOUNDINGS);
    apart = runOn ? Optional.of(new World(world)) : Optional.empty();
    for (Node node : world.nodes) {
      List.copyOf(node.tasks).stream()
          .filter(it -> !(it instanceof ReplicaProcess))
          .forEach(Task::kill);
    }
    world.arbiter.foundAnew();
    world.machines.values().forEach(Truth::onForgotten);
    world.nodes.stream().filter(it -> it.powered).forEach(faults::start);
    apart.ifPresent(it -> new HostFaults(it).startAll());
  }

  void end(Predicate<Node> comesBack) {
    for (Node node : world.givenUp) {
      // As in reality, no replica of the old arbiter outlives the meeting.
      node.cutPower();
      node.folders.replaceAll((name, folder) -> folder.copy(world));
      node.sickUntil = Math.min(node.sickUntil, world.now());
      boolean returns = comesBack.test(node);
      Node next = returns ? node : new Node("n" + world.nextNumber(), false);
      faults.begin(next, returns ? "returns" : "replaces " + node);
      world.add(next);
      faults.start(next);
    }
    world.givenUp.clear();
    apart.ifPresent(other -> other.machines.forEach((name, it) -> world.truth(name).onMeeting(it)));
    world.machines.values().forEach(Truth::afterWipe);
  }
}
