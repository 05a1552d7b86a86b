package vmft.host.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import vmft.host.records.Description.Wanted;

/** When and where a machine on a and b is archived, through the arbiter's records. */
class ArchivingTest {
  private static final long START = 1_000_000;
  private static final long HOUR = 3600;

  private final Situation at = Situation.protectedWith(Situation.VOLUME);

  ArchivingTest() {
    plan(1, "", "first");
  }

  private void plan(long version, String era, String series) {
    ArchivePlan plan =
        new ArchivePlan(version, "id", era, series, START, HOUR, 3, "/a;b/".repeat(99));
    at.write(at.records.archivePlan(Situation.NAME, plan));
  }

  private Archiving archiving() {
    return at.fleet().archives(Situation.NAME);
  }

  private Optional<String> taker(long seconds) {
    return archiving().taker(at.fleet(), at.machine(), START + seconds);
  }

  private void begin(String host, long seconds) {
    at.write(at.records.archiveRun(Situation.NAME, archiving().run().begun(host, START + seconds)));
  }

  private void end(long seconds, long last, String failure) {
    ArchiveRun run = archiving().run().ended(START + seconds, last, failure);
    at.write(at.records.archiveRun(Situation.NAME, run));
  }

  @Test
  void backupsHostMakesTheFirstArchiveAtOnceAndTheNextAfterTheInterval() {
    assertThat(taker(0)).contains("b");
    begin("b", 0);
    assertThat(taker(1)).isEmpty();
    end(20, START, "");

    assertThat(taker(HOUR - 1)).isEmpty();
    assertThat(taker(HOUR)).contains("b");
    assertThat(taker(-2 * HOUR)).as("after a clock that was ahead").contains("b");
  }

  @Test
  void onlyOneHostWinsAnAttempt() {
    ArchiveRun before = archiving().run();
    begin("b", 0);

    assertThat(at.wins(at.records.archiveRun(Situation.NAME, before.begun("a", START)))).isFalse();
  }

  @Test
  void otherHostContinuesAfterADeath() {
    begin("b", 0);
    at.passes(MachineRecord.LOST.toSeconds()).followedBy("b");

    assertThat(taker(15)).contains("a");
  }

  @Test
  void failureRaisesTheAlarmUntilAnotherAttemptWorks() {
    begin("b", 0);
    end(10, 0, "the repository is away; " + "x".repeat(999));

    assertThat(archiving().alarm(START + 10).orElseThrow()).contains("FAILED", "is away");
    assertThat(taker(11)).isEmpty();
    assertThat(taker(310)).contains("a");
    begin("a", 310);
    assertThat(archiving().alarm(START + 311)).isPresent();
    end(320, START + 310, "");
    assertThat(archiving().alarm(START + 320)).isEmpty();
    assertThat(archiving().alarm(START + 3 * HOUR)).contains("its archive is OVERDUE");
  }

  @Test
  void operatorsWishAndANewRepositoryNeedNoInterval() {
    begin("b", 0);
    end(10, START, "");
    plan(2, "", "second");
    assertThat(taker(11)).contains("b");

    begin("b", 11);
    end(20, START + 11, "");
    at.write(at.records.archiveRun(Situation.NAME, archiving().run().wanted(START + 21)));
    assertThat(taker(21)).contains("b");
  }

  @Test
  void neitherAStoppedMachineNorANewOneOfTheSameNameIsArchived() {
    plan(2, "removed", "first");
    assertThat(taker(0)).isEmpty();

    plan(3, "", "first");
    at.wanted(Wanted.STOPPED);
    assertThat(taker(0)).isEmpty();
  }
}
