package vmft.sim.fleet;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.sim.EventQueue;
import vmft.sim.SimRandom;

/** The hosts, the arbiter and the truth about each machine, in virtual time. */
final class World {
  private static final int FIRST_PORT = 7200;

  final EventQueue queue = new EventQueue();
  final SimRandom random;
  final Decisions decisions;

  /** The members; a removed host is switched off for good. */
  final List<Node> nodes = new ArrayList<>();

  final Map<String, Truth> machines = new TreeMap<>();
  final Arbiter arbiter;

  /** Null if nobody reads the story. */
  private final Consumer<String> story;

  private final Map<String, Node> byName = new HashMap<>();
  private final Map<HostAndPort, Replica> listeners = new HashMap<>();
  private long counter;

  /** When the last fault has begun. */
  long disturbedAt;

  World(SimRandom random, List<Node> hosts, Decisions decisions, Consumer<String> story) {
    this.random = random;
    this.decisions = decisions;
    this.story = story;
    nodes.addAll(hosts);
    hosts.forEach(node -> byName.put(node.name, node));
    this.arbiter = new Arbiter(this);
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
    return ++counter;
  }

  Truth truth(String machine) {
    return machines.computeIfAbsent(machine, name -> new Truth(this, name));
  }

  /** Takes the first free port, so that addresses pass from one machine to another. */
  HostAndPort listen(Replica replica) {
    for (int port = FIRST_PORT; ; port++) {
      HostAndPort address = new HostAndPort(replica.node.name, port);
      Replica former = listeners.get(address);
      if (former == null || !former.isAlive()) {
        listeners.put(address, replica);
        return address;
      }
    }
  }

  /** The replica of a machine that answers a host at an address. */
  Optional<Replica> replicaAt(Node from, HostAndPort address, String machine) {
    return Optional.ofNullable(listeners.get(address))
        .filter(it -> it.answers(from) && it.truth.name.equals(machine));
  }

  /** Whether a question gets neither an answer nor a refusal. */
  boolean isSilent(Node from, HostAndPort address) {
    Node to = byName.get(address.host());
    Replica replica = listeners.get(address);
    return !from.reaches(to)
        || now() < to.frozenUntil
        || (replica != null && replica.isAlive() && !replica.answers(from));
  }

  /** The replicas of a machine whose processes exist. */
  List<Replica> replicas(String machine) {
    List<Replica> found = new ArrayList<>();
    for (Node node : nodes) {
      Folder folder = node.folders.get(machine);
      if (folder != null && folder.replica() != null) {
        found.add(folder.replica());
      }
    }
    return found;
  }

  boolean hasReader() {
    return story != null;
  }

  void tell(Object who, Object... words) {
    if (story != null) {
      String what = Stream.of(words).map(String::valueOf).collect(Collectors.joining(" "));
      story.accept(String.format(Locale.ROOT, "%8.3f  %-14s %s", now() / 1e9, who, what));
    }
  }
}
