package vmft.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;
import vmft.log.LogPosition;

class LatenessTest {
  private static final long MS = 1_000_000;
  private static final LogPosition NO_STORE = new LogPosition(Long.MAX_VALUE);
  private static final LongPredicate ALWAYS = millis -> true;
  private static final LongPredicate STARVED = millis -> millis % 500 < 50;

  private final Lateness lateness = new Lateness(125 * MS, 0);
  private long millis;

  private Roster.Pace after(
      int seconds, LongPredicate primaryRuns, LongPredicate backupRuns, LogPosition stored) {
    for (long end = millis + seconds * 1000L; millis < end; millis += 25) {
      if (backupRuns.test(millis)) {
        lateness.onHeard(millis * MS);
      }
      if (primaryRuns.test(millis)) {
        lateness.onTurn(millis * MS, 0, false, stored);
      }
    }
    return lateness.pace();
  }

  @Test
  void starvedBackupIsSlowAfterAWhileEvenWithoutClients() {
    assertThat(after(3, ALWAYS, ALWAYS, NO_STORE)).isEqualTo(Roster.Pace.UNCLEAR);
    assertThat(after(3, ALWAYS, ALWAYS, NO_STORE)).isEqualTo(Roster.Pace.PROMPT);
    assertThat(after(10, ALWAYS, STARVED, NO_STORE)).isEqualTo(Roster.Pace.UNCLEAR);
    assertThat(after(6, ALWAYS, STARVED, NO_STORE)).isEqualTo(Roster.Pace.SLOW);
    assertThat(after(6, ALWAYS, ALWAYS, NO_STORE)).isEqualTo(Roster.Pace.PROMPT);
  }

  @Test
  void starvedPrimaryBlamesNobody() {
    assertThat(after(60, it -> STARVED.test(it + 100), STARVED, NO_STORE))
        .isEqualTo(Roster.Pace.UNCLEAR);
  }

  @Test
  void heldOutputCountsOnlyOnceThePrimarysOwnStoreHasIt() {
    lateness.onOutput(LogPosition.START, 7);
    assertThat(after(20, ALWAYS, ALWAYS, LogPosition.START)).isEqualTo(Roster.Pace.PROMPT);
    lateness.onAcknowledged(new LogPosition(1), 6);
    assertThat(after(20, ALWAYS, ALWAYS, NO_STORE)).isEqualTo(Roster.Pace.SLOW);
    lateness.onAcknowledged(new LogPosition(1), 7);
    assertThat(after(6, ALWAYS, ALWAYS, NO_STORE)).isEqualTo(Roster.Pace.PROMPT);
  }
}
