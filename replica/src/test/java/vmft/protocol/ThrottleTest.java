package vmft.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** A primary and a backup that is at times slower, as the throttle and the lag meter see them. */
class ThrottleTest {
  private static final long MS = 1_000_000;
  private static final long RUN = 5 * MS;
  private static final long BATCH = 10 * MS;

  private final Throttle throttle = new Throttle();
  private final LagMeter lag = new LagMeter();
  private boolean hasClients;
  private long now;
  private double executed;
  private long produced;
  private long worstLag;
  private long longestWait;
  private double leastShare = 1;

  /**
   * @param speed of the backup, as a part of the primary's
   */
  private void passSeconds(double seconds, double speed) {
    long end = now + (long) (seconds * 1e9);
    long nextBatch = now;
    long waiting = 0;
    while (now < end) {
      throttle.onTurn(now, lag.lag(now), produced, (long) executed);
      long step = throttle.rests() ? Math.min(throttle.restsUntil() - now, MS) : RUN;
      if (throttle.rests()) {
        waiting += step;
      } else {
        throttle.onRun();
        if (hasClients) {
          throttle.onFrame();
        }
        produced += step;
        waiting = 0;
      }
      now += step;
      executed = Math.min((double) produced, executed + step * speed);
      if (now >= nextBatch) {
        lag.onHorizon(produced, now);
        nextBatch = now + BATCH;
      }
      lag.onExecuted((long) executed);
      worstLag = Math.max(worstLag, lag.lag(now));
      longestWait = Math.max(longestWait, waiting);
      leastShare = Math.min(leastShare, throttle.share());
    }
  }

  @Test
  void fastBackupCostsPrimaryNothing() {
    passSeconds(10, 1.2);
    assertThat(leastShare).isEqualTo(1);
    assertThat(produced).isEqualTo(now);
  }

  @Test
  void lagBehindSlowBackupStaysBounded() {
    for (double speed : new double[] {0.9, 0.5, 0.2}) {
      passSeconds(5, speed);
      assertThat(worstLag).as("speed %s", speed).isLessThan(2000 * MS);
      passSeconds(25, speed);
      worstLag = 0;
      passSeconds(10, speed);
      assertThat(worstLag).as("speed %s, settled", speed).isLessThan(1500 * MS);
    }
    assertThat(longestWait).isLessThanOrEqualTo(100 * MS);
  }

  @Test
  void primaryRunsNearlyAsFastAsBackupCanFollow() {
    passSeconds(30, 0.5);
    long before = produced;
    passSeconds(30, 0.5);
    assertThat((produced - before) / 30e9).isBetween(0.42, 0.52);
  }

  /** The backup starts far behind, as after a long state transfer. */
  @Test
  void guestKeepsMuchOfItsSpeedWhileBackupCatchesUp() {
    for (; now < 4000 * MS; now += BATCH) {
      produced += BATCH;
      lag.onHorizon(produced, now);
    }
    passSeconds(30, 0.9);
    assertThat(leastShare).isGreaterThan(0.5);
    assertThat(lag.lag(now)).isLessThan(500 * MS);
  }

  @Test
  void fullSpeedReturnsOnceBackupKeepsUp() {
    passSeconds(20, 0.3);
    assertThat(throttle.share()).isLessThan(0.5);
    passSeconds(10, 1.2);
    assertThat(throttle.share()).isEqualTo(1);
  }

  @Test
  void guestKeepsItsSpeedWhileAJoiningBackupStartsAndIsSlowedIfThatLasts() {
    throttle.setJoining(true);
    passSeconds(3, 0.02);
    assertThat(leastShare).isGreaterThan(0.4);

    for (int step = 0; step < 6_000 && lag.lag(now) > 100 * MS; step++) {
      passSeconds(0.01, 0.3);
    }
    assertThat(lag.lag(now))
        .as("close enough to protect, within a minute")
        .isLessThanOrEqualTo(100 * MS);
  }

  @Test
  void joiningBackupGivesWayToClientsUntilItHasHadTimeToWarmUp() {
    throttle.setJoining(true);
    hasClients = true;

    passSeconds(9, 0.2);
    assertThat(leastShare).isEqualTo(1);
    passSeconds(20, 0.2);
    assertThat(leastShare).isEqualTo(0.5);
    passSeconds(20, 0.2);
    assertThat(leastShare).as("it would never catch up").isLessThan(0.2);
  }

  @Test
  void joiningBackupSlowsAGuestWithoutClientsAtOnce() {
    throttle.setJoining(true);
    passSeconds(3, 0.2);

    assertThat(leastShare).isLessThan(1);
  }
}
