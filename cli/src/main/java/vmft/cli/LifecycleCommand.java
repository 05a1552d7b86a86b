package vmft.cli;

import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import vmft.core.MachineId;
import vmft.event.EventSink;
import vmft.fleet.Change;
import vmft.fleet.MachineRecord;
import vmft.up.Operator;
import vmft.up.Outcome;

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

  /** Waits for the hosts, and returns one line that says what has happened. */
  abstract String outcome(Outcome hosts) throws IOException, InterruptedException;

  @Override
  public Integer call() throws InterruptedException {
    String machine = ListedHosts.requireName(MachineId.displayName(name));
    Consumer<String> notes = EventSink.human(System.err)::note;
    String line =
        ListedHosts.with(
            tls.settings(),
            registry -> {
              new Operator(registry, tls.settings(), machine, notes).change(this::decide);
              return outcome(new Outcome(registry, tls.settings(), machine, notes));
            });
    spec.commandLine().getOut().println(line);
    return ExitStatus.OK.code();
  }

  @Command(
      name = "stop",
      description = "Save a machine on its host, with its memory, and end its replicas.",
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
  }
}
