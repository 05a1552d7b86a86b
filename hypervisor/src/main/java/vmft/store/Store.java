package vmft.store;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import vmft.device.disk.DiskRequest;
import vmft.log.EntryEncoder;
import vmft.log.LogEntry;
import vmft.log.MachineIdentity;
import vmft.replay.ReplayableMachine;
import vmft.snapshot.Checkpoint;
import vmft.store.CheckpointWriter.Taken;

/**
 * Keeps a running machine on this host's disk: checkpoints, and the log since. {@link Recovery}
 * turns them into the machine again.
 *
 * <p>The replica's thread calls it, and never waits. One worker writes the log, and syncs at once
 * whatever has gathered during its last sync. Two more write checkpoints. After a failure, a store
 * writes nothing more.
 */
public final class Store {
  /** Bounds what waits for a disk that stands still. */
  private static final long MAX_QUEUED_BYTES = 128 << 20;

  /** Runs jobs one after another, not on the caller's thread. */
  @FunctionalInterface
  public interface Worker {
    void run(Runnable job);
  }

  /**
   * @param release what the files name as their writer; see {@link vmft.core.Version#ofTheBuild}
   * @param machine as this release runs it
   * @param guestFiles see {@link vmft.image.GuestFiles#text}
   * @param rewrites writes full checkpoints, for which nobody waits
   * @param millis the wall clock, since 1970 UTC
   * @param salts numbers that no guest can guess
   */
  public record Parts(
      StoreFiles files,
      Optional<StoredVolume> volume,
      String release,
      MachineIdentity machine,
      String guestFiles,
      StoreLimits limits,
      Worker log,
      Worker checkpoints,
      Worker rewrites,
      LongSupplier millis,
      IntSupplier salts) {}

  /** What a checkpoint is for. */
  public enum Purpose {
    /** The log does not lead to it. Nothing can be recovered until it is durable. */
    ORIGIN,
    /** The checkpoint spares a recovery the log before it. */
    SHORTCUT,
    /**
     * The checkpoint ends a recovery, and spares the next one the log before it. It is never full,
     * because clients are waiting.
     */
    RECOVERY
  }

  private final Parts parts;
  private final CheckpointWriter checkpoints;
  private volatile Runnable listener = () -> {};

  // These fields belong to the replica's thread.
  private final EntryEncoder uncut = new EntryEncoder();
  private final List<Taken> uncutCheckpoints = new ArrayList<>();
  private long end;
  private boolean tracksVolume;

  // These fields belong to the log's worker.
  private final LogWriter log;
  private final Optional<VolumePast> volumePast;

  // Guarded by this object
  private List<Runnable> queue = new ArrayList<>();
  private long queuedBytes;
  private boolean draining;
  private long cuts;
  private long wantedSync;
  private long synced;
  private final List<Taken> awaitingSync = new ArrayList<>();
  private String failure;

  private Store(Parts parts, LogWriter.End from) {
    this.parts = parts;
    log = new LogWriter(parts, from);
    checkpoints = new CheckpointWriter(this, parts);
    end = from.position();
    volumePast =
        parts
            .volume()
            .filter(it -> !parts.limits.keep().isZero())
            .map(it -> new VolumePast(it, log::append));
  }

  /** Replaces whatever the folder has. The first checkpoint belongs before the first entry. */
  public static Store create(Parts parts) {
    Store store = new Store(parts, LogWriter.End.EMPTY);
    store.enqueue(store::deleteFiles, 0);
    return store;
  }

  /**
   * Creates the store of a machine that is about to start, with its first checkpoint. It replaces
   * whatever the folder has.
   *
   * @param machine stands at a checkpoint, and has a current volume
   */
  public static Store create(Parts parts, ReplayableMachine machine, Checkpoint at) {
    Store store = create(parts);
    store.checkpoint(Purpose.ORIGIN, machine, at, ConsoleTail.EMPTY, 0, true);
    var _ = store.cut(at.count(), at.guestTicks(), true);
    return store;
  }

  /**
   * Continues a store that has been recovered.
   *
   * @param chain the checkpoints that the machine has restored
   * @param snapshot number of a snapshot that it has taken right after that
   */
  static Store resume(Parts parts, LogWriter.End from, RestoredChain chain, int snapshot) {
    Store store = new Store(parts, from);
    store.checkpoints.resume(chain, snapshot);
    return store;
  }

  /**
   * @param onProgress called by the workers, after each sync, checkpoint and failure
   */
  public void listen(Runnable onProgress) {
    listener = onProgress;
  }

  // ---- what the replica adds -------------------------------------------------------------------

  public void append(LogEntry entry) {
    if (entry instanceof LogEntry.DiskDataOmitted) {
      fail("the primary does not send what it reads from its disk");
    }
    uncut.append(entry);
    end++;
  }

  /** Position of the next entry. It counts from the creation of the store. */
  public long end() {
    return end;
  }

  /** Packed size of the entries since the last {@link #cut}. */
  public int uncutBytes() {
    return uncut.sizeInBytes();
  }

  /**
   * Logs what the request will overwrite, if the store keeps the past of the volume.
   *
   * @return whether it does. The request must then wait until the next {@link #cut} is synced.
   */
  public boolean beforeChange(DiskRequest request) {
    if (tracksVolume) {
      enqueue(() -> volumePast.orElseThrow().beforeChange(request), 0);
    }
    return tracksVolume;
  }

  /**
   * Takes a checkpoint, which is written after the next {@link #cut}.
   *
   * @param machine stands at a checkpoint
   * @param position of the first entry after it
   * @param volumeIsCurrent false while the volume may have newer data than the machine has written
   */
  public void checkpoint(
      Purpose purpose,
      ReplayableMachine machine,
      Checkpoint at,
      ConsoleTail console,
      long position,
      boolean volumeIsCurrent) {
    Taken taken = checkpoints.take(purpose, machine, at, console, position);
    uncutCheckpoints.add(taken);
    if (volumeIsCurrent && volumePast.isPresent()) {
      tracksVolume = true;
      enqueue(() -> volumePast.get().onCheckpoint(taken.name().number()), 0);
    }
  }

  /**
   * Passes the entries on to the disk. A recovery ends at a cut.
   *
   * @param horizon no later entry has a smaller count, and the machine can stop there
   * @param ticks guest time by then
   * @param sync whether something waits for it
   * @return its number, for {@link #synced}
   */
  public long cut(long horizon, long ticks, boolean sync) {
    int count = uncut.entryCount();
    LogRecord.Entries entries =
        new LogRecord.Entries(count, uncut.take(), horizon, ticks, parts.millis.getAsLong());
    synchronized (this) {
      cuts++;
      wantedSync = sync || !uncutCheckpoints.isEmpty() ? cuts : wantedSync;
      awaitingSync.addAll(uncutCheckpoints);
      uncutCheckpoints.clear();
      enqueue(() -> log.append(entries), entries.packed().length);
      return cuts;
    }
  }

  // ---- what the replica learns -----------------------------------------------------------------

  /** Number of the last cut that is durable; 0 for none. */
  public synchronized long synced() {
    return synced;
  }

  /** Whether the checkpoint at which the log begins is durable. */
  public boolean hasOrigin() {
    return checkpoints.hasOrigin();
  }

  /**
   * Whether another checkpoint should wait: the last one is not durable yet, or changes pile up
   * faster than a full one is written.
   */
  public boolean isCheckpointing() {
    return checkpoints.isBusy();
  }

  /** Whether the workers have done everything that a recovery needs. */
  public boolean isWritten() {
    return checkpoints.isWritten() && !isDraining();
  }

  /** Whether they have done everything. */
  public boolean isIdle() {
    return checkpoints.isIdle() && !isDraining();
  }

  private synchronized boolean isDraining() {
    return draining;
  }

  /** Why it has stopped writing, in one line. */
  public synchronized Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  /** Stops writing, if it has not stopped before. For any thread. */
  public void fail(String why) {
    synchronized (this) {
      if (failure != null) {
        return;
      }
      failure = why;
      enqueue(() -> {}, 0);
    }
  }

  /** Frees the space of a store that has failed, and that no recovery will use. */
  public void discard() {
    uncutCheckpoints.forEach(checkpoints::drop);
    uncutCheckpoints.clear();
    parts.log.run(() -> attempt(this::deleteFiles));
  }

  // ---- the workers -----------------------------------------------------------------------------

  private synchronized void enqueue(Runnable job, int bytes) {
    queue.add(job);
    queuedBytes += bytes;
    if (queuedBytes > MAX_QUEUED_BYTES && failure == null) {
      failure = "its disk cannot keep up with the log";
    }
    if (!draining) {
      draining = true;
      parts.log.run(this::drain);
    }
  }

  private void drain() {
    List<Runnable> jobs;
    List<Taken> taken;
    long last;
    boolean syncs;
    synchronized (this) {
      jobs = failure == null ? queue : List.of();
      queue = new ArrayList<>();
      queuedBytes = 0;
      taken = List.copyOf(awaitingSync);
      awaitingSync.clear();
      last = cuts;
      syncs = failure == null && wantedSync > synced;
    }
    attempt(() -> {
      jobs.forEach(Runnable::run);
      if (syncs) {
        sync(last);
        listener.run();
      }
      if (!jobs.isEmpty()) {
        log.markIfDue();
      }
    });
    taken.forEach(checkpoints::write);
    boolean failed = failure().isPresent();
    if (failed) {
      attempt(log::close);
    }
    synchronized (this) {
      draining = !queue.isEmpty();
      if (draining) {
        parts.log.run(this::drain);
      }
    }
    if (failed) {
      listener.run();
    }
  }

  private void sync(long cut) {
    log.sync();
    synchronized (this) {
      synced = cut;
    }
  }

  /** A bug or a lack of memory must not leave clients waiting either. */
  void attempt(Runnable job) {
    try {
      job.run();
    } catch (StoreException e) {
      fail(e.getMessage());
    } catch (RuntimeException | OutOfMemoryError e) {
      fail(e.toString());
    }
  }

  void onProgress() {
    listener.run();
  }

  private void deleteFiles() {
    parts.files.names().forEach(parts.files::delete);
  }
}
