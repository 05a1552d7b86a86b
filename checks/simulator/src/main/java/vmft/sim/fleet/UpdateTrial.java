package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.host.records.Blueprint;
import vmft.host.records.Setting;
import vmft.mail.ServicesReport;
import vmft.net.Publication;
import vmft.sim.Report;
import vmft.sim.SimRandom;
import vmft.sim.Violation;

/**
 * Gives a protected machine a release with another port, without a boot. The command is killed at
 * any moment, a host may die, and another machine may want the port.
 */
record UpdateTrial(World world, HostFaults faults, Operators operators) {
  static final String PORTS_FOLLOW = "the published ports are those of the release that runs";

  private static final String NEW_PORT = "0.0.0.0:9000:80/tcp";

  /** The time in which the ports must follow: a release's trial, a takeover, and one read. */
  private static final long PATIENCE = 120 * SECOND;

  /** Begins with healthy hosts. */
  void run() {
    world.machines.values().stream().filter(this::isSuitable).findFirst().ifPresent(this::run);
  }

  private boolean isSuitable(Truth truth) {
    return truth.exists()
        && !world.mayMixUpPorts()
        && truth.description.detached()
        && truth.description.blueprint().hasServices()
        && truth.description.blueprint().usesGateways()
        && new Status(world).saysProtected(truth.name, world.nodes.getFirst());
  }

  private void run(Truth truth) {
    SimRandom random = world.random;
    Blueprint old = truth.description.blueprint();
    int starts = truth.starts;
    boolean works = random.chance(70);
    world.log.count(Report.Figure.UPDATES_TRIED);
    CommandProcess command =
        CommandProcess.announce(
            world,
            anyHost(),
            truth.name,
            old.with(Setting.PUBLISH, NEW_PORT),
            () -> begin(truth, works));
    world.queue.after(random.between(0, SECOND), command::kill);
    if (random.chance(50)) {
      world.queue.after(random.between(0, 10 * SECOND), () -> faults.cutPower(anyHost()));
    }
    if (random.chance(30)) {
      Node node = anyHost();
      world.queue.after(random.between(0, SECOND), () -> rival(node));
    }
    world.runFor(PATIENCE);
    List<Publication> expected =
        works && truth.release.isPresent() ? List.of(Publication.parse(NEW_PORT)) : old.ports();
    List<Publication> found = truth.description.blueprint().ports();
    Violation.unless(
        found.equals(expected) || truth.starts != starts, // a boot cancels the update
        PORTS_FOLLOW,
        () -> "%s has %s, and should have %s".formatted(truth.name, found, expected));
  }

  private Node anyHost() {
    return world.nodes.get(world.random.below(world.nodes.size()));
  }

  private void rival(Node node) {
    if (node.powered) {
      operators.create(node, "rival", Map.of(Setting.PUBLISH, NEW_PORT));
    }
  }

  /** The guest has the release, and needs no host to finish its update. */
  private void begin(Truth truth, boolean works) {
    world.tell(truth.name, "begins an update");
    truth.release = Optional.of(new ServicesReport.Version(1, Map.of(), "main", null));
    world.queue.after(
        world.random.between(SECOND, 20 * SECOND),
        () ->
            truth.release =
                Optional.of(
                    new ServicesReport.Version(1, Map.of(), null, works ? null : "it has exited")));
  }
}
