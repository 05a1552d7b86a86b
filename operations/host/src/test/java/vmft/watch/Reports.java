package vmft.watch;

import java.util.Arrays;
import vmft.control.MachineReport;
import vmft.control.ReplicaReport;
import vmft.mail.ServicesReport;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;
import vmft.replica.ReplicaStatus;

/** What replicas of the machine {@code kv-1} say. */
final class Reports {
  private Reports() {}

  static ReplicaReport replica(String address, ReplicaState state, long term) {
    return replica(address, state, term, null);
  }

  static ReplicaReport replica(
      String address, ReplicaState state, long term, ServicesReport services) {
    boolean isProtected = state == ReplicaState.PRIMARY || state == ReplicaState.BACKUP;
    ReplicaStatus status =
        new ReplicaStatus(
            state,
            "the reason",
            null,
            isProtected,
            1_000,
            new ReplicaStatus.Pace(2, 3_000_000, 1, 120_000),
            new ReplicaStatus.Log(4_000, 5_000, 8),
            new ReplicaStatus.Pending(6, 7, 9),
            ReplicaStatus.Work.NONE,
            "kv-1",
            term,
            false,
            null,
            null,
            ReplicaStatus.Tolerance.NONE,
            Roster.UNKNOWN);
    return new ReplicaReport(
        null, 0, "kv-1", 1, address, null, null, false, 0, null, status, null, null, services, null,
        null, 0);
  }

  static MachineReport machine(ReplicaReport... replicas) {
    return MachineReport.of(Arrays.asList(replicas)).get(0);
  }
}
