package vmft.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import picocli.CommandLine.Model.OptionSpec;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.HostService;
import vmft.host.commands.AddressCheck;
import vmft.host.commands.Checkup;
import vmft.host.commands.Outcome;
import vmft.host.commands.RunningServices;
import vmft.host.commands.ServiceOperator;
import vmft.host.commands.UpdateWatch;
import vmft.host.decisions.UpRequest;
import vmft.host.files.Blueprints;
import vmft.host.records.Setting;
import vmft.local.LocalMachine;
import vmft.mail.ServicesReport;
import vmft.net.LoopbackPorts;
import vmft.run.MachineOffer.Services;
import vmft.service.ArchitectureChoice;

/**
 * The description of a machine, as {@code up}, {@code protect} and {@code config} get it from their
 * options.
 *
 * @param network the switch or bridge that the options name
 * @param notes gets the lines that say what the command waits for
 */
record UpArguments(
    Subcommand command,
    MachineOptions machine,
    UpOptions upOptions,
    ServiceOptions service,
    ProtocolOptions protocol,
    Services network,
    Consumer<String> notes) {
  /** What a detached machine takes besides its settings. */
  private static final Set<String> DETACHED =
      Set.of(
          "--switch", "--bridge", "--certs", "--insecure", DeathOption.NAME, LoopbackPorts.OPTION);

  /** What a machine on one computer takes besides that, and besides the options of its hosts. */
  private static final Set<String> LOCAL = Set.of("--trace", "--interactive", "--dir");

  /** The name of the machine. */
  String name() {
    return upOptions.name(machine);
  }

  private void checkRelease() {
    if (!service.areGiven()) {
      command.refuse(
          option -> option.longestName().matches("--service|--replace|--discard"),
          " needs an option of a service, such as --container or --env");
    }
    if (service.hasFiles() || upOptions.release().replaces()) {
      command.refuse(
          option -> option.longestName().equals("--service"),
          " cannot be combined with --file or --replace, which describe all services");
    }
    if (upOptions.release().kept().isPresent() && !upOptions.detaches()) {
      throw VmftException.badInput(ReleaseOptions.KEEP + " needs --detach");
    }
    if (command.isGiven(ArchitectureChoice.CHANGE_OPTION)) {
      if (machine.wanted().isEmpty()) {
        throw VmftException.badInput(
            "--change-arch needs --arch, as in --arch amd64 --change-arch");
      }
      command.note(
          Program.named(
              "WARNING: a database's files may depend on the architecture, because the sign of char differs. Keep a dump of it, and rebuild its indexes afterwards. ./vmft rollback does not undo this"));
    }
  }

  void checkForList() {
    checkRelease();
    if (upOptions.detaches()) {
      command.refuse(
          option -> !isForHosts(option),
          Program.named(
              " is for the replica of this command, so it cannot be combined with --detach; see ./vmft host --help"));
    }
    var unused = protocol.settings(); // refuses wrong values before anything changes
  }

  void checkForThisComputer() {
    checkRelease();
    command.refuse(
        option ->
            option.longestName().equals("--bridge")
                || (option.longestName().equals("--address") && !command.isGiven("--switch"))
                || (!isForHosts(option)
                    && !LOCAL.contains(option.longestName())
                    && !MachineOptions.belongsTo(ProtocolOptions.class, option)),
        Program.named(" needs a list of hosts, which './vmft host init' begins"));
    if (upOptions.detaches()) {
      command.refuse(
          option -> LOCAL.contains(option.longestName()), " cannot be combined with --detach");
    }
    var unused = protocol.settings(); // refuses wrong values before anything starts
    OutputFiles.requireOwn(command.typed());
  }

  UpOptions.Order order(boolean local) {
    return upOptions.order(machine, network, local, command::isGiven);
  }

  /** The same, with what the first half of the command has left for a boot. */
  UpOptions.Order order(boolean local, ServiceUpdate.Result update) {
    UpOptions.Order order = order(local);
    return update instanceof ServiceUpdate.Result.Staged staged
        ? new UpOptions.Order(
            order.request().with(Setting.WISH, staged.wish().word()), order.sources())
        : order;
  }

  /** Refuses a request that the hosts of a list could not honour. Call it after {@link #order}. */
  void checkAtHosts(Registry registry, UpRequest request) throws IOException, InterruptedException {
    upOptions.refusePortsOf(registry.hosts());
    if (upOptions.detaches()) {
      HostService.requireRunning(registry.hosts());
    }
    AddressCheck.requireUsable(registry, name(), request);
  }

  /**
   * Makes the machine's description at the arbiter fit the options; see {@link ServiceOperator#up}.
   */
  boolean describe(Registry registry, String name, UpOptions.Order order)
      throws IOException, InterruptedException {
    return new ServiceOperator(registry, name, notes).up(order.request(), order.sources());
  }

  private ServiceUpdate.Result buildOrUpdate(LocalMachine local) throws InterruptedException {
    ArchitectureFacts.Inquiry facts = () -> ArchitectureFacts.of(local);
    boolean runs;
    boolean wakes;
    try {
      runs =
          (service.areGiven() || upOptions.isDry())
              && (local.hasRunningHosts() || (local.keepsHosts() && local.hasReplicas()));
      wakes =
          !runs
              && service.areGiven()
              && upOptions.detaches()
              && !upOptions.isDry()
              && local.keepsHosts();
      if (wakes) {
        upOptions.adoptVolumeOf(local, Optional.empty());
        local.volume().noteOnChange().ifPresent(command::note);
      }
    } catch (IOException e) {
      throw local.failure(e);
    }
    if (!runs && !wakes) {
      return new ServiceUpdate(this, Optional.empty(), true).run(facts);
    }
    List<ServiceUpdate> attempt = new ArrayList<>();
    try {
      return LocalHostsCommand.withHosts(
          local,
          runs ? LocalHostOptions.of(local) : LocalHostOptions.of(local, command.spec),
          local.architecture().filter(_ -> wakes),
          registry -> {
            attempt.add(new ServiceUpdate(this, Optional.of(registry), true));
            return attempt.getFirst().run(facts);
          });
    } finally {
      if (attempt.stream().anyMatch(ServiceUpdate::hasStoppedAgain)) {
        LocalHostsCommand.awaitEnd(local, local.owner());
      }
    }
  }

  /**
   * Copies the disk that is the guest. A machine that exists keeps its volume, which is newer.
   *
   * @param exists whether a machine has the name
   */
  void useDisk(boolean exists) throws InterruptedException {
    if (exists && !upOptions.discardsDisk()) {
      command.note(
          Program.named(
                  "%s exists, and keeps its own disk. For a new machine from %s, add --name, or first: ./vmft remove %1$s --discard")
              .formatted(name(), machine.foreignDisk().orElseThrow()));
      machine.useMachineOfDisk();
    } else if (upOptions.isDry()) {
      throw VmftException.badInput(
          "--dry-run is for services; a new machine from a disk always boots");
    } else {
      DiskGuest.prepare(machine, command);
    }
  }

  /** Whether nothing of a new machine outlives its replicas. */
  boolean keepsNothing() {
    return machine.services().isEmpty() && machine.copiedDisk().isEmpty() && !upOptions.keepsData();
  }

  /** Ends a command that has updated the machine of another one. */
  int endUpdated() {
    command.println(name() + " is updated.");
    return ExitStatus.OK.code();
  }

  /**
   * Returns one line, when the machine is protected and its services have started.
   *
   * @param isReplaced whether it has booted with the release of this command's guest
   */
  String awaitEnd(
      Registry registry, ServiceUpdate.Result update, boolean isReplaced, Consumer<String> progress)
      throws IOException, InterruptedException {
    String protection =
        switch (update) {
          case ServiceUpdate.Result.Updated _ ->
              new Outcome(registry, name(), progress).protection();
          case ServiceUpdate.Result.Staged staged -> {
            String line = new Outcome(registry, name(), progress).protection();
            new UpdateWatch(registry, name(), progress).finish(staged.number(), staged.looks());
            yield line;
          }
          default -> UpCommand.awaitProtection(registry, name(), isReplaced, progress);
        };
    if (update instanceof ServiceUpdate.Result.Built
        && machine.services().isPresent()
        && !isReplaced) {
      // A saved machine continues with its memory, whatever the command says.
      Checkup.of(registry, registry.read(name()), name())
          .holder()
          .map(ReplicaReport::services)
          .map(ServicesReport::version)
          .filter(it -> it.number() > 0)
          .ifPresent(_ ->
              progress.accept(
                  Program.named(
                          "%s keeps the release that its volume has; see ./vmft releases %1$s")
                      .formatted(name())));
    }
    if (upOptions.release().kept().isPresent()) {
      RunningServices.of(registry, name(), true, progress)
          .filter(it -> it.state().hasHistory())
          .orElseThrow(() ->
              VmftException.badInput(
                  "%s: %s has no history of releases", ReleaseOptions.KEEP, name()))
          .guest()
          .keep(upOptions.release().kept().get());
    }
    return protection;
  }

  /** Whether hosts honour an option, so that it needs no replica in this process. */
  private static boolean isForHosts(OptionSpec option) {
    return MachineOptions.isSetting(option)
        || MachineOptions.isFile(option)
        || ServiceOptions.isOne(option)
        || MachineOptions.belongsTo(UpOptions.class, option)
        || MachineOptions.belongsTo(ReleaseOptions.class, option)
        || DETACHED.contains(option.longestName());
  }

  /**
   * Runs the machine on this computer, which has three hosts of its own if there are no others.
   *
   * @param anotherOne whether a guest that keeps nothing gets a new machine if one has its name
   */
  int onThisComputer(boolean anotherOne, Optional<Path> logs) throws InterruptedException {
    checkForThisComputer();
    if (machine.foreignDisk().isPresent()) {
      LocalMachine known = LocalMachine.named(name());
      useDisk(known.exists());
    }
    if (service.areGiven()) {
      service.check(machine.guest());
    }
    LocalMachine local = LocalMachine.named(name());
    ServiceUpdate.Result update = buildOrUpdate(local);
    if (update instanceof ServiceUpdate.Result.Shown) {
      return ExitStatus.OK.code();
    } else if (update instanceof ServiceUpdate.Result.Updated
        && local
            .owner()
            .filter(it -> it.kind() == LocalMachine.Owner.Kind.FOREGROUND)
            .isPresent()) {
      return endUpdated();
    }
    if (!machine.hasGuest() && !local.keepsHosts() && local.owner().isEmpty()) {
      if (local.exists()) {
        throw VmftException.badInput(
            "%s has only its volume; repeat the whole command that has started it", local.name());
      }
      var unusedFiles = machine.files(); // says which guests there are
    }
    if (machine.services().isPresent() && !command.isGiven(ArchitectureChoice.CHANGE_OPTION)) {
      local.requireArchitecture(machine.architecture());
    }
    if (network.hasNetwork()) { // other machines may be in that network
      machine.useMac(Blueprints.macOf(MachineId.create(local.name())));
    }
    LocalUp start = new LocalUp(this, logs, update);
    return anotherOne && keepsNothing() && !upOptions.detaches() && !command.isGiven("--name")
        ? start.runAnother(local.name())
        : start.run(local);
  }
}
