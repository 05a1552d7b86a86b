package vmft.sim.fleet;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.host.records.Progress;
import vmft.protocol.ProtocolSettings;
import vmft.replica.Durability;
import vmft.sim.EventLog;
import vmft.sim.EventQueue;
import vmft.sim.SimRandom;
import vmft.sim.Waiver;
import vmft.store.StoreLimits;

/** The hosts, the arbiter and the truth about each machine, in virtual time. */
final class World {
  private static final int FIRST_PORT = 7200;

  final EventQueue queue;
  final SimRandom random;
  final Bugs bugs;
  final EventLog log;
  DurableSettings durables;

  /** Why every question to a replica fails; one stack trace serves the whole run. */
  final IOException silence = new IOException("the replica does not answer");

  /** The hosts that can be reached; a removed one is switched off for good. */
  final List<Node> nodes = new ArrayList<>();

  /** The hosts that were lost with the majority, and may return. */
  final List<Node> givenUp = new ArrayList<>();

  final Map<String, Truth> machines = new TreeMap<>();
  final ModelArbiter arbiter;

  /** The most progress that each volume or store has ever shown, by id. */
  final Map<String, Progress> highWater = new HashMap<>();

  private final Map<String, Node> byName = new HashMap<>();
  private final Map<HostAndPort, SimReplica> listeners = new HashMap<>();
  private final AtomicLong counter;

  /**
   * Whether replicas have no names, as on hosts with very long names, and so at most one backup.
   */
  boolean onlyPairs;

  /** Whether other threads use a durable primary while its guest runs. */
  boolean sharesRuns;

  /** Whether hosts can wait for changes. */
  boolean reportsChanges;

  /** Whether the hosts' surveys end. Otherwise they report no obstacles. */
  boolean reportsObstacles;

  /** Whether services boot before their backup joins, as they do on one computer. */
  boolean givesHeadStart;

  /** When the arbiter has last begun without data; 0 if only at the start. */
  long foundedAt;

  /** Whether the running process is in a job, which may wait for a disk. */
  boolean inJob;

  /** When the last fault has begun. */
  long disturbedAt;

  /** The process that takes a step; null between steps. */
  Task running;

  /** A fault that strikes when a durable machine has just answered; it gets that host. */
  Consumer<Node> onNextOutput;

  /**
   * @param story receives every event; null if nobody reads it
   */
  World(SimRandom random, List<Node> hosts, Bugs bugs, Consumer<String> story) {
    this.queue = new EventQueue();
    this.counter = new AtomicLong();
    this.random = random;
    this.bugs = bugs;
    this.log = new EventLog(queue, story);
    this.durables = DurableSettings.draw(random);
    nodes.addAll(hosts);
    hosts.forEach(node -> byName.put(node.name, node));
    this.arbiter = new ModelArbiter(this);
  }

  /** The given-up hosts of another world, which reach only each other and the old arbiter. */
  World(World other) {
    queue = other.queue;
    counter = other.counter;
    random = other.random;
    bugs = other.bugs;
    log = other.log;
    durables = other.durables;
    onlyPairs = other.onlyPairs;
    sharesRuns = other.sharesRuns;
    reportsChanges = other.reportsChanges;
    reportsObstacles = other.reportsObstacles;
    givesHeadStart = other.givesHeadStart;
    byName.putAll(other.byName);
    nodes.addAll(other.givenUp);
    arbiter = new ModelArbiter(this, other.arbiter);
    other.machines.forEach((name, truth) -> truth(name).branchFrom(truth));
    nodes.forEach(node -> node.folders.replaceAll((name, folder) -> folder.copy(this)));
  }

  void add(Node node) {
    nodes.add(node);
    byName.put(node.name, node);
    arbiter.add(node);
  }

  long now() {
    return queue.now();
  }

  void runFor(long nanos) {
    long end = now() + nanos;
    queue.at(end, () -> {});
    while (queue.step(end)) {
      // the events schedule each other
    }
  }

  /** Greater than every number before it. */
  long nextNumber() {
    return counter.incrementAndGet();
  }

  Truth truth(String machine) {
    return machines.computeIfAbsent(machine, name -> new Truth(this, name));
  }

  Folder folder(Node node, String machine) {
    return node.folders.computeIfAbsent(machine, name -> new Folder(this, node, truth(name)));
  }

  /** Takes the first free port, so that addresses pass from one machine to another. */
  HostAndPort listen(SimReplica replica) {
    for (int port = FIRST_PORT; ; port++) {
      HostAndPort address = new HostAndPort(replica.node.name, port);
      SimReplica former = listeners.get(address);
      if (former == null || !former.isAlive()) {
        listeners.put(address, replica);
        return address;
      }
    }
  }

  /** The replica that answers a host at an address. */
  Optional<SimReplica> replicaAt(Node from, HostAndPort address) {
    return Optional.ofNullable(listeners.get(address)).filter(it -> it.answers(from));
  }

  /** Returns the replica that answers a host at an address, if it belongs to this machine. */
  Optional<SimReplica> replicaAt(Node from, HostAndPort address, String machine) {
    return replicaAt(from, address).filter(it -> it.truth.name.equals(machine));
  }

  /** Whether a question gets neither an answer nor a refusal. */
  boolean isSilent(Node from, HostAndPort address) {
    Node to = byName.get(address.host());
    SimReplica replica = listeners.get(address);
    return !from.reaches(to)
        || now() < to.frozenUntil
        || (replica != null && replica.isAlive() && !replica.answers(from));
  }

  /** The replicas of a machine whose processes exist. */
  List<SimReplica> replicas(String machine) {
    List<SimReplica> found = new ArrayList<>();
    for (Node node : nodes) {
      Folder folder = node.folders.get(machine);
      if (folder != null && folder.replica() != null) {
        found.add(folder.replica());
      }
    }
    return found;
  }

  /** Counts a waiver if it applies. A checker asks where it would otherwise check or fail. */
  boolean waives(Waiver waiver, boolean applies) {
    if (applies) {
      log.count(waiver);
    }
    return applies;
  }

  /** Whether two machines may have one port: after a new arbiter, or on hosts of release 1.3. */
  boolean mayMixUpPorts() {
    return foundedAt > 0 || !bugs.hasTransactions();
  }

  Optional<Node> node(String name) {
    return nodes.stream().filter(it -> it.name.equals(name)).findFirst();
  }

  void tell(Object who, Object... words) {
    log.add(
        who.toString(),
        words.length,
        () -> Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ")));
  }

  /** The timeouts and limits of all durable machines in one run. Small limits make them matter. */
  record DurableSettings(ProtocolSettings settings, StoreLimits limits, Durability.Timing timing) {
    static DurableSettings draw(SimRandom random) {
      long silence = random.between(3_000, 5_000);
      return new DurableSettings(
          ProtocolSettings.withSilenceLimit(silence)
              .withFewSignals()
              .withSilenceCap(Duration.ofMillis(silence))
              .withDigests(random.between(0, 2) * random.between(50, 2_000), 3),
          new StoreLimits(
              Duration.ofMillis(random.chance(20) ? 0 : random.between(1, 30_000)),
              random.between(2_000, 200_000),
              0,
              random.between(300, 20_000),
              random.between(100, 20_000),
              1 + random.below(8)),
          new Durability.Timing(
              Duration.ofMillis(random.between(2, 50)),
              Duration.ofMillis(random.between(1_000, 20_000)),
              Duration.ofMillis(random.between(1_000, 5_000)),
              Duration.ofMillis(random.between(500, 10_000))));
    }

    /** Returns these settings with a batch for each output at once. */
    DurableSettings withoutBusyInterval() {
      ProtocolSettings.Log log = settings.log();
      var eager =
          new ProtocolSettings.Log(
              Duration.ZERO,
              log.flushInterval(),
              log.keepAliveInterval(),
              log.idleInterval(),
              log.maxBatchBytes(),
              log.maxUnacknowledgedBytes(),
              log.maxHeldOutputBytes(),
              log.maxWaitingBytes());
      return new DurableSettings(
          new ProtocolSettings(
              settings.silence(),
              eager,
              settings.questions(),
              settings.networkLimit(),
              settings.digests()),
          limits,
          timing);
    }
  }
}
