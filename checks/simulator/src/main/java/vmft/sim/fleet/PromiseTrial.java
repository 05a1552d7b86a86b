package vmft.sim.fleet;

import static vmft.sim.EventQueue.MILLISECOND;
import static vmft.sim.EventQueue.SECOND;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.sim.Report;
import vmft.sim.SimRandom;
import vmft.sim.Violation;

/**
 * Takes PROTECTED at its word. Links break for good, and a host becomes slow. Once the status has
 * settled, any host dies, and each machine that was called protected must go on. So it must during
 * a drain, and after the death of two hosts if status has promised that.
 */
record PromiseTrial(World world, HostFaults faults) {
  static final String SURVIVAL = "a machine that is called PROTECTED survives the loss of any host";
  static final String AGREEMENT = "all hosts with a majority agree on PROTECTED";
  static final String NAMED = "status names a broken link of a replica's host, and no intact one";

  /** The documented time in which status learns of a broken link. */
  private static final long SETTLING = 45 * SECOND;

  /** The silence limit, an election and a claim, all on slow hosts. */
  private static final long TAKEOVER = 30 * SECOND;

  /** The typical duration of a drain. */
  private static final long DRAIN = 20 * SECOND;

  /** A slow host runs for a tenth of each such period. */
  private static final long STALL_PERIOD = 500 * MILLISECOND;

  /** A machine that was called protected, and its {@link Truth#starts} at that time. */
  private record Promised(Truth truth, int starts) {}

  /** Begins with healthy hosts, and leaves one or two dead. */
  void run() {
    SimRandom random = world.random;
    for (int left = random.below(3); left > 0; left--) {
      cut(anyHost(), anyHost(), random.chance(50));
    }
    if (random.chance(25)) {
      Node slow = anyHost();
      faults.begin(slow, "becomes slow");
      stall(slow);
    }
    awaitSettling();
    if (random.chance(50)) { // a disagreement ends the run, and would hide what the kill shows
      world.machines.values().stream().filter(Truth::exists).forEach(this::compareAnswers);
    }
    killHosts();
  }

  private void killHosts() {
    boolean twice = !promised(2).isEmpty();
    List<Promised> promised = promised(twice ? 2 : 1);
    if (!twice && hasSpareForDrain() && world.random.chance(70)) {
      promised.removeIf(it -> !it.truth.description.detached());
      Node drained = anyHost();
      faults.begin(drained, "drains");
      var _ = new DrainProcess(world, drained);
      world.runFor(world.random.between(0, DRAIN));
    }
    killAnyHost();
    if (twice) {
      world.runFor(world.random.between(0, world.random.chance(50) ? SECOND / 10 : 8 * SECOND));
      killAnyHost();
    }
    long lastWrite = world.nextNumber();
    promised.forEach(it -> requireSurvival(it, lastWrite));
  }

  private boolean hasSpareForDrain() {
    return !world.onlyPairs
        && linksAreIntact()
        && world.nodes.stream().filter(it -> !it.witness).count() >= 3;
  }

  private boolean linksAreIntact() {
    return world.nodes.stream().allMatch(it -> it.cutFrom.isEmpty());
  }

  private List<Promised> promised(int failures) {
    List<Promised> promised = new ArrayList<>();
    for (Truth truth : world.machines.values()) {
      if (truth.exists()
          && truth.description.backups() >= failures
          && observers().stream()
              .anyMatch(it -> new Status(world).toleratedFailures(truth.name, it) >= failures)) {
        promised.add(new Promised(truth, truth.starts));
      }
    }
    return promised;
  }

  private void killAnyHost() {
    List<Node> alive = world.nodes.stream().filter(it -> it.powered).toList();
    Node victim = alive.get(world.random.below(alive.size()));
    faults.begin(victim, "dies for good");
    victim.cutPower();
  }

  private Node anyHost() {
    return world.nodes.get(world.random.below(world.nodes.size()));
  }

  private void cut(Node from, Node to, boolean bothWays) {
    if (from != to) {
      faults.begin(from, bothWays ? "loses its link with" : "loses its packets to", to);
      from.cutFrom.add(to);
      if (bothWays) {
        to.cutFrom.add(from);
      }
    }
  }

  private void stall(Node node) {
    node.stalledUntil = world.now() + STALL_PERIOD * 9 / 10;
    world.queue.after(STALL_PERIOD, () -> stall(node));
  }

  private void awaitSettling() {

    world.runFor(linksAreIntact() ? world.random.between(0, SETTLING / 3) : SETTLING);
  }

  private List<Node> observers() {
    return world.nodes.stream().filter(world.arbiter::answers).toList();
  }

  private List<Node> callingProtected(Truth truth) {
    return observers().stream()
        .filter(it -> new Status(world).saysProtected(truth.name, it))
        .toList();
  }

  private void compareAnswers(Truth truth) {
    List<Node> observers = observers();
    List<Node> content = callingProtected(truth);
    Violation.unless(
        content.isEmpty() || content.equals(observers),
        AGREEMENT,
        () -> "of %s, only %s call %s so".formatted(observers, content, truth.name));
    for (Node observer : observers) {
      checkNamedLinks(truth, observers, new Status(world).sentence(truth.name, observer));
    }
  }

  /** Nobody can tell a host from a dead one if no host with a majority reaches it. */
  private void checkNamedLinks(Truth truth, List<Node> observers, String sentence) {
    Optional<Node> live =
        Optional.ofNullable(truth.holder).filter(SimReplica::isAlive).map(it -> it.node);
    for (Node one : observers) {
      for (Node other : world.nodes) {
        boolean named =
            sentence.matches(".*between (%s and %s|%2$s and %1$s)\\b.*".formatted(one, other));
        boolean matters =
            live.equals(Optional.of(one)) && observers.stream().anyMatch(other::reaches);
        Violation.unless(
            one.reaches(other) ? !named : named || !matters,
            NAMED,
            () -> "%s and %s: %s".formatted(one, other, sentence));
      }
    }
  }

  private void requireSurvival(Promised machine, long lastWrite) {
    world.log.count(Report.Figure.PROMISES_TRIED);
    long deadline = world.disturbedAt + TAKEOVER;
    while (machine.truth.starts != machine.starts
        || machine.truth.survivors().stream().noneMatch(it -> goesOn(it, lastWrite))) {
      Violation.unless(
          world.now() < deadline,
          SURVIVAL,
          () -> machine.truth.name + " serves no client from its memory");
      world.runFor(SECOND);
    }
  }

  private boolean goesOn(SimReplica replica, long lastWrite) {
    boolean reliesOnVictim = replica.backups.stream().anyMatch(it -> !it.node.powered);
    return replica.isAlive()
        && replica.state.isLive()
        && replica.memory > lastWrite
        && !reliesOnVictim
        && (!replica.blueprint.usesGateways()
            || world.nodes.stream().anyMatch(it -> it.serves(replica)));
  }
}
