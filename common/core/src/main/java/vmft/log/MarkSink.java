package vmft.log;

/** Takes a replica's {@link Mark}s, on the thread that appends to its log. It never blocks. */
public interface MarkSink {
  /** The sink of a replica without a trace, which ignores all marks. */
  MarkSink NONE = new MarkSink() {};

  /** The guest stands at this count at this guest time, in ticks of 100 ns. */
  default void clock(long count, long ticks) {}

  /**
   * Adds a mark with the present time.
   *
   * @param entriesAfter how many of the entries so far come after the mark's position
   * @param data only its beginning is kept
   */
  default void mark(Mark.Kind kind, long entriesAfter, long count, byte[] data) {}

  /** The time after the guest has run, in the monotonic nanoseconds of the turn's beginning. */
  default long timeAfter(long turnBegan) {
    return turnBegan;
  }
}
