package vmft.debug;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import vmft.log.LogEntry.TimerExpired;
import vmft.playback.Moment;

class GrowingLogTest {
  @Test
  void knowsTheTimeOfAGuestThatNeverReadsItsClock() throws IOException {
    GrowingLog log = new GrowingLog();
    for (long second = 1; second <= 6; second++) {
      log.onClock(second * 100, second * 10_000_000);
      log.add(new TimerExpired(second * 100));
      log.onClock(second * 100 + 100, second * 10_000_000 + 10);
    }
    assertThat(Moment.parse("3.5s").in(log)).isEqualTo(400);
    log.forgetBefore(500);
    assertThat(Moment.parse("3.5s").in(log)).isEqualTo(500);
  }
}
