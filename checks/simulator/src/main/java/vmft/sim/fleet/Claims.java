package vmft.sim.fleet;

import java.util.List;
import java.util.stream.Stream;
import vmft.host.records.BackupRecord;
import vmft.host.records.Copy;
import vmft.host.records.Holder;
import vmft.host.records.MachineRecord;
import vmft.host.records.StoreRecord;

/**
 * What the hosts have told the arbiter about one machine, without any conclusion of vmft. The
 * checkers need it to know which files other hosts can have heard of.
 */
record Claims(long term, Holder holder, List<BackupRecord> backups, List<StoreRecord> states) {
  Claims(MachineRecord machine) {
    this(machine.term(), machine.holder(), machine.backups(), machine.reports().stores());
  }

  List<Copy> volumes() {
    return Stream.concat(
            holder.copies().stream(), backups.stream().flatMap(it -> it.copy().stream()))
        .toList();
  }

  /**
   * Returns the stores of the holder and the backups, without those that their hosts have given up.
   */
  List<Copy> stores() {
    return Stream.concat(
            Stream.of(new Copy(holder.host(), holder.store())),
            backups.stream().map(it -> new Copy(it.host(), it.store())))
        .filter(it -> !it.id().isEmpty() && !says(it, StoreRecord.State.LAPSED))
        .toList();
  }

  List<Copy> storesOrVolumes() {
    return stores().isEmpty() ? volumes() : stores();
  }

  boolean says(Copy store, StoreRecord.State state) {
    return states.stream().anyMatch(it -> it.store().equals(store) && it.state() == state);
  }
}
