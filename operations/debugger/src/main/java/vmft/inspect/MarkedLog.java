package vmft.inspect;

import static vmft.inspect.TraceStatistics.text;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import vmft.log.LogEntry;
import vmft.log.LogEntry.ClockRead;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.Mark;
import vmft.log.Mark.Kind;
import vmft.playback.GuestTimes;
import vmft.trace.TraceHeader;
import vmft.trace.TraceReader;

/** Reads the entries of a trace together with what its marks say about them. Not thread-safe. */
final class MarkedLog {
  /** The value for a time that the trace does not have. */
  static final long UNKNOWN = -1;

  private static final Set<Kind> FREQUENT =
      EnumSet.of(Kind.CLOCK, Kind.PRODUCED, Kind.ACKNOWLEDGED, Kind.RELEASED);

  /** The most changes of role that are accepted, which is far more than a replica sees in years. */
  private static final int MAX_CHANGES = 100_000;

  /** A line of a dump. */
  sealed interface Item {
    long count();

    /** Guest time, in ticks of 100 ns; may be {@link #UNKNOWN}. */
    long ticks();
  }

  /**
   * @param way null unless the entry is an output
   */
  record Entry(long position, LogEntry entry, long ticks, Way way) implements Item {
    @Override
    public long count() {
      return entry.count();
    }
  }

  /** A change of the replica's role. */
  record Change(Kind kind, long position, long count, long ticks, String text) implements Item {}

  /**
   * What has happened to an output. Times are those of {@link Mark#ticks}, or {@link #UNKNOWN}.
   *
   * @param asBackup whether the replica has replayed the output instead of recording it
   * @param repeated whether the replica has released it after its takeover, because the old primary
   *     had not reported it as released
   */
  record Way(
      String content,
      long produced,
      long acknowledged,
      long released,
      boolean asBackup,
      boolean repeated) {
    /** Whether a primary has held the output until its backup's acknowledgement. */
    boolean hasWaited() {
      return !asBackup && produced != UNKNOWN && acknowledged != UNKNOWN;
    }

    /**
     * Describes when the output was acknowledged and released. The text is empty if the trace says
     * nothing.
     */
    String text() {
      if (repeated) {
        return "repeated after the takeover";
      }
      if (asBackup) {
        return released == UNKNOWN ? "" : "released by the primary";
      }
      if (produced == UNKNOWN) {
        return "";
      }
      return (hasWaited() ? "acknowledged after " + millis(acknowledged - produced) + ", " : "")
          + (released == UNKNOWN
              ? "still held when the trace ends"
              : "released after " + millis(released - produced));
    }
  }

  /** The marks of one kind, whose positions never decrease. */
  private final class Track {
    private final TraceReader.Marks marks = trace.marks();
    private final Kind kind;
    private Mark before;
    private Mark after;

    Track(Kind kind) throws IOException {
      this.kind = kind;
      this.after = marks.next(kind);
    }

    /** The first mark that comes after an entry. */
    Optional<Mark> after(long position) throws IOException {
      while (after != null && after.position() <= position) {
        before = after;
        after = marks.next(kind);
      }
      return Optional.ofNullable(after);
    }
  }

  private final TraceReader trace;
  private final TraceReader.Cursor entries;
  private final Track clock;
  private final Track produced;
  private final Track acknowledged;
  private final Track released;
  private final Deque<Change> changes = new ArrayDeque<>();

  /** The mark of the takeover, or null if the replica has not taken over. */
  private Mark takeover;

  /** End of the outputs that the old primary had reported as released by then. */
  private long releasedByPrimary;

  private long suspectedAt = UNKNOWN;
  private long lastTicks;

  /** Has been read, and waits for the changes before it; null for none. */
  private LogEntry ahead;

  /**
   * @param from lowest instruction count
   */
  MarkedLog(TraceReader trace, long from) throws IOException {
    this.trace = trace;
    entries = trace.fromCount(from);
    clock = new Track(Kind.CLOCK);
    produced = new Track(Kind.PRODUCED);
    acknowledged = new Track(Kind.ACKNOWLEDGED);
    released = new Track(Kind.RELEASED);
    TraceReader.Marks marks = trace.marks();
    long ticks = hasMarks() ? clock.after.ticks() : UNKNOWN;
    for (Mark mark = marks.next(); mark != null; mark = marks.next()) {
      if (takeover == null && mark.kind() == Kind.RELEASED) {
        releasedByPrimary = mark.position();
      }
      ticks = mark.kind() == Kind.CLOCK ? mark.ticks() : ticks;
      takeover = mark.kind() == Kind.TOOK_OVER ? mark : takeover;
      if (!FREQUENT.contains(mark.kind()) && mark.count() >= from) {
        if (changes.size() == MAX_CHANGES) {
          throw new IOException("expected at most " + MAX_CHANGES + " changes of role, found more");
        }
        changes.add(change(mark, ticks));
      }
    }
  }

  /** Traces of releases up to 1.1 have none. */
  boolean hasMarks() {
    return clock.before != null || clock.after != null;
  }

  /** Returns the next item, or null after the last one. */
  Item next() throws IOException {
    if (ahead == null && entries.hasNext()) {
      ahead = entries.next();
    }
    if (!changes.isEmpty()
        && (ahead == null || changes.element().position() <= entries.position().value())) {
      lastTicks = Math.max(lastTicks, changes.element().ticks());
      return changes.remove();
    }
    if (ahead == null) {
      return null;
    }
    LogEntry entry = ahead;
    ahead = null;
    long position = entries.position().value();
    return new Entry(
        position,
        entry,
        ticksOf(entry, position),
        entry instanceof OutputProduced output ? way(output, position) : null);
  }

  private long ticksOf(LogEntry entry, long position) throws IOException {
    if (entry instanceof ClockRead read) {
      lastTicks = read.ticks();
      return lastTicks;
    }
    Mark after = clock.after(position).orElse(null);
    lastTicks = Math.max(lastTicks, GuestTimes.ticksBetween(clock.before, after, entry.count()));
    return hasMarks() ? lastTicks : UNKNOWN;
  }

  private Way way(OutputProduced output, long position) throws IOException {
    Optional<Mark> made = produced.after(position).filter(it -> it.position() == position + 1);
    long left = released.after(position).map(Mark::ticks).orElse(UNKNOWN);
    // A backup that joins later also acknowledges outputs that have not waited for it.
    Optional<Mark> confirmed =
        acknowledged.after(position).filter(it -> left == UNKNOWN || it.ticks() <= left);
    boolean asBackup =
        trace.header().role() == TraceHeader.Role.BACKUP
            && (takeover == null || position < takeover.position());
    return new Way(
        Contents.of(output, made.map(Mark::data).orElse(Mark.NO_DATA)),
        made.map(Mark::ticks).orElse(UNKNOWN),
        confirmed.map(Mark::ticks).orElse(UNKNOWN),
        left,
        asBackup,
        asBackup && takeover != null && position >= releasedByPrimary);
  }

  private Change change(Mark mark, long ticks) {
    String reason = Contents.escape(mark.data());
    suspectedAt = mark.kind() == Kind.SUSPECTED ? mark.ticks() : suspectedAt;
    String text =
        switch (mark.kind()) {
          case PROTECTED -> "a backup has joined; outputs wait for it from here on";
          case JOINED -> "this replica has joined as a backup";
          case SUSPECTED -> "this replica claims the next term: " + reason;
          case HANDING_OVER -> "the primary hands the machine over: " + reason;
          case TOOK_OVER ->
              "the backup goes live at count "
                  + mark.count()
                  + (suspectedAt == UNKNOWN
                      ? ""
                      : ", " + millis(mark.ticks() - suspectedAt) + " after its claim");
          case STAYED_LIVE -> "the primary has won the next term: " + reason;
          case HALTED -> "this replica halts: " + reason;
          case CLOCK, PRODUCED, ACKNOWLEDGED, RELEASED ->
              throw new IllegalArgumentException("no change: kind=" + mark.kind());
        };
    return new Change(mark.kind(), mark.position(), mark.count(), ticks, text);
  }

  static String millis(long ticks) {
    return text("%.2f ms", ticks / 1e4);
  }

  /** Formats a guest time for a column. */
  static String seconds(long ticks) {
    return ticks == UNKNOWN ? "-" : text("%.4fs", ticks / 1e7);
  }
}
