package vmft.replica;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import vmft.device.disk.DiskRequest;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.LogEntry.PoweredOff;
import vmft.log.LogPosition;
import vmft.replay.ReplayableMachine;
import vmft.snapshot.Checkpoint;
import vmft.store.ConsoleTail;
import vmft.store.Store;
import vmft.store.Store.Purpose;

/**
 * Keeps the promise of {@code --durable} for one replica: nothing leaves, and nothing changes the
 * volume, before its log is in this host's {@link Store}.
 *
 * <p>The arbiter names the store as one from which the machine may be recovered. So outputs keep
 * waiting for a store that has failed until the arbiter knows that it has lapsed. Later a new store
 * takes its place.
 *
 * <p>For the replica's thread, except {@link #report}. It outlives a takeover.
 */
public final class Durability {
  /** The durability of a replica without a store. */
  public static final Durability NONE = new Durability(null, Timing.DEFAULT);

  /** Log for which nothing waits is written in portions of this size, or after {@link #LINGER}. */
  private static final int CUT_BYTES = 64 << 10;

  private static final long LINGER = TimeUnit.SECONDS.toNanos(1);

  /** The position of an entry that the present store does not have. */
  private static final long UNSTORED = -1;

  // A recovery reads or writes this much in about a second.
  private static final long MAX_LOG_BYTES = 64 << 20;
  private static final long MAX_CHANGED_BYTES = 256 << 20;

  /**
   * @param work a checkpoint follows after the guest has run for so long, which bounds the replay
   * @param rest or after this time
   * @param slow a sync that takes longer is a failure
   * @param retry pause before a new store replaces one that has lapsed
   */
  public record Timing(Duration work, Duration rest, Duration slow, Duration retry) {
    public static final Timing DEFAULT =
        new Timing(
            Duration.ofSeconds(3),
            Duration.ofMinutes(1),
            Duration.ofSeconds(5),
            Duration.ofSeconds(30));

    /** Returns this timing with a multiple of the log between two checkpoints. */
    public Timing stretched(int times) {
      return new Timing(work.multipliedBy(times), rest.multipliedBy(times), slow, retry);
    }
  }

  /** How far a store can be relied on. */
  public enum Stage {
    /** The store does not have everything yet. */
    BUILDING,
    /** The store has the log of every output that has left. */
    KEPT,
    /** The store takes no more log, and the arbiter has to learn that. */
    FAILED,
    /** The arbiter knows that no recovery may use it. */
    LAPSED
  }

  /**
   * @param fault why the last store has failed, in one line; null if none has, or a new one is kept
   */
  public record Report(Stage stage, String fault) {}

  /**
   * A cut that is to be synced.
   *
   * @param end of the log, as the protocol counts
   */
  private record Awaited(long cut, LogPosition end, List<Runnable> actions, long since) {}

  private final Supplier<Store> stores;
  private final Timing timing;
  private volatile Report report = new Report(Stage.BUILDING, null);

  /** The store, or null before the machine is known. */
  private Store store;

  /** Whether the arbiter may believe that the store is kept. */
  private boolean trusted = true;

  /** Whether outputs wait for the store. */
  private boolean binding;

  /** Whether the store waits for a checkpoint of the log to begin with. */
  private boolean needsOrigin;

  /** Outputs have left without waiting, and the store may lack their log while this is above 0. */
  private int unproven;

  /** Whether the stored log has ended with power-off. */
  private boolean ended;

  private LogPosition storedEnd = LogPosition.START;
  private final Deque<Awaited> awaited = new ArrayDeque<>();
  private List<Runnable> afterNextSync = new ArrayList<>();
  private boolean syncWanted;
  private long cutAt;
  private long cutHorizon;
  private long retryAt;

  /**
   * The positions of the entries that follow the checkpoints which the machine has not reached yet.
   */
  private final Deque<Long> checkpointPositions = new ArrayDeque<>();

  // Since the last checkpoint
  private long checkpointAt = Long.MIN_VALUE;
  private long workNanos;
  private long logBytes;
  private long changedBytes;

  /**
   * @param stores creates an empty one, in the place of the last
   */
  public Durability(Supplier<Store> stores, Timing timing) {
    this.stores = stores;
    this.timing = timing;
  }

  /**
   * Continues with an existing store. A replica that starts a machine calls this before its first
   * turn.
   *
   * @param ready has the machine as it stands, durably, unless it has failed
   * @param off whether its log has ended with power-off
   */
  public void continueWith(Store ready, boolean off) {
    store = ready;
    ended = off;
    binding = true;
    report =
        new Report(
            ready.failure().isEmpty() ? Stage.KEPT : Stage.FAILED, ready.failure().orElse(null));
  }

  boolean exists() {
    return stores != null;
  }

  /** Returns the state of the store, or null for {@link #NONE}. Any thread may call this. */
  public Report report() {
    return exists() ? report : null;
  }

  private boolean isWriting() {
    return store != null && (report.stage == Stage.BUILDING || report.stage == Stage.KEPT);
  }

  // ---- the log and the volume ------------------------------------------------------------------

  /** Receives every entry, in order. */
  void append(LogEntry entry) {
    if (!exists()) {
      return;
    }
    logBytes += entry.payloadBytes();
    boolean logs = isWriting() && !ended;
    if (logs) {
      store.append(entry);
    }
    syncWanted |= entry instanceof OutputProduced || entry instanceof PoweredOff;
    syncWanted |= entry instanceof Control control && control.command() == Command.RESET;
    if (entry instanceof Control control && control.command() == Command.CHECKPOINT) {
      checkpointPositions.addLast(logs ? store.end() : UNSTORED);
    }
  }

  /** Passes a request on to the volume; one that changes it waits for its log. */
  void submit(DiskRequest request, Consumer<DiskRequest> volume) {
    if (exists() && request.operation().changesDisk()) {
      changedBytes += request.data().length;
      boolean logsOldData = isWriting() && store.beforeChange(request);
      if (binding || logsOldData) {
        afterSync(() -> volume.accept(request));
        return;
      }
    }
    volume.accept(request);
  }

  private void afterSync(Runnable action) {
    afterNextSync.add(action);
    syncWanted = true;
  }

  /** Outputs have left that did not wait for this store; see {@link #isSound}. */
  void catchUp() {
    if (binding) {
      unproven++;
      afterSync(() -> unproven--);
    }
  }

  // ---- the duty cycle --------------------------------------------------------------------------

  /**
   * Hands the log to the store if that is due, and acts on what the store has done.
   *
   * @param end of the log
   * @param horizon no later entry has a smaller count, and the machine can stop there
   * @param ticks guest time by then
   * @return outputs with entries before this position need not wait for the store
   */
  LogPosition advance(long now, LogPosition end, long horizon, long ticks) {
    if (report.stage == Stage.LAPSED && now >= retryAt && store.isIdle()) {
      store = stores.get();
      needsOrigin = true;
      int unreached = checkpointPositions.size();
      checkpointPositions.clear();
      checkpointPositions.addAll(Collections.nCopies(unreached, UNSTORED));
      report = new Report(Stage.BUILDING, report.fault);
    }
    if (isWriting()) {
      if (!binding && store.hasOrigin()) {
        binding = true;
        storedEnd = end;
        catchUp();
      }
      cutIfDue(now, end, horizon, ticks);
      takeSynced(now);
    }
    if (isWriting() && store.failure().isPresent()) {
      report = new Report(Stage.FAILED, store.failure().get());
    } else if (report.stage == Stage.BUILDING && binding && unproven == 0) {
      trusted = true;
      report = new Report(Stage.KEPT, null);
    }
    if (report.stage == Stage.FAILED && !trusted) {
      stopWaiting();
    }
    return binding ? storedEnd : end;
  }

  private void cutIfDue(long now, LogPosition end, long horizon, long ticks) {
    boolean news = store.uncutBytes() > 0 || horizon > cutHorizon;
    if (syncWanted || store.uncutBytes() >= CUT_BYTES || (news && now - cutAt >= LINGER)) {
      long cut = store.cut(horizon, ticks, syncWanted);
      if (syncWanted) {
        awaited.addLast(new Awaited(cut, end, afterNextSync, now));
        afterNextSync = new ArrayList<>();
      }
      syncWanted = false;
      cutAt = now;
      cutHorizon = horizon;
    }
  }

  private void takeSynced(long now) {
    while (!awaited.isEmpty() && awaited.peekFirst().cut <= store.synced()) {
      Awaited done = awaited.removeFirst();
      storedEnd = done.end.isAtLeast(storedEnd) ? done.end : storedEnd;
      done.actions.forEach(Runnable::run);
    }
    if (now >= slowAt()) {
      store.fail("its disk has not synced for %d s".formatted(timing.slow.toSeconds()));
    }
  }

  private long slowAt() {
    return awaited.isEmpty() ? Long.MAX_VALUE : awaited.peekFirst().since + timing.slow.toNanos();
  }

  /** The arbiter has recorded that the store has lapsed, after {@link Stage#FAILED}. */
  public void onLapsed(long now) {
    if (report.stage == Stage.FAILED) {
      trusted = false;
      stopWaiting();
      store.discard();
      retryAt = now + timing.retry.toNanos();
      report = new Report(Stage.LAPSED, report.fault);
    }
  }

  private void stopWaiting() {
    binding = false;
    awaited.forEach(cut -> cut.actions.forEach(Runnable::run));
    awaited.clear();
    afterNextSync.forEach(Runnable::run);
    afterNextSync.clear();
  }

  /** When {@link #advance} has something to do at the latest, in monotonic nanoseconds. */
  long nextDeadline(long now) {
    if (isWriting()) {
      long lingers = store.uncutBytes() > 0 ? cutAt + LINGER : Long.MAX_VALUE;
      return syncWanted ? now : Math.min(lingers, slowAt());
    }
    return report.stage == Stage.LAPSED ? Math.max(retryAt, now + LINGER) : Long.MAX_VALUE;
  }

  boolean isBinding() {
    return binding;
  }

  /**
   * Whether a claim may name the store: a recovery would find every output that has left, or knows
   * that the store has lapsed.
   */
  boolean isSound() {
    return !exists() || !trusted || (binding && unproven == 0);
  }

  // ---- checkpoints -----------------------------------------------------------------------------

  /** A joining backup learns where its log begins. It receives entries before it has the state. */
  void begin() {
    if (exists() && store == null) {
      store = stores.get();
    }
  }

  /** A joining backup has restored a snapshot of the machine. */
  void onRestored(ReplayableMachine machine, Checkpoint at, ConsoleTail console) {
    if (isWriting() && !needsOrigin) {
      store.checkpoint(Purpose.ORIGIN, machine, at, console, 0, false);
      syncWanted = true;
      binding = false;
      report = new Report(Stage.BUILDING, report.fault);
    }
  }

  /** The live guest has run for this long. */
  void onWork(long nanos) {
    if (exists()) {
      workNanos += nanos;
    }
  }

  /** Whether the live replica should log a checkpoint. Its backup needs them, too. */
  boolean isCheckpointDue(long now) {
    if (!exists() || ended) {
      return false;
    }
    checkpointAt = checkpointAt == Long.MIN_VALUE ? now : checkpointAt;
    boolean worthIt =
        (needsOrigin && isWriting())
            || workNanos >= timing.work.toNanos()
            || logBytes >= MAX_LOG_BYTES
            || changedBytes >= MAX_CHANGED_BYTES
            || now - checkpointAt >= timing.rest.toNanos();
    return worthIt && !(isWriting() && store.isCheckpointing());
  }

  /**
   * The machine has just applied a checkpoint of the log.
   *
   * @param live a backup leaves it out while its store is busy with another one
   * @param volumeIsCurrent see {@link Store#checkpoint}
   */
  void onCheckpoint(
      ReplayableMachine machine,
      Checkpoint at,
      Supplier<ConsoleTail> console,
      boolean live,
      boolean volumeIsCurrent) {
    if (!exists()) {
      return;
    }
    long position = checkpointPositions.removeFirst();
    checkpointAt = Long.MIN_VALUE;
    workNanos = 0;
    logBytes = 0;
    changedBytes = 0;
    if (position != UNSTORED && isWriting() && (live || needsOrigin || !store.isCheckpointing())) {
      Purpose purpose = needsOrigin ? Purpose.ORIGIN : Purpose.SHORTCUT;
      store.checkpoint(purpose, machine, at, console.get(), position, volumeIsCurrent);
      needsOrigin = false;
      syncWanted = true;
    }
  }

  /** The store while it is kept; a replica that stops waits for its last checkpoint. */
  public Optional<Store> kept() {
    return Optional.ofNullable(store).filter(it -> report.stage == Stage.KEPT);
  }
}
