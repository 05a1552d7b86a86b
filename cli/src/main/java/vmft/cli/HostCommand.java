package vmft.cli;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;
import vmft.core.UserFolders;
import vmft.host.ExportArgument;
import vmft.host.HostService;

/** Runs the {@link HostService} until the process ends. */
@Command(
    name = "host",
    description = {
      "Run this host's part of the arbiter, and its networks, disks and alarms.",
      "",
      "Every host runs this command, in any order. The hosts are those of ./vmft certs. A new one"
          + " joins them by itself; 'vmft host remove NAME' removes one that is dead or retired."
          + " On a computer without a list of hosts, it only watches the machines there."
    },
    mixinStandardHelpOptions = true,
    footer = {
      "",
      "Examples:",
      "  ./vmft host",
      "  ./vmft host --switch --disk data=data.img",
      "  ./vmft host --on-event 'mail -s \"$$VMFT_TEXT\" root </dev/null'",
      "  ./vmft host remove old-host"
    })
final class HostCommand implements Callable<Integer> {
  @Option(
      names = "--dir",
      paramLabel = "DIR",
      description =
          "Folder for this host's copy of the arbiter's state (default ~/.local/share/vmft/arbiter). Keep it"
              + " across restarts.")
  private Path directory = UserFolders.data(System.getenv()).resolve("arbiter");

  @Option(
      names = "--switch",
      description =
          "Give each machine a network here, and publish its ports on this host. Clients connect to"
              + " this host.")
  private boolean offersNetworks;

  @Option(
      names = "--disk",
      paramLabel = "NAME=FILE[,ro]",
      description = "Serve an image file as a disk; see ./vmft disk serve. Repeatable.")
  private List<ExportArgument> disks = List.of();

  @Option(
      names = "--disk-port",
      paramLabel = "PORT",
      defaultValue = "10809",
      description = "Port of the disk server (default ${DEFAULT-VALUE}).")
  private int diskPort;

  @Mixin private WatchOptions watching;
  @Mixin private EventOptions events;
  @Mixin private TlsOptions tls;
  @Spec private CommandSpec spec;

  @Override
  public Integer call() throws InterruptedException {
    events.watchStdin();
    new HostService(directory, offersNetworks, disks, diskPort, watching.alarms())
        .run(tls.settings(), events.sink());
    return ExitStatus.OK.code();
  }

  @Command(
      name = "remove",
      description = "Remove a dead or retired host from the list of all hosts.",
      mixinStandardHelpOptions = true)
  int remove(
      @Parameters(paramLabel = "NAME", description = "Its name in ./vmft certs.") String name,
      @Mixin TlsOptions options) {
    spec.commandLine().getOut().println(HostService.remove(name, options.settings()));
    spec.commandLine().getOut().flush();
    return ExitStatus.OK.code();
  }
}
