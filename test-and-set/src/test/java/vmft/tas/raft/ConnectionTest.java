package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class ConnectionTest {
  private final Connection connection = new Connection(Duration.ofNanos(10));

  @Test
  void concurrentTimeoutsDoNotShortenItsTime() {
    for (int request = 0; request < 16; request++) {
      assertThat(connection.onTimeout(0, 10)).isFalse();
    }
    assertThat(connection.onTimeout(10, 20)).isFalse();
    assertThat(connection.onTimeout(20, 30)).isTrue();
  }

  @Test
  void answerGivesItNewTime() {
    assertThat(connection.onTimeout(0, 10)).isFalse();
    connection.onAnswer();
    assertThat(connection.onTimeout(100, 110)).isFalse();
  }

  @Test
  void onlyTheFirstFailureReplacesIt() {
    assertThat(connection.onBreak()).isTrue();
    assertThat(connection.onBreak()).isFalse();
    assertThat(connection.onTimeout(0, 30)).isFalse();
  }
}
