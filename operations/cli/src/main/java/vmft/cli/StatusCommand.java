package vmft.cli;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.control.ControlSocket;
import vmft.control.MachineReport;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.control.ThisHost;
import vmft.core.Daemon;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.commands.Checkup;
import vmft.host.decisions.Advice;
import vmft.host.decisions.Health;
import vmft.host.decisions.Identity;
import vmft.host.decisions.Keepers;
import vmft.host.files.SetAsideCopy;
import vmft.host.records.Fleet;
import vmft.host.records.HostDisk;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.Setting;
import vmft.json.Json;
import vmft.local.LocalMachine;
import vmft.mail.ServicesReport;
import vmft.protocol.ReplicaState;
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
  /** A replica answers in milliseconds, unless its process is frozen or the host very busy. */
  static final Duration PATIENCE = Duration.ofSeconds(5);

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

  @Mixin private TlsOptions tls;

  @Override
  public Integer call() throws InterruptedException {
    List<ReplicaReport> here = findAll(spec);
    CompletableFuture<Optional<String>> doubt =
        CompletableFuture.supplyAsync(this::doubtAboutHost, it -> Daemon.start("identity", it));
    ListedMachines listed = ListedMachines.ask(tls.settings(), name);
    List<LocalMachine> own = ownMachines();
    List<ListedMachines> lists = new ArrayList<>(List.of(listed));
    List<LocalMachine> withoutHosts = new ArrayList<>();
    for (LocalMachine machine : own) {
      if (machine.hasRunningHosts()) {
        lists.add(ListedMachines.ask(LocalHostOptions.tlsOf(machine), ""));
      } else if (machine.owner().isEmpty()) {
        withoutHosts.add(machine);
      }
    }
    List<ReplicaReport> others =
        here.stream().filter(it -> lists.stream().noneMatch(list -> list.has(it))).toList();
    boolean isKnown = !name.isEmpty() && (!listed.checkups().isEmpty() || !own.isEmpty());
    List<ReplicaReport> unlisted =
        !isKnown
            ? others(others, listed)
            : others.stream()
                .filter(it -> listed.checkups().isEmpty() && it.machine().startsWith(name))
                .toList();
    if (json) {
      List<JsonNode> replicas = new ArrayList<>(listed.json(here, unlisted));
      lists.stream().skip(1).forEach(list -> replicas.addAll(list.json(here, List.of())));
      println(Json.pretty(replicas));
      return ExitStatus.OK.code();
    }
    if (unlisted.isEmpty()
        && own.isEmpty()
        && listed.checkups().isEmpty()
        && listed.failure().isEmpty()) {
      println(
          listed.hosts().isEmpty()
              ? Program.named("No machine is running on this host. To start one: ./vmft up kv")
              : Program.named(
                  "No machine is running on the hosts. To start one: ./vmft up kv --detach"));
    }
    Map<Long, Long> logRates = logRates(here);
    lists.forEach(list -> print(list, here, logRates));
    List<MachineReport> rest = new ArrayList<>(MachineReport.of(unlisted));
    for (LocalMachine machine : withoutHosts) {
      Optional<MachineReport> running =
          rest.stream().filter(it -> ListedMachines.selects(it.name(), machine)).findFirst();
      println(describe(machine, running.isPresent()));
      running.ifPresent(rest::remove);
      running.ifPresent(it -> printReplicas(it, logRates));
    }
    for (MachineReport machine : rest) {
      if (lists.stream()
          .anyMatch(it -> it.failure().isPresent() && it.isOfHosts(machine.first()))) {
        println(machine.withoutMajority());
        printReplicas(machine, logRates);
      } else {
        print(machine, logRates);
      }
    }
    if (listed.hosts().isPresent()) {
      doubt.join().ifPresent(it -> printf("WARNING: %s.%n", it));
    }
    if (listed.fleet().isPresent()) {
      printHosts(listed.hosts().orElseThrow(), listed.fleet().get());
    }
    return ExitStatus.OK.code();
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

  /** The machines of this computer that the name selects. */
  private List<LocalMachine> ownMachines() {
    List<LocalMachine> all = LocalMachine.all().stream().filter(LocalMachine::exists).toList();
    List<LocalMachine> exact = all.stream().filter(it -> it.name().equals(name)).toList();
    return exact.isEmpty()
        ? all.stream().filter(it -> ListedMachines.selects(name, it)).toList()
        : exact;
  }

  private static String describe(LocalMachine machine, boolean runs) {
    String state;
    if (machine.isLocked()) {
      return machine.name() + " is NOT PROTECTED: its hosts are starting or ending.";
    } else if (runs) {
      state = "is NOT PROTECTED: the process of its hosts has ended, and its ports are closed";
    } else if (machine.state().equals(Optional.of(LocalMachine.State.STARTED))) {
      state = "does NOT ANSWER: its processes have ended";
    } else if (machine.state().equals(Optional.of(LocalMachine.State.OFF))) {
      return Program.named("%s is STOPPED. To boot it: ./vmft start %1$s")
          .formatted(machine.name());
    } else {
      state = "is STOPPED";
    }
    return Program.named("%s %s. To continue it: ./vmft start %1$s")
        .formatted(machine.name(), state);
  }

  private void print(ListedMachines listed, List<ReplicaReport> here, Map<Long, Long> logRates) {
    listed
        .failure()
        .ifPresent(why -> println("The machines of the hosts are UNKNOWN: " + why + "."));
    Map<String, List<String>> findings = listed.findings().get();
    for (Checkup checkup : listed.checkups()) {
      println(checkup.sentence());
      if (checkup.holder().isPresent()) {
        Fleet fleet = listed.fleet().orElseThrow();
        println("  " + checkup.places(fleet));
        if (checkup.health().toleratedFailures() > 0
            && listed.hosts().flatMap(Hosts::localFolder).isEmpty()) {
          println("  " + checkup.tolerance());
        }
        checkup.networkWarnings(fleet).forEach(it -> println("  WARNING: " + it));
        checkup.spareWarnings(fleet).forEach(it -> println("  WARNING: " + it));
      } else if (checkup.health().level() != Health.Level.SILENT) {
        listed
            .fleet()
            .filter(it -> listed.hosts().flatMap(Hosts::localFolder).isEmpty())
            .flatMap(it -> new Keepers(it, checkup.machine()).sentence())
            .ifPresent(it -> println("  " + it));
      }
      findings.getOrDefault(checkup.machine().name(), List.of()).forEach(it -> println("  " + it));
      if (listed.hosts().flatMap(Hosts::localFolder).isPresent()) {
        println("  " + LocalUp.LIMIT);
      } else if (checkup.holder().isPresent()) {
        checkup.promise().ifPresent(it -> println("  " + it.sentence()));
      }
      checkup
          .machine()
          .blueprint()
          .ifPresent(it -> println("  architecture: " + it.architecture()));
      Optional<String> images =
          checkup.machine().blueprint().flatMap(it -> it.get(Setting.SERVICES));
      images.stream()
          .flatMap(it -> Stream.of(it.split(" ")))
          .forEach(
              it ->
                  println(
                      "  image of "
                          + it.replaceFirst("^" + ServicesReport.ONLY + "=", "its service=")
                              .replaceFirst("=", ": ")));
      if (images.isPresent() && checkup.holder().filter(it -> it.services() == null).isPresent()) {
        println("  the state of its services is UNKNOWN: its guest has not reported yet");
      }
      checkup
          .report()
          .ifPresent(report -> printReplicas(ListedMachines.seenFrom(here, report), logRates));
    }
  }

  private List<ReplicaReport> others(List<ReplicaReport> here, ListedMachines listed) {
    if (!name.isEmpty() && here.stream().noneMatch(it -> it.machine().startsWith(name))) {
      listed.refuseUnknown(name);
    }
    return select(name, here);
  }

  /**
   * @param name the machine's name or its beginning; empty for all machines
   */
  private static List<ReplicaReport> select(String name, List<ReplicaReport> all) {
    List<ReplicaReport> exact = all.stream().filter(it -> it.machine().equals(name)).toList();
    List<ReplicaReport> found =
        exact.isEmpty() ? all.stream().filter(it -> it.machine().startsWith(name)).toList() : exact;
    if (found.isEmpty() && !name.isEmpty()) {
      refuseIfStopped(name);
      throw VmftException.badInput(
          "no machine named '%s' answers on this host. Running: %s", name, names(all));
    }
    return found;
  }

  /** For a command that has found no replica of a machine. */
  static void refuseIfStopped(String name) {
    for (LocalMachine machine : LocalMachine.all()) {
      if (machine.name().equals(name) && machine.keepsHosts() && !machine.isLocked()) {
        throw VmftException.badInput(describe(machine, false));
      }
    }
  }

  /** Finds the replicas of the one machine that a command is to change. */
  static List<ReplicaReport> findOne(String name, CommandSpec command) {
    if (name.isBlank()) {
      throw VmftException.badInput(
          "the name of the machine is empty. Running: " + names(findAll(command)));
    }
    List<ReplicaReport> found = select(name, findAll(command));
    if (found.stream().map(ReplicaReport::machine).distinct().count() > 1) {
      throw VmftException.badInput(
          "several machines have names that begin with '%s'; choose one of %s", name, names(found));
    }
    return found;
  }

  private static String names(List<ReplicaReport> replicas) {
    String names =
        replicas.stream()
            .map(ReplicaReport::machine)
            .distinct()
            .sorted()
            .collect(Collectors.joining(", "));
    return names.isEmpty() ? "none" : names;
  }

  static List<ReplicaReport> findAll(CommandSpec command) {
    PrintWriter err = command.commandLine().getErr();
    try {
      return ControlSocket.findReplicas(
          PATIENCE,
          process ->
              err.printf(
                  "vmft: process %d does not answer: it is frozen, or this host is very busy%n",
                  process));
    } catch (IOException e) {
      throw new VmftException(Failure.FAILED, e.getMessage(), e);
    }
  }

  /** Bytes of log per second, by process. */
  private static Map<Long, Long> logRates(List<ReplicaReport> replicas)
      throws InterruptedException {
    Map<Long, Long> rates = new TreeMap<>();
    for (ReplicaReport replica : replicas) {
      if (replica.status().isProtected() && replica.status().state().isLive()) {
        try {
          rates.put(replica.process(), logRate(replica.process()));
        } catch (IOException e) {
          // it has just ended; the first answer is still worth showing
        }
      }
    }
    return rates;
  }

  private static long logRate(long process) throws IOException, InterruptedException {
    ReplicaStatus before = ControlSocket.ask(process, ReplicaRequest.STATUS, PATIENCE).status();
    long start = System.nanoTime();
    TimeUnit.MILLISECONDS.sleep(RATE_MILLIS);
    ReplicaStatus after = ControlSocket.ask(process, ReplicaRequest.STATUS, PATIENCE).status();
    return (long) (after.logBytesSince(before) * 1e9 / (System.nanoTime() - start));
  }

  private void print(MachineReport machine, Map<Long, Long> logRates) {
    ReplicaReport first = machine.first();
    machine
        .pause()
        .ifPresent(
            line -> {
              println(line);
              printf(
                  Program.named("  To continue without the backup: ./vmft unprotect %s%n"),
                  machine.name());
            });
    println(machine.protection());
    howToProtect(first).forEach(line -> println("  " + line));
    printReplicas(machine, logRates);
  }

  private void printReplicas(MachineReport machine, Map<Long, Long> logRates) {
    ReplicaReport first = machine.first();
    if (first.services() != null) {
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
          .forEach(
              it ->
                  printf(
                      "    WARNING: the backup on %s holds clients up; look at the load, disk and link of that host%n",
                      it.host()));
    }
    if (first.status().isProtected()) {
      Long rate = logRates.get(first.process());
      String log = rate == null ? "" : ", %,d kB of log per second".formatted(rate / 1000);
      printf("  term %d%s%n", first.status().term(), log);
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

  static List<String> howToProtect(ReplicaReport replica) {
    if (replica.status().state() != ReplicaState.UNPROTECTED) {
      return List.of();
    }
    if (replica.supervised()) {
      return List.of(
          replica.status().protectionOff()
              ? Program.named("To turn protection on again: ./vmft reprotect ") + replica.machine()
              : "It gets a new backup soon.");
    }
    return replica.protect() == null
        ? List.of(
            Program.named(
                "It was started without a way to add a backup; see ./vmft protect --help"))
        : List.of("To protect it, start a new backup:", "  " + replica.protect());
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
