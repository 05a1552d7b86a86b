package vmft.replica.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class OverdueHeartbeatTest {
  private static final long MILLI = 1_000_000;
  private final OverdueHeartbeat overdue = new OverdueHeartbeat();

  private List<Long> hintsAt(long... millis) {
    return LongStream.of(millis).filter(it -> overdue.onSent(it * MILLI)).boxed().toList();
  }

  @Test
  void eachSilenceGivesOneHint() {
    assertThat(hintsAt(0, 500, 1000)).as("before the first heartbeat").isEmpty();
    overdue.onHeard(1000 * MILLI);
    assertThat(hintsAt(1010, 1135, 1260, 1385)).containsExactly(1260L);
    overdue.onHeard(1400 * MILLI);
    assertThat(hintsAt(1510, 1635)).containsExactly(1635L);
  }

  @Test
  void rareHeartbeatsAreNotOverdue() {
    overdue.onHeard(0);
    assertThat(hintsAt(240)).isEmpty();
  }
}
