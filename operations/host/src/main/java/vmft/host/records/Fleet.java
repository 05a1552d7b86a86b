package vmft.host.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import vmft.channel.HostAndPort;
import vmft.core.Checksum;
import vmft.net.Publication;

/**
 * What the arbiter knew at one moment.
 *
 * @param hosts the members of the list
 * @param machines by name; perhaps only those that were asked for
 * @param portsVersion see {@link Records#ports}; 0 unless all machines were asked for
 * @param archives by the names of machines that have ever had a plan
 */
public record Fleet(
    List<HostRecord> hosts,
    Map<String, MachineRecord> machines,
    long portsVersion,
    Map<String, Archiving> archives) {
  public static final Fleet NONE = new Fleet(List.of(), Map.of());

  public Fleet(List<HostRecord> hosts, Map<String, MachineRecord> machines) {
    this(hosts, machines, 0, Map.of());
  }

  /** Returns the records of a name, which may be those of a removed machine. */
  public Archiving archives(String name) {
    return archives.getOrDefault(name, Archiving.NONE);
  }

  /** Returns the records of a machine that gets archives. */
  public Optional<Archiving> archiving(MachineRecord machine) {
    return Optional.of(archives(machine.name())).filter(it -> it.plan().isFor(machine));
  }

  public MachineRecord machine(String name) {
    MachineRecord known = machines.get(name);
    return known != null ? known : MachineRecord.unknown(name);
  }

  /** The machines that status lists. */
  public List<String> names() {
    return machines.values().stream()
        .filter(it -> it.state() != MachineState.UNKNOWN && it.state() != MachineState.REMOVED)
        .map(MachineRecord::name)
        .toList();
  }

  public boolean isUp(String host) {
    return host(host).flatMap(HostRecord::present).isPresent();
  }

  /**
   * Whether no host has to act before the next new record or the next death: all are in time, and
   * each machine has its backups or is stopped.
   */
  public boolean isSettled() {
    return hosts.stream().allMatch(HostRecord::isPunctual)
        && machines.values().stream().allMatch(this::isSettled);
  }

  private boolean isSettled(MachineRecord machine) {
    if (machine.hasReplica()) {
      return hasAllBackups(machine) && !machine.isSilentFor(HostFacts.DEAD);
    }
    return machine.described().isEmpty() || machine.isWanted(Description.Wanted.STOPPED);
  }

  public boolean hasAllBackups(MachineRecord machine) {
    return !machine.backups().isEmpty() && !wantsSecondBackup(machine);
  }

  /** Whether a host is up, or answers one that is. */
  public boolean isHeardOf(String host) {
    return isUp(host)
        || hosts.stream()
            .anyMatch(it -> it.present().isPresent() && it.links().strays().contains(host));
  }

  /** Returns the broken links that the hosts which are up report. */
  public List<BrokenLink> brokenLinks() {
    List<BrokenLink> broken = new ArrayList<>();
    for (HostRecord host : hosts) {
      for (String other : host.links().unreached()) {
        BrokenLink link = BrokenLink.between(host.name(), other);
        if (host.present().isPresent() && isHeardOf(other) && !broken.contains(link)) {
          broken.add(link);
        }
      }
    }
    return broken;
  }

  public boolean hasBrokenLink(String host) {
    return brokenLinks().stream().anyMatch(it -> it.endsAt(host));
  }

  /**
   * Whether a host's links to all others that are up are broken, so that it is the one to blame.
   */
  public boolean hasBadLink(String host) {
    List<BrokenLink> broken = brokenLinks();
    if (broken.isEmpty()) {
      return false;
    }
    List<String> others =
        hosts.stream().map(HostRecord::name).filter(it -> !it.equals(host) && isUp(it)).toList();
    return others.size() > 1
        && others.stream().allMatch(it -> broken.contains(BrokenLink.between(host, it)));
  }

  /** Who should lead the arbiter instead of a host with a bad link, which few could read from. */
  public Optional<String> betterLeaderThan(String host) {
    return hasBadLink(host)
        ? hosts.stream()
            .filter(HostRecord::votes)
            .map(HostRecord::name)
            .filter(it -> !hasBadLink(it))
            .findFirst()
        : Optional.empty();
  }

  /**
   * Whether a host that takes replicas has fallen silent lately. Right after an outage of the
   * arbiter all hosts look like that, until they have repeated their records.
   */
  public boolean hasJustLostAHost() {
    return hosts.stream()
        .filter(it -> it.present().isEmpty() && it.silence().toMinutes() < 2)
        .flatMap(it -> it.facts().stream())
        .anyMatch(it -> !it.witness() && !it.draining());
  }

  public boolean isDraining(String host) {
    return host(host).filter(HostRecord::isDraining).isPresent();
  }

  public Optional<HostRecord> host(String name) {
    for (HostRecord host : hosts) {
      if (host.name().equals(name)) {
        return Optional.of(host);
      }
    }
    return Optional.empty();
  }

  /** Whether several hosts share one address. Then only the loss of a process is survivable. */
  public boolean isOneComputer() {
    return hosts.size() > 1 && hosts.stream().map(HostRecord::address).distinct().count() == 1;
  }

  /** The machines that have a replica on a host, as far as the arbiter knows. */
  public List<String> machinesOn(String host) {
    return machines.values().stream()
        .filter(it -> it.hasReplicaOn(host) && !it.isLost())
        .map(MachineRecord::name)
        .toList();
  }

  /** The gateways of all hosts that have ever had one; a dead host's may return. */
  public Map<String, HostAndPort> gateways() {
    Map<String, HostAndPort> gateways = new TreeMap<>();
    for (HostRecord host : hosts) {
      host.facts().flatMap(HostFacts::gateway).ifPresent(it -> gateways.put(host.name(), it));
    }
    return gateways;
  }

  /** Returns a host's fitness for a machine, or empty unless the host is a member. */
  public Optional<Fitness> fitness(String host, MachineRecord machine) {
    return host(host).map(it -> new Fitness(it, machine));
  }

  public boolean isFit(String host, MachineRecord machine) {
    return fitness(host, machine).filter(Fitness::isFit).isPresent();
  }

  /** The hosts that could get a machine's next backup, the best one first. */
  public List<String> candidates(MachineRecord machine) {
    Optional<Blueprint> blueprint = machine.description().map(Description::blueprint);
    Function<HostRecord, Boolean> isAlmostFull =
        host -> host.disk().flatMap(disk -> blueprint.filter(disk::isAlmostFullFor)).isPresent();
    ToLongFunction<HostRecord> free = host -> host.facts().orElseThrow().freeMiB();
    return hosts.stream()
        .filter(host -> !host.name().equals(machine.holder().host()))
        .filter(host -> new Fitness(host, machine).servesInNeed())
        .sorted(
            Comparator.comparing((HostRecord host) -> !new Fitness(host, machine).isFit())
                .thenComparing(host -> hasBadLink(host.name()))
                .thenComparing(host -> hasBrokenLink(host.name()))
                .thenComparing(isAlmostFull)
                .thenComparing(Comparator.comparingLong(free).reversed())
                .thenComparingInt(host -> spread(machine.name(), host.name())))
        .map(HostRecord::name)
        .toList();
  }

  /** The candidates without a replica of the machine. */
  public List<String> candidatesForSecond(MachineRecord machine) {
    return candidates(machine).stream().filter(it -> !machine.hasReplicaOn(it)).toList();
  }

  /** Returns the candidates for a second backup that are no last resort. */
  public List<String> spares(MachineRecord machine) {
    return candidatesForSecond(machine).stream().filter(it -> isFit(it, machine)).toList();
  }

  /** What keeps each host without a replica from getting one, except for witnesses. */
  public List<String> obstacles(MachineRecord machine) {
    return hosts.stream()
        .filter(host -> !machine.hasReplicaOn(host.name()))
        .map(host -> new Fitness(host, machine))
        .flatMap(fitness ->
            fitness
                .obstacle()
                .filter(it -> it.kind() != Obstacle.Kind.WITNESS)
                .map(fitness::sentence)
                .stream())
        .toList();
  }

  /** The {@linkplain Fitness#complaint complaints} of all hosts about a machine. */
  public List<String> complaints(MachineRecord machine) {
    return hosts.stream().flatMap(it -> new Fitness(it, machine).complaint().stream()).toList();
  }

  /** Whether one write may have several claims. That needs a release after 1.3 on every host. */
  public boolean hasTransactions() {
    return hostWith(it -> it.release().isEmpty()).isEmpty();
  }

  /** Why a new machine should not be amd64 unless the operator insists. */
  public Optional<String> obstacleToAmd64() {
    return hostWith(it -> !it.amd64() && !it.witness()).map(it -> it + " cannot run amd64");
  }

  private Optional<String> hostWith(Predicate<HostFacts> fact) {
    return hosts.stream()
        .filter(host -> host.facts().filter(fact).isPresent())
        .map(HostRecord::name)
        .findFirst();
  }

  /** Whether a spare should join beside the machine's one backup. */
  public boolean wantsSecondBackup(MachineRecord machine) {
    return (machine.wantedBackups() > 1 || machine.hasVacancy()) && machine.backups().size() == 1;
  }

  /** What keeps the host of a running machine from saving it, in a few words. */
  public Optional<String> obstacleToSaving(MachineRecord machine) {
    // The last checkpoint of a durable machine has only the latest changes.
    int needed =
        machine.blueprint().filter(it -> !it.isDurable()).map(Blueprint::memoryMiB).orElse(0);
    return host(machine.holder().host())
        .flatMap(HostRecord::disk)
        .filter(it -> machine.hasReplica())
        .filter(it -> it.isUnusable() || it.roomMiB() < needed)
        .map(it -> it.describe(machine.holder().host()));
  }

  /** Orders equal hosts differently for each machine. */
  public static int spread(String machine, String host) {
    return Checksum.of((machine + "/" + host).getBytes(UTF_8));
  }

  /** Another machine that {@linkplain Description#ports has} one of these ports, and that port. */
  public Optional<Conflict> conflict(String name, Blueprint blueprint) {
    return conflict(name, blueprint.ports());
  }

  public Optional<Conflict> conflict(String name, List<Publication> wanted) {
    for (MachineRecord other : wanted.isEmpty() ? List.<MachineRecord>of() : machines.values()) {
      if (!other.name().equals(name) && other.described().isPresent()) {
        for (Publication port : other.described().get().ports()) {
          if (wanted.stream().anyMatch(port::overlaps)) {
            return Optional.of(new Conflict(other.name(), port.port()));
          }
        }
      }
    }
    return Optional.empty();
  }

  /** A port that two machines want. */
  public record Conflict(String machine, int port) {}

  /**
   * The ports that every host publishes, by machine. A new arbiter, or hosts of release 1.3, may
   * have given one port to two machines. Then neither gets any: a client must never reach the wrong
   * one.
   */
  public Map<String, List<Publication>> published() {
    Map<String, List<Publication>> ports = new TreeMap<>();
    for (MachineRecord machine : machines.values()) {
      machine
          .blueprint()
          .filter(it -> it.usesGateways() && conflict(machine.name(), it).isEmpty())
          .ifPresent(it -> ports.put(machine.name(), it.ports()));
    }
    return ports;
  }
}
