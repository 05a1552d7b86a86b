package vmft.cli;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.find.FoundMachine;
import vmft.find.Machines;
import vmft.host.commands.ListedRoute;
import vmft.host.decisions.Health;
import vmft.host.records.Blueprint;
import vmft.local.LocalMachine;
import vmft.mail.GuestCommand;
import vmft.mail.ServicesReport;

/**
 * Finds a service of a running machine, on a list of hosts or on this computer.
 *
 * @param service null for the only one
 * @param outside whether the machine itself is wanted instead
 */
record ServiceAccess(String name, String service, boolean outside, Machines machines) {
  /** The guest reports every second, also to a replica that has just taken over. */
  private static final Duration REPORT = TimeLimit.ofSeconds(3);

  /** A service prints its first lines before the guest reports that it runs. */
  private static final Duration START = TimeLimit.ofSeconds(30);

  private static final long POLL_MILLIS = 100;

  /** What a command does there. */
  interface Action {
    /**
     * @param service empty for the machine itself
     * @return the exit code
     */
    int run(GuestCommand.Route route, String service) throws InterruptedException;
  }

  int with(Action action) throws InterruptedException {
    FoundMachine machine = machines.findAfterTakeover(name);
    machine
        .checkup()
        .filter(it -> it.health().level() == Health.Level.PAUSED)
        .ifPresent(
            it -> machines.notes().accept("This may have to wait, because " + it.sentence()));
    boolean hasServices =
        machine.checkup().isPresent()
            ? machine.requireCheckup().machine().has(Blueprint::hasServices)
            : LocalMachine.named(machine.name()).volume().exists();
    String chosen = choose(hasServices, machine);
    return machine.checkup().isEmpty()
        ? action.run(new LocalRoute(machine.id(), machines), chosen)
        : ListedHosts.with(
            machine.list().tls(),
            registry -> action.run(new ListedRoute(registry, machine.name()), chosen));
  }

  /**
   * @param hasServices as far as is known without a report
   */
  private String choose(boolean hasServices, FoundMachine machine) throws InterruptedException {
    if (machine.live().hasDeadGuest()) {
      String death = machine.live().death().sentence().replace(" NAME ", " " + name + " ");
      throw new VmftException(Failure.UNREACHABLE, name + ": " + death);
    }
    ServicesReport report = machine.live().services();
    long begin = System.nanoTime();
    while (System.nanoTime() - begin < patienceWith(report, hasServices).toNanos()) {
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      report = machines.findExact(machine.id()).live().services();
    }
    if (report == null) {
      throw hasServices
          ? new VmftException(Failure.UNREACHABLE, name + " is still booting; repeat the command")
          : VmftException.badInput(
              Program.named(
                  "%s has no services of --package, --container or --file; use ./vmft console"),
              name);
    }
    return outside ? "" : chosen(report);
  }

  /** How long a better report is worth waiting for. */
  private Duration patienceWith(ServicesReport report, boolean hasServices) {
    if (report == null) {
      return hasServices ? REPORT : Duration.ZERO;
    }
    boolean aboutToRun =
        report.services().stream()
            .filter(it -> service == null || it.name().equals(service))
            .anyMatch(it -> it.state().equals("waiting") && it.detail().isEmpty());
    return aboutToRun && !outside ? START : Duration.ZERO;
  }

  private String chosen(ServicesReport report) {
    List<ServicesReport.Service> matches =
        report.services().stream()
            .filter(it -> service == null || it.name().equals(service))
            .toList();
    if (matches.size() != 1) {
      throw VmftException.badInput(
          "choose a service of %s with --service: %s",
          name,
          report.services().stream()
              .map(ServicesReport.Service::name)
              .collect(Collectors.joining(", ")));
    }
    if (!matches.get(0).runs()) {
      throw new VmftException(
          Failure.UNREACHABLE,
          "%s: %s. --machine reaches its files".formatted(name, matches.get(0).sentence()));
    }
    return matches.get(0).name();
  }
}
