package vmft.sim.fleet;

import java.util.List;
import java.util.Map;
import vmft.fleet.Change;
import vmft.fleet.Duty;
import vmft.fleet.Fleet;
import vmft.fleet.Health;
import vmft.fleet.Here;
import vmft.fleet.MachineRecord;
import vmft.fleet.NextStep;
import vmft.fleet.Up;
import vmft.net.Publication;

/** The decisions under test. Tests override one to plant a bug. */
interface Decisions {
  Decisions REAL = new Decisions() {};

  default NextStep nextStep(Sight sight, Here here, boolean invited, boolean leaving) {
    NextStep.Part part = new NextStep.Part(invited, leaving, sight.vacant());
    return NextStep.of(sight.fleet(), sight.machine(), here, part, sight.holder());
  }

  default Change up(Up up) {
    return up.change();
  }

  default Duty duty(Fleet fleet, MachineRecord machine, Duty.Replica replica) {
    return Duty.of(fleet, machine, replica);
  }

  default Health health(MachineRecord machine, Health.Evidence seen) {
    return Health.of(machine, seen);
  }

  default Map<String, List<Publication>> published(Fleet fleet) {
    return fleet.published();
  }
}
