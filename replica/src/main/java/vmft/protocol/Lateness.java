package vmft.protocol;

import java.util.concurrent.TimeUnit;
import vmft.log.LogPosition;

/**
 * Judges whether one backup holds clients up. A second is bad if the backup was late for a fifth of
 * it. A second in which the primary stood still itself does not count, so hosts that are equally
 * busy blame nobody. Times are monotonic nanoseconds.
 *
 * <p>A backup is late while an output has waited 200 ms for it beyond the round trip, while its
 * heartbeat is 100 ms overdue, or while its lag takes half of the guest's CPU. It is slow if 15 of
 * the last 20 counted seconds were bad.
 *
 * <p>It is also slow after a repeated outage, as of a link that flaps. The first outage has raised
 * the limit for silence, so clients would sit through each further one.
 */
final class Lateness {
  /** A healthy host is no later with a heartbeat or a turn. */
  private static final long JITTER = TimeUnit.MILLISECONDS.toNanos(100);

  /** A healthy backup lets no output wait longer, apart from the round trip. */
  private static final long MAX_HOLD = TimeUnit.MILLISECONDS.toNanos(200);

  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final int RECENT_SECONDS = 5;
  private static final int JUDGED_SECONDS = 20;

  /** The bad seconds from which a backup counts as slow. A new process needs fewer to warm up. */
  private static final int SLOW_SECONDS = 15;

  /** The shortest silence that counts as an outage. */
  private static final long MIN_OUTAGE = TimeUnit.SECONDS.toNanos(2);

  /** How long a backup counts as slow after a repeated outage. */
  private static final long OUTAGE_MEMORY = TimeUnit.MINUTES.toNanos(5);

  private final long longestGap;

  /** One bit for each counted second, the newest one lowest; set if it was bad. */
  private int history;

  private int counted;
  private long secondBegan;
  private long lastTurn;
  private long lateFor;
  private boolean stoodStill;
  private long heardAt;

  /** The length of the present silence, without the time in which the primary stood still. */
  private long silentFor;

  /** The time at which the last repeated outage is forgotten. */
  private long distrustedUntil;

  /** The entry of one output that waits for the backup; null if none is timed. */
  private LogPosition timed;

  private long timedCount;
  private long timedSince;

  Lateness(long heartbeatInterval, long now) {
    longestGap = heartbeatInterval + JITTER;
    secondBegan = now;
    lastTurn = now;
    heardAt = now;
    distrustedUntil = now;
  }

  void onHeard(long now) {
    silentFor = 0;
    heardAt = now;
  }

  void onOutput(LogPosition entry, long awaitedCount) {
    if (timed == null) {
      timed = entry;
      timedCount = awaitedCount;
      timedSince = lastTurn;
    }
  }

  void onAcknowledged(LogPosition storedEnd, long executed) {
    if (timed != null && !timed.isAtLeast(storedEnd) && executed >= timedCount) {
      timed = null;
    }
  }

  /**
   * @param slowsGuest whether the guest loses much of its CPU to this backup's lag
   * @param ownStoreEnd an output that waits for the primary's store is not the backup's fault
   * @param earlierSilence the longest one that this replica remembers of any partner
   */
  void onTurn(
      long now, long roundTrip, boolean slowsGuest, LogPosition ownStoreEnd, long earlierSilence) {
    silentFor += Math.min(now - lastTurn, longestGap);
    if (silentFor >= MIN_OUTAGE && earlierSilence >= MIN_OUTAGE) {
      distrustedUntil = now + OUTAGE_MEMORY;
    }
    if (timed == null || timed.isAtLeast(ownStoreEnd)) {
      timedSince = now;
    }
    if (slowsGuest || now - heardAt > longestGap || now - timedSince > MAX_HOLD + roundTrip) {
      lateFor += now - lastTurn;
    }
    stoodStill |= now - lastTurn > longestGap;
    lastTurn = now;
    if (now - secondBegan >= SECOND) {
      if (!stoodStill) {
        history = (history << 1) | (lateFor >= SECOND / 5 ? 1 : 0);
        counted = Math.min(counted + 1, JUDGED_SECONDS);
      }
      secondBegan = now;
      lateFor = 0;
      stoodStill = false;
    }
  }

  Roster.Pace pace() {
    if (lastTurn - distrustedUntil < 0) {
      return Roster.Pace.SLOW;
    }
    if (counted >= RECENT_SECONDS && badOfLast(RECENT_SECONDS) <= 1) {
      return Roster.Pace.PROMPT;
    }
    return badOfLast(JUDGED_SECONDS) >= SLOW_SECONDS ? Roster.Pace.SLOW : Roster.Pace.UNCLEAR;
  }

  private int badOfLast(int seconds) {
    return Integer.bitCount(history & ((1 << seconds) - 1));
  }
}
