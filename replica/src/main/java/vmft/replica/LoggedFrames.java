package vmft.replica;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import vmft.log.LogEntry;
import vmft.log.LogEntry.FrameReceived;

/**
 * The last frames in a backup's log. After a takeover the switch repeats what it has recently sent
 * to the machine, and the new primary passes on only what the old one has not logged.
 */
final class LoggedFrames {
  /** The most frames that are kept, which is as many as the switch repeats. */
  private static final int MAX_FRAMES = 256;

  /**
   * The switch repeats its frames within this time. Later frames are new, even if they look the
   * same.
   */
  private static final long REPEATED_WITHIN = TimeUnit.MILLISECONDS.toNanos(200);

  private final Deque<byte[]> frames = new ArrayDeque<>();
  private long expiresAt = Long.MAX_VALUE;

  void observe(LogEntry entry) {
    // A large frame is TCP, which drops repeated data itself.
    if (entry instanceof FrameReceived received && received.segmentBytes() == 0) {
      if (frames.size() == MAX_FRAMES) {
        frames.removeFirst();
      }
      frames.addLast(received.frame());
    }
  }

  void onTakeover(long now) {
    expiresAt = now + REPEATED_WITHIN;
  }

  /**
   * @return whether the log has this frame. The next one like it counts as another frame.
   */
  boolean take(byte[] frame, long now) {
    if (now >= expiresAt) {
      frames.clear();
    }
    for (Iterator<byte[]> newestFirst = frames.descendingIterator(); newestFirst.hasNext(); ) {
      if (Arrays.equals(newestFirst.next(), frame)) {
        newestFirst.remove();
        return true;
      }
    }
    return false;
  }
}
