package vmft.replica;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.log.LogEntry;
import vmft.log.LogEntry.DiskData;
import vmft.log.LogEntry.DiskDone;
import vmft.replay.ReplayableMachine;

/**
 * One disk for both replicas, and the backup reads it too (paper §4.2), which keeps data out of the
 * log. The backup reads later than the primary and must find the same bytes. So a write that
 * overlaps a completed read waits until the backup has passed that read's completion. A read that
 * raced with a write may have returned either content; its data travels in the log.
 */
final class SharedDiskBackupReads extends SharedDisk {
  private record CompletedRead(DiskRequest request, long count) {}

  /** Outstanding reads whose data goes into the log. */
  private final Set<Long> racing = new HashSet<>();

  /**
   * Outstanding reads of which some data was left out of the log, by number. A write is released
   * during a shared run, when the machine cannot be asked for them.
   */
  private final Map<Long, DiskRequest> leftOut = new HashMap<>();

  /** Reads that the backup may not have completed, by count. */
  private final Deque<CompletedRead> aheadOfBackup = new ArrayDeque<>();

  /** Changes that the output rule has released and that wait for the backup's reads. */
  private final Deque<DiskRequest> waiting = new ArrayDeque<>();

  private boolean unprotected;

  /** Whether a second backup joins. Writes do not wait for it, so it would read too late. */
  private boolean joining;

  SharedDiskBackupReads(ReplayableMachine machine, ReplicaPorts ports) {
    super(machine, ports);
  }

  @Override
  void onNew(DiskRequest request) {
    for (DiskRequest other : machine.diskRequests()) {
      if (other.number() < request.number()) {
        readInRace(request, other)
            .filter(read -> !leftOut.containsKey(read))
            .ifPresent(racing::add);
      }
    }
    super.onNew(request);
  }

  /** The number of the request that reads what the other one changes. */
  private static Optional<Long> readInRace(DiskRequest one, DiskRequest other) {
    if (!one.overlaps(other)) {
      return Optional.empty();
    }
    if (one.operation() == Operation.READ && other.operation().changesDisk()) {
      return Optional.of(one.number());
    }
    return other.operation() == Operation.READ && one.operation().changesDisk()
        ? Optional.of(other.number())
        : Optional.empty();
  }

  @Override
  LogEntry forBackup(LogEntry entry) {
    if (unprotected) {
      return entry; // writes do not wait for a joining backup, so it would read too late
    }
    if (entry instanceof DiskData data && !joining && !racing.contains(data.request())) {
      machine.diskRequest(data.request()).ifPresent(read -> leftOut.put(read.number(), read));
      return data.withoutBytes();
    }
    if (entry instanceof DiskDone done) {
      racing.remove(done.request());
      DiskRequest read = leftOut.remove(done.request());
      if (read != null) {
        aheadOfBackup.add(new CompletedRead(read, done.count()));
      }
    }
    return entry;
  }

  /**
   * Zeroes discarded ranges. Otherwise a power failure of the disk could change what they hold
   * between the reads of the two replicas.
   */
  @Override
  void submit(DiskRequest change) {
    waiting.add(SeparateDisk.zeroInsteadOfDiscard(change));
    submitWaiting();
  }

  /** Keeps the order of changes, so one that must wait holds up the rest; the wait is short. */
  private void submitWaiting() {
    while (!waiting.isEmpty() && maySubmit(waiting.peekFirst())) {
      super.submit(waiting.removeFirst());
    }
  }

  private boolean maySubmit(DiskRequest change) {
    return unprotected
        || (aheadOfBackup.stream().noneMatch(read -> read.request().overlaps(change))
            && leftOut.values().stream().noneMatch(change::overlaps));
  }

  @Override
  void onBackupExecuted(long count, boolean joins) {
    if (joining && !joins) {
      markOutstandingAsRacing();
    }
    joining = joins;
    if (unprotected && count != Long.MAX_VALUE) {
      onNewBackup();
    }
    unprotected = count == Long.MAX_VALUE;
    for (Iterator<CompletedRead> reads = aheadOfBackup.iterator();
        reads.hasNext() && reads.next().count() < count; ) {
      reads.remove();
    }
    submitWaiting();
  }

  /**
   * Outstanding reads may have raced with writes that did not wait; their data goes into the log.
   */
  private void onNewBackup() {
    racing.clear();
    leftOut.clear();
    aheadOfBackup.clear();
    markOutstandingAsRacing();
  }

  private void markOutstandingAsRacing() {
    machine.diskRequests().forEach(request -> racing.add(request.number()));
  }

  @Override
  int takeOver() {
    unprotected = true;
    return super.takeOver();
  }
}
