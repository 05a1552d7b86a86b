package vmft.controller;

import java.util.Optional;
import vmft.control.ReplicaReport;
import vmft.fleet.Change;
import vmft.fleet.Copies;
import vmft.fleet.Duty;
import vmft.fleet.Fleet;
import vmft.fleet.Inventory;
import vmft.fleet.MachineRecord;
import vmft.fleet.NextStep;
import vmft.fleet.Progress;
import vmft.fleet.Up;

/** The decisions that controllers carry out. The simulator's tests override one to plant a bug. */
public interface Decisions {
  Decisions REAL = new Decisions() {};

  /** See {@link NextStep.Part} for the two flags. */
  default NextStep nextStep(Observation seen, Inventory local, boolean invited, boolean leaving) {
    NextStep.Part part = new NextStep.Part(invited, leaving, seen.vacant());
    return NextStep.of(
        seen.fleet(), seen.machine(), local, part, seen.holder().map(ReplicaReport::status));
  }

  default Change up(Up up) {
    return up.change();
  }

  /** See {@link Copies#reasonToKeep}. */
  default Optional<String> reasonToKeep(
      Copies copies, String host, long recordedTerm, Progress left) {
    return copies.reasonToKeep(host, recordedTerm, left);
  }

  default Duty duty(Fleet fleet, MachineRecord machine, Duty.Replica replica) {
    return Duty.of(fleet, machine, replica);
  }
}
