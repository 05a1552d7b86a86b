package vmft.host.loops;

import java.util.Optional;
import vmft.control.ReplicaReport;
import vmft.host.decisions.Change;
import vmft.host.decisions.Duty;
import vmft.host.decisions.NextStep;
import vmft.host.decisions.Up;
import vmft.host.records.Copies;
import vmft.host.records.Fleet;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.Progress;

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
