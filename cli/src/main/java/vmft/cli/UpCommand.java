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
import picocli.CommandLine.Parameters;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.VmftException;
import vmft.fleet.Wish;
import vmft.host.HostService;
import vmft.run.MachineOffer.Services;
import vmft.up.Agent;
import vmft.up.Blueprints;
import vmft.up.Operator;
import vmft.up.Outcome;
import vmft.up.ServiceOperator;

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
      "  ./vmft up shop --package python3 --copy ./shop:/shop --volume /data:1G \\",
      "      --publish 8080:8000 -- python3 /shop/app.py",
      "  ./vmft up cache --container redis:8 --publish 6379:6379",
      "  ./vmft up blog --file compose.yaml --detach",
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
  @Mixin private ServiceOptions service;

  @Parameters(index = "1..*", paramLabel = "-- COMMAND", description = ServiceOptions.COMMAND)
  @SuppressWarnings("UnusedVariable") // read by the mixin
  private List<String> command;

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
    service.buildFor(options());
    watchStdin();
    return ListedHosts.with(options().tls(), this::up);
  }

  private int up(Registry registry) throws IOException, InterruptedException {
    String name = wishes.name(options());
    if (!oneReplica) { // a pair has a switch to itself
      options().useMac(Blueprints.macOf(registry.hosts().machine(name)));
    }

    Services network = givenNetwork();
    WishOptions.Order order = wishes.order(options(), network, this::isGiven);
    wishes.refusePortsOf(registry.hosts());
    if (wishes.detaches()) {
      HostService.requireRunning(registry.hosts());
    }
    Consumer<String> notes = events().sink()::note;
    ServiceOperator services = new ServiceOperator(registry, options().tls(), name, notes);
    Wish wish = oneReplica ? order.wish() : services.makeWayFor(order.wish(), order.sources());
    new Operator(registry, options().tls(), name, notes)
        .up(wish, order.sources(), !wishes.detaches());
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
    String protection = new Outcome(registry, options().tls(), name, notes).protection();
    services.awaitServices();
    spec().commandLine().getOut().println(protection);
    return ExitStatus.OK.code();
  }

  private static boolean isOfMachine(OptionSpec option) {
    return MachineOptions.isSetting(option)
        || MachineOptions.isFile(option)
        || ServiceOptions.isOne(option);
  }

  /** Without other hosts, this computer has three of its own. */
  private int onThisComputer() throws InterruptedException {
    boolean hasServices = service.areGiven() || options().services().isPresent();
    refuse(
        option ->
            !isOfMachine(option)
                && !IMPLIED.contains(option.longestName())
                && !LOCAL.contains(option.longestName())
                && !(hasServices && option.longestName().equals("--volume")),
        " needs a list of hosts, which './vmft certs' writes");
    if (!hasServices && !options().hasGuest() && LocalMachine.exists(options().guestName())) {
      throw VmftException.badInput(
          "on one computer, %s keeps only its volume; repeat the whole command that has started it",
          options().guest());
    }
    service.buildFor(options());
    List<String> given = new ArrayList<>(List.of("protect"));
    Optional.ofNullable(options().guest()).ifPresent(given::add);
    given.addAll(
        ProtectCommand.typed(
            spec(),
            option -> !ServiceOptions.isOne(option) && !IMPLIED.contains(option.longestName())));
    String[] arguments = given.toArray(String[]::new);
    return Main.commandLineFor(arguments).execute(arguments);
  }
}
