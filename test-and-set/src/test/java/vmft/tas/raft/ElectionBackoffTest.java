package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ElectionBackoffTest {
  private final ElectionBackoff backoff = new ElectionBackoff(5, 0);

  private int factor(long term, long second) {
    return backoff.factor(term, TimeUnit.SECONDS.toNanos(second));
  }

  @Test
  void electionsInARowDoubleTheTimeoutUntilALeaderLasts() {
    assertThat(IntStream.range(0, 6).map(second -> factor(6 + second, second)))
        .containsExactly(1, 2, 4, 8, 8, 8);
    assertThat(factor(11, 18)).isEqualTo(4);
    assertThat(factor(11, 19)).isEqualTo(2);
    assertThat(factor(11, 20)).isEqualTo(1);
  }

  @Test
  void singleElectionsAndTermsThatWereMissedKeepTheTimeout() {
    assertThat(factor(40, 0)).isEqualTo(1);
    assertThat(factor(41, 16)).isEqualTo(1);
  }
}
