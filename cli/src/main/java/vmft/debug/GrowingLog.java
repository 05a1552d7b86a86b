package vmft.debug;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.playback.Recording;

/**
 * The log of a running machine, in memory. The machine writes it on its own thread, and gdb's
 * thread reads it. The machine runs only as far as the reader wants to go.
 */
public final class GrowingLog implements Recording {
  /** How far the machine may be ahead of the reader, in instructions: some 20 ms. */
  private static final long MAX_LEAD = 10_000_000;

  /** When the reader has read nothing for so long, it has stopped. */
  private static final long PATIENCE = TimeUnit.MILLISECONDS.toNanos(50);

  private static final int WAIT_MILLIS = 10;

  /** Bytes of an entry object and its place in the list. */
  private static final int ENTRY_OVERHEAD = 48;

  private final long memoryLimit;
  private final Runnable ask;
  private final List<LogEntry> entries = new ArrayList<>();
  private long bytes;
  private long lastCount;
  private long readCount;
  private long lastAdded = System.nanoTime();
  private boolean asked;
  private boolean waiting;
  private long lastRead = System.nanoTime() - PATIENCE;
  private boolean complete;

  /**
   * @param memoryLimit in bytes; the log is complete when it has reached this size
   * @param ask makes the machine record a checkpoint where it stands. A replay can follow it only
   *     up to such an entry, and a guest that waits for input makes none.
   */
  public GrowingLog(long memoryLimit, Runnable ask) {
    this.memoryLimit = memoryLimit;
    this.ask = ask;
  }

  public synchronized void add(LogEntry entry) {
    if (complete) {
      return;
    }
    entries.add(entry);
    lastCount = entry.count();
    lastAdded = System.nanoTime();
    asked &= entry instanceof LogEntry.Control;
    bytes += ENTRY_OVERHEAD + entry.payloadBytes();
    complete = entry instanceof LogEntry.PoweredOff || bytes > memoryLimit;
    notifyAll();
  }

  /** Whether the machine may run at present. */
  public synchronized boolean wantsMore() {
    boolean reads = waiting || System.nanoTime() - lastRead < PATIENCE;
    return complete || reads && lastCount - readCount < MAX_LEAD;
  }

  @Override
  public synchronized boolean isComplete() {
    return complete;
  }

  @Override
  public synchronized Entries from(long count) {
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
    return new Reader(low);
  }

  @Override
  public Entries from(LogPosition position) {
    return new Reader(Math.toIntExact(position.value()));
  }

  private final class Reader implements Entries {
    private int next;

    private Reader(int next) {
      this.next = next;
    }

    @Override
    public boolean hasNext() {
      synchronized (GrowingLog.this) {
        if (next == entries.size() && !complete) {
          readCount = lastCount;
          waiting = true;
          try {
            GrowingLog.this.wait(WAIT_MILLIS);
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
          waiting = false;
          lastRead = System.nanoTime();
          if (!asked && lastRead - lastAdded > PATIENCE) {
            asked = true;
            ask.run();
          }
        }
        return next < entries.size();
      }
    }

    @Override
    public LogEntry next() {
      synchronized (GrowingLog.this) {
        LogEntry entry = entries.get(next++);
        readCount = Math.max(readCount, entry.count());
        lastRead = System.nanoTime();
        return entry;
      }
    }
  }
}
