package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import vmft.sim.Report;
import vmft.sim.SimRandom;

/** A clone of a host boots, or a host moves to a new address. */
final class Clones {
  private final World world;
  private final HostFaults faults;
  private final Operators operators;

  /**
   * The random source of these faults. It is not the world's, so that runs in which they do not
   * strike stay the same.
   */
  private final SimRandom random;

  Clones(World world, HostFaults faults, Operators operators, SimRandom random) {
    this.world = world;
    this.faults = faults;
    this.operators = operators;
    this.random = random;
  }

  void plan() {
    if (random.chance(25)) {
      later(60, this::copy);
    }
    if (random.chance(10)) {
      later(60, this::move);
    }
  }

  private void later(int mostSeconds, Runnable event) {
    world.queue.after(random.between(0, mostSeconds * SECOND), event);
  }

  private <T> T oneOf(List<T> values) {
    return values.get(random.below(values.size()));
  }

  /** The clone boots later, whatever has become of its host, and may outlast all other faults. */
  private void copy() {
    Node host = oneOf(world.nodes);
    Node clone = new Node(host.name, host.witness);
    clone.isClone = true;
    clone.guest = host.guest;
    clone.sendsFromAddress = random.chance(25);
    host.folders.forEach((name, folder) -> clone.folders.put(name, folder.copy(world, clone)));
    world.tell(host, "is cloned");
    later(30, () -> boot(clone));
  }

  private void boot(Node clone) {
    world.tell(clone, "boots");
    world.log.count(Report.Figure.CLONES);
    var _ = new HostProcess(world, clone);
    if (!clone.sendsFromAddress) { // behind the host's NAT, a command can pass for the host's
      later(30, () -> type(clone));
    }
    later(200, clone::cutPower);
  }

  private void type(Node clone) {
    if (!clone.powered || world.machines.isEmpty()) {
      return;
    }
    String name = oneOf(List.copyOf(world.machines.keySet()));
    switch (random.below(3)) {
      case 0 -> CommandProcess.stop(world, clone, name);
      case 1 -> CommandProcess.remove(world, clone, name, true);
      default ->
          CommandProcess.up(
              world, clone, name, operators.request(clone, new TreeMap<>(), true, true, Set.of()));
    }
  }

  private void move() {
    Node host = oneOf(world.nodes);
    if (faults.mayStrike(host)) {
      faults.cutPower(host);
      faults.begin(host, "gets a new address");
      world.log.count(Report.Figure.MOVES);
      host.hasMoved = true;
    }
  }

  /** A host that has written nothing since it has started, whether moved, restored or neither. */
  Optional<String> absent() {
    return world.nodes.stream()
        .filter(it -> !it.service.hasClaimed)
        .map(it -> it + " does not return")
        .findFirst();
  }
}
