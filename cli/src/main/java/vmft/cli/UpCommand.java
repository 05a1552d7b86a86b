package vmft.cli;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.host.HostService;
import vmft.run.MachineOffer.Services;
import vmft.up.Agent;
import vmft.up.Blueprints;
import vmft.up.Operator;
import vmft.up.Outcome;

/** Describes a machine at the arbiter, and takes this host's steps for it unless it is detached. */
@Command(
    name = "up",
    description = {
      "Run a machine that survives the loss of its host.",
      "",
      "With --detach, type it once, on a host that has the guest; './vmft host' does the rest."
          + " Without it, type it on every host that shall take part: the first runs the machine,"
          + " the second protects it, and the others are spares. On a computer without a list of"
          + " hosts (./vmft certs), everything runs there."
    },
    footer = {
      "",
      "Examples:",
      "  ./vmft up kv",
      "  ./vmft up linux-redis-server --volume /data:1G --publish 6379:6379 --detach"
    },
    mixinStandardHelpOptions = true)
final class UpCommand extends AgentCommand {
  /** What {@code protect} does in any case: every start is a new one, and the console is there. */
  private static final Set<String> IMPLIED = Set.of(WishOptions.NEW, "--interactive");

  /** What {@code protect} takes besides the machine. */
  private static final Set<String> LOCAL =
      Set.of(
          WishOptions.PUBLISH,
          "--trace",
          "--silence-limit",
          "--max-silence",
          "--digest-every",
          "--full-digest-each");

  /** What a detached machine takes besides its settings. */
  private static final Set<String> DETACHED =
      Set.of("--switch", "--bridge", "--certs", "--insecure");

  @Mixin private WishOptions wishes;

  /** For {@link vmft.cluster.Pair}, like the next one; see {@link Agent.OneReplica}. */
  @Option(names = "--one-replica", hidden = true)
  private boolean oneReplica;

  @Option(names = "--join-via", hidden = true)
  private HostAndPort via;

  @Override
  public Integer call() throws InterruptedException {
    if (ThisHost.list(options().tls()).isEmpty()) {
      return onThisComputer();
    }
    refuse(
        option -> option.longestName().equals("--tas"),
        " cannot be combined with a list of hosts, who are the arbiter");
    if (wishes.detaches()) {
      refuse(
          option ->
              !isOfMachine(option)
                  && !MachineOptions.belongsTo(WishOptions.class, option)
                  && !DETACHED.contains(option.longestName()),
          " is for the replica of this command, so it cannot be combined with --detach; see ./vmft host --help");
    }
    var unused = settings(); // refuses wrong values before anything changes
    watchStdin();
    return ListedHosts.with(options().tls(), this::up);
  }

  private int up(Registry registry) throws IOException, InterruptedException {
    String name = wishes.name(options());
    if (!oneReplica) { // a pair has a switch to itself
      options().useMac(Blueprints.macOf(registry.hosts().machine(name)));
    }
    wishes.refusePortsOf(registry.hosts());
    Services network = givenNetwork();
    WishOptions.Order order = wishes.order(options(), network, this::isGiven);
    if (wishes.detaches()) {
      HostService.requireRunning(registry.hosts());
    }
    Consumer<String> notes = events().sink()::note;
    new Operator(registry, options().tls(), name, notes)
        .up(order.wish(), order.sources(), !wishes.detaches());
    if (!wishes.detaches()) {
      return runAgent(
          registry,
          new Agent.Assignment(
              name,
              true,
              order.sources().ownDisk(),
              network,
              Optional.of(new Agent.OneReplica(Optional.ofNullable(via)))
                  .filter(it -> oneReplica)));
    }
    spec()
        .commandLine()
        .getOut()
        .println(new Outcome(registry, options().tls(), name, notes).protection());
    return ExitStatus.OK.code();
  }

  private static boolean isOfMachine(OptionSpec option) {
    return MachineOptions.isSetting(option) || MachineOptions.isFile(option);
  }

  /** Without other hosts, this computer has three of its own. */
  private int onThisComputer() {
    refuse(
        option ->
            !isOfMachine(option)
                && !IMPLIED.contains(option.longestName())
                && !LOCAL.contains(option.longestName()),
        " needs a list of hosts, which './vmft certs' writes");
    List<String> given =
        new ArrayList<>(spec().root().commandLine().getParseResult().originalArgs());
    given.set(0, "protect");
    given.removeAll(IMPLIED);
    String[] arguments = given.toArray(String[]::new);
    return Main.commandLineFor(arguments).execute(arguments);
  }
}
