package vmft.replica;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import vmft.channel.Message.Snapshot;
import vmft.core.ByteRange;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.DiskData;
import vmft.log.LogEntry.DiskDone;
import vmft.replay.ReplayableMachine;

/**
 * One disk per replica (paper §4.1). The disk is part of the replica's state: its writes are
 * visible to no other machine, so they do not wait for the output rule. Overlapping requests run in
 * the order in which the guest made them, so both disks always have the same content.
 *
 * <p>After a power failure the machine may boot from either disk. So outputs that follow a flush
 * wait until the backup has run past its completion, which it does only once its own disk has
 * answered.
 *
 * <p>Where a write failed on the primary, the two disks may differ until something else is written
 * there. Data read from such a place travels in the log.
 *
 * <p>A new backup copies the disk while the machine runs. It repeats all requests from the
 * machine's snapshot on, but may find newer data than this replica did. So all data travels in the
 * log until it protects the machine.
 *
 * <p>A newer release gets no log. After each further snapshot, it copies again what this disk has
 * changed since the one before. It repeats the requests that are outstanding in the last one.
 */
final class SeparateDisk extends LiveDisk {
  /**
   * The most failed writes that are tracked, which is more than a disk has bad sectors. Beyond
   * that, all its content is in doubt.
   */
  private static final int MAX_FAILED_WRITES = 1_000;

  /** Number of a flush that the guest does not know. */
  private static final long SNAPSHOT_FLUSH = Long.MIN_VALUE;

  private final ReplayableMachine machine;
  private final ReplicaPorts ports;
  private final RequestOrder order;
  private long next;
  private final List<DiskRequest> failedWrites = new ArrayList<>();
  private boolean everythingInDoubt;
  private boolean isProtected = true;

  private boolean flushRequested;

  /** The numbers of outstanding requests that are in their second attempt. */
  private final Set<Long> retried = new HashSet<>();

  /**
   * The ranges that have changed since the last snapshot for a newer release, or null if there is
   * no such release.
   */
  private ChangedRanges changed;

  /** The last two counts at which the guest saw a flush succeed; -1 for never. */
  private long flushedAt = -1;

  private long flushedBefore = -1;

  /** Requests below this number were made before the present backup protected the machine. */
  private long termStart;

  /**
   * @param next number of the first request that was not added to {@code order}
   */
  SeparateDisk(ReplayableMachine machine, ReplicaPorts ports, RequestOrder order, long next) {
    this.machine = machine;
    this.ports = ports;
    this.order = order;
    this.next = next;
  }

  /**
   * Submits requests to a separate disk. A discarded range may hold anything afterwards, and
   * something else on each disk, so it is zeroed instead.
   */
  static Consumer<DiskRequest> submitter(ReplicaPorts ports) {
    return request -> ports.durability().submit(zeroInsteadOfDiscard(request), ports::submit);
  }

  static DiskRequest zeroInsteadOfDiscard(DiskRequest request) {
    return request.operation() == Operation.DISCARD
        ? new DiskRequest(
            request.number(), Operation.WRITE_ZEROES_AND_UNMAP, request.offset(), request.length())
        : request;
  }

  @Override
  void submitNew() {
    for (DiskRequest request : machine.diskRequestsFrom(next)) {
      flushRequested |= request.operation() == Operation.FLUSH;
      order.add(request);
    }
    next = machine.diskRequestsMade();
  }

  @Override
  boolean takeFlushRequested() {
    boolean requested = flushRequested;
    flushRequested = false;
    return requested;
  }

  /**
   * A guest that has not run since a flush cannot know of it. Waiting for that flush would last
   * until the guest runs again, because the backup never runs ahead.
   */
  @Override
  long awaitedCount() {
    return (machine.count() > flushedAt ? flushedAt : flushedBefore) + 1;
  }

  @Override
  void release(DiskRequest request) {
    throw new IllegalStateException("requests to a separate disk are no outputs: " + request);
  }

  /** A disk reports lost writes only once, so a second flush would hide them. */
  @Override
  boolean retry(long number) {
    Optional<DiskRequest> request =
        order.find(number).filter(it -> it.operation() != Operation.FLUSH);
    if (request.isEmpty() || !retried.add(number)) {
      return false;
    }
    ports.submit(zeroInsteadOfDiscard(request.get())); // the store has logged it already
    return true;
  }

  @Override
  void onAnswer(long request) {
    retried.remove(request);
    if (changed != null) {
      order
          .find(request)
          .filter(it -> it.operation().changesDisk() && it.length() > 0)
          .ifPresent(it -> changed.add(new ByteRange(it.offset(), it.offset() + it.length())));
    }
    order.onDone(request);
  }

  @Override
  List<ByteRange> onUpgradeSnapshot() {
    flushForCopy();
    List<ByteRange> ranges = changed == null ? List.of() : changed.toList();
    changed = new ChangedRanges(Snapshot.MAX_DISK_RANGES);
    return ranges;
  }

  @Override
  void onNoUpgrade() {
    changed = null;
  }

  /** A new backup copies the disk only after a flush, which shows that no write is missing. */
  private void flushForCopy() {
    ports.submit(new DiskRequest(SNAPSHOT_FLUSH, Operation.FLUSH, 0, 0));
  }

  @Override
  void onBackupExecuted(long count, boolean joining) {
    boolean hasBackup = count != Long.MAX_VALUE && !joining;
    if (hasBackup && !isProtected) {
      termStart = machine.diskRequestsMade();
    }
    isProtected = hasBackup;
  }

  @Override
  LogEntry forBackup(LogEntry entry) {
    if (entry instanceof Control control && control.command() == Command.CHECKPOINT) {
      flushForCopy();
    }
    if (entry instanceof DiskDone done) {
      machine.diskRequest(done.request()).ifPresent(request -> noteDone(request, done));
    }
    return entry instanceof DiskData data && backupHas(data.request())
        ? data.withoutBytes()
        : entry;
  }

  private void noteDone(DiskRequest request, DiskDone done) {
    if (request.operation().changesDisk()) {
      noteChange(request, done.ok());
    } else if (request.operation() == Operation.FLUSH && done.ok() && done.count() > flushedAt) {
      flushedBefore = flushedAt;
      flushedAt = done.count();
    }
  }

  private void noteChange(DiskRequest change, boolean ok) {
    if (ok) {
      failedWrites.removeIf(change::covers);
    } else if (failedWrites.size() < MAX_FAILED_WRITES) {
      failedWrites.add(change);
    } else {
      everythingInDoubt = true;
    }
  }

  /** Whether the backup reads the same data from its own disk, and needs none for a store. */
  private boolean backupHas(long read) {
    return isProtected && read >= termStart && !isInDoubt(read) && !ports.durability().exists();
  }

  private boolean isInDoubt(long read) {
    return everythingInDoubt
        || (!failedWrites.isEmpty()
            && machine
                .diskRequest(read)
                .filter(request -> failedWrites.stream().anyMatch(request::overlaps))
                .isPresent());
  }

  /** This replica's own disk has had every request all along. */
  @Override
  int takeOver() {
    isProtected = false; // the other backup may have joined after an outstanding read began
    return 0;
  }
}
