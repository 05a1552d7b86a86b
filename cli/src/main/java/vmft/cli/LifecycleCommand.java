package vmft.cli;

import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import vmft.core.MachineId;
import vmft.core.VmftException;
import vmft.event.EventSink;
import vmft.fleet.Change;
import vmft.fleet.MachineRecord;
import vmft.up.Operator;
import vmft.up.Outcome;
import vmft.up.ServiceOperator;

/** Changes what operators want of a machine. Works on any host of the list. */
abstract class LifecycleCommand implements Callable<Integer> {
  @Parameters(paramLabel = "NAME", description = "Name of the machine.")
  private String name;

  @Mixin private TlsOptions tls;
  @Spec private CommandSpec spec;

  /**
   * @param answers whether the machine's holder answers
   */
  abstract Change decide(MachineRecord machine, boolean answers);

  /** What precedes the decision. */
  void prepare(ServiceOperator services) throws IOException, InterruptedException {}

  /** What follows the outcome. */
  void finish(ServiceOperator services) throws IOException, InterruptedException {}

  /**
   * For a machine with services that {@code up} or {@code run} keeps on this computer. Returns one
   * line.
   */
  abstract String onThisComputer(String machine, CommandSpec command)
      throws IOException, InterruptedException;

  /** Waits for the hosts, and returns one line that says what has happened. */
  abstract String outcome(Outcome hosts) throws IOException, InterruptedException;

  @Override
  public Integer call() throws InterruptedException {
    String machine = ListedHosts.requireName(MachineId.displayName(name));
    Consumer<String> notes = EventSink.human(System.err)::note;
    String line;
    if (LocalMachine.exists(machine) && !isListed(machine)) {
      try {
        line = onThisComputer(machine, spec);
      } catch (IOException e) {
        throw LocalMachine.failure(machine, e);
      }
    } else {
      line =
          ListedHosts.with(
              tls.settings(),
              registry -> {
                ServiceOperator services =
                    new ServiceOperator(registry, tls.settings(), machine, notes);
                prepare(services);
                new Operator(registry, tls.settings(), machine, notes).change(this::decide);
                String outcome = outcome(new Outcome(registry, tls.settings(), machine, notes));
                finish(services);
                return outcome;
              });
    }
    spec.commandLine().getOut().println(line);
    return ExitStatus.OK.code();
  }

  /** Without a majority it may be. */
  private boolean isListed(String machine) {
    ListedMachines listed = ListedMachines.ask(tls.settings(), machine);
    return listed.hosts().isPresent()
        && listed.fleet().map(it -> it.names().contains(machine)).orElse(true);
  }

  @Command(
      name = "stop",
      description = {
        "Save a machine on its host, with its memory, and end its replicas.",
        "",
        "A machine with services lets them end, and powers off instead."
      },
      mixinStandardHelpOptions = true)
  static final class Stop extends LifecycleCommand {
    @Override
    Change decide(MachineRecord machine, boolean answers) {
      return Change.stop(machine);
    }

    @Override
    String outcome(Outcome hosts) throws IOException, InterruptedException {
      return hosts.stop();
    }

    @Override
    void prepare(ServiceOperator services) throws IOException, InterruptedException {
      if (!services.powerOff()) {
        services
            .progress()
            .accept(
                "WARNING: the services of %s have not ended. If it runs, it is saved with its memory"
                    .formatted(services.name()));
      }
    }

    @Override
    String onThisComputer(String machine, CommandSpec command)
        throws IOException, InterruptedException {
      LocalMachine.stop(machine, command);
      return machine + " is stopped. Its volume stays for the next ./vmft up.";
    }
  }

  @Command(
      name = "start",
      description = "Continue a stopped machine, or boot one that is off.",
      mixinStandardHelpOptions = true)
  static final class Start extends LifecycleCommand {
    private boolean detached;

    @Override
    Change decide(MachineRecord machine, boolean answers) {
      detached = machine.described().orElseThrow().detached();
      return Change.start(machine, answers);
    }

    @Override
    String outcome(Outcome hosts) throws IOException, InterruptedException {
      return detached
          ? hosts.protection()
          : "%s starts where ./vmft up %1$s runs. To leave it to the hosts: ./vmft up %1$s --detach"
              .formatted(hosts.name());
    }

    @Override
    void finish(ServiceOperator services) throws IOException, InterruptedException {
      if (detached) {
        services.awaitServices();
      }
    }

    @Override
    String onThisComputer(String machine, CommandSpec command) {
      throw VmftException.badInput(
          "on one computer, %s keeps only its volume; repeat the command that has started it",
          machine);
    }
  }

  @Command(
      name = "remove",
      description = "Delete a machine that does not run, and free its name and its ports.",
      mixinStandardHelpOptions = true)
  static final class Remove extends LifecycleCommand {
    @Option(names = "--discard", description = "Delete its volume and its saved memory, too.")
    private boolean discards;

    @Override
    Change decide(MachineRecord machine, boolean answers) {
      return Change.remove(machine, answers, discards);
    }

    @Override
    String outcome(Outcome hosts) {
      return hosts.name() + " was removed.";
    }

    @Override
    String onThisComputer(String machine, CommandSpec command)
        throws IOException, InterruptedException {
      try (LocalMachine local = LocalMachine.take(machine, Optional.empty(), command)) {
        return local.remove(discards);
      }
    }
  }
}
