package vmft.cli;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import vmft.host.records.Fleet;
import vmft.host.records.HostDisk;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.MachineRecord;

/** The hosts, as the arbiter knows them. */
@Command(name = "list", description = "List all hosts, one line for each.")
final class HostListCommand extends Subcommand {
  @Mixin private TlsOptions tls;

  @Override
  public Integer call() throws InterruptedException {
    println(
        ListedHosts.with(
            tls.settings(),
            registry -> {
              Fleet fleet = registry.read();
              return table(fleet, registry.voting(fleet));
            }));
    return ExitStatus.OK.code();
  }

  private static Columns table(Fleet fleet, Set<String> voting) {
    Columns table =
        new Columns("NAME", "ADDRESS", "STATE", "PRIMARIES", "BACKUPS", "FREE_MEMORY", "PROBLEMS");
    List<MachineRecord> running =
        fleet.machines().values().stream().filter(MachineRecord::hasReplica).toList();
    for (HostRecord host :
        fleet.hosts().stream().sorted(Comparator.comparing(HostRecord::name)).toList()) {
      table.add(
          host.name(),
          host.address(),
          state(host, voting.contains(host.name())),
          Long.toString(
              running.stream().filter(it -> it.holder().host().equals(host.name())).count()),
          Long.toString(
              running.stream().filter(it -> it.backupHosts().contains(host.name())).count()),
          host.present().map(it -> it.freeMiB() + "M").orElse(""),
          problems(host, fleet));
    }
    return table;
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
    host.disk().filter(HostDisk::isSick).ifPresent(it -> problems.add(it.describe(host.name())));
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
