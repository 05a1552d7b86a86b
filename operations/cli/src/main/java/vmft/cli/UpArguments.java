package vmft.cli;

import java.io.IOException;
import java.util.Set;
import java.util.function.Consumer;
import picocli.CommandLine.Model.OptionSpec;
import vmft.cli.disk.LoaderReport;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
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
import vmft.host.records.Blueprint;
import vmft.host.records.Setting;
import vmft.local.LocalMachine;
import vmft.mail.ServicesReport;
import vmft.net.LoopbackPorts;
import vmft.run.MachineOffer.Services;
import vmft.service.ArchitectureChoice;
import vmft.service.guest.DebianParts;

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
    Consumer<String> notes,
    UpOptions.Known known) {
  /** What a detached machine takes besides its settings. */
  private static final Set<String> DETACHED =
      Set.of(
          "--switch", "--bridge", "--certs", "--insecure", DeathOption.NAME, LoopbackPorts.OPTION);

  /** What a machine on one computer takes besides that, and besides the options of its hosts. */
  private static final Set<String> LOCAL = Set.of("--trace", "--interactive", "--dir");

  UpArguments(
      Subcommand command,
      MachineOptions machine,
      UpOptions upOptions,
      ServiceOptions service,
      ProtocolOptions protocol,
      Services network,
      Consumer<String> notes) {
    this(command, machine, upOptions, service, protocol, network, notes, UpOptions.Known.NOTHING);
  }

  UpArguments with(MachineOptions other) {
    return new UpArguments(command, other, upOptions, service, protocol, network, notes, known);
  }

  private UpArguments with(UpOptions.Known other) {
    return new UpArguments(command, machine, upOptions, service, protocol, network, notes, other);
  }

  /** Keeps the ports of a Compose file from replacing the address of a machine. */
  UpArguments keepingAddressOf(Blueprint present) {
    return with(new UpOptions.Known(present.sharesCard(), known.volume()));
  }

  /** Keeps to the volume that an earlier command has left on this computer. */
  UpArguments keepingVolumeOf(LocalMachine local) {
    return with(
        new UpOptions.Known(known.hasAddress(), upOptions.volumeOf(local, machine.services())));
  }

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
    var _ = protocol.settings(); // refuses wrong values before anything changes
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
    var _ = protocol.settings(); // refuses wrong values before anything starts
    OutputFiles.requireOwn(command.typed());
  }

  UpOptions.Order order(boolean local) {
    return upOptions.order(machine, network, known, local, command::isGiven);
  }

  /** The same, with what the first half of the command has left for a boot. */
  UpOptions.Order order(boolean local, ServiceUpdate.Result update) {
    UpOptions.Order order = order(local);
    return update instanceof ServiceUpdate.Result.Staged staged
        ? new UpOptions.Order(
            order.request().with(Setting.WISH, staged.wish().word()), order.sources())
        : order;
  }

  /** Refuses a request that the hosts of a list could not honour. */
  void checkAtHosts(Registry registry, UpRequest request) throws IOException, InterruptedException {
    PortCheck.refusePortsOf(registry.hosts(), request);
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

  /**
   * Checks and copies the disks of the guest. A machine that exists keeps its volume, which is
   * newer.
   *
   * @param exists whether a machine has the name
   */
  UpArguments withDisk(boolean exists, boolean local) throws InterruptedException {
    if (exists && !upOptions.discardsDisk()) {
      command.refuse(
          option ->
              (local || upOptions.detaches())
                  && option.longestName().matches("--disk-file|--cloud-init|--ssh-key"),
          Program.named(
                  " is for a new machine, and %s exists. Leave it out, add --name, or first give up the present disks: ./vmft remove %1$s --discard")
              .formatted(name()));
      command.note(
          Program.named(
                  "%s exists, and keeps its own disk. For a second machine from %s, add --name.")
              .formatted(name(), machine.foreignMachine().orElseThrow()));
      return with(machine.withMachineOfDisk());
    } else if (upOptions.isDry()) {
      throw VmftException.badInput(
          Program.named("--dry-run is for services; ./vmft config checks a virtual machine"));
    }
    UpArguments up = with(DiskGuest.inspect(machine, command));
    DiskGuest guest = up.machine.diskGuest().orElseThrow();
    guest.requireUnused();
    var _ = up.order(local); // refuses wrong options before the copy, which may take long
    guest.report(up.machine, command);
    guest.copy(command);
    return up;
  }

  /** Refuses an entry that the menu on an existing machine's volume lacks. */
  void requireBootEntry() throws IOException, InterruptedException {
    String entry = machine.loaderOptions().arguments();
    if (!entry.endsWith("=default")) {
      DiskClientOptions.Source volume =
          DiskClientOptions.with(machine.devices()).peekAtMachine(name());
      LoaderReport.of(DebianParts.loader(), volume.store(), volume.drives(), entry, name())
          .requireWantedEntry(name());
    }
  }

  /** Whether nothing of a new machine outlives its replicas. */
  boolean keepsNothing() {
    return machine.services().isEmpty() && machine.copiedDisk().isEmpty() && !upOptions.keepsData();
  }

  /**
   * Returns one line, when the machine is protected and its services have started.
   *
   * @param isReplaced whether it has booted with the release of this command's guest
   */
  String awaitEnd(
      Registry registry, ServiceUpdate.Result update, boolean isReplaced, Consumer<String> progress)
      throws IOException, InterruptedException {
    upOptions.archives().apply(registry, name(), progress);
    String protection =
        switch (update) {
          case ServiceUpdate.Result.Updated _ ->
              new Outcome(registry, name(), progress).protection();
          case ServiceUpdate.Result.Staged staged -> {
            String line = new Outcome(registry, name(), progress).protection();
            new UpdateWatch(registry, name(), progress)
                .finishBoot(staged.number(), staged.looks(), staged.before());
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
        || option.longestName().startsWith(RepositoryOptions.NAME)
        || DETACHED.contains(option.longestName());
  }
}
