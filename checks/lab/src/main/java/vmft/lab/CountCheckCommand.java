package vmft.lab;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import vmft.cli.ConsoleOptions;
import vmft.cli.ExitStatus;
import vmft.cli.FurtherDisksOption;
import vmft.cli.MachineOptions;
import vmft.cli.Subcommand;
import vmft.conformance.CountCheck;
import vmft.event.EventSink;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.replay.DigestSchedule;
import vmft.replica.LiveStart;
import vmft.replica.runtime.NetworkInput;
import vmft.replica.runtime.RunningReplica;
import vmft.replica.runtime.World;
import vmft.run.DiskAttachment;
import vmft.tls.TlsSettings;

@Command(
    name = "count-check",
    description = {
      "Check that both ways of counting instructions agree.",
      "Runs a guest until it powers off, and counts its instructions by blocks and individually.",
      "Exit code 5 if the counts differ at any log entry."
    })
final class CountCheckCommand extends Subcommand {
  @Mixin private MachineOptions options;
  @Mixin FurtherDisksOption furtherDisks;
  @Mixin private ConsoleOptions consoleOptions;

  @Override
  public Integer call() throws InterruptedException {
    CountCheck comparison = new CountCheck();
    EventSink events = EventSink.human(System.err);
    try (Machine machine = options.machine(comparison);
        DiskAttachment disk = options.disk().tell(events);
        ConsoleOptions.Console console =
            consoleOptions.open(TlsSettings.LOCAL_ONLY, false, events, () -> null)) {
      MachineIdentity own = options.identity("count-check", machine);
      disk.begin(own);
      run(machine, own, disk.addTo(World.withoutNetwork(console)), comparison);
    }
    err().println("count-check: " + comparison.verdict());
    return (comparison.holds() ? ExitStatus.OK : ExitStatus.DIVERGED).code();
  }

  private void run(Machine machine, MachineIdentity own, World world, CountCheck comparison)
      throws InterruptedException {
    try (RunningReplica replica =
        RunningReplica.unprotected(
            LiveStart.powerOn(machine, entry -> comparison.compare()),
            own.powerOnEpochNanos(),
            DigestSchedule.OFF,
            world,
            new NetworkInput(),
            milestone -> {})) {
      replica.awaitEnd();
    }
  }
}
