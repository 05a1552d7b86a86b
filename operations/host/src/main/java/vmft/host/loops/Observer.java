package vmft.host.loops;

import java.time.Duration;
import java.util.Optional;
import vmft.channel.HostAndPort;
import vmft.control.ReplicaReport;
import vmft.host.decisions.Placement;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.host.records.Watch;
import vmft.protocol.ReplicaState;

/** Follows one machine at the arbiter and at its holder. */
public final class Observer {
  private final LoopContext context;
  private final String name;
  private final boolean noLocalReplica;
  private final Watch watch = new Watch();

  /**
   * @param noLocalReplica whether the caller has the lock of the machine's folder, or has found it
   *     free
   */
  public Observer(LoopContext context, String name, boolean noLocalReplica) {
    this.context = context;
    this.name = name;
    this.noLocalReplica = noLocalReplica;
  }

  /**
   * Fails if no majority of the hosts answers.
   *
   * @param everything whether the fleet has the other machines, too
   * @param patience with the holder
   */
  public Promise<Observation> observe(boolean everything, Duration patience) {
    long began = context.loop().now();
    return (everything ? context.cluster().read() : context.cluster().read(name))
        .handle(
            fleet -> observe(fleet, began, context.loop().now(), patience),
            failure -> {
              watch.onGap();
              return Promise.failed(failure);
            });
  }

  /** Uses a read that was made between two monotonic times. */
  Promise<Observation> observe(Fleet fleet, long began, long ended, Duration patience) {
    MachineRecord machine = watch.onRead(fleet.machine(name), began, ended);
    // Replicas of older releases take no lock, but they have no store either.
    boolean dead =
        noLocalReplica
            && !machine.holder().store().isEmpty()
            && machine.holder().host().equals(context.cluster().self());
    return ask(machine.holder().address().filter(it -> !dead), patience)
        .map(holder ->
            new Observation(
                fleet,
                machine,
                holder,
                watch.watched(),
                watch.vacant(
                    holder
                        .filter(it -> Placement.needsBackup(fleet, machine, it.status()))
                        .isPresent())));
  }

  private Promise<Optional<ReplicaReport>> ask(Optional<HostAndPort> address, Duration patience) {
    if (address.isEmpty()) {
      return Promise.of(Optional.empty());
    }
    return context
        .cluster()
        .status(address.get(), patience)
        .map(report -> Optional.of(report).filter(this::runsMachine))
        .recover(silence -> Promise.of(Optional.empty()));
  }

  /** Another machine may have taken the address. */
  private boolean runsMachine(ReplicaReport report) {
    ReplicaState state = report.status().state();
    return report.machine().equals(context.cluster().records().key(name).name())
        && (state.isLive() || state.isClaiming());
  }
}
