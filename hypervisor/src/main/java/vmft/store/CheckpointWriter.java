package vmft.store;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import vmft.core.DurableFile;
import vmft.replay.MachineSnapshot;
import vmft.replay.ReplayableMachine;
import vmft.snapshot.Checkpoint;
import vmft.store.Catalog.CheckpointName;
import vmft.store.Store.Purpose;

/**
 * Takes the checkpoints of a {@link Store}, writes them, and deletes what they outdate.
 *
 * <p>Every checkpoint but the first is written as changes, which is quick. When their chain has
 * grown long, one is written a second time, in full, and then replaces its changes. Later
 * checkpoints do not wait for that, so the replay of a recovery stays short meanwhile.
 */
final class CheckpointWriter {
  /** A sync of the log may have to wait for what a checkpoint has not synced. */
  private static final int SYNC_BYTES = 2 << 20;

  /**
   * A checkpoint that has not been written.
   *
   * @param inFull the same one, if it is to be written a second time
   */
  record Taken(
      SnapshotHeader header, CheckpointName name, MachineSnapshot state, Optional<Taken> inFull) {
    String unfinished() {
      return name + DurableFile.UNFINISHED;
    }
  }

  private final Store store;
  private final Store.Parts parts;

  // These fields belong to the replica's thread.
  private long lastNumber;
  private int lastSnapshot;

  // Guarded by this object
  private int unwritten;
  private boolean rewriting;
  private long origin = Long.MAX_VALUE;
  private long lastWritten;

  // The chain from the newest full checkpoint on, also if that is still being written
  private long fullNumber;
  private CheckpointSize full = CheckpointSize.NONE;
  private CheckpointSize changes = CheckpointSize.NONE;

  CheckpointWriter(Store store, Store.Parts parts) {
    this.store = store;
    this.parts = parts;
  }

  /** See {@link Store#resume}. */
  synchronized void resume(RestoredChain restored, int snapshot) {
    lastSnapshot = snapshot;
    lastNumber = restored.last().number();
    origin = 0;
    for (int i = 0; i < restored.chain().size(); i++) {
      onWritten(restored.chain().get(i), restored.sizes().get(i));
    }
  }

  /** See {@link Store#checkpoint}. */
  Taken take(
      Purpose purpose,
      ReplayableMachine machine,
      Checkpoint at,
      ConsoleTail console,
      long position) {
    boolean first = lastSnapshot == 0;
    boolean twice = onTaken(purpose, first);
    CheckpointName name =
        new CheckpointName(lastNumber, position, parts.millis().getAsLong(), first);
    Optional<Taken> inFull = Optional.empty();
    if (twice) {
      CheckpointName again = name.as(true);
      inFull =
          Optional.of(new Taken(header(again, at, console), again, machine.snapshot(0), inFull));
    }
    MachineSnapshot state = machine.snapshot(lastSnapshot);
    lastSnapshot = state.number();
    return new Taken(header(name, at, console), name, state, inFull);
  }

  /** Returns whether it is written twice. */
  private synchronized boolean onTaken(Purpose purpose, boolean first) {
    boolean twice = purpose == Purpose.SHORTCUT && !first && !rewriting && isChainLong();
    lastNumber++;
    unwritten++;
    origin = purpose == Purpose.ORIGIN ? lastNumber : origin;
    rewriting |= twice;
    if (first || twice) {
      fullNumber = lastNumber;
      full = full.plus(changes); // an estimate, until it is written
      changes = CheckpointSize.NONE;
    }
    return twice;
  }

  private boolean isChainLong() {
    StoreLimits limits = parts.limits();
    return lastNumber - fullNumber >= limits.maxChanges()
        || changes.outweighs(full, limits.minChangesBytes());
  }

  private SnapshotHeader header(CheckpointName name, Checkpoint at, ConsoleTail console) {
    return SnapshotHeader.of(
            name.toString(),
            parts.release(),
            name.millis(),
            parts.machine(),
            parts.guestFiles(),
            at)
        .inStore(name.full(), console);
  }

  /** See {@link Store#hasOrigin}. */
  synchronized boolean hasOrigin() {
    return lastWritten >= origin;
  }

  /** Whether every checkpoint has been written once, or given up. */
  synchronized boolean isWritten() {
    return unwritten == 0;
  }

  synchronized boolean isIdle() {
    return unwritten == 0 && !rewriting;
  }

  /** See {@link Store#isCheckpointing}. */
  synchronized boolean isBusy() {
    return unwritten > 0 || (rewriting && isChainLong());
  }

  /** The log up to this checkpoint is durable, or the store has failed. */
  void write(Taken taken) {
    parts
        .checkpoints()
        .run(() -> {
          publish(taken, writeFile(taken));
          taken.inFull.ifPresent(this::rewrite);
          onEnded();
        });
  }

  /** One worker alone renames and deletes checkpoints. */
  private void rewrite(Taken taken) {
    parts
        .rewrites()
        .run(() -> {
          CheckpointSize size = writeFile(taken);
          parts.checkpoints().run(() -> onRewritten(taken, size));
        });
  }

  private void onRewritten(Taken taken, CheckpointSize size) {
    publish(taken, size);
    synchronized (this) {
      rewriting = false;
    }
    store.onProgress();
  }

  /** Discards a checkpoint that has been taken, because the store has failed. */
  void drop(Taken taken) {
    taken.state.close();
    taken.inFull.ifPresent(it -> it.state.close());
    synchronized (this) {
      unwritten--;
      rewriting &= taken.inFull.isEmpty();
    }
  }

  private void onEnded() {
    synchronized (this) {
      unwritten--;
    }
    store.onProgress();
  }

  private boolean hasFailed() {
    return store.failure().isPresent();
  }

  private CheckpointSize writeFile(Taken taken) {
    AtomicReference<CheckpointSize> size = new AtomicReference<>(CheckpointSize.NONE);
    if (!hasFailed()) {
      store.attempt(() -> size.set(writeParts(taken)));
    }
    taken.state.close();
    return size.get();
  }

  @SuppressWarnings("ThreadPriorityCheck") // only latency depends on it
  private CheckpointSize writeParts(Taken taken) {
    CheckpointSize size = CheckpointSize.NONE;
    long unsynced = 0;
    try (StoreFiles.Output file = parts.files().create(taken.unfinished())) {
      byte[] part = taken.header.encode();
      for (; part != null && !hasFailed(); part = taken.state.nextPart()) {
        file.append(part);
        Thread.yield(); // Linux would let a thread for which a client waits wait for its next tick

        size = size.plus(new CheckpointSize(part.length, 1));
        unsynced += part.length;
        if (unsynced >= SYNC_BYTES) {
          file.sync();
          parts.files().passed(taken.unfinished(), size.bytes());
          unsynced = 0;
        }
      }
      file.sync();
    }
    return size;
  }

  private void publish(Taken taken, CheckpointSize size) {
    StoreFiles files = parts.files();
    if (!hasFailed()) {
      store.attempt(() -> {
        // A recovery repeats only the changes that were not complete at the checkpoint.
        parts.volume().ifPresent(StoredVolume::flush);
        files.rename(taken.unfinished(), taken.name.toString());
        onWritten(taken.name, size);
        prune();
      });
    }
    if (hasFailed()) {
      store.attempt(() -> files.delete(taken.unfinished()));
    }
  }

  private synchronized void onWritten(CheckpointName name, CheckpointSize size) {
    lastWritten = Math.max(lastWritten, name.number());
    if (name.full() && name.number() >= fullNumber) {
      fullNumber = name.number();
      full = size;
    } else if (name.number() > fullNumber) {
      changes = changes.plus(size);
    }
  }

  private void prune() {
    StoreFiles files = parts.files();
    Catalog catalog = Catalog.of(files);
    catalog.replaced().forEach(it -> files.delete(it.toString()));
    parts
        .limits()
        .outdated(catalog, files::bytes, files.freeBytes(), parts.millis().getAsLong())
        .forEach(files::delete);
  }
}
