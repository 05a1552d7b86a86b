package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.host.records.Blueprint;
import vmft.host.records.Description;
import vmft.host.records.HostFacts;
import vmft.net.Publication;
import vmft.sim.GuestRun;
import vmft.sim.Violation;
import vmft.sim.Waiver;

/** Checks the promises about the whole fleet: ports, PROTECTED, and the return of protection. */
@SuppressWarnings("ReferenceEquality") // identity is meant
final class Inspector {
  static final String PORTS = "no client reaches another machine";
  static final String PROMISE = "PROTECTED is true";
  static final String RECOVERY = "protection returns once faults end";

  /** The documented age of an answer, plus the simulated arbiter's own. */
  private static final long STALENESS = HostFacts.DEAD.toNanos() + 3 * SECOND;

  private static final int LAST_ANSWERS = 3;

  private final World world;
  private final Status status;
  private final Set<String> flawed = new HashSet<>();
  private final List<Long> versions = new ArrayList<>();

  /** What the clients of each durable machine had got when its protection returned. */
  private final Map<GuestRun, Long> answers = new HashMap<>();

  private long ticks;

  Inspector(World world) {
    this.world = world;
    this.status = new Status(world);
  }

  /** Repeats itself. */
  void watch() {
    for (Node node : world.nodes) {
      boolean well = node.votes() && world.now() >= node.sickUntil && world.arbiter.answers(node);
      for (Task task : node.tasks) {
        well &= task.runs();
      }
      node.wellSince = well ? node.wellSince : world.now();
    }
    checkPorts();
    Node observer = world.nodes.get(world.random.below(world.nodes.size()));
    boolean asks = ticks++ % 8 == 0 && world.arbiter.answers(observer);
    for (Truth truth : world.machines.values()) {
      if (asks && truth.exists()) {
        checkPromise(truth, observer);
      }
    }
    world.queue.after(SECOND / 2, this::watch);
  }

  private void checkPorts() {
    List<Long> now = new ArrayList<>();
    world.machines.values().forEach(it -> now.add(it.exists() ? it.description.version() : 0));
    if (now.equals(versions)) {
      return;
    }
    versions.clear();
    versions.addAll(now);
    Map<String, List<Publication>> published = status.publishedPorts();
    for (String machine : published.keySet()) {
      for (Publication port : published.get(machine)) {
        List<String> owners = ownersOf(port);
        Violation.unless(
            owners.equals(List.of(machine)),
            PORTS,
            () -> "port %d leads to %s, and belongs to %s".formatted(port.port(), machine, owners));
      }
    }
  }

  private List<String> ownersOf(Publication port) {
    return world.machines.values().stream()
        .filter(it -> it.exists() && it.description.blueprint().ports().contains(port))
        .map(it -> it.name)
        .toList();
  }

  // ---- PROTECTED -------------------------------------------------------------------------------

  private void checkPromise(Truth truth, Node observer) {
    Optional<String> flaw = flaw(truth);
    boolean lasts = flaw.isPresent() && world.now() - world.disturbedAt >= STALENESS;
    if (!lasts) {
      flawed.remove(truth.name);
    }
    // A replica needs a moment to notice that its partner has ended, so the first look is excused.
    boolean isNew = !lasts || flawed.add(truth.name);
    Violation.unless(
        flaw.isEmpty()
            || !status.saysProtected(truth.name, observer)
            || world.waives(Waiver.STALE_STATUS, isNew),
        PROMISE,
        () -> "%s is called so, but %s".formatted(truth.name, flaw.get()));
  }

  /** Why the loss of one host could end the service. */
  private Optional<String> flaw(Truth truth) {
    List<SimReplica> replicas = truth.survivors();
    if (replicas.size() < 2
        || !replicas.stream().allMatch(it -> it.node.reaches(truth.holder.node))) {
      return Optional.of("it has no two replicas");
    }
    if (replicas.stream().anyMatch(it -> it.blueprint.needsHostDisk() && it.hasSickDisk())) {
      return Optional.of("a replica has a sick disk");
    }

    SimReplica live =
        replicas.stream().filter(it -> it.state.isLive()).findFirst().orElse(replicas.get(1));
    for (Node lost : world.nodes) {
      long votes = world.nodes.stream().filter(it -> it != lost && it.votes()).count();
      if (2 * votes <= world.nodes.size()) {
        return Optional.of("no majority remains without " + lost);
      }
      SimReplica serving = live.node == lost ? replicas.get(replicas.get(0) == live ? 1 : 0) : live;
      if (serving.blueprint.usesGateways()
          && world.nodes.stream().noneMatch(it -> it != lost && it.serves(serving))) {
        return Optional.of("no host publishes its ports without " + lost);
      }
    }
    return Optional.empty();
  }

  // ---- recovery --------------------------------------------------------------------------------

  /** A machine that runs, and has not yet told a new arbiter of itself. */
  Optional<String> undescribed() {
    return world.machines.values().stream()
        .filter(it -> it.description == null && !world.replicas(it.name).isEmpty())
        .map(it -> it.name + " runs without a description")
        .findFirst();
  }

  /** What is still wrong that no operator should have to mend; all hosts are well. */
  Optional<String> unrecovered() {
    List<Waiver> applied = new ArrayList<>();
    for (Truth truth : world.machines.values()) {
      boolean wanted = truth.exists() && truth.description.wanted() == Description.Wanted.RUNNING;
      Optional<String> problem = wanted ? notProtected(truth, applied) : notAtRest(truth, applied);
      if (problem.isPresent()) {
        return problem;
      }
    }
    applied.forEach(world.log::count);
    return Optional.empty();
  }

  private Optional<String> notProtected(Truth truth, List<Waiver> applied) {
    Optional<Waiver> waiver =
        hasLostPort(truth.description.blueprint())
            ? Optional.of(Waiver.NEW_ARBITER)
            : new DiskSurvey(world, truth).excuseForStandstill();
    if (waiver.isPresent()) {
      applied.add(waiver.get());
      return Optional.empty();
    }
    if (flaw(truth).isPresent() || !status.saysProtected(truth.name, world.nodes.get(0))) {
      return Optional.of(status.sentence(truth.name));
    }
    long able = world.nodes.stream().filter(it -> !it.witness).count();
    int backups = truth.survivors().size() - 1;
    if (backups > truth.description.backups()
        || backups < Math.min(truth.description.backups(), able - 1)) {
      return Optional.of("%s has %d backups".formatted(truth.name, backups));
    }
    if (truth.survivors().get(0) instanceof DurableReplica it
        && it.run.answers() < answers.computeIfAbsent(it.run, GuestRun::answers) + LAST_ANSWERS) {
      return Optional.of("the clients of %s get no answers".formatted(truth.name));
    }
    return Optional.empty();
  }

  private Optional<String> notAtRest(Truth truth, List<Waiver> applied) {
    if (!world.replicas(truth.name).isEmpty()) {
      return Optional.of(truth.name + " still has a replica");
    }
    if (truth.description != null && !truth.exists() && hasFiles(truth)) {
      return Optional.of(truth.name + " is removed, and still has files");
    }
    if (truth.exists() && new DiskSurvey(world, truth).hasOnlyOneCopy()) {
      Optional<Waiver> waiver = new DiskSurvey(world, truth).excuseForOneCopy();
      if (waiver.isEmpty()) {
        return Optional.of(truth.name + " is stopped, and has only one copy");
      }
      applied.add(waiver.get());
    }
    return Optional.empty();
  }

  private boolean hasFiles(Truth truth) {
    String life = truth.description.blueprint().life();
    return world.nodes.stream()
        .anyMatch(it -> world.folder(it, truth.name).lives.containsKey(life));
  }

  /** Whether a second machine has one of these ports, for a reason that is a known limit. */
  boolean hasLostPort(Blueprint blueprint) {
    return world.mayMixUpPorts()
        && blueprint.ports().stream().anyMatch(port -> ownersOf(port).size() > 1);
  }
}
