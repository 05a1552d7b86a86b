package vmft.host.decisions;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import vmft.host.decisions.Relief.Plain;
import vmft.host.records.HostFacts;
import vmft.host.records.LinkRecord;
import vmft.host.records.Situation;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;
import vmft.protocol.Roster.Pace;
import vmft.replica.ReplicaStatus;

/** The machine runs on a, b follows, and c is the only spare. */
class ReliefTest {
  private static final Duration LONG = Duration.ofMinutes(5);

  private final Situation at = Situation.protectedWith(Situation.VOLUME);

  private static Roster.Entry on(String host, Pace pace) {
    return new Roster.Entry("r" + host, host, true, pace);
  }

  private ReplicaStatus primary(Roster.Entry... backups) {
    return at.status(
        ReplicaState.PRIMARY,
        new Roster("ra", "", List.of(backups), false, Roster.Second.POSSIBLE, "", ""));
  }

  private Relief relief(Roster.Entry... backups) {
    return new Relief(
        at.fleet(),
        at.machine(),
        primary(backups),
        Duration.ZERO,
        Duration.ofSeconds(5),
        Duration.ZERO);
  }

  private static Relief.Step drain(Relief relief, String host) {
    return relief.beforeLeaving(host, Duty.Departure.DRAINING, Duration.ZERO);
  }

  private NextStep stepOf(String host) {
    return at.step(Situation.here(host), false, Optional.of(primary(on("b", Pace.PROMPT))));
  }

  private void breakLinks(String from, String... to) {
    at.write(at.records.links(from, new LinkRecord(1, List.of(to), List.of())));
  }

  @Test
  void drainedBackupLeavesOnlyAfterItsReplacementIsRecorded() {
    Roster.Entry old = on("b", Pace.PROMPT);
    assertThat(drain(relief(old), "b")).isEqualTo(Plain.SEEK);
    assertThat(stepOf("c")).isEqualTo(new NextStep.Wait(NextStep.Reason.SPARE));

    at.write(at.records.vacancy(at.machine()));
    assertThat(stepOf("c")).isEqualTo(new NextStep.Join(Situation.at("a"), true));
    assertThat(stepOf("b")).as("its copy is current").isInstanceOf(NextStep.Wait.class);
    assertThat(drain(relief(old, on("c", Pace.UNCLEAR)), "b")).isEqualTo(Plain.WAIT);

    at.alsoFollowedBy("c");
    assertThat(drain(relief(old, on("c", Pace.UNCLEAR)), "b")).isEqualTo(new Relief.Dismiss(old));
    assertThat(drain(relief(old, on("c", Pace.UNCLEAR)), "a")).isEqualTo(Plain.PROCEED);
  }

  @Test
  void drainSaysWhatItGivesUpWithoutASpare() {
    at.drains("c");

    assertThat(drain(relief(on("b", Pace.PROMPT)), "b")).isEqualTo(Plain.PROCEED);
    assertThat(new Drain(at.fleet(), "b").gaps())
        .containsExactly(
            "bank will be NOT PROTECTED until it has a new backup, because no other host is free (c is drained).");
  }

  @Test
  void drainWaitsForAnElectionOfTheArbiter() {
    ReplicaStatus weak =
        at.status(
            ReplicaState.PRIMARY,
            primary(on("b", Pace.PROMPT)).roster(),
            "the arbiter has no majority");
    Relief relief =
        new Relief(
            at.fleet(), at.machine(), weak, Relief.FAILED_JOIN, Duration.ZERO, Duration.ZERO);

    assertThat(relief.obstacle()).contains("the arbiter has no majority");
    assertThat(drain(relief, "a")).isEqualTo(Plain.SEEK);
  }

  @Test
  void hostsMayRepeatTheirRecordsAfterAnOutageBeforeADrainGivesUpOnThem() {
    Roster.Entry old = on("b", Pace.PROMPT);
    Duty.Replica alone =
        new Duty.Replica(
            "life",
            ReplicaState.UNPROTECTED,
            Duty.Departure.DRAINING,
            Duration.ZERO,
            Duration.ZERO);
    at.down.addAll(List.of("b", "c"));
    at.passes(15);

    assertThat(drain(relief(old), "a")).isEqualTo(Plain.SEEK);
    assertThat(
            drain(
                new Relief(
                    at.fleet(),
                    at.machine(),
                    primary(old),
                    HostFacts.DEAD,
                    Duration.ZERO,
                    HostFacts.DEAD),
                "a"))
        .isEqualTo(Plain.PROCEED);
    assertThat(Duty.of(at.fleet(), at.machine(), alone)).isEqualTo(Duty.CONTINUE);

    at.passes(LONG.toSeconds());
    assertThat(Duty.of(at.fleet(), at.machine(), alone)).isEqualTo(Duty.SAVE);
  }

  @Test
  void nobodyWaitsForEver() {
    Roster.Entry old = on("b", Pace.PROMPT);

    assertThat(relief(old).beforeLeaving("a", Duty.Departure.SHUTTING_DOWN, LONG))
        .isEqualTo(Plain.PROCEED);
    assertThat(
            drain(
                new Relief(
                    at.fleet(), at.machine(), primary(old), LONG, Duration.ZERO, Duration.ZERO),
                "a"))
        .isEqualTo(Plain.PROCEED);
  }

  @Test
  void runningMachineCanAskForASecondBackup() {
    UpRequest two = Situation.request(Map.of(), false).withBackups(2);
    assertThat(at.up("a", true, two))
        .isInstanceOfSatisfying(
            Change.Describe.class, it -> assertThat(it.next().backups()).isEqualTo(2));
  }

  @Test
  void slowBackupGivesWayOnlyToAPromptOne() {
    Roster.Entry slow = on("b", Pace.SLOW);
    Roster.Entry noBetter = on("c", Pace.UNCLEAR);
    assertThat(relief(slow).whileStaying("a", true)).isEqualTo(Plain.SEEK);
    assertThat(relief(slow).whileStaying("a", false)).isEqualTo(Plain.PROCEED);

    at.write(at.records.vacancy(at.machine())).alsoFollowedBy("c");
    assertThat(relief(slow, on("c", Pace.PROMPT)).whileStaying("a", true))
        .isEqualTo(new Relief.Dismiss(slow));
    assertThat(relief(slow, noBetter).whileStaying("a", true)).isEqualTo(Plain.WAIT);

    at.passes(15);
    assertThat(relief(slow, noBetter).whileStaying("a", true))
        .isEqualTo(new Relief.Dismiss(noBetter));
  }

  @Test
  void backupThatIsCutOffFromClientsGivesWayToOneThatIsNot() {
    Roster.Entry cutOff = new Roster.Entry("rb", "b", true, Pace.PROMPT, true);
    Roster.Entry noBetter = new Roster.Entry("rc", "c", true, Pace.PROMPT, true);
    assertThat(relief(cutOff).whileStaying("a", true)).isEqualTo(Plain.SEEK);

    at.write(at.records.vacancy(at.machine())).alsoFollowedBy("c");
    assertThat(relief(cutOff, on("c", Pace.UNCLEAR)).whileStaying("a", true))
        .isEqualTo(new Relief.Dismiss(cutOff));
    assertThat(relief(cutOff, noBetter).whileStaying("a", true)).isEqualTo(Plain.WAIT);
  }

  @Test
  void backupTakesOverOnlyFromAHostWhoseLinksAreAllBroken() {
    Supplier<Relief.Step> step =
        () ->
            new Relief(
                    at.fleet(),
                    at.machine(),
                    at.status(ReplicaState.BACKUP),
                    Duration.ZERO,
                    Duration.ZERO,
                    Duration.ZERO)
                .whileStaying("b", true);
    breakLinks("a", "b", "c");
    assertThat(step.get()).isEqualTo(Plain.PROCEED);

    breakLinks("w", "a");
    assertThat(step.get()).isEqualTo(Plain.TAKE_OVER);
    assertThat(at.fleet().betterLeaderThan("a")).contains("b");
    assertThat(at.fleet().betterLeaderThan("c")).isEmpty();

    breakLinks("b", "c", "w");
    assertThat(step.get()).as("its own are no better").isEqualTo(Plain.PROCEED);
  }

  @Test
  void backupWithABadLinkIsDroppedOnlyBesideASpare() {
    breakLinks("b", "a", "c", "w");
    assertThat(relief(on("b", Pace.PROMPT)).whileStaying("a", true)).isEqualTo(Plain.DROP_BACKUP);
    assertThat(relief(on("b", Pace.PROMPT)).whileStaying("a", false))
        .as("it may have joined again")
        .isEqualTo(Plain.PROCEED);

    at.drains("c");
    assertThat(relief(on("b", Pace.PROMPT)).whileStaying("a", true)).isEqualTo(Plain.PROCEED);
  }

  @Test
  void onlyTheCopyOfTheHeirStaysCurrentBesideTheWinners() {
    assertThat(at.alsoFollowedBy("c").machine().hostsOfCopies(",")).isEqualTo("a,b,c");
    assertThat(at.claimed("rb;host=b;copies=b/disk;heir=rc b:1").machine().hostsOfCopies(","))
        .isEqualTo("b,c");
    assertThat(at.runsOn("b").machine().hostsOfCopies(",")).isEqualTo("b");
  }
}
