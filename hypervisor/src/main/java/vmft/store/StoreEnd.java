package vmft.store;

import java.util.List;
import java.util.OptionalLong;
import vmft.store.Catalog.LogName;

/** How far a store has come. It reads only the end of the log. */
public final class StoreEnd {
  private StoreEnd() {}

  /**
   * The number of guest instructions that a recovery would reach. They are durable on return.
   *
   * @throws StoreException if the store is missing or damaged
   */
  public static long count(StoreFiles files) {
    Catalog catalog = Catalog.of(files);
    // Of the files before this, a power cut may bring back some that were deleted.
    long first = catalog.newest().position();
    List<LogName> logs = catalog.logsFrom(first);
    if (logs.isEmpty()) {
      throw new StoreException("a file of its log is missing");
    }
    for (int last = logs.size() - 1; last >= 0; last--) {
      OptionalLong horizon =
          lastHorizon(files, catalog, Math.max(first, logs.get(last).position()));
      if (horizon.isPresent()) {
        logs.subList(last, logs.size()).forEach(it -> files.sync(it.toString()));
        return horizon.getAsLong();
      }
    }
    try (CheckpointReader checkpoint = new CheckpointReader(files, catalog.newest())) {
      return checkpoint.header().at().count();
    }
  }

  private static OptionalLong lastHorizon(StoreFiles files, Catalog catalog, long position) {
    OptionalLong horizon = OptionalLong.empty();
    try (LogReader log = new LogReader(files, catalog, position)) {
      LogReader.Cursor cursor = log.fromStart();
      for (LogRecord record = cursor.next(); record != null; record = cursor.next()) {
        if (record instanceof LogRecord.Entries entries) {
          horizon = OptionalLong.of(entries.horizon());
        }
      }
    }
    return horizon;
  }
}
