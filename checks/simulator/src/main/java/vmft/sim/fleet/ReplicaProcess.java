package vmft.sim.fleet;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import vmft.channel.HostAndPort;
import vmft.host.loops.MachineController;
import vmft.host.loops.Promise;
import vmft.host.loops.ReplicaLifecycle;
import vmft.host.loops.Supervisor;
import vmft.host.records.Blueprint;
import vmft.host.records.Records.Write;
import vmft.run.ReplicaEnd;

/** The process of a replica: runs a {@link MachineController} with simulated machines. */
final class ReplicaProcess extends Task implements MachineController.Runner, Supervisor.Child {
  private static final int TERMINATED = 143;

  final Truth truth;
  final Folder folder;
  final boolean invited;

  /** The replica that runs in this process, or null. */
  SimReplica replica;

  boolean shuttingDown;
  private String lastLine = "";
  private final MachineController controller;

  /**
   * @param invited whether an operator has typed {@code vmft up}
   */
  ReplicaProcess(World world, Node node, String machine, boolean invited) {
    super(world, node);
    this.invited = invited;
    this.truth = world.truth(machine);
    this.folder = world.folder(node, machine);
    this.controller = new MachineController(context, machine, folder, this, invited);
  }

  ReplicaProcess start() {
    afterMillis(1, 1500)
        .then(started -> controller.run())
        .listen(exit -> exit(shuttingDown ? TERMINATED : 0), this::fail);
    return this;
  }

  @Override
  void say(String line) {
    super.say(line);
    lastLine = line.replaceFirst("^fails: ", "");
    // A second up prints to a terminal of its own.
    if (folder.owner == this || !folder.isLocked()) {
      node.lastWords.put(truth.name, line);
    }
  }

  @Override
  void kill() {
    super.kill();
    if (replica != null) {
      replica.crashed = true;
      replica.close();
    }
  }

  @Override
  void terminate() {
    shuttingDown = true;
    after(0, controller::shutDown);
  }

  @Override
  public Promise<ReplicaEnd> run(ReplicaLifecycle lifecycle) {
    world.tell(this, lifecycle.step());
    node.requireReal("starts a replica");
    boolean durable = lifecycle.store().isPresent();
    return (durable ? new DurableReplica(this, lifecycle) : new ModelReplica(this, lifecycle))
        .run();
  }

  @Override
  public Promise<Boolean> standBy(HostAndPort live, Blueprint blueprint, boolean hasGuest) {
    return status(live, PATIENCE)
        .then(report ->
            run(() -> folder.addGuest(blueprint))
                .then(done -> delay(Duration.ofSeconds(1)))
                .map(over -> report.status().isProtected()));
  }

  @Override
  public boolean givesHeadStart() {
    return world.givesHeadStart;
  }

  @Override
  public void onSpare(String line) {
    world.tell(this, line);
  }

  @Override
  public void report(Write record) {
    if (world.reportsObstacles) {
      var _ = attempt(record, PATIENCE);
    }
  }

  // The simulated hosts have no separate disks and no cache of guests, and restore in no time.

  @Override
  public Optional<String> ownDisk(Blueprint blueprint) {
    return Optional.empty();
  }

  @Override
  public boolean findGuest(Blueprint blueprint) {
    return false;
  }

  @Override
  public void preload() {}

  @Override
  public void dropPreloaded() {}

  @Override
  public OptionalInt exitCode() {
    return exitCode;
  }

  @Override
  public String log() {
    return "above";
  }

  @Override
  public String lastWords() {
    return lastLine;
  }

  @Override
  public String toString() {
    return truth.name + "@" + node;
  }
}
