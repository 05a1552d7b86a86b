package vmft.host.loops;

import java.time.Duration;
import java.util.Optional;
import vmft.control.ReplicaReport;
import vmft.host.decisions.Placement;
import vmft.host.records.Blueprint;
import vmft.host.records.Description;
import vmft.host.records.Fleet;
import vmft.host.records.MachineRecord;
import vmft.host.records.Reach;
import vmft.host.records.VolumeReport;
import vmft.host.records.Watch;

/**
 * What a process has seen of a machine at one moment.
 *
 * @param machine silent for at most as long as it has been {@code watched}
 * @param holder what the replica at the holder's address says, if it runs this machine
 * @param vacant see {@link Watch#vacant}
 */
public record Observation(
    Fleet fleet,
    MachineRecord machine,
    Optional<ReplicaReport> holder,
    Duration watched,
    Duration vacant) {

  /** Returns the machine's description, which must exist. */
  public Description description() {
    return machine.description().orElseThrow();
  }

  public Blueprint blueprint() {
    return description().blueprint();
  }

  /** See {@link Placement#isHeadStart}. The holder must have answered. */
  boolean isHeadStart(int place) {
    boolean hadPartner = holder.orElseThrow().partner() != null;
    int waitingClients = holder.map(ReplicaReport::reach).map(Reach::waitingClients).orElse(0);
    return Placement.isHeadStart(
        machine, place, hadPartner, holder.map(ReplicaReport::services), waitingClients, vacant);
  }

  /** Returns the used bytes of the running machine's volume, or 0 if that is unknown. */
  long usedBytes() {
    return holder.map(Observation::usedBytes).orElse(0L);
  }

  static long usedBytes(ReplicaReport live) {
    return volume(live).map(VolumeReport::usedBytes).orElse(0L);
  }

  /** Returns the number of damaged blocks in the running machine's volume. */
  long damagedBlocks() {
    return holder.flatMap(Observation::volume).map(VolumeReport::damagedBlocks).orElse(0L);
  }

  private static Optional<VolumeReport> volume(ReplicaReport replica) {
    return Optional.ofNullable(replica.reach()).map(Reach::volume);
  }

  /**
   * Returns this observation as it would be once every host has had its turn to become the backup.
   */
  Observation afterAllTurns() {
    return new Observation(
        fleet,
        machine,
        holder,
        watched,
        Placement.JOIN_TURN.multipliedBy(fleet.hosts().size()).plus(Placement.MAX_WAIT_FOR_COPY));
  }
}
