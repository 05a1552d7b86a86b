package vmft.host.decisions;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import vmft.host.records.Blueprint;
import vmft.host.records.Fitness;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;

/**
 * A host at a glance, for {@code vmft host list} and the page.
 *
 * @param state one word in capitals
 * @param problems empty without any
 */
public record HostSummary(
    String name, String state, long primaries, long backups, String problems) {
  /** Returns the summaries of all hosts, sorted by name. */
  public static List<HostSummary> ofAll(Fleet fleet, Set<String> voting) {
    List<MachineRecord> running =
        fleet.machines().values().stream().filter(MachineRecord::hasReplica).toList();
    return fleet.hosts().stream()
        .sorted(Comparator.comparing(HostRecord::name))
        .map(host ->
            new HostSummary(
                host.name(),
                state(host, voting.contains(host.name())),
                running.stream().filter(it -> it.holder().host().equals(host.name())).count(),
                running.stream().filter(it -> it.backupHosts().contains(host.name())).count(),
                problems(host, fleet)))
        .toList();
  }

  private static String state(HostRecord host, boolean votes) {
    if (!votes) {
      return host.present().isPresent() ? "NOT_VOTING" : "SILENT";
    }
    if (host.isDraining()) {
      return "DRAINING";
    }
    if (host.hasSickDisk()) {
      return "SICK_DISK";
    }
    return host.present().map(it -> it.witness() ? "WITNESS" : "READY").orElse("UNKNOWN");
  }

  private static String problems(HostRecord host, Fleet fleet) {
    List<String> problems = new ArrayList<>();
    List<Blueprint> users =
        fleet.machinesOn(host.name()).stream()
            .flatMap(it -> fleet.machine(it).blueprint().stream())
            .toList();
    host.disk()
        .filter(it -> it.isSick() || users.stream().anyMatch(it::isAlmostFullFor))
        .ifPresent(it -> problems.add(it.describe(host.name())));
    for (String name : fleet.names()) {
      Fitness fitness = new Fitness(host, fleet.machine(name));
      fitness.complaint().ifPresent(it -> problems.add("for %s, %s".formatted(name, it)));
    }
    fleet.brokenLinks().stream()
        .filter(it -> it.endsAt(host.name()))
        .forEach(it -> problems.add("a broken link " + it));
    host.present().filter(HostFacts::hasClone).ifPresent(it -> problems.add("it exists twice"));
    host.facts()
        .filter(it -> it.setAside() > 0)
        .ifPresent(it -> problems.add("it has set copies aside"));
    return String.join("; ", problems);
  }
}
