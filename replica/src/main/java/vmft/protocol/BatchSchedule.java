package vmft.protocol;

import vmft.log.EntryEncoder;
import vmft.log.LogEntry;
import vmft.log.LogPosition;

/** Decides when a backup gets the next batch of the log. Times are monotonic nanoseconds. */
final class BatchSchedule {
  /**
   * Flushes after an output that each get a batch at once. A commit needs fewer before its answer,
   * so further batches would only cost CPU time.
   */
  static final int MAX_URGENT_FLUSHES = 16;

  // How far a batch may exceed its time and its size before a guest's thread sends it in place of
  // the thread that shares the run
  private static final int SHARED_TIME_FACTOR = 2;
  private static final int SHARED_SIZE_FACTOR = 4;

  private static final int BUSY_FROM = 2;

  private final ProtocolSettings settings;
  private final EntryEncoder unsent;
  private final boolean takesOver;
  private boolean isProtected;

  /** Whether an output or a flush waits for the next batch. */
  private boolean urgent;

  /** Whether the next batch would repeat the last one, apart from entries and time. */
  private boolean idle;

  /** The batches since the guest has last stood. */
  private long busyBatches;

  private long flushesSinceOutput;
  private long lastBatchAt;
  private long lastHorizon;
  private LogPosition lastReleasedEnd = LogPosition.START;

  /**
   * @param unsent the entries of the next batch
   * @param takesOver whether the backup gets snapshots instead of entries
   */
  BatchSchedule(ProtocolSettings settings, EntryEncoder unsent, boolean takesOver) {
    this.settings = settings;
    this.unsent = unsent;
    this.takesOver = takesOver;
  }

  void onSnapshot(long now, long count) {
    lastBatchAt = now;
    lastHorizon = count;
  }

  void onProtected() {
    isProtected = true;
  }

  void onEntry(LogEntry entry) {
    if (entry instanceof LogEntry.OutputProduced) {
      flushesSinceOutput = 0;
    }
    urgent |= entry instanceof LogEntry.OutputProduced || entry instanceof LogEntry.PoweredOff;
  }

  /** Makes the next batch due, unless no client seems to wait for the guest's flushes. */
  void onFlushRequested() {
    urgent |= ++flushesSinceOutput <= MAX_URGENT_FLUSHES;
  }

  /** The arguments are those that {@link BackupLink#takeBatch} would get now. */
  void onProgress(long count, LogPosition released) {
    idle = isProtected && count == lastHorizon && released.equals(lastReleasedEnd);
  }

  void onBatch(long now, long horizon, LogPosition releasedEnd) {
    urgent = false;
    lastBatchAt = now;
    lastHorizon = horizon;
    lastReleasedEnd = releasedEnd;
  }

  /** Ends a look at the schedule. */
  void onDecided(GuestMotion guest, boolean sends) {
    busyBatches = guest == GuestMotion.STANDS ? 0 : busyBatches + (sends ? 1 : 0);
  }

  /** Whether the guest runs on from batch to batch. Only then is it worth a thread to send them. */
  boolean isBusy() {
    return busyBatches >= BUSY_FROM;
  }

  /** The count up to which the backup may replay with what it has been sent. */
  long lastHorizon() {
    return lastHorizon;
  }

  /**
   * Whether a batch is due. The last instructions before a guest went idle need none of their own:
   * the entry that wakes it or the keep-alive reports them, which halves the batches of an idle
   * guest.
   */
  boolean isDue(long now, long count, GuestMotion guest) {
    ProtocolSettings.Log log = settings.log();
    boolean runs = guest != GuestMotion.STANDS;
    boolean isShared = isBusy() && guest == GuestMotion.RUNS_SHARED;
    long waited = now - lastBatchAt;
    long busyInterval = log.busyInterval().toNanos() * (isShared ? SHARED_TIME_FACTOR : 1);
    return (urgent && (!runs || waited >= busyInterval))
        || unsent.sizeInBytes() >= log.maxBatchBytes() * (isShared ? SHARED_SIZE_FACTOR : 1)
        || waited >= keepAliveInterval()
        || (waited >= log.flushInterval().toNanos()
            && !takesOver
            && (unsent.sizeInBytes() > 0 || (runs && count > lastHorizon)));
  }

  /** When the next batch is due if the guest makes no more entries. */
  long dueAt() {
    if (urgent) {
      return lastBatchAt + settings.log().busyInterval().toNanos();
    }
    if (unsent.sizeInBytes() > 0) {
      return lastBatchAt + settings.log().flushInterval().toNanos();
    }
    return idle && settings.hasRareKeepAlives()
        ? Long.MAX_VALUE
        : lastBatchAt + keepAliveInterval();
  }

  private long keepAliveInterval() {
    return (idle ? settings.log().idleInterval() : settings.log().keepAliveInterval()).toNanos();
  }
}
