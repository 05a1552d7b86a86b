package vmft.cli;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.channel.HostAndPort;
import vmft.control.ControlSocket;
import vmft.control.ReplicaReport;
import vmft.control.ReplicaRequest;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.find.FoundMachine;
import vmft.find.Machines;
import vmft.host.commands.ServiceOperator;
import vmft.host.records.Blueprint;
import vmft.mail.GuestCommand;
import vmft.run.Orders;

@Command(
    name = "restart",
    description = {
      "Restart the services of a machine, or reset it.",
      "",
      "The services stop as with '${vmft} stop', and start in the order of their dependencies. The machine stays protected."
    })
final class RestartCommand extends Subcommand {
  /** Timeout for the replica to take the order. */
  private static final Duration ORDER_TIMEOUT = TimeLimit.ofSeconds(15);

  /** Timeout for a reset, with a takeover between busy hosts. */
  private static final Duration RESET_TIMEOUT = TimeLimit.ofSeconds(60);

  private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

  @Parameters(index = "0", paramLabel = "NAME", description = "Name of the machine.")
  private String name;

  @Option(
      names = "--service",
      paramLabel = "SERVICE",
      description = "Restart only this service of the Compose file.")
  private String service;

  @Option(
      names = "--hard",
      description =
          "Press the reset button, for any guest. It loses its memory, and what it has not flushed to its disk.")
  private boolean hard;

  @Mixin private TlsOptions tls;

  @Override
  public Integer call() throws InterruptedException {
    if (hard && service != null) {
      throw VmftException.badInput("--hard resets the whole machine; leave --service out");
    }
    Machines machines = tls.machines(this::note);
    FoundMachine machine = machines.findExact(name);
    if (hard) {
      reset(machine);
    } else {
      restartServices(machine, machines);
    }
    if (hasServices(machine)) {
      return ListedHosts.with(
          machine.list().tls(),
          registry -> {
            ServiceOperator services = new ServiceOperator(registry, machine.name(), this::note);
            services.awaitGuest();
            services.awaitServices(false);
            println(machine.name() + " has restarted.");
            return ExitStatus.OK.code();
          });
    }
    println(machine.name() + " restarts.");
    return ExitStatus.OK.code();
  }

  private static boolean hasServices(FoundMachine machine) {
    return machine.checkup().filter(it -> it.machine().has(Blueprint::hasServices)).isPresent();
  }

  /** Repeats the order at the next primary, if this one ends before its backup has the reset. */
  private void reset(FoundMachine machine) throws InterruptedException {
    long end = System.nanoTime() + RESET_TIMEOUT.toNanos();
    Optional<String> doubt = orderReset(machine, machine.live());
    while (doubt.isPresent()) {
      if (System.nanoTime() - end > 0) {
        throw new VmftException(
            Failure.UNREACHABLE,
            Program.named("the reset of %s is not confirmed: %s; see ./vmft status")
                .formatted(name, doubt.get()));
      }
      Thread.sleep(RETRY_PAUSE);
      FoundMachine present;
      ReplicaReport live;
      try {
        present = tls.machines(_ -> {}).findExact(machine.id());
        live = present.live();
      } catch (VmftException e) { // as during a takeover
        doubt = Optional.of(e.getMessage());
        continue;
      }
      doubt = orderReset(present, live);
    }
  }

  /** Returns why the reset may not have happened. */
  private Optional<String> orderReset(FoundMachine machine, ReplicaReport live) {
    ReplicaRequest order = new ReplicaRequest(ReplicaRequest.Kind.RESET, null);
    ReplicaReport answer;
    try {
      answer =
          machine.checkup().isEmpty()
              ? ControlSocket.ask(live.process(), order, ORDER_TIMEOUT)
              : Orders.give(
                  HostAndPort.parse(live.address()),
                  machine.list().tls(),
                  machine.list().hosts().orElseThrow().machine(machine.name()),
                  order,
                  ORDER_TIMEOUT);
    } catch (IOException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
    if (answer.obstacle() != null
        && live.status().state().isLive()
        && answer.status().state().isLive()) {
      throw new VmftException(
          Failure.FAILED, "%s is unchanged: %s".formatted(name, answer.obstacle()));
    }
    return Optional.ofNullable(answer.obstacle());
  }

  private void restartServices(FoundMachine machine, Machines machines)
      throws InterruptedException {
    String hardWay =
        Program.named("; to reset the machine: ./vmft restart %s --hard").formatted(name);
    var report = machine.live().services();
    if (report == null && !hasServices(machine)) {
      throw VmftException.badInput("%s has no services%s", name, hardWay);
    }
    if (report == null || report.isStale()) {
      throw new VmftException(
          Failure.UNREACHABLE,
          "the guest of %s is booting or does not answer%s".formatted(name, hardWay));
    }
    List<String> names = report.services().stream().map(it -> it.name()).toList();
    if (service != null && !names.contains(service)) {
      throw VmftException.badInput(
          "%s has no service '%s'; choose one of %s", name, service, String.join(", ", names));
    }
    List<String> request = service == null ? List.of("restart") : List.of("restart", service);
    var _ =
        new ServiceAccess(machine.id(), null, true, machines)
            .with((route, none) -> {
              try {
                if (GuestCommand.output(route, request).startsWith("taken")) {
                  return ExitStatus.OK.code();
                }
              } catch (IOException e) {
                throw new VmftException(
                    Failure.UNREACHABLE, name + ": " + e.getMessage() + hardWay, e);
              }
              throw new VmftException(
                  Failure.FAILED,
                  Program.named(
                          "%s has a guest of release 1.2 or earlier, which cannot restart services; repeat its ./vmft up, or use ./vmft stop and start")
                      .formatted(name));
            });
  }
}
