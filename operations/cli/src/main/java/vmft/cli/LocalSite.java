package vmft.cli;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.core.MachineId;
import vmft.core.VmftException;
import vmft.host.files.Blueprints;
import vmft.local.LocalMachine;
import vmft.local.LocalMachine.Owner;
import vmft.local.LocalMachine.State;
import vmft.machine.Architecture;
import vmft.service.ArchitectureChoice;

/**
 * This computer, where each machine has three hosts of its own.
 *
 * @param anotherOne whether a guest that keeps nothing gets a new machine if one has its name
 * @param logs empty for the machine's own folder
 */
record LocalSite(boolean anotherOne, Optional<Path> logs) implements UpSite {
  @Override
  public int run(UpArguments up) throws InterruptedException {
    up.checkForThisComputer();
    LocalMachine.named(up.name()).requireNoRestore();
    try {
      return UpSite.super.run(up);
    } catch (IOException e) {
      throw LocalMachine.named(up.name()).failure(e);
    }
  }

  @Override
  public boolean hasMachine(String name) {
    return LocalMachine.named(name).exists();
  }

  @Override
  public ServiceUpdate.Done update(UpArguments up) throws IOException, InterruptedException {
    LocalMachine local = LocalMachine.named(up.name());
    boolean isDry = up.upOptions().isDry();
    if ((up.service().areGiven() || isDry)
        && (local.hasRunningHosts() || (local.keepsHosts() && local.hasReplicas()))) {
      return updateAtHosts(up, local, LocalHostOptions.of(local), Optional.empty());
    }
    if (up.service().areGiven() && !isDry && local.keepsHosts()) {
      var _ = up.upOptions().volumeOf(local, Optional.empty());
      if (up.upOptions().detaches()) {
        local.volume().noteOnChange().ifPresent(up.command()::note);
        return updateAtHosts(
            up, local, LocalHostOptions.of(local, up.command().spec), local.architecture());
      } else if (local.state().orElseThrow() != State.SAVED) {
        return new ServiceUpdate.Done(up, new ServiceUpdate.Result.Postponed());
      }
    }
    return new ServiceUpdate(up, Optional.empty(), ServiceUpdate.Place.LOCAL)
        .run(() -> ArchitectureFacts.of(local));
  }

  private static ServiceUpdate.Done updateAtHosts(
      UpArguments up, LocalMachine local, LocalHostOptions options, Optional<Architecture> starts)
      throws InterruptedException {
    List<ServiceUpdate> attempt = new ArrayList<>();
    try {
      return LocalHostsCommand.withHosts(
          local,
          options,
          starts,
          registry -> {
            attempt.add(new ServiceUpdate(up, Optional.of(registry), ServiceUpdate.Place.LOCAL));
            return attempt.getFirst().run(() -> ArchitectureFacts.of(local));
          });
    } finally {
      if (attempt.stream().anyMatch(ServiceUpdate::hasStoppedAgain)) {
        LocalHostsCommand.awaitEnd(local, local.owner());
      }
    }
  }

  @Override
  public boolean isTaken(UpArguments up) {
    return LocalMachine.named(up.name())
        .owner()
        .filter(it -> it.kind() == Owner.Kind.FOREGROUND)
        .isPresent();
  }

  @Override
  public int start(UpArguments typed, ServiceUpdate.Result update) throws InterruptedException {
    LocalMachine local = LocalMachine.named(typed.name());
    MachineOptions machine = typed.machine();
    if (!machine.hasGuest() && !local.keepsHosts() && local.owner().isEmpty()) {
      if (local.exists()) {
        throw VmftException.badInput(
            "%s has only its volume; repeat the whole command that has started it", local.name());
      }
      var _ = machine.files(); // says which guests there are
    }
    UpArguments up =
        typed.network().hasNetwork() // other machines may be in that network
            ? typed.with(machine.orMac(Blueprints.macOf(MachineId.create(local.name()))))
            : typed;
    if (update instanceof ServiceUpdate.Result.Postponed) {
      return new LocalUp(up, logs, update).run(local);
    }
    if (machine.services().isPresent() && !up.command().isGiven(ArchitectureChoice.CHANGE_OPTION)) {
      local.requireArchitecture(machine.architecture());
    }
    return anotherOne
            && up.keepsNothing()
            && !up.upOptions().detaches()
            && !up.command().isGiven("--name")
        ? new LocalUp(up, logs, update).runAnother(local.name())
        : new LocalUp(up.keepingVolumeOf(local), logs, update).run(local);
  }
}
