package vmft.store;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Supplier;
import vmft.log.LogEntry;
import vmft.log.MachineIdentity;
import vmft.log.Mark;
import vmft.store.LogReader.Place;
import vmft.store.LogRecord.Header;

/**
 * The readable part of a store's log, with an index. It ends at damage, and does not grow with the
 * store. For any thread.
 */
public final class StoredLog {
  private static final int RECORDS_PER_MARK = 256;

  /**
   * A place from which to read.
   *
   * @param horizon no earlier entry has a larger count
   */
  private record Bookmark(Place place, long horizon) {}

  /**
   * A point at which a replay can end.
   *
   * @param records how many precede it
   * @param position of the next entry
   * @param millis wall clock since 1970 UTC
   */
  public record Cut(long records, long position, long horizon, long millis) {}

  private final LogReader reader;
  private final List<Bookmark> marks = new ArrayList<>();
  private Place end;
  private Optional<String> damage = Optional.empty();

  /** The log before this position is from a release that gives guests other results. */
  private long replayableFrom;

  /**
   * @param reader must stay open
   * @param machine as this release runs it
   */
  public StoredLog(LogReader reader, MachineIdentity machine) {
    this.reader = reader;
    try {
      index(reader.fromStart(), Header.replayOf(machine));
    } catch (StoreException e) {
      damage = Optional.of(e.getMessage());
    }
  }

  private void index(LogReader.Cursor cursor, String replay) {
    long horizon = 0;
    boolean foreign = false;
    for (long records = 0; ; records++) {
      end = cursor.place();
      if (records % RECORDS_PER_MARK == 0) {
        marks.add(new Bookmark(end, horizon));
      }
      LogRecord record = cursor.next();
      if (record == null) {
        return;
      }
      foreign = record instanceof Header header ? !header.replay().equals(replay) : foreign;
      if (record instanceof LogRecord.Entries entries) {
        horizon = entries.horizon();
        replayableFrom = foreign ? cursor.place().position() : replayableFrom;
      }
    }
  }

  /** Why it ends early, in one line. */
  public Optional<String> damage() {
    return damage;
  }

  /** Whether this release can replay the log from a position on. */
  public boolean continues(long position) {
    return end != null && position >= replayableFrom && position <= end.position();
  }

  /** The last cut by a time of the wall clock; empty if there is none. */
  public Optional<Cut> cutAt(long millis) {
    Cut last = null;
    LogReader.Cursor cursor = reader.fromStart();
    for (long records = 1; !cursor.place().equals(end); records++) {
      if (cursor.next() instanceof LogRecord.Entries entries && entries.millis() <= millis) {
        last = new Cut(records, cursor.place().position(), entries.horizon(), entries.millis());
      }
    }
    return Optional.ofNullable(last);
  }

  /**
   * Supplies marks of guest time, and then null. A record follows its entries closely, so its time
   * counts for all of them: it gets a mark at each end.
   */
  public Supplier<Mark> clock() {
    LogReader.Cursor cursor = reader.fromStart();
    return new Supplier<>() {
      private Mark recordEnd;
      private boolean endIsNext;

      @Override
      public Mark get() {
        if (endIsNext) {
          endIsNext = false;
          return recordEnd;
        }
        while (!cursor.place().equals(end)) {
          if (cursor.next() instanceof LogRecord.Entries entries) {
            Mark previous = recordEnd;
            recordEnd = Mark.clock(cursor.place().position(), entries.horizon(), entries.ticks());
            endIsNext = previous != null;
            return endIsNext
                ? Mark.clock(previous.position(), previous.count(), entries.ticks())
                : recordEnd;
          }
        }
        return null;
      }
    };
  }

  public void replay(StoreReplay replay, Cut until) {
    replay.runTo(reader, until.records);
  }

  /** The entries that have at least this position and this count. */
  public Iterator<LogEntry> from(long position, long count) {
    Bookmark first = marks.get(0);
    for (Bookmark mark : marks) {
      first = mark.place.position() <= position || mark.horizon < count ? mark : first;
    }
    LogReader.Cursor cursor = reader.from(first.place);
    return new Iterator<>() {
      private Iterator<LogEntry> ready = Collections.emptyIterator();

      @Override
      public boolean hasNext() {
        while (!ready.hasNext() && !cursor.place().equals(end)) {
          long skipped = Math.max(0, position - cursor.place().position());
          if (cursor.next() instanceof LogRecord.Entries entries) {
            ready =
                entries.unpack().stream()
                    .skip(skipped)
                    .filter(it -> it.count() >= count)
                    .toList()
                    .iterator();
          }
        }
        return ready.hasNext();
      }

      @Override
      public LogEntry next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return ready.next();
      }
    };
  }
}
