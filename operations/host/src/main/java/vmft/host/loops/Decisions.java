package vmft.host.loops;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import vmft.control.ReplicaReport;
import vmft.host.decisions.Change;
import vmft.host.decisions.Duty;
import vmft.host.decisions.Identity;
import vmft.host.decisions.NextStep;
import vmft.host.decisions.Placement;
import vmft.host.decisions.Relief;
import vmft.host.decisions.Retention;
import vmft.host.decisions.Transition;
import vmft.host.decisions.Up;
import vmft.host.records.Copy;
import vmft.host.records.Fleet;
import vmft.host.records.Holder;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.Obstacle;
import vmft.host.records.Progress;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Room;
import vmft.replica.ReplicaStatus;
import vmft.tas.Reached;

/** The decisions that controllers carry out. The simulator's tests override one to plant a bug. */
public interface Decisions {
  Decisions REAL = new Decisions() {};

  default Identity identity(Identity before, List<Reached> answers) {
    return before.after(answers);
  }

  /** See {@link Placement} for the two flags. */
  default NextStep nextStep(Observation seen, Inventory local, boolean invited, boolean leaving) {
    Optional<ReplicaStatus> live = seen.holder().map(ReplicaReport::status);
    return new Placement(
            seen.fleet(),
            seen.machine(),
            hasEnded(seen.machine()),
            local,
            live,
            seen.vacant(),
            seen.usedBytes(),
            invited,
            leaving)
        .nextStep();
  }

  default boolean hasEnded(MachineRecord machine) {
    return machine.hasEnded();
  }

  /** Whether a host without a replica has a copy about which the others need its report. */
  default boolean owesReport(MachineRecord machine, String host) {
    return Copy.on(host, machine.stores()).or(() -> machine.copies().on(host)).isPresent();
  }

  default void check(Transition transition, MachineRecord from, Holder to, Reliance reliance) {
    transition.check(from, to, reliance);
  }

  default Change up(Up up) {
    return up.change();
  }

  default Optional<String> reasonToKeep(Retention retention, long recordedTerm, Progress left) {
    return retention.reasonToKeep(recordedTerm, left);
  }

  default Optional<Obstacle> obstacleToJoin(Room room, long neededBytes) {
    return room.obstacleTo(neededBytes);
  }

  default boolean givesUpHalfCopy(Retention retention, Observation seen, NextStep step) {
    return retention.givesUpHalfCopy(seen.fleet(), step, seen.damagedBlocks());
  }

  default Duty duty(Fleet fleet, MachineRecord machine, Duty.Replica replica) {
    return Duty.of(fleet, machine, replica);
  }

  default Relief.Step beforeLeaving(
      Relief relief, String host, Duty.Departure departure, Duration shuttingDown) {
    return relief.beforeLeaving(host, departure, shuttingDown);
  }
}
