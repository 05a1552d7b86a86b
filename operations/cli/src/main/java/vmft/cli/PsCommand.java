package vmft.cli;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import vmft.control.MachineReport;
import vmft.control.ReplicaReport;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.find.FoundMachine;
import vmft.find.Machines;
import vmft.host.commands.Checkup;
import vmft.host.decisions.Health;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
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
    Machines.Selection all = tls.machines(this::note).all();
    for (FoundMachine machine : all.machines()) {
      if (machine instanceof FoundMachine.Local local && !local.hasHosts()) {
        add(all.nameOf(local), local.level().name());
      }
    }
    for (FoundMachine machine : all.machines()) {
      if (machine.checkup().isPresent()) {
        add(all.nameOf(machine), machine.requireCheckup(), machine.list().fleet().orElseThrow());
      } else if (machine.hasHosts()) {
        MachineReport.of(machine.here().get()).forEach(it -> add(it.name(), "UNKNOWN"));
      } else if (machine instanceof FoundMachine.ByHand) {
        MachineReport.of(machine.here().get()).forEach(it -> add(it.name(), levelOf(it).name()));
      }
    }
    println(table);
    if (!all.failures().isEmpty()) {
      throw new VmftException(
          Failure.UNREACHABLE, "the machines of the hosts are UNKNOWN: " + all.failures().get(0));
    }
    return ExitStatus.OK.code();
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

  private void add(String name, Checkup checkup, Fleet fleet) {
    MachineRecord machine = checkup.machine();
    boolean runs = checkup.holder().isPresent();
    table.add(
        name,
        checkup.health().level().name(),
        runs ? machine.holder().host() : "",
        String.join(",", checkup.backups().keySet()),
        runs && machine.has(Blueprint::hasServices) ? services(checkup.holder().get()) : "",
        runs ? machine.blueprint().map(it -> checkup.clients(it, fleet)).orElse("") : "",
        machine.blueprint().map(it -> it.architecture().toString()).orElse(""));
  }

  /** How many of them are well. */
  private static String services(ReplicaReport live) {
    if (live.hasDeadGuest()) {
      return "DEAD";
    }
    ServicesReport report = live.services();
    return report == null || report.isStale()
        ? "UNKNOWN"
        : report.services().stream().filter(it -> !it.hasProblem() && !it.isPending()).count()
            + "/"
            + report.services().size();
  }
}
