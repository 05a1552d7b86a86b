package vmft.replica.runtime;

import java.util.List;
import vmft.core.ByteRange;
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

  /** See {@link vmft.replica.ReplicaPorts#copyDiskAgain}. */
  default void copyAgain(List<ByteRange> ranges, DiskRequest flush) {
    throw new IllegalStateException("this disk is no copy");
  }

  /**
   * A backup's separate disk has become current; see {@link
   * vmft.replica.ReplicaPorts#onDiskCurrent}.
   */
  default void onCurrent(long requests) {}

  /** The replica ends with a snapshot, which relies on every write that has been answered. */
  default void onMachineSaved() {}

  /**
   * Whether the disk is this host's own, and hangs or has just failed a request. Unlike a server,
   * it is not waited for if the other replica can continue. True before the failed answer.
   */
  default boolean isSick() {
    return false;
  }

  /** Whether this host could use the disk now; a backup tells its primary. */
  default boolean isReachable() {
    return true;
  }
}
