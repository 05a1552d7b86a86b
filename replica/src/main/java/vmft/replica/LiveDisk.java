package vmft.replica;

import java.util.List;
import vmft.core.ByteRange;
import vmft.device.disk.DiskRequest;
import vmft.log.LogEntry;
import vmft.replay.ReplayableMachine;

/**
 * How a live replica uses a remote disk: when a request may leave, and how much of its result the
 * backup gets through the log. There is one subclass for each way in which two replicas can use a
 * disk (paper §4.1 and §4.2).
 */
abstract class LiveDisk {
  static LiveDisk of(ReplayableMachine machine, ReplicaPorts ports) {
    return switch (machine.diskUse()) {
      case SHARED -> new SharedDisk(machine, ports);
      case SHARED_BACKUP_READS -> new SharedDiskBackupReads(machine, ports);
      case SEPARATE ->
          new SeparateDisk(machine, ports, new RequestOrder(SeparateDisk.submitter(ports)), 0);
    };
  }

  /** Submits new requests that need not wait; called after each run of the guest. */
  abstract void submitNew();

  /** Whether the backup's own disk has a new flush to do, since the last call. */
  boolean takeFlushRequested() {
    return false;
  }

  /** Instructions that the backup must retire before an output that is produced now may leave. */
  long awaitedCount() {
    return 0;
  }

  /** The output rule has released a request that changes the disk. */
  abstract void release(DiskRequest request);

  /** Submits a failed request again. Returns false if its failure is final. */
  boolean retry(long request) {
    return false;
  }

  /** The disk has answered a request. */
  void onAnswer(long request) {}

  /**
   * A newer release gets a snapshot of the machine as it stands.
   *
   * @return where its own disk has to be copied again; nothing at the first snapshot
   */
  List<ByteRange> onUpgradeSnapshot() {
    return List.of();
  }

  /** No newer release is taking the machine over. */
  void onNoUpgrade() {}

  /** The form in which the backup gets a log entry that has not taken effect yet. */
  LogEntry forBackup(LogEntry entry) {
    return entry;
  }

  /**
   * The slowest backup has retired {@code count} instructions.
   *
   * @param count {@link Long#MAX_VALUE} without a backup
   * @param joining whether a further one gets the log, and cannot read the disk's data itself yet
   */
  void onBackupExecuted(long count, boolean joining) {}

  /**
   * This replica has just gone live: submits again what the old primary may not have completed. The
   * disk is open in this replica's term, so the old primary's requests are rejected.
   *
   * @return the number of requests submitted again
   */
  abstract int takeOver();
}
