package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.List;
import java.util.Optional;
import vmft.sim.Report;
import vmft.sim.Violation;

/**
 * Takes "spare" at its word. All spares of a protected machine lose the room for its volume, or
 * their card in its network. The host of its backup then drains.
 */
record SpareTrial(World world, HostFaults faults) {
  static final String SPARE = "a host that is called a spare can take the machine";
  static final String CAUSE = "a drain and every host's status say why a machine has no backup";
  static final String ROOM = "a failed join gives its room back";

  /** A survey, and its report. */
  private static final long SURVEY = 20 * SECOND;

  /** The search for a spare, and the drain's other machines. */
  private static final long DRAIN = 300 * SECOND;

  /** The turns of all hosts, each with a join that fails. */
  private static final long TURNS = 90 * SECOND;

  /** Begins with healthy hosts, and returns whether it has disturbed them. */
  boolean run() {
    Optional<Truth> chosen = world.machines.values().stream().filter(this::isSuitable).findFirst();
    chosen.ifPresent(this::run);
    return chosen.isPresent();
  }

  private boolean isSuitable(Truth truth) {
    return truth.exists()
        && truth.description.detached()
        && truth.survivors().size() == 2
        && (truth.description.blueprint().sharesCard()
            || truth.description.blueprint().volume().isPresent())
        && !spares(truth).isEmpty()
        && new Status(world).saysProtected(truth.name, world.nodes.get(0));
  }

  private List<Node> spares(Truth truth) {
    return world.nodes.stream()
        .filter(it -> !it.witness && world.folder(it, truth.name).replica() == null)
        .toList();
  }

  private void run(Truth truth) {
    List<Node> spares = spares(truth);
    boolean lacksCard =
        truth.description.blueprint().sharesCard()
            && (truth.description.blueprint().volume().isEmpty() || world.random.chance(50));
    if (!lacksCard && spares.stream().anyMatch(it -> hasVolume(it, truth))) {
      return; // a new copy would replace the old one, and need no room
    }
    world.log.count(Report.Figure.SPARES_TRIED);
    for (Node spare : spares) {
      faults.begin(spare, lacksCard ? "leaves the network of" : "lacks the room for", truth.name);
      if (lacksCard) {
        spare.equipment.removeCard();
      } else {
        spare.equipment.cramp();
      }
    }
    // Otherwise the drain meets hosts that have not noticed yet.
    if (world.random.chance(50)) {
      world.runFor(SURVEY);
      List<String> named = new Status(world).spares(truth.name);
      for (Node spare : spares) {
        // Another machine may have made room meanwhile.
        boolean canTake = !lacksCard && spare.equipment.hasRoomForVolume();
        Violation.unless(
            canTake || !named.contains(spare.name), SPARE, () -> spare + " for " + truth.name);
      }
    }
    Node drained =
        truth.survivors().stream()
            .filter(it -> !it.state.isLive())
            .findFirst()
            .map(it -> it.node)
            .orElse(spares.get(0));
    drain(drained, truth, spares);
    drained.draining = false;
    spares.forEach(it -> it.equipment.restore());
  }

  private boolean hasVolume(Node node, Truth truth) {
    return world.folder(node, truth.name).disks().findAny().isPresent();
  }

  private void drain(Node node, Truth truth, List<Node> spares) {
    faults.begin(node, "drains");
    DrainProcess drain = new DrainProcess(world, node);
    for (long end = world.now() + DRAIN; drain.isAlive() && world.now() < end; ) {
      world.runFor(SECOND);
    }
    drain.kill();
    world.runFor(TURNS);
    if (truth.survivors().size() != 1) {
      return; // another machine has made room, or this one has been stopped meanwhile
    }
    Violation.unless(
        drain.lines.stream()
            .filter(it -> it.startsWith(truth.name))
            .anyMatch(it -> namesAny(it, spares)),
        CAUSE,
        drain.lines::toString);
    for (Node observer : world.nodes) {
      String status = new Status(world).sentence(truth.name, observer);
      Violation.unless(
          spares.stream().allMatch(it -> namesAny(status, List.of(it))), CAUSE, () -> status);
    }
    for (Node spare : spares) {
      Violation.unless(
          world
              .folder(spare, truth.name)
              .disks()
              .allMatch(it -> it.bytes == Equipment.VOLUME_BYTES),
          ROOM,
          () -> spare + " keeps half a copy of " + truth.name);
    }
  }

  private static boolean namesAny(String line, List<Node> hosts) {
    return hosts.stream()
        .anyMatch(it ->
            line.matches(".*\\b%s (lacks room|has no card|has a replica that).*".formatted(it)));
  }
}
