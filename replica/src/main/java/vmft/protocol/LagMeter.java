package vmft.protocol;

import java.util.ArrayDeque;
import java.util.Deque;

/** Measures how long ago the primary stood where the backup stands now (paper §3.2). */
final class LagMeter {
  /**
   * The most marks, which cover about five seconds of batches. A longer lag is reported as that
   * long.
   */
  private static final int MAX_MARKS = 1024;

  private record Mark(long horizon, long at) {}

  private final Deque<Mark> pending = new ArrayDeque<>();

  /** The log was complete up to this horizon at the time {@code at}. */
  void onHorizon(long horizon, long at) {
    boolean grows = pending.isEmpty() || pending.peekLast().horizon() < horizon;
    if (grows && pending.size() < MAX_MARKS) {
      pending.addLast(new Mark(horizon, at));
    }
  }

  /** The backup has retired {@code count} instructions. */
  void onExecuted(long count) {
    while (!pending.isEmpty() && pending.peekFirst().horizon() <= count) {
      pending.removeFirst();
    }
  }

  /** Nanoseconds since the oldest horizon that the backup has not reached; 0 if there is none. */
  long lag(long now) {
    return pending.isEmpty() ? 0 : Math.max(0, now - pending.peekFirst().at());
  }
}
