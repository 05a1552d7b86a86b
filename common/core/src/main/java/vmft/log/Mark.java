package vmft.log;

/**
 * What a replica has observed about its log: the time, the way of outputs, and changes of its role.
 * Marks are only in traces. They never reach the other replica, and no replay depends on them.
 *
 * @param position number of the trace's entries that precede it; see {@link Kind}
 * @param count instructions that the guest had retired; 0 if the kind does not need it
 * @param ticks for {@link Kind#CLOCK} guest time, otherwise the host's time since the start of the
 *     trace; in units of 100 ns
 * @param data at most {@link #MAX_DATA_BYTES}; never changed
 */
public record Mark(Kind kind, long position, long count, long ticks, byte[] data) {
  /**
   * The most bytes of an output that a mark keeps. They are enough for the headers of a TCP segment
   * over IPv6, and for a line of the console.
   */
  public static final int MAX_DATA_BYTES = 128;

  public static final byte[] NO_DATA = {};

  public static Mark clock(long position, long count, long ticks) {
    return new Mark(Kind.CLOCK, position, count, ticks, NO_DATA);
  }

  /** The order is part of the trace format, so add new kinds at the end. */
  public enum Kind {
    /** Guest time at the count. It advances whether or not the guest reads its clock. */
    CLOCK,
    /** The guest has produced the output of the entry before the position; the data begins it. */
    PRODUCED,
    /** The backup has acknowledged the entries before the position. */
    ACKNOWLEDGED,
    /** The outputs before the position have left. A backup learns that from its primary. */
    RELEASED,
    /** A backup protects the machine from here on. */
    PROTECTED,
    /** This replica is the backup from here on. */
    JOINED,
    /** This replica gives its partner up; the data is the reason. */
    SUSPECTED,
    /** The primary hands the machine over; the data is the reason. */
    HANDING_OVER,
    /** This replica has replayed the whole log, and is live. */
    TOOK_OVER,
    /** The primary has won the next term, and continues without a backup that it had. */
    STAYED_LIVE,
    /** This replica has halted; the data is the reason. */
    HALTED
  }
}
