package vmft.protocol;

import java.util.concurrent.TimeUnit;

/**
 * Slows the primary's guest down while the backup falls behind (paper §3.2). A takeover lasts at
 * least as long as the backup's lag, and the log buffers alone would allow many seconds of it.
 *
 * <p>The guest gets a share of its CPU: after each run it is paused for as long as the share
 * demands. Times are monotonic nanoseconds.
 */
final class Throttle {
  /** Healthy hosts stay below this lag, and clients hardly notice it. */
  private static final long HIGH_LAG = TimeUnit.MILLISECONDS.toNanos(300);

  private static final long LOW_LAG = TimeUnit.MILLISECONDS.toNanos(150);

  /** A new share must show its effect before the next adjustment. */
  private static final long ADJUSTMENT_INTERVAL = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * A joining backup is far behind at first, and gets faster as its code is compiled. No takeover
   * depends on its lag yet, so clients should not pay for that at once.
   */
  private static final long JOINING_INTERVAL = TimeUnit.MILLISECONDS.toNanos(700);

  /**
   * The time for which a joining backup does not slow down a guest with clients. It must end,
   * because a backup that is no faster than that guest would never protect it.
   */
  private static final long GRACE_TIME = TimeUnit.SECONDS.toNanos(10);

  /** The least share of a guest with clients, until three grace times have passed. */
  private static final double SHARE_FOR_CLIENTS = 0.5;

  /** A guest without clients sends fewer frames in an interval: its reports, and ARP. */
  private static final int FRAMES_OF_CLIENTS = 4;

  // The guest's speed while the backup catches up, as a part of the backup's.
  private static final double MIN_PACE = 0.6;
  private static final double MAX_PACE = 0.8;

  private static final double SLOWER = 0.85;
  private static final double FASTER = 1.2;
  private static final double MIN_SHARE = 0.05;

  /** Bounds the latency that a pause adds to a request. */
  private static final long MAX_REST = TimeUnit.MILLISECONDS.toNanos(100);

  private long interval = ADJUSTMENT_INTERVAL;
  private double share = 1;

  /** The time that the backup has spent far behind. */
  private long behind;

  /** The number of frames that the guest has sent in this interval. */
  private int frames;

  private long adjustedAt;
  private long lastLogged;
  private long lastReplayed;
  private long turnStart;
  private boolean ran;
  private long restsUntil = Long.MIN_VALUE;

  /**
   * Starts a turn.
   *
   * @param lag how far the backup is behind, in nanoseconds
   * @param logged instructions that the backup may replay
   * @param replayed those that it has
   */
  void onTurn(long now, long lag, long logged, long replayed) {
    if (now - adjustedAt >= (lag > HIGH_LAG ? interval : ADJUSTMENT_INTERVAL)) {
      behind += lag > HIGH_LAG ? interval : 0;
      adjust(lag, logged - lastLogged, replayed - lastReplayed);
      share = Math.max(share, leastShare());
      frames = 0;
      adjustedAt = now;
      lastLogged = logged;
      lastReplayed = replayed;
    }
    if (ran && share < 1) {
      restsUntil = now + Math.min(MAX_REST, (long) ((now - turnStart) * (1 / share - 1)));
    }
    ran = false;
    turnStart = now;
  }

  /** Compares speeds, because the lag shows a new share only once the backup has got that far. */
  private void adjust(long lag, long logged, long replayed) {
    if (lag > HIGH_LAG && logged > MAX_PACE * replayed) {
      share *= SLOWER;
    } else if (lag < LOW_LAG || logged < MIN_PACE * replayed) {
      share = Math.min(1, share * FASTER);
    }
  }

  private double leastShare() {
    boolean givesWay = interval == JOINING_INTERVAL && frames >= FRAMES_OF_CLIENTS;
    return !givesWay || behind > 3 * GRACE_TIME
        ? MIN_SHARE
        : behind > GRACE_TIME ? SHARE_FOR_CLIENTS : 1;
  }

  /** The guest has sent a frame. */
  void onFrame() {
    frames++;
  }

  void setJoining(boolean joining) {
    interval = joining ? JOINING_INTERVAL : ADJUSTMENT_INTERVAL;
  }

  /** The guest has run in this turn. */
  void onRun() {
    ran = true;
  }

  /** Whether the guest is paused in this turn. */
  boolean rests() {
    return turnStart < restsUntil;
  }

  /** When a paused guest may run again; {@link Long#MAX_VALUE} if it is not paused. */
  long restsUntil() {
    return rests() ? restsUntil : Long.MAX_VALUE;
  }

  /** The guest's share of its CPU, above 0 and at most 1. */
  double share() {
    return share;
  }
}
