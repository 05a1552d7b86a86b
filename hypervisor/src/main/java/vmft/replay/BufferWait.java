package vmft.replay;

/**
 * Decides how long a frame waits while the guest has some receive buffers, but too few. A driver
 * may never provide enough, and all other frames wait behind this one.
 */
final class BufferWait {
  /** A driver that works returns its buffers much sooner. */
  static final long MAX_NANOS = 1_000_000_000;

  /** Size of the smallest frame that has found no room, until such a frame finds some. */
  private int shortOf = Integer.MAX_VALUE;

  private long end;
  private boolean waiting;

  /**
   * Whether the oldest frame goes on waiting. After one has waited in vain, those of its size or
   * more do not wait.
   *
   * @param now monotonic nanoseconds
   */
  boolean holds(int frameBytes, boolean needsMoreBuffers, long now) {
    if (needsMoreBuffers && frameBytes < shortOf) {
      shortOf = frameBytes;
      end = now + MAX_NANOS;
    } else if (!needsMoreBuffers && frameBytes >= shortOf) {
      shortOf = Integer.MAX_VALUE;
    }
    waiting = needsMoreBuffers && now - end < 0;
    return waiting;
  }

  /** When the waiting frame gives up; {@link Long#MAX_VALUE} if none waits. */
  long due() {
    return waiting ? end : Long.MAX_VALUE;
  }
}
