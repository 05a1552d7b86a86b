package vmft.sim.fleet;

import static vmft.sim.EventQueue.SECOND;

import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.channel.HostAndPort;
import vmft.fleet.Blueprint;
import vmft.fleet.Fleet;
import vmft.fleet.MachineRecord;
import vmft.fleet.Watch;
import vmft.replica.ReplicaStatus;

/** One look at a machine, as {@link vmft.up.Lookout} takes it. */
record Sight(
    Fleet fleet,
    MachineRecord machine,
    Optional<ReplicaStatus> holder,
    Duration watched,
    Duration vacant) {
  private static final long PATIENCE = 3 * SECOND;

  /** Reads the arbiter and asks the holder. */
  static void take(Task task, Watch watch, String name, Consumer<Sight> then, Runnable failed) {
    long began = task.world.now();
    task.world.arbiter.read(
        task,
        fleet -> of(task, watch, fleet, name, began, then),
        () -> {
          watch.onGap();
          failed.run();
        });
  }

  /** Uses a read that has just ended. */
  static void of(
      Task task, Watch watch, Fleet fleet, String name, long began, Consumer<Sight> then) {
    World world = task.world;
    MachineRecord machine = watch.onRead(fleet.machine(name), began, world.now());
    Optional<HostAndPort> address = machine.holder().address();
    Optional<ReplicaStatus> holder =
        address
            .flatMap(at -> world.replicaAt(task.node, at, name))
            .filter(it -> it.state.isLive() || it.state.isClaiming())
            .map(Replica::status);
    Sight sight = new Sight(fleet, machine, holder, watch.watched(), watch.vacant(holder));
    if (address.isPresent() && world.isSilent(task.node, address.get())) {
      task.after(PATIENCE, () -> then.accept(sight));
    } else {
      then.accept(sight);
    }
  }

  Blueprint blueprint() {
    return machine.description().orElseThrow().blueprint();
  }
}
