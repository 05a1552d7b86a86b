package vmft.cli;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.host.adapters.RemoteCluster;
import vmft.host.commands.Outcome;
import vmft.host.commands.ServiceOperator;
import vmft.host.loops.Poll;
import vmft.host.records.Fleet;
import vmft.host.records.MachineState;

/** Describes a machine at the arbiter, and takes this host's steps for it unless it is detached. */
@Command(
    name = "up",
    description = {
      "Run a machine that survives the loss of its host.",
      "",
      "On one computer, it starts three hosts, in the background with --detach.",
      "",
      "In a cluster (${vmft} host init), type it once with --detach, on a host that has the guest."
          + " Without --detach, type it on every host that shall take part: the first runs the"
          + " machine, the second protects it, and the others are spares.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  ${vmft} up kv",
      "  ${vmft} up shop --package python3 --copy ./shop:/shop \\",
      "      --volume /data:1G --publish 8080:8000 -- python3 /shop/app.py",
      "  ${vmft} up cache --container redis:8 --publish 6379:6379",
      "  ${vmft} up blog --file compose.yaml --detach",
      "  ${vmft} up 100.conf --address 192.168.1.50 --detach"
    })
final class UpCommand extends Subcommand {
  @Mixin private ReplicaOptions own;
  @Mixin private UpOptions upOptions;
  @Mixin private ServiceOptions service;
  @Mixin private ProtocolOptions protocol;
  @Mixin private VerboseOption verbose;

  @Parameters(index = "1..*", paramLabel = "-- COMMAND", description = ServiceOptions.COMMAND)
  @SuppressWarnings("UnusedVariable") // read by the mixin
  private List<String> command;

  @Override
  public Integer call() throws InterruptedException {
    UpArguments up =
        new UpArguments(
            this, own.machine(), upOptions, service, protocol, own.givenNetwork(), this::tell);
    if (ThisHost.list(own.machine().tls()).isEmpty()) {
      return new LocalSite(false, Optional.empty()).run(up);
    }
    up.checkForList();
    return ListedHosts.with(
        own.machine().tls(),
        registry -> new ListedSite(registry, own, verbose, upOptions.detaches()).run(up));
  }

  private void tell(String line) {
    own.events().sink().note(line);
  }

  /** Returns one line, when the machine is protected and its services have started. */
  static String awaitProtection(
      Registry registry, String name, boolean isUpdate, Consumer<String> notes)
      throws IOException, InterruptedException {
    Fleet before = RemoteCluster.run(registry, notes, Poll::readAfterCommand);
    boolean continues = !isUpdate && before.machine(name).state() == MachineState.SAVED;
    String protection = new Outcome(registry, name, notes).protection();
    ServiceOperator services = new ServiceOperator(registry, name, notes);
    if (continues) {
      services.checkServices();
    } else {
      services.awaitServices(isUpdate);
    }
    return protection;
  }
}
