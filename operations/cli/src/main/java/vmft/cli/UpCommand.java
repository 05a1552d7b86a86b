package vmft.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;
import vmft.control.Registry;
import vmft.control.ThisHost;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.HostService;
import vmft.host.adapters.RemoteCluster;
import vmft.host.agent.Agent;
import vmft.host.commands.AddressCheck;
import vmft.host.commands.Outcome;
import vmft.host.commands.ServiceOperator;
import vmft.host.files.Blueprints;
import vmft.host.loops.Poll;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;
import vmft.local.LocalMachine;
import vmft.service.ArchitectureChoice;

/** Describes a machine at the arbiter, and takes this host's steps for it unless it is detached. */
@Command(
    name = "up",
    description = {
      "Run a machine that survives the loss of its host.",
      "",
      "On a single computer, it starts three hosts there, in the background with --detach.",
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
      "  ${vmft} up shop --arch amd64 --package python3 --copy ./shop:/shop \\",
      "      --volume /data:1G --publish 8080:8000 -- python3 /shop/app.py",
      "  ${vmft} up cache --container redis:8 --publish 6379:6379",
      "  ${vmft} up blog --file compose.yaml --address 192.168.1.50 --detach",
      "  ${vmft} up linux-redis-server --volume /data:1G --publish 6379:6379 --detach"
    })
class UpCommand extends AgentCommand {
  /** What a detached machine takes besides its settings. */
  private static final Set<String> DETACHED =
      Set.of("--switch", "--bridge", "--certs", "--insecure");

  /** What a machine on one computer takes besides that, and besides the options of its hosts. */
  private static final Set<String> LOCAL = Set.of("--trace", "--interactive", "--dir");

  @Mixin private UpOptions upOptions;
  @Mixin private ServiceOptions service;

  @Parameters(index = "1..*", paramLabel = "-- COMMAND", description = ServiceOptions.COMMAND)
  @SuppressWarnings("UnusedVariable") // read by the mixin
  private List<String> command;

  @Override
  public Integer call() throws InterruptedException {
    checkChangeOfArchitecture();
    if (ThisHost.list(options().tls()).isEmpty()) {
      return onThisComputer(false, Optional.empty());
    }
    checkForList();
    service.buildFor(
        options(),
        () ->
            ArchitectureFacts.of(
                ListedHosts.with(options().tls(), this::read), upOptions.name(options())));
    watchStdin();
    return ListedHosts.with(options().tls(), this::up);
  }

  final void checkChangeOfArchitecture() {
    if (isGiven(ArchitectureChoice.CHANGE_OPTION)) {
      if (options().wanted().isEmpty()) {
        throw VmftException.badInput(
            "--change-arch needs --arch, as in --arch amd64 --change-arch");
      }
      note(
          Program.named(
              "WARNING: a database's files may depend on the architecture, because the sign of char differs. Keep a dump of it, and rebuild its indexes afterwards. ./vmft rollback does not undo this"));
    }
  }

  final void checkForList() {
    refuse(
        option -> option.longestName().equals("--tas"),
        " cannot be combined with a list of hosts, who are the arbiter");
    if (upOptions.detaches()) {
      refuse(
          option -> !isForHosts(option),
          Program.named(
              " is for the replica of this command, so it cannot be combined with --detach; see ./vmft host --help"));
    }
    var unused = settings(); // refuses wrong values before anything changes
  }

  final void checkForThisComputer() {
    refuse(
        option ->
            option.longestName().equals("--bridge")
                || (option.longestName().equals("--address") && !isGiven("--switch"))
                || (!isForHosts(option)
                    && !LOCAL.contains(option.longestName())
                    && !MachineOptions.belongsTo(ProtocolOptions.class, option)),
        Program.named(" needs a list of hosts, which './vmft host init' begins"));
    if (upOptions.detaches()) {
      refuse(option -> LOCAL.contains(option.longestName()), " cannot be combined with --detach");
    }
    var unused = settings(); // refuses wrong values before anything starts
    OutputFiles.requireOwn(typed());
  }

  final UpOptions upOptions() {
    return upOptions;
  }

  final ServiceOptions service() {
    return service;
  }

  private int up(Registry registry) throws IOException, InterruptedException {
    String name = upOptions.name(options());
    options().useMac(Blueprints.macOf(registry.hosts().machine(name)));
    if (options().services().filter(it -> upOptions.takesPortsOf(it, givenNetwork())).isPresent()) {
      read(registry).machine(name).blueprint().ifPresent(upOptions::keepAddressOf);
    }
    UpOptions.Order order = order(false);
    upOptions.refusePortsOf(registry.hosts());
    if (upOptions.detaches()) {
      HostService.requireRunning(registry.hosts());
    }
    AddressCheck.requireUsable(registry, name, order.request());
    order
        .request()
        .guest()
        .filter(Blueprint::sharesCard)
        .flatMap(Blueprint::lan)
        .ifPresent(options()::requireReachableAt);
    boolean isUpdate = describe(registry, name, order);
    if (!upOptions.detaches()) {
      return runAgent(
          registry, new Agent.Assignment(name, true, order.sources().ownDisk(), givenNetwork()));
    }
    out().println(awaitProtection(registry, name, isUpdate, events().sink()::note));
    return ExitStatus.OK.code();
  }

  private Fleet read(Registry registry) throws IOException, InterruptedException {
    if (upOptions.detaches()) {
      HostService.requireRunning(registry.hosts());
    }
    return RemoteCluster.run(
        registry, events().sink()::note, it -> Poll.readBeforeCommand(it, !upOptions.detaches()));
  }

  final UpOptions.Order order(boolean local) {
    return upOptions.order(options(), givenNetwork(), local, this::isGiven);
  }

  /**
   * Makes the machine's description at the arbiter fit the options; see {@link ServiceOperator#up}.
   */
  final boolean describe(Registry registry, String name, UpOptions.Order order)
      throws InterruptedException {
    ServiceOperator operator = new ServiceOperator(registry, name, events().sink()::note);
    return operator.up(operator.makeWayFor(order.request(), order.sources()), order.sources());
  }

  /** Returns one line, when the machine is protected and its services have started. */
  static String awaitProtection(
      Registry registry, String name, boolean isUpdate, Consumer<String> notes)
      throws IOException, InterruptedException {
    String protection = new Outcome(registry, name, notes).protection();
    new ServiceOperator(registry, name, notes).awaitServices(isUpdate);
    return protection;
  }

  /** Whether hosts honour an option, so that it needs no replica in this process. */
  private static boolean isForHosts(OptionSpec option) {
    return MachineOptions.isSetting(option)
        || MachineOptions.isFile(option)
        || ServiceOptions.isOne(option)
        || MachineOptions.belongsTo(UpOptions.class, option)
        || DETACHED.contains(option.longestName());
  }

  /**
   * Without other hosts, this computer has three of its own.
   *
   * @param anotherOne whether a guest that keeps nothing gets a new machine if one has its name
   */
  final int onThisComputer(boolean anotherOne, Optional<Path> logs) throws InterruptedException {
    checkForThisComputer();
    service.buildFor(
        options(), () -> ArchitectureFacts.of(LocalMachine.named(upOptions.name(options()))));
    LocalMachine machine = LocalMachine.named(upOptions.name(options()));
    if (!options().hasGuest() && !machine.keepsHosts() && machine.owner().isEmpty()) {
      if (machine.exists()) {
        throw VmftException.badInput(
            "%s has only its volume; repeat the whole command that has started it", machine.name());
      }
      var unusedFiles = options().files(); // says which guests there are
    }
    if (options().services().isPresent() && !isGiven(ArchitectureChoice.CHANGE_OPTION)) {
      machine.requireArchitecture(options().architecture());
    }
    if (givenNetwork().hasNetwork()) { // other machines may be in that network
      options().useMac(Blueprints.macOf(MachineId.create(machine.name())));
    }
    LocalUp local = new LocalUp(this, upOptions, logs);
    boolean keepsNothing = options().services().isEmpty() && !upOptions.keepsData();
    return anotherOne && keepsNothing && !upOptions.detaches() && !isGiven("--name")
        ? local.runAnother(machine.name())
        : local.run(machine);
  }
}
