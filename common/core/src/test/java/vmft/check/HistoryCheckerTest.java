package vmft.check;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import vmft.check.Operation.Request;

class HistoryCheckerTest {
  private final Script script = new Script();

  @Test
  void acceptsClockThatAdvancesOrStands() {
    script.time(0, 1, 100).time(2, 3, 100).time(4, 5, 101);
    assertThat(HistoryChecker.checkClock(script.history())).isEmpty();
  }

  @Test
  void acceptsConcurrentClockReadingsInAnyOrder() {
    script.time(0, 10, 100).time(0, 10, 90).unanswered(0, Request.time()).time(11, 12, 100);
    assertThat(HistoryChecker.checkClock(script.history())).isEmpty();
  }

  @Test
  void rejectsClockThatRunsBackwards() {
    script.time(0, 1, 100).time(0, 6, 80).time(5, 7, 100).time(8, 9, 99);
    assertThat(HistoryChecker.checkClock(script.history()))
        .hasValueSatisfying(finding ->
            assertThat(finding.text().lines())
                .hasSize(3)
                .first()
                .isEqualTo("the clock ran backwards by 1 ns"));
  }

  @Test
  void rejectsRepeatedToken() {
    script.token(0, 1, 5, 0).token(2, 3, 6, 5);
    assertThat(HistoryChecker.checkTokens(script.history())).isEmpty();
    script.token(4, 5, 5, 6);
    assertThat(HistoryChecker.checkTokens(script.history())).isPresent();
  }

  @Test
  void reportsFindingsOfAllChecks() {
    script.time(0, 1, 2).time(2, 3, 1).token(0, 1, 5, 0).token(2, 3, 5, 5).get(4, 5, 6);
    assertThat(HistoryChecker.check(script.history())).hasSize(3);
  }
}
