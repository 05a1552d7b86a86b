package vmft.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class WallClockTest {
  private static final long SECOND = 1_000_000_000;

  private long now = -5 * SECOND;
  private long distance = 1_000 * SECOND;
  private int stalls;
  private final WallClock clock = new WallClock(() -> now, this::readWallClock);

  private Instant readWallClock() {
    now += stalls-- > 0 ? SECOND : 0;
    return Instant.EPOCH.plusNanos(now + distance);
  }

  @Test
  void followsAHostWhoseClockIsSet() {
    assertThat(clock.at(now)).hasValue(995 * SECOND);
    now += SECOND;
    distance -= 60 * SECOND;
    assertThat(clock.at(now)).hasValue(936 * SECOND);
  }

  @Test
  void readingDuringWhichTheProcessStoodStillDoesNotCount() {
    stalls = 4;
    assertThat(clock.at(now)).isEmpty();
    long asked = now;
    assertThat(clock.at(asked)).hasValue(asked + distance);
  }
}
