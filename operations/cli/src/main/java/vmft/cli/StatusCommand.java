package vmft.cli;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;
import vmft.control.ControlSocket;
import vmft.control.GuestDeath;
import vmft.control.MachineReport;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.control.ThisHost;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.find.FoundMachine;
import vmft.find.ListedMachines;
import vmft.find.Machines;
import vmft.host.commands.Checkup;
import vmft.host.commands.RecentFindings;
import vmft.host.decisions.Advice;
import vmft.host.decisions.Health;
import vmft.host.decisions.Identity;
import vmft.host.decisions.Keepers;
import vmft.host.files.Neighbours;
import vmft.host.files.SetAsideCopy;
import vmft.host.records.Archiving;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.HostDisk;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.Setting;
import vmft.host.records.TimeSpan;
import vmft.json.Json;
import vmft.mail.ServicesReport;
import vmft.net.LoopbackPorts;
import vmft.protocol.Roster;
import vmft.replica.ReplicaStatus;
import vmft.replica.ReplicaStatus.Tolerance;
import vmft.tls.Hosts;
import vmft.trace.TraceException;

/**
 * Says whether each machine is protected; if not, why, since when, and what to type. Clients that
 * wait come first.
 */
@Command(name = "status", description = "Show whether each machine of your hosts is protected.")
final class StatusCommand extends Subcommand {
  /** Long enough for several batches. */
  private static final long RATE_MILLIS = 200;

  /** A healthy pair may slow its guest a little for a moment. */
  private static final double NOTICEABLE_CPU_SHARE = 0.5;

  @Parameters(
      arity = "0..1",
      paramLabel = "NAME",
      description = "Name of the machine, or its beginning (default: all machines).")
  private String name = "";

  @Option(names = "--json", description = "Print what each replica reports, as JSON.")
  private boolean json;

  @Option(
      names = "--wait",
      description =
          "First wait until the machines are protected and their services work. Exit with 1 if they do not.")
  private boolean waits;

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      description = "How long --wait waits (default 5m).")
  private TimeSpan timeout;

  @Mixin private TlsOptions tls;

  /** Lines about recent damage, by list of hosts and by machine. Each list is asked once. */
  private final Map<String, Map<String, List<String>>> findings = new TreeMap<>();

  @Override
  public Integer call() throws InterruptedException {
    if (timeout != null && !waits) {
      throw VmftException.badInput("--timeout needs --wait");
    }
    Optional<String> obstacle =
        waits
            ? Readiness.await(
                tls,
                name,
                timeout == null ? Readiness.USUAL_TIMEOUT : timeout.duration(),
                this::note)
            : Optional.empty();
    int code = show();
    if (obstacle.isPresent()) {
      throw new VmftException(Failure.FAILED, obstacle.get());
    }
    return code;
  }

  private int show() throws InterruptedException {
    CompletableFuture<Optional<String>> doubt =
        CompletableFuture.supplyAsync(this::doubtAboutHost, it -> Daemon.start("identity", it));
    Machines.Selection found = tls.machines(this::note).select(name);
    ListedMachines list = found.list();
    if (json) {
      List<JsonNode> replicas = new ArrayList<>();
      found.machines().stream()
          .sorted(Comparator.comparing(it -> it.checkup().isPresent()))
          .forEachOrdered(it -> addJson(it, replicas));
      println(Json.pretty(replicas));
      return ExitStatus.OK.code();
    }
    if (found.machines().isEmpty() && list.failure().isEmpty()) {
      println(
          list.hosts().isEmpty()
              ? Program.named("No machine is running on this host. To start one: ./vmft up kv")
              : Program.named(
                  "No machine is running on the hosts. To start one: ./vmft up kv --detach"));
    }
    found.failures().forEach(why -> println("The machines of the hosts are UNKNOWN: " + why + "."));
    for (FoundMachine machine : found.machines()) {
      print(machine);
    }
    doubt.join().ifPresent(it -> printf("WARNING: %s.%n", it));
    list.fleet().ifPresent(it -> printHosts(list.hosts().orElseThrow(), it));
    return ExitStatus.OK.code();
  }

  /** The reports of the replicas on this host and of the live one, with what the hosts know. */
  private static void addJson(FoundMachine machine, List<JsonNode> nodes) {
    List<ReplicaReport> replicas = new ArrayList<>(machine.here().get());
    Optional<Checkup> checkup = machine.checkup();
    var holder = checkup.flatMap(Checkup::holder).map(it -> seenHere(it, machine));
    holder.filter(it -> !it.isHere()).ifPresent(replicas::add);
    for (ReplicaReport replica : replicas) {
      ObjectNode node = Json.MAPPER.valueToTree(replica);
      checkup.flatMap(Checkup::promise).ifPresent(it -> node.put("connections", it.name()));
      checkup.ifPresent(it -> node.set("health", Json.MAPPER.valueToTree(it.health())));
      checkup
          .flatMap(it -> it.archiveAlarm(Instant.now().getEpochSecond()))
          .ifPresent(it -> node.put("archiveAlarm", it));
      nodes.add(node);
    }
  }

  /** The report as this host shows it: only a replica on this host has a process. */
  private static ReplicaReport seenHere(ReplicaReport replica, FoundMachine machine) {
    return machine.here().get().stream().anyMatch(replica::isSameAs)
        ? replica
        : replica.elsewhere();
  }

  /** Asked apart from the records, which a clone cannot read while its real host leads. */
  private Optional<String> doubtAboutHost() {
    Optional<Hosts> hosts = ThisHost.list(tls.settings());
    if (json || hosts.isEmpty()) {
      return Optional.empty();
    }
    try (Registry registry = ListedHosts.open(hosts.get(), tls.settings())) {
      return Optional.of(registry.identity())
          .filter(it -> it == Identity.CLONE || it == Identity.UNREACHED)
          .map(it -> it.obstacle(hosts.get().self()));
    }
  }

  private void printHosts(Hosts hosts, Fleet fleet) {
    if (!fleet.brokenLinks().isEmpty()) {
      printf("WARNING: %s.%n", Advice.brokenLinks(fleet.brokenLinks()));
    }
    for (HostRecord host : fleet.hosts()) {
      if (host.present().filter(HostFacts::hasClone).isPresent()) {
        printf(
            "WARNING: host %s exists twice. Its clone starts nothing; the log of %1$s says where it runs.%n",
            host.name());
      }
      host.disk()
          .filter(HostDisk::isSick)
          .ifPresent(it -> printf("WARNING: %s.%n", Advice.sickDisk(host.name(), it)));
      if (!host.name().equals(hosts.self())
          && host.facts().filter(it -> it.setAside() > 0).isPresent()) {
        printf(
            Program.named("%s has set copies of machines aside; type there: ./vmft copies%n"),
            host.name());
      }
    }
    try {
      List<SetAsideCopy> copies = SetAsideCopy.all(hosts, fleet);
      if (!copies.isEmpty()) {
        CopiesCommand.print(copies, fleet, out());
      }
    } catch (IOException e) {
      println("Whether this host has set copies aside is UNKNOWN: " + TraceException.reason(e));
    }
  }

  private void print(FoundMachine machine) throws InterruptedException {
    Optional<MachineReport> report = MachineReport.of(machine.here().get()).stream().findFirst();
    if (machine.checkup().isPresent()) {
      print(machine.list(), machine.requireCheckup());
      var replicas = machine.requireCheckup().replicas().map(it -> seenHere(it, machine));
      report = MachineReport.of(replicas.toList()).stream().findFirst();
    } else if (machine instanceof FoundMachine.Local local && !local.hasHosts()) {
      println(local.sentence());
    } else if (machine.list().failure().isPresent()) {
      report.ifPresent(it -> println(it.withoutMajority()));
    } else {
      report.ifPresent(this::print);
    }
    if (report.isPresent()) {
      printReplicas(report.get());
      Optional.ofNullable(report.get().first().death()).ifPresent(it -> printDeath(machine, it));
    }
  }

  private void print(Archiving archiving) {
    long last = archiving.run().last();
    printf(
        "  it gets an archive every %s in %s; %s%s%n",
        archiving.plan().every(),
        archiving.plan().place(),
        last == 0
            ? "it has none yet"
            : "the last is of " + RepositoryCommand.text(Instant.ofEpochSecond(last)),
        archiving.run().isUnderWay() ? ", and one is under way" : "");
  }

  private void printDeath(FoundMachine machine, GuestDeath death) {
    println(
        "  " + death.sentence().replace(" NAME ", " " + machine.name() + " ") + " Its last lines:");
    death.lastLines().forEach(line -> println("    " + line));
    if (machine.checkup().filter(it -> it.machine().has(Blueprint::isDurable)).isPresent()) {
      printf(
          Program.named("  To go back from there in gdb: ./vmft replay %s --gdb 1234 --at %s%n"),
          machine.name(),
          death.time());
    }
  }

  private void print(ListedMachines listed, Checkup checkup) {
    Fleet fleet = listed.fleet().orElseThrow();
    Hosts hosts = listed.hosts().orElseThrow();
    boolean isLocal = hosts.localFolder().isPresent();
    println(checkup.holder().map(StatusCommand::outage).orElse("") + checkup.sentence());
    if (checkup.holder().isPresent()) {
      println("  " + checkup.places(fleet));
      if (checkup.health().toleratedFailures() > 0 && !isLocal) {
        println("  " + checkup.tolerance());
      }
      checkup.networkWarnings(fleet).forEach(it -> println("  WARNING: " + it));
      checkup.spareWarnings(fleet).forEach(it -> println("  WARNING: " + it));
    } else if (checkup.health().level() != Health.Level.SILENT && !isLocal) {
      new Keepers(fleet, checkup.machine()).sentence().ifPresent(it -> println("  " + it));
    }
    Neighbours neighbours = new Neighbours(hosts, listed.tls(), () -> fleet);
    findings
        .computeIfAbsent(
            hosts.cluster().toString(), it -> RecentFindings.of(neighbours, listed.checkups()))
        .getOrDefault(checkup.machine().name(), List.of())
        .forEach(it -> println("  " + it));
    checkup.archiving().ifPresent(this::print);
    checkup
        .archiveAlarm(Instant.now().getEpochSecond())
        .ifPresent(it -> println("  WARNING: " + it));
    if (isLocal) {
      println("  " + LocalUp.LIMIT);
    } else if (checkup.holder().isPresent()) {
      checkup.promise().ifPresent(it -> println("  " + it.sentence()));
    }
    checkup.machine().blueprint().ifPresent(it -> println("  architecture: " + it.architecture()));
    LoopbackPorts hostPorts = checkup.machine().hostPorts();
    if (!hostPorts.ranges().isEmpty()) {
      println("  its guest reaches these ports of a host's 127.0.0.1: " + hostPorts);
    }
    Optional<String> images =
        checkup
            .holder()
            .map(ReplicaReport::services)
            .map(ServicesReport::version)
            .map(ServicesReport.Version::imageNames)
            .filter(it -> !it.isEmpty())
            .or(() -> checkup.machine().blueprint().flatMap(it -> it.get(Setting.SERVICES)));
    images.stream()
        .flatMap(it -> Stream.of(it.split(" ")))
        .forEach(it ->
            println(
                "  image of "
                    + it.replaceFirst("^" + ServicesReport.ONLY + "=", "its service=")
                        .replaceFirst("=", ": ")));
    if (images.isPresent() && checkup.holder().filter(it -> it.services() == null).isPresent()) {
      println("  the state of its services is UNKNOWN: its guest has not reported yet");
    }
  }

  /**
   * What stands before a machine's first line while its services are down. Protection is no help
   * then.
   */
  private static String outage(ReplicaReport live) {
    if (live.hasDeadGuest()) {
      return "GUEST DEAD: ";
    }
    return live.services() != null && live.services().outage().isPresent() ? "SERVICES DOWN: " : "";
  }

  /** Measures the log's rate at a live replica on this host; empty for any other replica. */
  private static String logRate(ReplicaReport replica) throws InterruptedException {
    if (!replica.isHere() || !replica.status().state().isLive()) {
      return "";
    }
    try {
      var before = ControlSocket.ask(replica.process(), ReplicaRequest.STATUS, Machines.PATIENCE);
      long start = System.nanoTime();
      TimeUnit.MILLISECONDS.sleep(RATE_MILLIS);
      var after = ControlSocket.ask(replica.process(), ReplicaRequest.STATUS, Machines.PATIENCE);
      double rate =
          after.status().logBytesSince(before.status()) * 1e9 / (System.nanoTime() - start);
      return ", %,d kB of log per second".formatted((long) rate / 1000);
    } catch (IOException e) {
      return ""; // it has just ended; the first answer is still worth showing
    }
  }

  private void print(MachineReport machine) {
    machine
        .pause()
        .ifPresent(line -> {
          println(line);
          printf(
              Program.named("  To continue without the backup: ./vmft unprotect %s%n"),
              machine.name());
        });
    println(outage(machine.first()) + machine.protection());
    machine.first().howToProtect().forEach(line -> println("  " + line));
  }

  private void printReplicas(MachineReport machine) throws InterruptedException {
    ReplicaReport first = machine.first();
    if (first.services() != null && !first.hasDeadGuest()) {
      first.services().lines().forEach(line -> println("  " + line));
    }
    for (ReplicaReport replica : machine.replicas()) {
      println("  " + describe(replica, partnerOf(replica, machine)));
      replica.warnings().forEach(line -> println("    WARNING: " + line));
      double share = replica.status().pace().cpuShare();
      if (share < NOTICEABLE_CPU_SHARE) {
        printf(
            "    WARNING: the guest is slowed down to %.0f %% of its speed until a backup has caught up%n",
            100 * share);
      }
      replica.status().roster().backups().stream()
          .filter(it -> it.pace() == Roster.Pace.SLOW && !it.host().isEmpty())
          .forEach(it ->
              printf(
                  "    WARNING: the backup on %s holds clients up; look at the load, disk and link of that host%n",
                  it.host()));
    }
    if (first.status().isProtected()) {
      printf("  term %d%s%n", first.status().term(), logRate(first));
    }
    machine.replicas().stream()
        .filter(replica -> replica.status().term() == first.status().term())
        .map(replica -> replica.status().tolerance())
        .max(Comparator.comparingLong(Tolerance::silenceLimitNanos))
        .filter(tolerance -> first.status().isProtected() && tolerance.silenceLimitNanos() > 0)
        .ifPresent(tolerance -> println("  " + describe(tolerance)));
  }

  private static String describe(Tolerance tolerance) {
    long limit = TimeUnit.NANOSECONDS.toMillis(tolerance.silenceLimitNanos());
    long cap = TimeUnit.NANOSECONDS.toMillis(tolerance.maxSilenceNanos());
    return "a silent host is tolerated for %d ms%s"
        .formatted(limit, cap == 0 ? "" : " (--max-silence " + cap + ")");
  }

  /** A primary knows only the IP address of a backup that has joined it, and not its name. */
  private static String partnerOf(ReplicaReport replica, MachineReport machine) {
    return machine.replicas().stream()
        .filter(it -> !it.isSameAs(replica) && it.status().term() == replica.status().term())
        .map(ReplicaReport::address)
        .filter(Objects::nonNull)
        .findFirst()
        .orElse(replica.partner());
  }

  private static String describe(ReplicaReport replica, String partner) {
    ReplicaStatus status = replica.status();
    String role =
        switch (status.state()) {
          case PRIMARY ->
              "runs it; the %s is %d ms behind"
                  .formatted(
                      status.roster().backups().size() > 1
                          ? "slower backup"
                          : "backup at " + partner,
                      TimeUnit.NANOSECONDS.toMillis(status.pace().lagNanos()));
          case BACKUP -> "is the backup; the primary is at " + partner;
          case UNPROTECTED, ADDING_BACKUP -> "runs it";
          case PAIRING, JOINING -> "is starting";
          case HANDING_OVER -> "hands it over to the backup";
          case CLAIMING_TO_STAY_LIVE, CLAIMING_TO_TAKE_OVER -> "asks the arbiter who continues";
          case CATCHING_UP, AWAITING_HEIR -> "takes it over";
          case REJOINING -> "is about to follow a new primary";
          case POWERED_OFF, HALTED -> "has stopped";
        };
    return (replica.isHere()
            ? "process " + replica.process()
            : "the replica at " + replica.address())
        + " "
        + role;
  }
}
