package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import vmft.channel.HostAndPort;
import vmft.host.decisions.Health;
import vmft.host.records.BackupRecord;
import vmft.host.records.Blueprint;
import vmft.host.records.Blueprint.Storage;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.Holder;
import vmft.host.records.HostFacts;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Reach;
import vmft.net.Publication;
import vmft.sim.GuestRun;
import vmft.sim.Violation;
import vmft.tas.Majority;

/** Checks the promises about the whole fleet: ports, PROTECTED, and the return of protection. */
final class Inspector {
  static final String PORTS = "no client reaches another machine";
  static final String PROMISE = "PROTECTED is true";
  static final String RECOVERY = "protection returns once faults end";

  /** The documented age of an answer, plus the simulated arbiter's own. */
  private static final long STALENESS = HostFacts.DEAD.toNanos() + 3 * SECOND;

  private static final int LAST_ANSWERS = 3;

  private final World world;
  private final Set<String> flawed = new HashSet<>();
  private final List<Long> versions = new ArrayList<>();

  /** What the clients of each durable machine had got when its protection returned. */
  private final Map<GuestRun, Long> answers = new HashMap<>();

  private long ticks;

  Inspector(World world) {
    this.world = world;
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
    Map<String, List<Publication>> published = world.bugs.published(world.arbiter.fleet());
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

  /** Gathers the evidence as {@link vmft.host.commands.Checkup} does. */
  Health health(String name, Node observer) {
    Fleet fleet = world.arbiter.fleet();
    MachineRecord machine = fleet.machine(name);
    Function<HostAndPort, Optional<Health.Sighting>> ask =
        address -> world.replicaAt(observer, address, name).map(this::sighting);
    Set<String> voting = new HashSet<>();
    for (Node node : world.nodes) {
      if (node.votes() && observer.reaches(node) && fleet.host(node.name).orElseThrow().votes()) {
        voting.add(node.name);
      }
    }
    return world.bugs.health(
        machine,
        new Health.Evidence(
            fleet,
            true,
            voting,
            machine.holder().address().flatMap(ask),
            machine.backup().flatMap(BackupRecord::address).flatMap(ask)));
  }

  private Health.Sighting sighting(SimReplica replica) {
    List<Reach.Gateway> gateways =
        world.nodes.stream()
            .filter(node -> !node.witness)
            .map(node -> new Reach.Gateway(node.name, serves(node, replica) ? null : "no answer"))
            .toList();
    return new Health.Sighting(
        replica.status(), Optional.of(new Reach(true, gateways, null, replica.storeReport())));
  }

  private static boolean serves(Node gateway, SimReplica replica) {
    return !gateway.witness
        && gateway.votes()
        && gateway.service.publishes
        && gateway.reaches(replica.node);
  }

  private void checkPromise(Truth truth, Node observer) {
    Optional<String> flaw = flaw(truth);
    if (flaw.isEmpty() || world.now() - world.disturbedAt < STALENESS) {
      flawed.remove(truth.name);
      return;
    }
    // A replica needs a moment to notice that its partner has ended.
    if (!flawed.add(truth.name) && health(truth.name, observer).level() == Health.Level.PROTECTED) {
      throw new Violation(PROMISE, "%s is called so, but %s".formatted(truth.name, flaw.get()));
    }
  }

  /** Why the loss of one host could end the service. */
  private Optional<String> flaw(Truth truth) {
    List<SimReplica> pair = truth.survivors();
    if (pair.size() < 2 || !pair.get(0).node.reaches(pair.get(1).node)) {
      return Optional.of("it has no two replicas");
    }
    if (pair.stream().anyMatch(it -> it.blueprint.needsHostDisk() && it.hasSickDisk())) {
      return Optional.of("a replica has a sick disk");
    }
    List<String> members = world.nodes.stream().map(it -> it.name).toList();
    List<String> voters = world.nodes.stream().filter(Node::votes).map(it -> it.name).toList();
    Majority majority = Majority.of(members, voters);
    SimReplica live = pair.get(pair.get(0).state.isLive() ? 0 : 1);
    for (Node lost : world.nodes) {
      if (!majority.losing(lost.name).exists()) {
        return Optional.of("no majority remains without " + lost);
      }
      SimReplica serving = live.node == lost ? pair.get(1 - pair.indexOf(live)) : live;
      if (serving.blueprint.usesGateways()
          && world.nodes.stream().noneMatch(it -> it != lost && serves(it, serving))) {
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
    for (Truth truth : world.machines.values()) {
      boolean wanted = truth.exists() && truth.description.wanted() == Description.Wanted.RUNNING;
      if (!wanted && !world.replicas(truth.name).isEmpty()) {
        return Optional.of(truth.name + " still has a replica");
      }
      if (truth.description != null && !truth.exists() && hasFiles(truth)) {
        return Optional.of(truth.name + " is removed, and still has files");
      }
      if (!wanted && truth.exists() && keepersOf(truth) == 1) {
        return Optional.of(truth.name + " is stopped, and has only one copy");
      }
      if (wanted && !needsOperator(truth)) {
        Health health = health(truth.name, world.nodes.get(0));
        if (health.level() != Health.Level.PROTECTED || flaw(truth).isPresent()) {
          return Optional.of(health.sentence(truth.name, "now"));
        }
        if (truth.survivors().get(0) instanceof DurableReplica it
            && it.run.answers()
                < answers.computeIfAbsent(it.run, GuestRun::answers) + LAST_ANSWERS) {
          return Optional.of("the clients of %s get no answers".formatted(truth.name));
        }
      }
    }
    return Optional.empty();
  }

  /** How many hosts really have a stopped machine; 0 if that may be only one. */
  private long keepersOf(Truth truth) {
    MachineRecord machine = world.arbiter.fleet().machine(truth.name);
    Blueprint blueprint = truth.description.blueprint();
    boolean saved = machine.state() == MachineState.SAVED;
    if (!truth.description.detached()
        || world.nodes.stream().anyMatch(truth::isDamaged)
        || truth.mishaps > 0
        || !(saved || machine.holder() instanceof Holder.Off)
        || world.nodes.stream().anyMatch(it -> it.witness && machine.keepers().contains(it.name))
        || machine.stores().stream().anyMatch(it -> machine.faultOf(it).isPresent())) {
      return 0;
    }
    return world.nodes.stream()
        .filter(it -> machine.keepers().contains(it.name) && canBoot(it, machine, blueprint))
        .filter(
            it ->
                !saved
                    || canRecover(it, machine, blueprint)
                    || world
                        .folder(it, truth.name)
                        .life(blueprint)
                        .saved
                        .containsKey(machine.holder().replica()))
        .count();
  }

  private boolean hasFiles(Truth truth) {
    String life = truth.description.blueprint().life();
    return world.nodes.stream()
        .anyMatch(it -> world.folder(it, truth.name).lives.containsKey(life));
  }

  boolean sharesPort(Blueprint blueprint) {
    return blueprint.ports().stream().anyMatch(port -> ownersOf(port).size() > 1);
  }

  private boolean needsOperator(Truth truth) {
    MachineRecord machine = world.arbiter.fleet().machine(truth.name);
    Blueprint blueprint = truth.description.blueprint();
    if ((machine.isOff() && machine.state() != MachineState.REPLACING) || sharesPort(blueprint)) {
      return true;
    }
    if (!truth.survivors().isEmpty()) {
      return false;
    }
    if (truth.mishaps > 0
        && !machine.copies().current().isEmpty()
        && (machine.copies().needOperator()
            || machine.copies().furthest().stream()
                .noneMatch(
                    copy -> world.nodes.stream().anyMatch(it -> it.name.equals(copy.host()))))) {
      return true;
    }
    if (!machine.currentStores().isEmpty()) {
      return world.nodes.stream().noneMatch(node -> canRecover(node, machine, blueprint));
    }
    List<Copy> furthest = machine.copies().furthest();
    if (furthest.size() < machine.copies().current().size()
        && world.nodes.stream()
            .filter(node -> furthest.stream().anyMatch(it -> it.host().equals(node.name)))
            .noneMatch(node -> canBoot(node, machine, blueprint))) {
      return true; // a new guest is only beside the older copy
    }
    if (truth.isSaved() && !truth.chosen) {
      return false;
    }
    boolean needsMemory =
        machine.state() == MachineState.SAVED
            || (machine.hasReplica() && blueprint.storage() == Storage.MEMORY);
    return needsMemory
        || (truth.mishaps > 0
            && world.nodes.stream().noneMatch(node -> canBoot(node, machine, blueprint)));
  }

  /** A store that the arbiter counts on can be recovered, unless a fault has hit its files. */
  private boolean canRecover(Node node, MachineRecord machine, Blueprint blueprint) {
    Folder folder = world.folder(node, machine.name());
    // A backup or an operator may have taken a store that was still being created.
    boolean mayBePartial = node.wasRestored || world.truth(machine.name()).wasChosen;
    Inventory here = folder.inventory(blueprint, Optional.empty());
    return here.currentStore(machine)
        .filter(
            it -> !(node.wasWiped || mayBePartial) || hasGuestAndVolume(node, machine, blueprint))
        .filter(it -> !mayBePartial || machine.faultOf(it).isEmpty())
        .map(it -> Optional.ofNullable(folder.life(blueprint).stores.get(it.id())))
        .filter(it -> it.map(store -> !store.files().damaged).orElse(!node.wasWiped))
        .isPresent();
  }

  private boolean canBoot(Node node, MachineRecord machine, Blueprint blueprint) {
    return hasGuestAndVolume(node, machine, blueprint)
        && (blueprint.storage() == Storage.COPIES || !node.witness);
  }

  private boolean hasGuestAndVolume(Node node, MachineRecord machine, Blueprint blueprint) {
    Folder folder = world.folder(node, machine.name());
    Inventory here = folder.inventory(blueprint, Optional.empty());
    return here.hasGuest()
        && (blueprint.storage() != Storage.COPIES
            || here.currentCopy(machine)
                .filter(it -> !folder.isIncomplete(blueprint, it))
                .isPresent());
  }
}
