package vmft.demo.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class AnswerTimesTest {
  private static final long MILLI = 1_000_000;

  private final AnswerTimes answers = new AnswerTimes();

  @Test
  void pauseBelongsToTheTimeWhenItEnds() {
    addMillis(10, 20, 120, 130);
    assertThat(answers.longestPauseMillis(0, Long.MAX_VALUE)).isEqualTo(100);
    assertThat(answers.longestPauseMillis(0, 100 * MILLI)).isEqualTo(10);
    assertThat(answers.longestPauseMillis(100 * MILLI, Long.MAX_VALUE)).isEqualTo(100);
    assertThat(answers.longestPauseMillis(120 * MILLI, Long.MAX_VALUE)).isEqualTo(10);
  }

  @Test
  void oneAnswerMakesNoPause() {
    addMillis(10);
    assertThat(answers.longestPauseMillis(0, Long.MAX_VALUE)).isZero();
  }

  @Test
  void findsAnswersSinceAMomentInAnyOrder() {
    addMillis(120, 10, 20);
    assertThat(answers.since(20 * MILLI).findFirst()).hasValue(20 * MILLI);
    assertThat(answers.since(21 * MILLI).findFirst()).hasValue(120 * MILLI);
    assertThat(answers.since(121 * MILLI).findFirst()).isEmpty();
    assertThat(answers.since(20 * MILLI).count()).isEqualTo(2);
    assertThat(answers.count()).isEqualTo(3);
  }

  @Test
  void clientThatWaitsBehindAnotherMakesNoPause() {
    answers.add(0, 30 * MILLI);
    answers.add(10 * MILLI, 80 * MILLI);
    answers.add(500 * MILLI, 505 * MILLI);
    assertThat(answers.delays(0, Long.MAX_VALUE)).isEqualTo(new AnswerTimes.Delays(50, 70));
    assertThat(answers.delays(80 * MILLI, Long.MAX_VALUE)).isEqualTo(new AnswerTimes.Delays(5, 5));
  }

  private void addMillis(long... millis) {
    for (long at : millis) {
      answers.add(at * MILLI);
    }
  }
}
