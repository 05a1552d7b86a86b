package vmft.cli;

import java.io.IOException;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.commands.RunningServices;
import vmft.host.commands.ServiceOperator;
import vmft.host.decisions.UpRequest;
import vmft.host.loops.MachineCommand;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.local.LocalMachine;
import vmft.mail.GuestCommand;
import vmft.mail.Releases;
import vmft.service.Names;
import vmft.service.guest.Release;

/**
 * A command about the releases of a machine. Only its guest reads them, so one that is off boots
 * without its services, and stops again unless the command gives it a release.
 */
abstract class HistoryCommand extends LifecycleCommand {
  /** Whether the machine has to run afterwards. */
  boolean hasUpdated;

  private boolean hasStoppedAgain;

  /** Returns the command's output. */
  abstract String with(RunningServices services) throws IOException, InterruptedException;

  /** Whether the command may continue a saved machine, or leave one to the hosts. */
  abstract boolean changesRelease();

  @Override
  final String change(Registry registry, String name, Consumer<String> notes)
      throws IOException, InterruptedException {
    Fleet fleet = registry.read();
    MachineRecord machine = fleet.machine(name);
    if (machine.described().isEmpty()) {
      throw MachineCommand.noSuchMachine(name, fleet.names());
    } else if (!machine.has(Blueprint::hasServices)) {
      throw VmftException.badInput("%s has no services of --package, --container or --file", name);
    } else if (!changesRelease()
        && (machine.state() == MachineState.SAVED
            || (machine.staysOff() && !machine.isDetached()))) {
      throw VmftException.badInput(
          "%s is stopped, and only its guest reads its releases; start it first", name);
    }
    ServiceOperator operator = new ServiceOperator(registry, name, notes);
    boolean hasBooted = operator.wake(UpRequest.DETACHED, false);
    try {
      return with(
          RunningServices.of(registry, name, true, notes)
              .orElseThrow(() ->
                  new VmftException(
                      Failure.UNREACHABLE,
                      Program.named(
                              "%s does not answer, or its guest is from vmft 1.2 or earlier, and keeps no releases; see ./vmft status %1$s")
                          .formatted(name))));
    } catch (GuestCommand.Refused e) {
      throw new VmftException(
          Failure.FAILED,
          "%s is unchanged: %s".formatted(name, Names.printable(e.getMessage())),
          e);
    } finally {
      if (hasBooted && !hasUpdated) {
        hasStoppedAgain = operator.stopAgain();
      }
    }
  }

  @Override
  final String onThisComputer(LocalMachine machine) throws InterruptedException {
    if (machine.state().isEmpty()) {
      throw VmftException.badInput(
          "%s has no hosts, which would keep its releases; use up", machine.name());
    }
    try {
      return changeAtHostsOf(machine);
    } finally {
      if (hasStoppedAgain) {
        LocalHostsCommand.awaitEnd(machine, machine.owner());
      }
    }
  }

  /** Returns what a kept release was made of; empty if it comes from vmft 1.3 and does not say. */
  static Optional<Release> read(RunningServices services, Releases.Entry entry)
      throws IOException, InterruptedException {
    if (entry.number() == services.state().releases().current()) {
      return services.state().recipe().flatMap(Release::parse);
    }
    return services.state().hasHistory()
        ? Release.parse(services.guest().recipeOf(entry.number()))
        : Optional.empty();
  }
}
