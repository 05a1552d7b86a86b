package vmft.store;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import vmft.core.DurableFile;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.MachineIdentity;
import vmft.replay.MachineSnapshot;
import vmft.replay.ReplayableMachine;
import vmft.snapshot.Checkpoint;
import vmft.store.Catalog.CheckpointName;
import vmft.store.LogRecord.Header;
import vmft.store.LogRecord.VolumeSince;

/**
 * A machine that stands where its store ends, with the volume that it had there.
 *
 * @param store continues the old one. Its workers may still be writing a checkpoint.
 * @param off whether the log ends with power-off
 * @param entries number of log entries replayed
 */
public record Recovery(Store store, Checkpoint at, ConsoleTail console, boolean off, long entries) {

  /**
   * Restores the newest checkpoint, and replays the log. The replay repeats the changes of the
   * volume. No output leaves: a frame that the power cut has kept back is lost, as on any network.
   *
   * <p>It can be interrupted and repeated. Damage is found before the volume changes, and no block
   * of the volume ever gets an earlier value.
   *
   * @param machine new; discard it after an exception
   * @throws StoreException with one line if the store is damaged, or needs another release
   */
  public static Recovery of(Store.Parts parts, ReplayableMachine machine) {
    return of(parts, machine, RestoredChain.of(parts.files(), machine, () -> true));
  }

  /** Recovers a machine that has restored the newest checkpoint already, by replaying the log. */
  public static Recovery of(Store.Parts parts, ReplayableMachine machine, RestoredChain restored) {
    Catalog catalog = Catalog.of(parts.files());
    CheckpointName last = restored.last();
    SnapshotHeader header = restored.header();
    Invariants.check(
        last.equals(catalog.newest()), "recovery: expected %s, found %s", catalog.newest(), last);
    try (LogReader log = new LogReader(parts.files(), catalog, last.position())) {
      LogWriter.End end = verify(log, last.position(), header.at(), parts.machine());
      end = reopen(parts, catalog, end);
      int snapshot;
      try (MachineSnapshot unread = machine.snapshot()) {
        snapshot = unread.number();
      }
      StoreReplay replay;
      try (DeferredChanges changes =
          new DeferredChanges(parts.files(), DeferredChanges.HEAP_BYTES)) {
        replay = new StoreReplay(machine, header, last.position(), changes::add);
        replay.runTo(log, Long.MAX_VALUE);
        parts.volume().ifPresent(changes::applyTo);
      }
      Store store = Store.resume(parts, end, restored, snapshot);
      return finish(store, machine, replay, end.position() - last.position());
    }
  }

  /**
   * Deletes the checkpoints that cannot be restored, if an earlier one and the log can replace
   * them. Call it after a recovery has failed.
   *
   * @return whether it has, so that another recovery is worth trying
   */
  public static boolean fallBack(StoreFiles files) {
    try {
      Catalog catalog = Catalog.of(files);
      List<CheckpointName> all = catalog.checkpoints();
      Map<CheckpointName, Boolean> intact = new HashMap<>();
      int kept = all.size();
      while (kept > 0 && !isRestorable(files, catalog.chainOf(all.get(kept - 1)), intact)) {
        kept--;
      }
      // No log leads from one snapshot of an upgrade to the next, which has the same position.
      if (kept == 0
          || kept == all.size()
          || all.get(kept - 1).position() == all.get(kept).position()) {
        return false;
      }
      try (LogReader log = new LogReader(files, catalog, all.get(kept - 1).position())) {
        LogReader.Cursor cursor = log.fromStart();
        while (cursor.next() != null) {}
        if (cursor.place().position() < catalog.newest().position()) {
          return false;
        }
      }
      for (int last = all.size() - 1; last >= kept; last--) {
        files.delete(all.get(last).toString());
      }
      files.syncNames();
      return true;
    } catch (StoreException e) {
      return false;
    }
  }

  private static boolean isRestorable(
      StoreFiles files, List<CheckpointName> chain, Map<CheckpointName, Boolean> intact) {
    return !chain.isEmpty()
        && chain.stream().allMatch(name -> intact.computeIfAbsent(name, it -> isIntact(files, it)));
  }

  private static boolean isIntact(StoreFiles files, CheckpointName name) {
    try (CheckpointReader checkpoint = new CheckpointReader(files, name)) {
      var _ = checkpoint.verify();
      return true;
    } catch (StoreException e) {
      return false;
    }
  }

  /** Reads the whole log, and returns its end. */
  private static LogWriter.End verify(
      LogReader log, long first, Checkpoint start, MachineIdentity machine) {
    LogReader.Cursor cursor = log.fromStart();
    Header file = null;
    for (LogRecord record = cursor.next(); record != null; record = cursor.next()) {
      file = record instanceof Header header ? header : file;
      if (record instanceof LogRecord.Entries entries
          && (cursor.place().position() > first || entries.horizon() > start.count())) {
        StoreReplay.requireReplayable(file, machine);
      }
    }
    if (cursor.place().position() < first) {
      throw new StoreException("its log ends before its newest checkpoint");
    }
    return cursor.end();
  }

  /**
   * Makes the log durable, which it need not be if only the process has died. A new file then says
   * that the volume changes without a record of what it had.
   */
  private static LogWriter.End reopen(Store.Parts parts, Catalog catalog, LogWriter.End end) {
    StoreFiles files = parts.files();
    files.names().stream().filter(it -> it.endsWith(DurableFile.UNFINISHED)).forEach(files::delete);
    for (Catalog.LogName log : catalog.logs()) {
      if (log.number() == end.file()) {
        files.sync(log.toString());
      } else if (log.number() > end.file()) { // it has a torn header
        files.delete(log.toString());
      }
    }
    files.syncNames();
    try (LogWriter writer = new LogWriter(parts, end)) {
      writer.append(new VolumeSince(VolumeSince.NEVER));
      writer.sync();
      return writer.end();
    }
  }

  /** A checkpoint spares the next recovery this replay. */
  private static Recovery finish(
      Store store, ReplayableMachine machine, StoreReplay replay, long entries) {
    Checkpoint at = replay.at();
    replay.unloggedOutputs().forEach(output -> store.append(output.entry()));
    ConsoleTail console = replay.console().after(replay.unloggedOutputs());
    if (!machine.poweredOff()) {
      LogEntry.Control checkpoint = new LogEntry.Control(at.count(), Command.CHECKPOINT);
      store.append(checkpoint);
      machine.apply(checkpoint);
      store.checkpoint(Store.Purpose.RECOVERY, machine, at, console, store.end(), true);
    }
    var _ = store.cut(at.count(), at.guestTicks(), true);
    return new Recovery(store, at, console, replay.endsWithPowerOff(), entries);
  }
}
