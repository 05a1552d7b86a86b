package vmft.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import picocli.CommandLine.Model.OptionSpec;
import vmft.control.Registry;
import vmft.control.ReplicaReport;
import vmft.core.MachineId;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.commands.Checkup;
import vmft.host.commands.Outcome;
import vmft.host.commands.ServiceOperator;
import vmft.host.files.Blueprints;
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

  private void checkChangeOfArchitecture() {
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
    checkChangeOfArchitecture();
    if (upOptions.detaches()) {
      command.refuse(
          option -> !isForHosts(option),
          Program.named(
              " is for the replica of this command, so it cannot be combined with --detach; see ./vmft host --help"));
    }
    var unused = protocol.settings(); // refuses wrong values before anything changes
  }

  void checkForThisComputer() {
    checkChangeOfArchitecture();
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

  /**
   * Makes the machine's description at the arbiter fit the options; see {@link ServiceOperator#up}.
   */
  boolean describe(Registry registry, String name, UpOptions.Order order)
      throws InterruptedException {
    ServiceOperator operator = new ServiceOperator(registry, name, notes);
    return operator.up(operator.makeWayFor(order.request(), order.sources()), order.sources());
  }

  private ServiceUpdate.Result buildOrUpdate(LocalMachine local) throws InterruptedException {
    ArchitectureFacts.Inquiry facts = () -> ArchitectureFacts.of(local);
    boolean runs;
    try {
      runs =
          (service.areGiven() || upOptions.isDry())
              && (local.hasRunningHosts() || (local.keepsHosts() && local.hasReplicas()));
    } catch (IOException e) {
      throw local.failure(e);
    }
    return runs
        ? LocalHostsCommand.withHosts(
            local,
            LocalHostOptions.of(local),
            registry -> new ServiceUpdate(this, Optional.of(registry), true).run(facts))
        : new ServiceUpdate(this, Optional.empty(), true).run(facts);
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
   * @param isReplaced whether it has booted with other services
   */
  String awaitEnd(
      Registry registry, ServiceUpdate.Result update, boolean isReplaced, Consumer<String> progress)
      throws IOException, InterruptedException {
    if (update == ServiceUpdate.Result.UPDATED) {
      return new Outcome(registry, name(), progress).protection();
    }
    String protection = UpCommand.awaitProtection(registry, name(), isReplaced, progress);
    if (update == ServiceUpdate.Result.BUILT && machine.services().isPresent()) {
      // A saved machine continues with its memory, whatever the command says.
      Checkup.of(registry, registry.read(name()), name())
          .holder()
          .map(ReplicaReport::services)
          .map(ServicesReport::version)
          .filter(it -> it.number() > 0)
          .ifPresent(it ->
              progress.accept(
                  "WARNING: %s keeps the services of its update %d. To replace them, repeat this command with all their options"
                      .formatted(name(), it.number())));
    }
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
    if (update == ServiceUpdate.Result.SHOWN) {
      return ExitStatus.OK.code();
    } else if (update == ServiceUpdate.Result.UPDATED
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
