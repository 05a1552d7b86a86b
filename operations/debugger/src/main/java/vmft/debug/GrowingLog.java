package vmft.debug;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.log.Mark;
import vmft.machine.MachineCheckpoint;
import vmft.playback.Recording;
import vmft.trace.ClockMarks;

/**
 * The log of a running machine, in memory. The machine writes it on its own thread, and gdb's
 * thread reads it.
 */
final class GrowingLog implements Recording {
  /** Bytes of an entry object and its place in the list. */
  private static final int ENTRY_OVERHEAD = 48;

  private final List<LogEntry> entries = new ArrayList<>();
  private final List<Mark> times = new ArrayList<>();
  private final ClockMarks clock = new ClockMarks(times::add);

  /** Number of entries before the first one that is left. */
  private long forgotten;

  /**
   * The positions after the last entry up to which a copy can follow the machine, and after the
   * last read.
   */
  private long stopEnd;

  private long readEnd;
  private long horizon = -1;
  private long bytes;
  private boolean wanted;
  private boolean complete;

  synchronized void add(LogEntry entry) {
    if (complete) {
      return;
    }
    clock.beforeEntry();
    entries.add(entry);
    bytes += footprint(entry);
    complete = entry instanceof LogEntry.PoweredOff;
    if (!(entry instanceof LogEntry.Answer) && !(entry instanceof LogEntry.OutputProduced)) {
      horizon = entry.count();
      stopEnd = forgotten + entries.size();
      wanted = false;
      notifyAll();
    }
  }

  /** See {@link vmft.log.MarkSink#clock}. */
  synchronized void onClock(long count, long ticks) {
    if (!complete) {
      clock.onReading(forgotten + entries.size(), count, ticks);
    }
  }

  @Override
  public synchronized Clock clock() {
    Iterator<Mark> copy = List.copyOf(times).iterator();
    return () -> copy.hasNext() ? copy.next() : null;
  }

  private static long footprint(LogEntry entry) {
    return (long) ENTRY_OVERHEAD + entry.payloadBytes();
  }

  /** The count up to which a copy can follow the machine; -1 at first. */
  synchronized long horizon() {
    return horizon;
  }

  synchronized long bytes() {
    return bytes + (long) ENTRY_OVERHEAD * times.size();
  }

  /** Takes no more entries. */
  synchronized void end() {
    complete = true;
    notifyAll();
  }

  @Override
  public synchronized boolean isComplete() {
    return complete && readEnd >= forgotten + entries.size();
  }

  /** Whether no more entries will come, unless the end is {@linkplain #cut cut}. */
  synchronized boolean hasEnded() {
    return complete;
  }

  /** Whether the reader waits for the machine. */
  synchronized boolean isWanted() {
    return wanted;
  }

  /**
   * @return whether the reader has to wait for that
   */
  synchronized boolean want(boolean more) {
    wanted = more && readEnd >= stopEnd && !complete;
    return wanted;
  }

  /** Waits until what the reader {@linkplain #want wants} is there, but not longer than this. */
  synchronized void await(Duration timeout) throws InterruptedException {
    long end = System.nanoTime() + timeout.toNanos();
    for (long left = timeout.toNanos();
        wanted && !complete && left > 0;
        left = end - System.nanoTime()) {
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
  }

  /** The entries that follow a checkpoint. */
  synchronized List<LogEntry> since(MachineCheckpoint checkpoint) {
    return List.copyOf(tail(checkpoint));
  }

  private List<LogEntry> tail(MachineCheckpoint checkpoint) {
    return entries.subList(indexOf(checkpoint.count()) + checkpoint.outputs(), entries.size());
  }

  /** Drops the entries that follow a checkpoint. Readers have to start again. */
  synchronized void cut(MachineCheckpoint checkpoint) {
    drop(tail(checkpoint));
    times.removeIf(it -> it.count() >= checkpoint.count());
    horizon = -1;
    stopEnd = 0;
    complete = false;
  }

  synchronized void forgetBefore(long count) {
    int number = indexOf(count);
    drop(entries.subList(0, number));
    forgotten += number;
    times.removeIf(it -> it.count() < count);
  }

  private void drop(List<LogEntry> part) {
    bytes -= part.stream().mapToLong(GrowingLog::footprint).sum();
    part.clear();
  }

  private int indexOf(long count) {
    int low = 0;
    int high = entries.size();
    while (low < high) {
      int middle = (low + high) / 2;
      if (entries.get(middle).count() < count) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  @Override
  public synchronized Entries from(long count) {
    return new Reader(forgotten + indexOf(count));
  }

  @Override
  public Entries from(LogPosition position) {
    return new Reader(position.value());
  }

  private final class Reader implements Entries {
    private long next;

    private Reader(long next) {
      this.next = next;
    }

    @Override
    public boolean hasNext() {
      synchronized (GrowingLog.this) {
        readEnd = next;
        return next < forgotten + entries.size();
      }
    }

    @Override
    public LogEntry next() {
      synchronized (GrowingLog.this) {
        return entries.get(Math.toIntExact(next++ - forgotten));
      }
    }
  }
}
