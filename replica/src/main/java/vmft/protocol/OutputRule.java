package vmft.protocol;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import vmft.log.Invariants;
import vmft.log.LogPosition;
import vmft.replay.Output;

/**
 * The output rule (paper §2.2): an output leaves only after the backup has acknowledged its log
 * entry. With two backups, the slower one counts.
 *
 * <p>With separate disks, an output that follows a flush also waits until the backup has
 * {@linkplain #onExecuted executed} past that flush. Its disk then has the flushed writes as well.
 *
 * <p>On a durable machine, an output also waits until its entry is {@linkplain #onStored in the
 * store} of this host, with or without a backup. The backup acknowledges only what its store has.
 *
 * <p>The primary {@linkplain #hold holds} each output and {@linkplain #release releases} it, in
 * order, once its entry is {@linkplain #acknowledge acknowledged}. The backup produces the same
 * outputs during replay, holds them too, and {@linkplain #discardReleased discards} those that the
 * primary reports as released. What it still holds at a takeover may not have left, so the new live
 * replica releases it again: outputs leave at least once, in order.
 */
public final class OutputRule {
  private record Held(Output output, LogPosition entry, long awaitedCount) {}

  private final Deque<Held> held = new ArrayDeque<>();
  private long heldBytes;

  /** The backup holds the log up to here. */
  private LogPosition acknowledgedEnd = LogPosition.START;

  /** This host's store holds the log up to here; without a store, outputs need not wait. */
  private LogPosition storedEnd = new LogPosition(Long.MAX_VALUE);

  /** Instructions that the backup has retired. */
  private long executed;

  /** Outputs with entries before this position have left. */
  private LogPosition releasedEnd = LogPosition.START;

  private boolean unprotected;

  /**
   * @param entry position of the output's log entry; outputs come in log order
   */
  public void hold(Output output, LogPosition entry) {
    hold(output, entry, 0);
  }

  /**
   * @param awaitedCount instructions that the backup must have retired before the output leaves
   */
  public void hold(Output output, LogPosition entry, long awaitedCount) {
    Invariants.check(
        held.isEmpty() || held.peekLast().entry().compareTo(entry) < 0,
        "outputs in log order: entry=%s after=%s",
        entry,
        held.peekLast());
    held.addLast(new Held(output, entry, awaitedCount));
    heldBytes += output.data().length;
  }

  /**
   * The backup holds the log up to {@code end}. Late acknowledgements with a lower end are fine.
   */
  public void acknowledge(LogPosition end) {
    if (end.compareTo(acknowledgedEnd) > 0) {
      acknowledgedEnd = end;
    }
  }

  /** The present backup has retired {@code count} instructions; a new one may report fewer. */
  public void onExecuted(long count) {
    executed = count;
  }

  /** This host's store holds the log up to {@code end}, or is not needed for that part. */
  public void onStored(LogPosition end) {
    storedEnd = end;
  }

  LogPosition storedEnd() {
    return storedEnd;
  }

  /** Whether every output with an entry before this position has left. */
  boolean haveLeftBefore(LogPosition position) {
    return held.isEmpty() || held.peekFirst().entry().isAtLeast(position);
  }

  /** Whether the oldest output waits for this host's store. */
  public boolean waitsForStore() {
    return !held.isEmpty() && held.peekFirst().entry().isAtLeast(storedEnd);
  }

  /** Whether every output has left that does not wait for this host's store. */
  boolean isDrained() {
    return held.isEmpty() || waitsForStore();
  }

  /** Whether the oldest output waits for the backup's replay. */
  public boolean waitsForReplay() {
    return !unprotected && !held.isEmpty() && held.peekFirst().awaitedCount() > executed;
  }

  /** There is no backup: every output may leave at once. */
  public void stopWaiting() {
    unprotected = true;
  }

  /** A new backup holds the log so far: outputs wait for its acknowledgements again. */
  public void startWaiting() {
    Invariants.check(isDrained(), "every output has left: held=%s", held.size());
    unprotected = false;
  }

  /** Hands every output that may leave to {@code world}, oldest first. */
  public void release(Consumer<Output> world) {
    while (!isDrained() && mayLeave(held.peekFirst())) {
      Held next = held.removeFirst();
      heldBytes -= next.output().data().length;
      releasedEnd = next.entry().plus(1);
      Invariants.check(
          unprotected || acknowledgedEnd.isAtLeast(releasedEnd),
          "released <= acknowledged: released=%s acknowledged=%s",
          releasedEnd,
          acknowledgedEnd);
      world.accept(next.output());
    }
  }

  /** Whether the backup and the store have an entry, as far as outputs wait for them. */
  boolean covers(LogPosition entry) {
    return !entry.isAtLeast(storedEnd) && (unprotected || !entry.isAtLeast(acknowledgedEnd));
  }

  private boolean mayLeave(Held output) {
    return unprotected
        || (output.entry().compareTo(acknowledgedEnd) < 0 && output.awaitedCount() <= executed);
  }

  /**
   * The primary has released every output with an entry before {@code end}.
   *
   * @return the outputs that this replica need not hold any more, oldest first
   */
  public List<Output> discardReleased(LogPosition end) {
    List<Output> discarded = new ArrayList<>();
    while (!held.isEmpty() && held.peekFirst().entry().compareTo(end) < 0) {
      Output output = held.removeFirst().output();
      heldBytes -= output.data().length;
      discarded.add(output);
    }
    if (end.compareTo(releasedEnd) > 0) {
      releasedEnd = end;
    }
    return discarded;
  }

  /** The backup holds the log up to here. */
  LogPosition acknowledgedEnd() {
    return acknowledgedEnd;
  }

  /** Outputs with entries before this position are known to have left. */
  public LogPosition releasedEnd() {
    return releasedEnd;
  }

  /** Oldest first. */
  List<Output> held() {
    return held.stream().map(Held::output).toList();
  }

  public int heldCount() {
    return held.size();
  }

  /** Bytes of all held outputs, without overhead. */
  public long heldBytes() {
    return heldBytes;
  }
}
