package vmft.replica.runtime;

import vmft.core.Term;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;

/** The connection to a remote disk. No method blocks; an unreachable disk is waited for. */
public interface DiskLink {
  /** Receives answers, on any thread, one call at a time. */
  interface Listener {
    void onAnswer(DiskAnswer answer);

    /** The disk is open in the term of the last {@link DiskLink#open}. */
    void onOpened();

    /**
     * The server has accepted a later term and rejects this replica from now on.
     *
     * @param reason one line
     */
    void onLost(String reason);
  }

  /** Sets the receiver of answers; called before any request. */
  void listen(Listener listener);

  void open(Term term);

  void submit(DiskRequest request);

  /** A backup's separate disk has become current; see {@link RunningReplica#hasCurrentDisk}. */
  default void onCurrent() {}

  /** The replica ends with a snapshot, which relies on every write that has been answered. */
  default void onMachineSaved() {}

  /** Whether this host could use the disk now; a backup tells its primary. */
  default boolean isReachable() {
    return true;
  }
}
