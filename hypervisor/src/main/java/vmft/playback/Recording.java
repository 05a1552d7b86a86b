package vmft.playback;

import java.io.IOException;
import java.util.function.Predicate;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.log.Mark;
import vmft.trace.TraceReader;

/** The log of a machine: a trace file, or what a running machine has recorded so far. */
public interface Recording {
  /** The end of any recording. */
  LogPosition END = new LogPosition(Long.MAX_VALUE);

  /** Entries in order. */
  interface Entries {
    /** Whether another entry follows at present. May wait for it, but not for long. */
    boolean hasNext() throws IOException;

    LogEntry next() throws IOException;
  }

  /** Marks of the kind {@link Mark.Kind#CLOCK}, in order. */
  @FunctionalInterface
  interface Clock {
    /** Returns the next mark, or null after the last one. */
    Mark next() throws IOException;
  }

  /** Reads the marks of guest time. Traces of releases up to 1.1 have none. */
  Clock clock();

  /** Reads the marks of guest time, but may leave out those before the last one that is early. */
  default Clock clockFrom(Predicate<Mark> isEarly) throws IOException {
    return clock();
  }

  /** Reads the entries from the first one with at least this instruction count. */
  Entries from(long count) throws IOException;

  /** Reads the entries from this position on. */
  Entries from(LogPosition position) throws IOException;

  /** Whether no further entries will come. */
  boolean isComplete();

  static Recording of(TraceReader trace) {
    return of(trace, END);
  }

  /**
   * The first part of a trace.
   *
   * @param end of the entries that {@link #from(LogPosition)} reads
   */
  static Recording of(TraceReader trace, LogPosition end) {
    return new Recording() {
      @Override
      public Entries from(long count) throws IOException {
        return entries(count == 0 ? trace.fromStart() : trace.fromCount(count), Long.MAX_VALUE);
      }

      @Override
      public Entries from(LogPosition position) throws IOException {
        return entries(trace.fromPosition(position), end.value() - position.value());
      }

      @Override
      public Clock clock() {
        TraceReader.Marks marks = trace.marks();
        return () -> marks.next(Mark.Kind.CLOCK);
      }

      @Override
      public Clock clockFrom(Predicate<Mark> isEarly) throws IOException {
        TraceReader.Marks marks = trace.marksFrom(Mark.Kind.CLOCK, isEarly);
        return () -> marks.next(Mark.Kind.CLOCK);
      }

      @Override
      public boolean isComplete() {
        return true;
      }
    };
  }

  static Entries entries(TraceReader.Cursor trace) {
    return entries(trace, Long.MAX_VALUE);
  }

  private static Entries entries(TraceReader.Cursor trace, long number) {
    return new Entries() {
      private long left = number;

      @Override
      public boolean hasNext() throws IOException {
        return left > 0 && trace.hasNext();
      }

      @Override
      public LogEntry next() throws IOException {
        left--;
        return trace.next();
      }
    };
  }
}
