package vmft.host.agent;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.MachineId;
import vmft.core.VmftException;
import vmft.event.Event;
import vmft.host.adapters.RemoteCluster;
import vmft.host.adapters.ThreadLoop;
import vmft.host.commands.Operator;
import vmft.host.files.Blueprints;
import vmft.host.files.MachineFolder;
import vmft.host.files.Neighbours;
import vmft.host.loops.ClusterClient;
import vmft.host.loops.LoopContext;
import vmft.host.loops.MachineController;
import vmft.host.loops.MachineFiles;
import vmft.host.loops.Promise;
import vmft.host.loops.ReplicaLifecycle;
import vmft.host.records.Blueprint;
import vmft.host.records.Records.Write;
import vmft.replica.Facts;
import vmft.run.MachineOffer.Services;
import vmft.run.OfferedMachine;
import vmft.run.ProtectedRun;
import vmft.run.RemoteDiskArgument;
import vmft.run.ReplicaEnd;
import vmft.tls.TlsSettings;
import vmft.trace.TraceException;

/** Runs a {@link MachineController} in this process, with real machines. */
public final class Agent implements MachineController.Runner {
  private final Registry registry;
  private final ProtectedRun run;
  private final TlsSettings tls;
  private final Assignment assignment;
  private final MachineFolder folder;
  private final ThreadLoop loop = new ThreadLoop("agent");
  private final MachineController controller;
  private final EarlyRestore early = new EarlyRestore();

  /** Whether this JVM has compiled the engine. */
  private boolean rehearsed;

  /** How many have run in this process. */
  private int replicas;

  /**
   * What this process is for.
   *
   * @param invited whether an operator has typed {@code vmft up}. Otherwise {@code vmft host} has
   *     started it, and it ends when it has nothing to do.
   * @param ownDisk this host's separate disk, if the operator names it
   * @param network this host's names for the machine's switch or bridge, if any
   */
  public record Assignment(
      String name, boolean invited, Optional<RemoteDiskArgument> ownDisk, Services network) {
    Assignment withDisk(Optional<RemoteDiskArgument> disk) {
      return new Assignment(name, invited, disk, network);
    }
  }

  public Agent(Registry registry, ProtectedRun run, Assignment assignment) {
    this.registry = registry;
    this.run = run;
    this.assignment = assignment;
    this.folder = MachineFolder.of(registry.hosts(), assignment.name());
    this.tls = run.setup().tls();
    LoopContext context = new RemoteCluster(loop, registry).context(run.setup().events()::note);
    this.controller =
        new MachineController(context, assignment.name(), folder, this, assignment.invited());
  }

  /** Makes {@link #run()} return, once a replica here has handed its machine over or saved it. */
  public void shutDown() {
    loop.after(Duration.ZERO, controller::shutDown);
  }

  /**
   * @return how the replica ended with which the machine ended; empty if there was none
   */
  public Optional<ReplicaEnd> run() throws InterruptedException {
    try (MachineFiles.Lock lock = this::release;
        loop) {
      return loop.await(controller::run).replica();
    } catch (IOException e) {
      throw new VmftException(
          Failure.FAILED,
          "cannot use %s: %s".formatted(folder.path(), TraceException.reason(e)),
          e);
    }
  }

  /**
   * Releases the machine's folder. After an interrupt, the monitor makes this wait until the
   * replica has ended.
   */
  private synchronized void release() throws IOException {
    early.close();
    controller.unlock();
  }

  @Override
  public Promise<ReplicaEnd> run(ReplicaLifecycle lifecycle) {
    return loop.call(() -> runReplica(lifecycle));
  }

  private synchronized ReplicaEnd runReplica(ReplicaLifecycle lifecycle)
      throws IOException, InterruptedException {
    Assignment own = assignment.withDisk(separateDisk(lifecycle.seen().blueprint()));
    Neighbours neighbours = Neighbours.following(registry, lifecycle.seen().fleet());
    registry.keepTerms(true);
    ReplicaEnd end =
        new ManagedReplica(loop, neighbours, folder, lifecycle, own, early, rehearsed)
            .runWith(run.forReplica(replicas + 1));
    registry.keepTerms(false);
    replicas++;
    rehearsed = true;
    return end;
  }

  @Override
  public Optional<String> ownDisk(Blueprint blueprint) throws IOException {
    return separateDisk(blueprint).map(it -> it.uri().toString());
  }

  private Optional<RemoteDiskArgument> separateDisk(Blueprint blueprint) throws IOException {
    if (assignment.ownDisk().isPresent() || !blueprint.hasSeparateDisks()) {
      return assignment.ownDisk();
    }
    return folder
        .lastServer(blueprint)
        .or(() -> Operator.formerDisk(registry.hosts(), assignment.name()))
        .map(server -> RemoteDiskArgument.parse(server + ",mode=separate"));
  }

  @Override
  public synchronized void preload() {
    new CrashWatch(folder.path(), registry.hosts().localFolder())
        .begin(folder.host())
        .ifPresent(run.setup().events()::note);
    early.start(folder, tls);
  }

  @Override
  public synchronized void dropPreloaded() {
    early.close();
  }

  @Override
  public boolean findGuest(Blueprint blueprint) {
    MachineId id = registry.hosts().machine(assignment.name());
    try {
      var _ =
          OfferedMachine.inFolder(
              Blueprints.offer(blueprint, id, Optional.empty()), folder.guest(blueprint), tls);
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** A spare learns from the live replica that it is needed, or from its broken connection. */
  @Override
  public Promise<Boolean> standBy(HostAndPort live, Blueprint blueprint, boolean hasGuest) {
    return loop.call(() -> {
      if (!rehearsed || !hasGuest) { // it gets ready now, and its operator learns now if it cannot
        OfferedMachine.fetch(live, tls, ClusterClient.PATIENCE, folder.guest(blueprint)).rehearse();
        rehearsed = true;
      }
      return OfferedMachine.watchProtected(live, tls).isPresent();
    });
  }

  @Override
  public void report(Write record) {
    var _ = loop.call(() -> registry.attempt(record, ClusterClient.PATIENCE));
  }

  @Override
  public boolean givesHeadStart() {
    return !rehearsed;
  }

  @Override
  public void onSpare(String line) {
    run.setup().events().accept(Event.note(Facts.Topic.SPARE, line));
  }
}
