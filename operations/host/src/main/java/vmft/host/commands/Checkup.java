package vmft.host.commands;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.channel.HostAndPort;
import vmft.control.MachineReport;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.core.Daemon;
import vmft.core.MachineId;
import vmft.host.decisions.ConnectionPromise;
import vmft.host.decisions.Health;
import vmft.host.loops.ClusterClient;
import vmft.host.records.Archiving;
import vmft.host.records.Blueprint;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Fitness;
import vmft.host.records.Fleet;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;
import vmft.host.records.Reach;
import vmft.host.records.Setting;
import vmft.net.PortRange;
import vmft.net.Publication;
import vmft.protocol.ReplicaState;
import vmft.run.OfferedMachine;
import vmft.tls.TlsException;
import vmft.tls.TlsSettings;

/**
 * The {@link Health} of a machine, from one question to each of its replicas.
 *
 * @param holder what the replica at the holder's address has said, if it is one of this machine
 * @param backups the same for the backups, by host
 * @param voting the hosts that have answered themselves
 * @param archiving empty unless the machine gets archives
 */
public record Checkup(
    MachineRecord machine,
    Health health,
    Optional<ReplicaReport> holder,
    Map<String, ReplicaReport> backups,
    Set<String> voting,
    Optional<Archiving> archiving) {
  private static final int THREADS = 32;

  /**
   * @param fleet just read
   */
  public static Checkup of(Registry registry, Fleet fleet, String name) {
    return ofAll(registry, fleet, List.of(name)).get(0);
  }

  private static Checkup of(
      Registry registry, Fleet fleet, Supplier<Set<String>> voting, String name) {
    MachineRecord machine = fleet.machine(name);
    MachineId id = registry.hosts().machine(name);
    TlsSettings tls = registry.tls();
    Map<HostAndPort, ReplicaReport> answers = new HashMap<>();
    Stream.concat(machine.holder().address().stream(), machine.backupAddresses().values().stream())
        .forEach(at -> ask(at, id, tls).ifPresent(it -> answers.put(at, it)));
    return of(fleet, true, voting.get(), name, at -> Optional.ofNullable(answers.get(at)));
  }

  /**
   * Judges answers that are there already.
   *
   * @param fresh whether the fleet has been read within the last seconds
   */
  public static Checkup of(
      Fleet fleet,
      boolean fresh,
      Set<String> voting,
      String name,
      Function<HostAndPort, Optional<ReplicaReport>> answers) {
    MachineRecord machine = fleet.machine(name);
    Optional<ReplicaReport> holder = machine.holder().address().flatMap(answers);
    Map<String, ReplicaReport> backups = new LinkedHashMap<>();
    machine
        .backupAddresses()
        .forEach((host, at) -> answers.apply(at).ifPresent(it -> backups.put(host, it)));
    Map<String, Health.Sighting> sightings = new LinkedHashMap<>();
    backups.forEach((host, it) -> sightings.put(host, sighting(it)));
    Health.Evidence evidence =
        new Health.Evidence(fleet, fresh, voting, holder.map(Checkup::sighting), sightings);
    return new Checkup(
        machine, Health.of(machine, evidence), holder, backups, voting, fleet.archiving(machine));
  }

  /** The first of the backups. */
  public Optional<ReplicaReport> backup() {
    return backups.values().stream().findFirst();
  }

  /** Returns the reports of the replicas that have answered, the holder first. */
  public Stream<ReplicaReport> replicas() {
    return Stream.concat(holder.stream(), backups.values().stream());
  }

  /** Returns why its archives need an operator. A stopped machine gets none. */
  public Optional<String> archiveAlarm(long epochSeconds) {
    return archiving
        .filter(_ -> machine.isWanted(Description.Wanted.RUNNING))
        .flatMap(it -> it.alarm(epochSeconds));
  }

  /** See {@link Health#tolerance}. */
  public String tolerance() {
    return health.tolerance(machine);
  }

  /** Checks many machines at once, because each silent host costs seconds. */
  public static List<Checkup> ofAll(Registry registry, Fleet fleet, List<String> names) {
    ExecutorService threads = Executors.newFixedThreadPool(THREADS, Daemon.threads("checkup"));
    try {
      CompletableFuture<Set<String>> voting =
          CompletableFuture.supplyAsync(
              () -> names.isEmpty() ? Set.of() : registry.voting(fleet), threads);
      return names.stream()
          .map(name ->
              CompletableFuture.supplyAsync(() -> of(registry, fleet, voting::join, name), threads))
          .toList()
          .stream()
          .map(CompletableFuture::join)
          .toList();
    } finally {
      threads.shutdown();
    }
  }

  /** What its replicas have said; empty if none has answered. */
  public Optional<MachineReport> report() {
    return MachineReport.of(replicas().toList()).stream().findFirst();
  }

  public String sentence() {
    return health.sentence(machine.name(), report().map(MachineReport::since).orElse(""));
  }

  private static Optional<ReplicaReport> ask(
      HostAndPort address, MachineId machine, TlsSettings tls) {
    try {
      return Optional.of(OfferedMachine.status(address, tls, ClusterClient.PATIENCE))
          .filter(report -> report.machine().equals(machine.name()));
    } catch (IOException | TlsException e) {
      return Optional.empty(); // its process has ended, or its host cannot be reached
    }
  }

  private static Health.Sighting sighting(ReplicaReport report) {
    return new Health.Sighting(report.status(), Optional.ofNullable(report.reach()));
  }

  /** Where the replicas are and where clients find the machine, for people. */
  public String places(Fleet fleet) {
    StringBuilder text = new StringBuilder("it runs on " + machine.holder().host());
    if (!machine.backups().isEmpty()) {
      text.append(", ")
          .append(String.join(" and ", machine.backupHosts()))
          .append(machine.backups().size() == 1 ? " follows" : " follow");
    }
    List<String> spares = new ArrayList<>(fleet.spares(machine));
    spares.retainAll(voting);
    spares.removeIf(it -> fleet.fitness(it, machine).flatMap(Fitness::obstacle).isPresent());
    Collections.sort(spares);
    if (!spares.isEmpty() && holder.filter(Checkup::addsBackup).isPresent()) {
      text.append(", ").append(String.join(" or ", spares)).append(" is joining");
    } else if (!spares.isEmpty() && machine.described().filter(Description::detached).isPresent()) {
      text.append(", ")
          .append(String.join(" and ", spares))
          .append(spares.size() == 1 ? " is a spare" : " are spares");
    }
    String clients = machine.described().map(it -> clients(it.blueprint(), fleet)).orElse("");
    if (machine.described().filter(it -> it.blueprint().isDurable()).isPresent()) {
      String stores =
          machine.currentStores().stream().map(Copy::host).collect(Collectors.joining(" and "));
      text.append(". It is durable, with ")
          .append(stores.isEmpty() ? "no store" : "stores on " + stores);
    }
    return text + "." + (clients.isEmpty() ? "" : " Clients: " + clients);
  }

  private static boolean addsBackup(ReplicaReport live) {
    return live.status().state() == ReplicaState.ADDING_BACKUP || live.status().roster().joining();
  }

  /** Why hosts are no spares, unless the machine's sentence says that. */
  public List<String> spareWarnings(Fleet fleet) {
    String sentence = sentence();
    return fleet.complaints(machine).stream()
        .filter(it -> !sentence.contains(it))
        .map(it -> "for a new replica, " + it)
        .toList();
  }

  /**
   * Returns which connections survive the loss of a host, or empty for a machine without a network.
   */
  public Optional<ConnectionPromise> promise() {
    return machine.described().flatMap(it -> ConnectionPromise.of(it.blueprint()));
  }

  /** What keeps some clients out, and is no gap in the machine's health. */
  public List<String> networkWarnings(Fleet fleet) {
    Stream<String> ofAddress =
        replicas()
            .flatMap(it -> Optional.ofNullable(it.reach()).map(Reach::addressWarning).stream());
    return Stream.concat(ofAddress.distinct(), closedHosts(fleet)).toList();
  }

  private Stream<String> closedHosts(Fleet fleet) {
    return holder
        .map(ReplicaReport::reach)
        .filter(it -> it.serving().size() > 1 && !fleet.isOneComputer())
        .stream()
        .flatMap(it -> it.gateways().stream())
        .filter(it -> it.fault() != null && fleet.isUp(it.host()))
        .map(it -> "clients do not reach it through %s: %s".formatted(it.host(), it.fault()));
  }

  /** Where clients find the machine; empty without a network. */
  public String clients(Blueprint blueprint, Fleet fleet) {
    return clients(
        blueprint, holder.map(ReplicaReport::reach).map(Reach::serving).orElse(List.of()), fleet);
  }

  /** The address of one computer's hosts would hide that a port is open to the network. */
  static String clients(Blueprint blueprint, List<String> serving, Fleet fleet) {
    List<String> addresses = new ArrayList<>();
    for (PortRange range : PortRange.of(blueprint.ports())) {
      Publication port = range.first();
      String protocol = port.protocol() == Publication.Protocol.UDP ? "/udp" : "";
      for (String host : serving) {
        String address =
            port.host().equals(Publication.ALL_ADDRESSES) && !fleet.isOneComputer()
                ? fleet.host(host).map(HostRecord::address).orElse(host)
                : port.host().replaceAll("[\\[\\]]", "");
        addresses.add(new HostAndPort(address, port.port()) + range.end() + protocol);
      }
    }
    blueprint.addresses().forEach(it -> addresses.add(it.toString()));
    blueprint
        .get(Setting.ADDRESS)
        .filter(Setting.DHCP::equals)
        .ifPresent(it -> addresses.add("the address from DHCP"));
    return addresses.stream().distinct().collect(Collectors.joining(", "));
  }
}
