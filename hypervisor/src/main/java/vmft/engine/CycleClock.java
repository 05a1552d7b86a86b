package vmft.engine;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Lets generated code of a live machine read the clock without Java. Each reading by Java is an
 * anchor, from which the code extrapolates with the host's cycle counter for a short span. The code
 * obeys the rules of {@link GuestClock#read}, and lists its readings for the log.
 *
 * <p>The span bounds the error, so the counter need not be exact or equal on all cores. Constants
 * are offsets of longs in a buffer that the code shares.
 */
public final class CycleClock {
  /** The counter at the last reading that the code has left to Java; 0 once Java has used it. */
  public static final int CYCLES = 0;

  public static final int ANCHOR_CYCLES = 8;
  public static final int ANCHOR_TICKS = 16;

  /** The cycles for which the anchor holds; 0 without an anchor. */
  public static final int SPAN = 24;

  /** Ticks per cycle, with {@link #RATE_BITS} after the point. */
  public static final int RATE = 32;

  // See GuestClock#seenTicks and GuestClock#seenCount
  public static final int SEEN_TICKS = 40;
  public static final int SEEN_COUNT = 48;

  /** The bytes of {@link #READINGS} that are in use. */
  public static final int USED = 56;

  /** Entries in the form of {@link LoggedAnswers}. */
  public static final int READINGS = 64;

  public static final int READINGS_BYTES = 256 * LoggedAnswers.ENTRY_BYTES;
  public static final int BYTES = READINGS + READINGS_BYTES;
  public static final int RATE_BITS = 32;

  private static final long SPAN_NANOS = 250_000;

  /** The time over which the rate is measured. Much longer than a thread waits for a core. */
  private static final long MEASUREMENT_NANOS = 500_000_000;

  // A counter outside this range has been reset, or has stood still
  private static final double MIN_GHZ = 0.2;
  private static final double MAX_GHZ = 10;

  private final ByteBuffer bytes;

  /** Cycles per nanosecond; 0 while that is unknown. */
  private double gigahertz;

  // The start of the present measurement
  private long startCycles;
  private long startNanos;

  /**
   * @param bytes {@link #BYTES} zeros
   */
  CycleClock(ByteBuffer bytes) {
    this.bytes = bytes.order(ByteOrder.LITTLE_ENDIAN);
  }

  /** Leaves all readings to Java, until the next anchor. */
  void dropAnchor() {
    bytes.putLong(SPAN, 0).putLong(CYCLES, 0);
  }

  /** Java reads the clock now. That is an anchor if the code has just read the counter. */
  void anchor(GuestClock clock, long nowNanos) {
    long cycles = bytes.getLong(CYCLES);
    if (cycles == 0) {
      return;
    }
    if (startCycles == 0 || nowNanos - startNanos >= MEASUREMENT_NANOS) {
      double measured = (double) (cycles - startCycles) / (nowNanos - startNanos);
      gigahertz = startCycles != 0 && measured >= MIN_GHZ && measured <= MAX_GHZ ? measured : 0;
      startCycles = cycles;
      startNanos = nowNanos;
    }
    dropAnchor();
    if (gigahertz > 0 && clock.followsHost(nowNanos)) {
      bytes.putLong(ANCHOR_CYCLES, cycles).putLong(ANCHOR_TICKS, clock.ticksAt(nowNanos));
      bytes.putLong(RATE, (long) ((1L << RATE_BITS) / (gigahertz * GuestClock.NANOS_PER_TICK)));
      bytes.putLong(SPAN, (long) (SPAN_NANOS * gigahertz));
    }
  }

  /** Tells the code what the guest has seen. */
  void show(long seenTicks, long seenCount) {
    bytes.putLong(SEEN_TICKS, seenTicks).putLong(SEEN_COUNT, seenCount);
  }

  /** Passes on the code's readings since the last call, and lets the clock continue from them. */
  void collect(GuestClock clock, Answers consumer) {
    int used = (int) bytes.getLong(USED);
    for (int at = READINGS; at < READINGS + used; at += LoggedAnswers.ENTRY_BYTES) {
      long count = bytes.getLong(at + LoggedAnswers.KEY);
      long ticks = bytes.getLong(at + LoggedAnswers.VALUE);
      clock.resume(Math.max(ticks, clock.seenTicks()), count);
      consumer.answered(Answers.Kind.CLOCK, count, ticks);
    }
    bytes.putLong(USED, 0);
  }
}
