package vmft.sim.fleet;

import java.util.List;
import java.util.Map;
import vmft.host.decisions.Health;
import vmft.host.loops.Decisions;
import vmft.host.records.Copy;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.net.Publication;
import vmft.sim.StoreBug;

/** Tests override one method to plant a bug, and expect a checker to find it. */
interface Bugs extends Decisions {
  Bugs NONE = new Bugs() {};

  /** Hosts that wait for a silence before each restart, as those of release 1.3 do. */
  class WaitingForSilence implements Bugs {
    @Override
    public boolean hasEnded(MachineRecord machine) {
      return false;
    }

    @Override
    public boolean owesReport(MachineRecord machine, String host) {
      return Copy.on(host, machine.stores()).isPresent();
    }
  }

  /** Hosts whose commands take two writes, too, as during an upgrade. */
  class Release13 extends WaitingForSilence {
    @Override
    public boolean hasTransactions() {
      return false;
    }
  }

  default Health health(MachineRecord machine, Health.Evidence seen) {
    return Health.of(machine, seen);
  }

  default Map<String, List<Publication>> published(Fleet fleet) {
    return fleet.published();
  }

  /** What the operator reads of a line that vmft prints. */
  default String advice(String line) {
    return line;
  }

  default StoreBug ofStores() {
    return StoreBug.NONE;
  }

  default boolean joinsReadTheDisk() {
    return true;
  }

  default boolean locksAreExclusive() {
    return true;
  }

  /** False for hosts of release 1.3. */
  default boolean hasTransactions() {
    return true;
  }

  default boolean reportsRelease() {
    return true;
  }

  default boolean surveysNetwork() {
    return true;
  }

  default boolean drainSeesProcesses() {
    return true;
  }
}
