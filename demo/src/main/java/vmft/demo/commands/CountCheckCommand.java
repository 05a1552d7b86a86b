package vmft.demo.commands;

import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;
import vmft.channel.Pairing;
import vmft.cli.ConsoleOptions;
import vmft.cli.DiskAttachment;
import vmft.cli.ExitStatus;
import vmft.cli.MachineOptions;
import vmft.engine.Bus;
import vmft.engine.unicorn.UnicornEngine;
import vmft.engine.unicorn.UnicornEngine.Hooks;
import vmft.event.EventSink;
import vmft.machine.Machine;
import vmft.replay.DigestSchedule;
import vmft.replica.host.NetworkInput;
import vmft.replica.host.RunningReplica;
import vmft.replica.host.World;
import vmft.tls.TlsSettings;

@Command(
    name = "count-check",
    description = {
      "Check that both ways of counting instructions agree.",
      "Runs a guest until it powers off, and counts its instructions by blocks and individually.",
      "Exit code 5 if the counts differ at any log entry."
    },
    mixinStandardHelpOptions = true)
final class CountCheckCommand implements Callable<Integer> {
  @Mixin private MachineOptions options;
  @Mixin private ConsoleOptions consoleOptions;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    CountComparison comparison = new CountComparison();
    EventSink events = EventSink.human(System.err);
    try (Machine machine = options.machine(comparison::engine);
        DiskAttachment disk = options.disk().tell(events);
        ConsoleOptions.Console console =
            consoleOptions.open(TlsSettings.LOCAL_ONLY, false, events)) {
      Pairing own = options.pairing("count-check", machine);
      disk.begin(own);
      run(machine, own, disk.addTo(World.withoutNetwork(console)), comparison);
    }
    spec.commandLine().getErr().println("count-check: " + comparison.verdict());
    return (comparison.holds() ? ExitStatus.OK : ExitStatus.DIVERGED).code();
  }

  private void run(Machine machine, Pairing own, World world, CountComparison comparison)
      throws InterruptedException {
    try (RunningReplica replica =
        RunningReplica.unprotected(
            machine,
            own.powerOnEpochNanos(),
            world,
            new NetworkInput(),
            entry -> comparison.compare(),
            DigestSchedule.OFF,
            milestone -> {})) {
      replica.awaitEnd();
    }
  }

  /** Compares both counts of an engine, on the thread that runs it. */
  private static final class CountComparison {
    private UnicornEngine engine;
    private long comparisons;
    private long count;
    private String difference = "";

    UnicornEngine engine(long ramBase, long ramBytes, Bus bus) {
      engine = UnicornEngine.create(ramBase, ramBytes, bus, Hooks.CHECKED);
      return engine;
    }

    /** Called for every log entry, while the hart is stopped. */
    void compare() {
      comparisons++;
      count = engine.count();
      if (count != engine.checkedCount() && holds()) {
        difference =
            "expected %d instructions, counted individually, found %d counted by blocks"
                .formatted(engine.checkedCount(), count);
      }
    }

    boolean holds() {
      return difference.isEmpty();
    }

    String verdict() {
      return holds()
          ? "%d instructions, counted by blocks and individually: equal at each of %d log entries"
              .formatted(count, comparisons)
          : difference;
    }
  }
}
