package vmft.tas.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.tas.TestAndSet.Verdict.LOST;
import static vmft.tas.TestAndSet.Verdict.UNKNOWN;
import static vmft.tas.TestAndSet.Verdict.WON;

import org.junit.jupiter.api.Test;
import vmft.core.Term;
import vmft.tas.TestAndSet.Verdict;

/** Proves that the checker detects violations. */
class ClaimHistoryTest {
  private final ClaimHistory history = new ClaimHistory();

  @Test
  void acceptsOneWinner() {
    saw("a", 0, 10, WON);
    saw("b", 5, 8, LOST);
    saw("a", 20, 30, WON);
    saw("c", 40, 50, LOST);

    assertThat(history.violations()).isEmpty();
  }

  @Test
  void acceptsLosingToUnansweredClaim() {
    saw("a", 0, 10, UNKNOWN);
    saw("b", 20, 30, LOST);

    assertThat(history.violations()).isEmpty();
  }

  @Test
  void acceptsUnansweredClaimThatTakesEffectLate() {
    saw("a", 0, 10, UNKNOWN);
    saw("b", 20, 30, UNKNOWN);
    saw("a", 40, 50, LOST);

    assertThat(history.violations()).isEmpty();
  }

  @Test
  void detectsTwoWinners() {
    saw("a", 0, 10, WON);
    saw("b", 0, 10, WON);

    assertThat(history.violations()).containsOnlyKeys("machine m term 1");
  }

  @Test
  void separatesTerms() {
    saw("a", 0, 10, WON);
    history.add(new ClaimHistory.Observed(new Term("m", 2), "b", 0, 10, WON));

    assertThat(history.violations()).isEmpty();
  }

  @Test
  void detectsLoserWithoutWinner() {
    saw("a", 0, 10, LOST);

    assertThat(history.violations()).isNotEmpty();
  }

  @Test
  void detectsLoserBeforeWinnerClaimed() {
    saw("b", 0, 10, LOST);
    saw("a", 11, 20, WON);

    assertThat(history.violations()).isNotEmpty();
  }

  @Test
  void detectsWinnerThatLosesLater() {
    saw("a", 0, 10, WON);
    saw("a", 20, 30, LOST);

    assertThat(history.violations()).isNotEmpty();
  }

  @Test
  void detectsLoserThatWinsLater() {
    saw("a", 0, 10, UNKNOWN);
    saw("b", 20, 30, LOST);
    saw("b", 40, 50, WON);

    assertThat(history.violations()).isNotEmpty();
  }

  private void saw(String claimant, long start, long end, Verdict verdict) {
    history.add(new ClaimHistory.Observed(new Term("m", 1), claimant, start, end, verdict));
  }
}
