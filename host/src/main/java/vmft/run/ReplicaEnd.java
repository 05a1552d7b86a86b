package vmft.run;

import vmft.protocol.ReplicaState;
import vmft.replica.ReplicaStatus;

/**
 * How a replica has ended.
 *
 * @param guestCode what the guest reported when it powered off; 0 means success
 */
public record ReplicaEnd(ReplicaStatus status, int guestCode) {
  /** Whether only this copy has stopped, so that the machine may be running elsewhere. */
  public boolean halted() {
    return status.state() == ReplicaState.HALTED;
  }
}
