package vmft.playback;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.image.GuestFiles;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.machine.Machine;
import vmft.store.Catalog;
import vmft.store.Catalog.CheckpointName;
import vmft.store.CheckpointReader;
import vmft.store.LogReader;
import vmft.store.SnapshotHeader;
import vmft.store.StoreException;
import vmft.store.StoreFiles;
import vmft.store.StoreReplay;
import vmft.store.StoredLog;
import vmft.store.StoredLog.Cut;
import vmft.store.StoredVolume;
import vmft.store.VolumePast;
import vmft.trace.TraceHeader;
import vmft.trace.TraceHeader.Role;

/**
 * What a store has of a machine's past, as a recording. The machine may run on, and its store may
 * delete these files meanwhile. Failures are {@link StoreException}s.
 */
public final class StoredPast implements Recording, Starts, AutoCloseable {
  private final StoreFiles files;
  private final Catalog catalog;
  private final Map<CheckpointName, CheckpointReader> readers = new HashMap<>();
  private final List<CheckpointName> starts = new ArrayList<>();
  private final List<Long> counts = new ArrayList<>();
  private final List<String> damage = new ArrayList<>();
  private LogReader logFiles;
  private StoredLog log;
  private MachineIdentity identity;
  private TracedMachine machine;

  /**
   * @param source names the store in messages
   */
  public StoredPast(StoreFiles files, Path source) {
    this.files = files;
    this.catalog = Catalog.of(files);
    try {
      open(source);
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private void open(Path source) {
    catalog.checkpoints().forEach(name -> readers.put(name, new CheckpointReader(files, name)));
    if (catalog.starts().isEmpty()) {
      throw new StoreException("it has no checkpoint with its log");
    }
    // Before anything takes time, in which the store could delete them.
    logFiles = new LogReader(files, catalog, catalog.starts().get(0).position());
    Map<CheckpointName, SnapshotHeader> intact = intactCheckpoints();
    List<CheckpointName> usable =
        catalog.starts().stream()
            .filter(it -> intact.keySet().containsAll(catalog.chainOf(it)))
            .toList();
    if (usable.isEmpty()) {
      throw new StoreException(damage.get(0));
    }
    SnapshotHeader newest = intact.get(usable.getLast());
    TraceHeader description =
        new TraceHeader(
            newest.vmft(), newest.continued(), Role.UNPROTECTED, 0, newest.guestFiles());
    machine = TracedMachine.of(source, description, GuestFiles.NONE);
    try (Machine blank = machine.blank(machine.forDebugger())) {
      identity = description.identity().withEngine(blank.engineIdentity());
    }
    log = new StoredLog(logFiles, identity);
    log.damage().ifPresent(damage::add);
    for (int i = 0; i < usable.size(); i++) {
      CheckpointName start = usable.get(i);
      // No log leads from one snapshot of an upgrade to the next.
      boolean last = i + 1 == usable.size() || usable.get(i + 1).position() > start.position();
      if (last && log.continues(start.position())) {
        starts.add(start);
        counts.add(intact.get(start).at().count());
      }
    }
    if (starts.isEmpty()) {
      throw new StoreException(log.damage().orElse("only the release that wrote it can replay it"));
    }
  }

  private Map<CheckpointName, SnapshotHeader> intactCheckpoints() {
    Map<CheckpointName, SnapshotHeader> intact = new HashMap<>();
    for (CheckpointName name : catalog.checkpoints()) {
      try {
        intact.put(name, readers.get(name).verify());
      } catch (StoreException e) {
        damage.add(e.getMessage());
      }
    }
    return intact;
  }

  public TracedMachine machine() {
    return machine;
  }

  public MachineIdentity identity() {
    return identity;
  }

  /** What cannot be read, a line each. */
  public List<String> damage() {
    return Collections.unmodifiableList(damage);
  }

  /** Wall clock at its beginning, since 1970 UTC. */
  public long firstMillis() {
    return starts.get(0).millis();
  }

  /** The end of what the guest had written to its console by then. */
  public byte[] earlierConsole() {
    return readers.get(starts.get(0)).header().console().last();
  }

  /** The last point by a time of the wall clock; empty if the past begins later. */
  public Optional<Cut> cutAt(long millis) {
    return log.cutAt(millis).filter(it -> startOf(it) >= 0);
  }

  private int startOf(Cut cut) {
    int start = starts.size() - 1;
    while (start >= 0
        && (starts.get(start).position() > cut.position() || counts.get(start) > cut.horizon())) {
      start--;
    }
    return start;
  }

  /**
   * Creates the machine as it was.
   *
   * @param volume a copy of its present volume, which becomes that of the same moment
   */
  public Machine machineAt(Cut cut, Optional<StoredVolume> volume) {
    CheckpointName start = starts.get(startOf(cut));
    volume.ifPresent(copy -> VolumePast.rewind(files, start, copy));
    Machine restored = restore(start);
    try {
      log.replay(
          new StoreReplay(
              restored,
              readers.get(start).header(),
              start.position(),
              change -> volume.ifPresent(it -> it.change(change))),
          cut);
      return restored;
    } catch (RuntimeException e) {
      restored.close();
      throw e;
    }
  }

  private Machine restore(CheckpointName checkpoint) {
    Machine restored = machine.blank(machine.forDebugger());
    try {
      catalog.chainOf(checkpoint).forEach(name -> readers.get(name).restore(restored));
      return restored;
    } catch (RuntimeException e) {
      restored.close();
      throw e;
    }
  }

  @Override
  public List<Long> counts() {
    return Collections.unmodifiableList(counts);
  }

  @Override
  public OfflineReplay replay(int number) throws IOException {
    CheckpointName start = starts.get(number);
    return OfflineReplay.follow(restore(start), this, new LogPosition(start.position()));
  }

  @Override
  public Entries from(long count) {
    return entries(log.from(starts.get(0).position(), count));
  }

  @Override
  public Entries from(LogPosition position) {
    return entries(log.from(position.value(), 0));
  }

  private static Entries entries(Iterator<LogEntry> stored) {
    return new Entries() {
      @Override
      public boolean hasNext() {
        return stored.hasNext();
      }

      @Override
      public LogEntry next() {
        return stored.next();
      }
    };
  }

  @Override
  public Clock clock() {
    return log.clock()::get;
  }

  @Override
  public boolean isComplete() {
    return true;
  }

  @Override
  public void close() {
    readers.values().forEach(CheckpointReader::close);
    if (logFiles != null) {
      logFiles.close();
    }
  }
}
