package vmft.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import vmft.control.MachineReport;
import vmft.control.ReplicaReport;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.commands.Checkup;
import vmft.host.decisions.Health;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.local.LocalMachine;
import vmft.mail.ServicesReport;

/** The judgement of {@link StatusCommand}, without its reasons. */
@Command(
    name = "ps",
    description = {
      "List all machines, one line for each.",
      "",
      "${vmft} status NAME explains a state, and says what to do."
    })
final class PsCommand extends Subcommand {
  @Mixin private TlsOptions tls;

  private final Columns table =
      new Columns("NAME", "STATE", "PRIMARY", "BACKUPS", "SERVICES", "CLIENTS", "ARCH");

  @Override
  public Integer call() {
    List<ReplicaReport> unlisted = new ArrayList<>(StatusCommand.findAll(spec));
    List<ListedMachines> lists = new ArrayList<>(List.of(ListedMachines.ask(tls.settings(), "")));
    for (LocalMachine machine : LocalMachine.all().stream().filter(LocalMachine::exists).toList()) {
      if (machine.hasRunningHosts()) {
        lists.add(ListedMachines.ask(LocalHostOptions.tlsOf(machine), ""));
      } else if (machine.owner().isEmpty()) {
        boolean runs = unlisted.removeIf(it -> ListedMachines.selects(it.machine(), machine));
        add(machine.name(), withoutHosts(machine, runs).name());
      }
    }
    for (ListedMachines list : lists) {
      list.checkups().forEach(it -> add(it, list.fleet().orElseThrow()));
      unlisted.removeIf(list::has);
    }
    for (MachineReport machine : MachineReport.of(unlisted)) {
      boolean unknown = lists.stream().anyMatch(it -> it.isOfHosts(machine.first()));
      add(machine.name(), unknown ? "UNKNOWN" : levelOf(machine).name());
    }
    println(table);
    Optional<String> failure = lists.stream().flatMap(it -> it.failure().stream()).findFirst();
    if (failure.isPresent()) {
      throw new VmftException(
          Failure.UNREACHABLE, "the machines of the hosts are UNKNOWN: " + failure.get());
    }
    return ExitStatus.OK.code();
  }

  private static Health.Level withoutHosts(LocalMachine machine, boolean runs) {
    if (runs || machine.isLocked()) {
      return Health.Level.NOT_PROTECTED;
    }
    return machine.state().equals(Optional.of(LocalMachine.State.STARTED))
        ? Health.Level.SILENT
        : Health.Level.STOPPED;
  }

  private static Health.Level levelOf(MachineReport machine) {
    if (machine.pause().isPresent()) {
      return Health.Level.PAUSED;
    }
    return machine.isProtected() ? Health.Level.PROTECTED : Health.Level.NOT_PROTECTED;
  }

  private void add(String name, String state) {
    table.add(name, state, "", "", "", "", "");
  }

  private void add(Checkup checkup, Fleet fleet) {
    MachineRecord machine = checkup.machine();
    boolean runs = checkup.holder().isPresent();
    table.add(
        machine.name(),
        checkup.health().level().name(),
        runs ? machine.holder().host() : "",
        String.join(",", checkup.backups().keySet()),
        runs && machine.has(Blueprint::hasServices)
            ? services(checkup.holder().get().services())
            : "",
        runs ? machine.blueprint().map(it -> checkup.clients(it, fleet)).orElse("") : "",
        machine.blueprint().map(it -> it.architecture().toString()).orElse(""));
  }

  /** How many of them are well. */
  private static String services(ServicesReport report) {
    return report == null || report.isStale()
        ? "UNKNOWN"
        : report.services().stream().filter(it -> !it.hasProblem() && !it.isPending()).count()
            + "/"
            + report.services().size();
  }
}
