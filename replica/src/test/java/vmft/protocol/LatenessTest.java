package vmft.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import vmft.log.LogPosition;

class LatenessTest {
  private static final long MS = 1_000_000;
  private static final LogPosition NO_STORE = new LogPosition(Long.MAX_VALUE);

  // Milliseconds of every 500 in which a process runs.
  private static final int ALWAYS = 500;
  private static final int STARVED = 50;

  private final Lateness lateness = new Lateness(125 * MS, 0);
  private long millis;
  private long earlierSilence;

  private Roster.Pace after(int seconds, int primaryRuns, int backupRuns, LogPosition stored) {
    for (long end = millis + seconds * 1000L; millis < end; millis += 25) {
      if (millis % ALWAYS < backupRuns) {
        lateness.onHeard(millis * MS);
      }
      if ((millis + 100) % ALWAYS < primaryRuns) {
        lateness.onTurn(millis * MS, 0, false, stored, earlierSilence);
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
  void secondOutageMakesABackupSlowForMinutes() {
    after(4, ALWAYS, 0, NO_STORE);
    assertThat(after(8, ALWAYS, ALWAYS, NO_STORE)).isEqualTo(Roster.Pace.PROMPT);
    earlierSilence = 4000 * MS;

    assertThat(after(1, ALWAYS, 0, NO_STORE)).isNotEqualTo(Roster.Pace.SLOW);
    assertThat(after(3, ALWAYS, 0, NO_STORE)).isEqualTo(Roster.Pace.SLOW);
    assertThat(after(240, ALWAYS, ALWAYS, NO_STORE)).isEqualTo(Roster.Pace.SLOW);
    assertThat(after(65, ALWAYS, ALWAYS, NO_STORE)).isEqualTo(Roster.Pace.PROMPT);
  }

  @Test
  void frozenPrimaryCountsNoOutageAgainstItsBackup() {
    earlierSilence = 4000 * MS;
    after(6, 0, 0, NO_STORE);
    lateness.onTurn(millis * MS, 0, false, NO_STORE, earlierSilence);
    assertThat(after(6, ALWAYS, ALWAYS, NO_STORE)).isEqualTo(Roster.Pace.PROMPT);
  }

  @Test
  void starvedPrimaryBlamesNobody() {
    assertThat(after(60, STARVED, STARVED, NO_STORE)).isEqualTo(Roster.Pace.UNCLEAR);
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
