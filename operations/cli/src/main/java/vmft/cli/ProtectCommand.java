package vmft.cli;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import vmft.channel.HostAndPort;
import vmft.event.EventSink;
import vmft.run.MachineOffer.Services;

/** {@code vmft up} on this computer, whether or not that has a list of hosts. */
@Command(
    name = "protect",
    description = {
      "Run a guest with a backup, both on this computer.",
      "",
      "This is '${vmft} up' without a list of hosts, except that each command starts a new machine"
          + " unless the guest has services. Kill either replica: the machine continues and gets a new backup."
    },
    footer = {
      "",
      "Ends when the guest powers off, or at Ctrl-]; with services, at Ctrl-C.",
      "",
      "Example: ${vmft} protect linux-nginx-amd64 --publish 8080:80"
    })
final class ProtectCommand extends Subcommand {
  @Mixin private MachineOptions machine;
  @Mixin private UpOptions upOptions;
  @Mixin private ServiceOptions service;
  @Mixin private ProtocolOptions protocol;
  @Mixin DeathOption death;

  @Parameters(index = "1..*", paramLabel = "-- COMMAND", description = ServiceOptions.COMMAND)
  @SuppressWarnings("UnusedVariable") // read by the mixin
  private List<String> command;

  @Option(names = "--switch", paramLabel = "HOST:PORT", description = ReplicaOptions.SWITCH)
  private HostAndPort switchAddress;

  @Option(
      names = "--trace",
      paramLabel = "FILE",
      description = "Record the log of each replica to a file of its own: FILE, FILE.2 and so on.")
  @SuppressWarnings("UnusedVariable") // read by LocalUp
  private Path trace;

  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description = "Folder for logs; must be new or empty (default: in the machine's folder).")
  private Path directory;

  @Override
  public Integer call() throws InterruptedException {
    if (isGiven("--detach")) {
      refuse(option -> option.longestName().equals("--dir"), " cannot be combined with --detach");
    }
    Services network =
        switchAddress == null ? Services.NONE : new Services(null, switchAddress.toString(), null);
    return new LocalSite(true, Optional.ofNullable(directory).map(it -> RunFolder.create(spec, it)))
        .run(
            new UpArguments(
                this,
                machine,
                upOptions,
                service,
                protocol,
                network,
                EventSink.human(System.err)::note));
  }
}
