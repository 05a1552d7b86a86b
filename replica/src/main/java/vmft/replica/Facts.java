package vmft.replica;

import vmft.protocol.ReplicaState;

/**
 * What a milestone or an event says, in typed form, so that no program reads its text. Components
 * that do not apply are null, and JSON leaves them out.
 *
 * @param from the state that a replica has left
 * @param to the state that it has entered
 * @param requests number of disk requests that were reissued, or that a disk server refused as late
 * @param topic what a note is about
 */
public record Facts(ReplicaState from, ReplicaState to, Integer requests, Topic topic) {
  public static final Facts NONE = new Facts(null, null, null, null);

  /** Events that programs wait for. */
  public enum Topic {
    DISK_STALLED,
    DISK_CONNECTED,
    DISK_SHUT_OUT,
    /** A machine has opened or closed an export of a disk server. */
    EXPORT_OF_MACHINE,
    /** This host waits to become the next backup. */
    SPARE,
    /** A replica has won a term, and one of two backups still protects the machine. */
    BACKUP_KEPT
  }

  public static Facts transition(ReplicaState from, ReplicaState to) {
    return new Facts(from, to, null, null);
  }

  public static Facts reissued(int requests) {
    return new Facts(null, null, requests, null);
  }

  public static Facts about(Topic topic) {
    return new Facts(null, null, null, topic);
  }

  public static Facts exportOfMachine(long lateRequests) {
    return new Facts(
        null, null, (int) Math.min(lateRequests, Integer.MAX_VALUE), Topic.EXPORT_OF_MACHINE);
  }
}
