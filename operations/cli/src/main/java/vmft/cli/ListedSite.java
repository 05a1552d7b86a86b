package vmft.cli;

import java.io.IOException;
import java.util.Optional;
import vmft.control.Registry;
import vmft.host.HostService;
import vmft.host.adapters.RemoteCluster;
import vmft.host.agent.Agent;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.loops.Poll;
import vmft.host.records.Blueprint;
import vmft.host.records.Fleet;

/**
 * The hosts of a list. Without {@code --detach}, the command takes this host's steps itself.
 *
 * @param own the options of that replica
 */
record ListedSite(Registry registry, ReplicaOptions own, VerboseOption verbose, boolean detaches)
    implements UpSite {
  @Override
  public boolean hasMachine(String name) throws IOException, InterruptedException {
    return read(registry).machine(name).blueprint().isPresent();
  }

  @Override
  public ServiceUpdate.Done update(UpArguments up) throws InterruptedException {
    return new ServiceUpdate(up, Optional.of(registry), ServiceUpdate.Place.LIST)
        .run(() ->
            ArchitectureFacts.of(ListedHosts.with(own.machine().tls(), this::read), up.name()));
  }

  @Override
  public boolean isTaken(UpArguments up) throws IOException {
    return !detaches && MachineFolder.of(registry.hosts(), up.name()).isLocked();
  }

  @Override
  public int start(UpArguments typed, ServiceUpdate.Result update)
      throws IOException, InterruptedException {
    String name = typed.name();
    own.watchStdin();
    UpArguments up =
        typed.with(typed.machine().orMac(Blueprints.macOf(registry.hosts().machine(name))));
    if (up.machine()
        .services()
        .filter(it -> typed.upOptions().takesPortsOf(it, typed.network()))
        .isPresent()) {
      up = read(registry).machine(name).blueprint().map(up::keepingAddressOf).orElse(up);
    }
    UpOptions.Order order = up.order(false, update);
    up.checkAtHosts(registry, order.request());
    order
        .request()
        .guest()
        .filter(Blueprint::sharesCard)
        .flatMap(Blueprint::lan)
        .ifPresent(up.machine()::requireReachableAt);
    boolean isUpdate = up.describe(registry, name, order);
    if (!detaches) {
      return AgentRun.run(
          registry,
          own,
          verbose.audience(),
          up.protocol().settings(),
          new Agent.Assignment(name, true, order.sources().ownDisk(), up.network()));
    }
    up.command().println(up.awaitEnd(registry, update, isUpdate, up.notes()));
    return ExitStatus.OK.code();
  }

  private Fleet read(Registry from) throws IOException, InterruptedException {
    if (detaches) {
      HostService.requireRunning(from.hosts());
    }
    return RemoteCluster.run(
        from, own.events().sink()::note, it -> Poll.readBeforeCommand(it, !detaches));
  }
}
