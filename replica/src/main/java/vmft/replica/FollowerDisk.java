package vmft.replica;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.core.ByteRange;
import vmft.device.disk.DiskAnswer;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.DiskRequest.Operation;
import vmft.device.disk.RemoteDisk.Use;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogEntry.DiskDone;
import vmft.replay.ReplayDisk;
import vmft.replay.ReplayableMachine;

/**
 * What a backup does with the remote disk while it replays: nothing if the log contains all data,
 * reads if both replicas read a shared disk, and everything if the disk is its own. It repeats a
 * request that failed until it succeeds or the log says that it failed on the primary too (paper
 * §4.2).
 */
final class FollowerDisk implements ReplayDisk {
  private static final long RETRY_PAUSE_NANOS = 200_000_000;

  /**
   * Repeats of a read that returned other bytes than the primary's. A disk server that lost its
   * power gets unflushed writes from the primary again, which takes a while.
   */
  private static final int MAX_REPEATS = 25;

  /**
   * The first request to a separate disk, unknown to the guest. If this replica joins a running
   * machine, the disk is copied before it answers.
   */
  private static final DiskRequest FIRST = new DiskRequest(-1, Operation.FLUSH, 0, 0);

  /**
   * A flush usually follows its writes within so many instructions. The log does not announce it.
   */
  private static final long FLUSH_DISTANCE = 5_000_000;

  private final ReplayableMachine machine;
  private final ReplicaPorts ports;
  private final Use use;
  private final RequestOrder order;

  /** Whether {@link #FIRST} has been submitted. */
  private boolean begun;

  /** Number of the first request that {@link #submitNew} has not seen. */
  private long next;

  private final Map<Long, DiskAnswer> answers = new HashMap<>();
  private final Set<Long> unanswered = new HashSet<>();
  private final List<DiskRequest> failed = new ArrayList<>();
  private final Map<Long, Integer> repeats = new HashMap<>();
  private long retryAt = Long.MAX_VALUE;

  /** Where a flush of a separate disk completed that the guest has not run past. */
  private long flushedAt = Long.MAX_VALUE;

  /** The count from which the received log shows no use of the disk. */
  private long quietFrom;

  FollowerDisk(ReplayableMachine machine, ReplicaPorts ports) {
    this.machine = machine;
    this.ports = ports;
    this.use = machine.diskUse();
    this.order = new RequestOrder(SeparateDisk.submitter(ports));
  }

  /** Submits the requests of the replayed guest; called after each run. */
  void submitNew() {
    if (use == Use.SHARED) {
      return;
    }
    copyOnce();
    for (DiskRequest request : machine.diskRequestsFrom(next)) {
      if (use == Use.SEPARATE) {
        unanswered.add(request.number());
        order.add(request);
      } else if (request.operation() == Operation.READ) {
        unanswered.add(request.number());
        submit(request);
      }
    }
    next = machine.diskRequestsMade();
  }

  /** Starts the copy of a separate disk, unless that has been done. */
  void copyOnce() {
    if (use == Use.SEPARATE && !begun) {
      begun = true;
      unanswered.add(FIRST.number());
      ports.submit(FIRST);
    }
  }

  /** Copies parts of a complete separate disk again, for a replica that gets no log. */
  void copyAgain(List<ByteRange> changed) {
    if (use == Use.SEPARATE && begun && !changed.isEmpty()) {
      Invariants.check(isComplete(), "one copy at a time: unanswered=%s", unanswered);
      unanswered.add(FIRST.number());
      ports.copyDiskAgain(changed, FIRST);
    }
  }

  /** Whether this replica could take over with a separate disk; true if it has none. */
  boolean isComplete() {
    return use != Use.SEPARATE || (begun && !unanswered.contains(FIRST.number()));
  }

  /** Sees each log entry ahead of its replay. */
  void onReceived(LogEntry entry) {
    if (entry instanceof DiskDone) {
      quietFrom = entry.count() + FLUSH_DISTANCE;
    }
  }

  /** Whether outputs of the primary may wait for this replica's flushes or reads, now or soon. */
  boolean needsPromptReplay() {
    return use == Use.SEPARATE ? machine.count() < quietFrom : machine.hasRemoteDisk();
  }

  /** Whether the guest has run past the completion of a flush, since the last call. */
  boolean takeFlushPassed() {
    boolean passed = machine.count() > flushedAt;
    flushedAt = passed ? Long.MAX_VALUE : flushedAt;
    return passed;
  }

  /** Whether an outstanding request is a flush of this replica's own disk. */
  boolean isFlush(long request) {
    return use == Use.SEPARATE
        && (request == FIRST.number()
            || machine
                .diskRequest(request)
                .filter(it -> it.operation() == Operation.FLUSH)
                .isPresent());
  }

  private void submit(DiskRequest request) {
    if (use == Use.SEPARATE) {
      SeparateDisk.submitter(ports).accept(request);
    } else {
      ports.submit(request);
    }
  }

  /**
   * @param now monotonic nanoseconds
   */
  void onAnswer(DiskAnswer answer, long now) {
    if (!answer.ok() && unanswered.contains(answer.request())) {
      retryLater(answer.request(), now);
      return;
    }
    order.onDone(answer.request());
    if (unanswered.remove(answer.request())) { // else the log has already completed it
      answers.put(answer.request(), answer);
    }
  }

  private void retryLater(long number, long now) {
    (number == FIRST.number() ? Optional.of(FIRST) : machine.diskRequest(number))
        .ifPresent(failed::add);
    retryAt = Math.min(retryAt, now + RETRY_PAUSE_NANOS);
  }

  void retryIfDue(long now) {
    if (now >= retryAt) {
      retryAt = Long.MAX_VALUE;
      List<DiskRequest> due = List.copyOf(failed);
      failed.clear();
      due.forEach(this::submit);
    }
  }

  /** When {@link #retryIfDue} has something to do, in monotonic nanoseconds. */
  long nextDeadline() {
    return retryAt;
  }

  /** The disk was opened again, which dropped outstanding requests. */
  void onOpened() {
    failed.clear();
    retryAt = Long.MAX_VALUE;
    for (DiskRequest request : machine.diskRequests()) {
      if (unanswered.contains(request.number())) {
        submit(request);
      }
    }
  }

  @Override
  public byte[] data(long request) {
    DiskAnswer answer = answers.get(request);
    return answer == null ? null : answer.data();
  }

  @Override
  public boolean mayComplete(DiskDone done) {
    return use != Use.SEPARATE || !done.ok() || answers.containsKey(done.request());
  }

  @Override
  public void onCompleted(long request) {
    if (isFlush(request)) {
      flushedAt = Math.min(flushedAt, machine.count());
    }
    answers.remove(request);
    unanswered.remove(request);
    repeats.remove(request);
    if (failed.removeIf(it -> it.number() == request)) {
      order.onDone(request);
    }
  }

  @Override
  public boolean readAgain(long request, long now) {
    if (use != Use.SHARED_BACKUP_READS || repeats.merge(request, 1, Integer::sum) > MAX_REPEATS) {
      return false;
    }
    answers.remove(request);
    unanswered.add(request);
    retryLater(request, now);
    return true;
  }

  /** The disk of the live replica that takes the machine over. */
  LiveDisk toLive() {
    return use == Use.SEPARATE
        ? new SeparateDisk(machine, ports, order, next)
        : LiveDisk.of(machine, ports);
  }

  /**
   * Answers of a separate disk that the log has not used; the live replica uses them. Data read
   * from a shared disk is read again, because the old primary may have written to it since.
   */
  List<DiskAnswer> takeUnusedAnswers() {
    if (use != Use.SEPARATE) {
      return List.of();
    }
    retryIfDue(Long.MAX_VALUE);
    List<DiskAnswer> unused = new ArrayList<>();
    for (DiskRequest request : machine.diskRequests()) {
      DiskAnswer answer = answers.get(request.number());
      if (answer != null) {
        unused.add(answer);
      }
    }
    answers.clear();
    return List.copyOf(unused);
  }
}
