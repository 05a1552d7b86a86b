package vmft.host.decisions;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.host.records.Situation.NAME;
import static vmft.host.records.Situation.VOLUME;
import static vmft.host.records.Situation.here;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import vmft.host.decisions.NextStep.Reason;
import vmft.host.decisions.NextStep.Wait;
import vmft.host.records.Blueprint;
import vmft.host.records.Copies;
import vmft.host.records.Copy;
import vmft.host.records.Fork;
import vmft.host.records.Holder;
import vmft.host.records.KeptCopy;
import vmft.host.records.Progress;
import vmft.host.records.ProgressRecord;
import vmft.host.records.Records;
import vmft.host.records.Setting;
import vmft.host.records.Situation;

/** All hosts have lost power. The machine ran on a, and b followed. */
class CopiesTest {
  private final Situation hosts = Situation.protectedWith(VOLUME);

  private NextStep step(String host, long count) {
    return hosts.step(here(host).with(new Progress(1, count)));
  }

  private void reports(String host, long count) {
    hosts.write(hosts.records.progress(NAME, ((NextStep.Report) step(host, count)).record()));
  }

  private void saysWhileItRuns(String host, long count) {
    Copies copies = hosts.knowsCopyOn(host).machine().copies();
    Copy own = copies.on(host).orElseThrow();
    hosts.write(
        hosts.records.progress(
            NAME, hosts.machine().nextReport(own, new Progress(1, count), false).orElseThrow()));
  }

  private String status() {
    Health.Evidence seen =
        new Health.Evidence(hosts.fleet(), true, Set.of(), Optional.empty(), Map.of());
    return Health.of(hosts.machine(), seen).sentence(NAME, "");
  }

  @Test
  void furtherCopyStartsAlthoughTheOtherOneWasThePrimarys() {
    reports("a", 10);
    reports("b", 16_822);
    hosts.passes(20);

    assertThat(step("a", 10)).isEqualTo(new Wait(Reason.OLDER_COPY));
    assertThat(step("b", 16_822)).isInstanceOf(NextStep.Start.class);
  }

  @Test
  void startWaitsForTheOtherCopyOnlyForAWhile() {
    reports("a", 10);

    assertThat(hosts.passes(19).step(here("a"))).isEqualTo(new Wait(Reason.UNREPORTED_COPY));
    assertThat(hosts.passes(1).step(here("a"))).isInstanceOf(NextStep.Start.class);
  }

  @Test
  void copyBehindItsOwnRecordNeverStartsByItself() {
    hosts.runsOn("a");
    saysWhileItRuns("a", 500);
    reports("a", 10);
    hosts.passes(600);

    assertThat(step("a", 10)).isEqualTo(new Wait(Reason.OLDER_COPY));
    assertThat(status())
        .containsSubsequence("older than they were", "./vmft recover bank", "If no host has any")
        .endsWith("./vmft up bank --new --discard-disk a");

    reports("a", 500); // the newer files are back
    assertThat(step("a", 500)).isInstanceOf(NextStep.Start.class);
  }

  @Test
  void copyThatAStartHasLeftBehindIsKeptOnlyIfItIsFurther() {
    saysWhileItRuns("b", 5);
    reports("a", 10);
    new Retention(hosts.machine(), "a")
        .forksOfStart()
        .forEach(it -> hosts.write(hosts.records.fork(NAME, it)));
    Retention onB = new Retention(hosts.runsOn("a").machine(), "b");

    assertThat(onB.reasonToKeep(1, new Progress(1, 11))).isPresent();
    assertThat(onB.reasonToKeep(1, new Progress(1, 10))).isEmpty();
  }

  @Test
  void copyThatWasAwayWhileItsHostReportedAnotherIsKeptAfterAFork() {
    reportsOtherFilesOfB(5);
    assertThat(new Retention(hosts.machine(), "b").reasonToKeep(2, Progress.NONE)).isEmpty();

    hosts.write(hosts.records.fork(NAME, new Fork(new Copy("b", "old"), Progress.NONE, 3)));
    Retention onB = new Retention(hosts.machine(), "b");
    assertThat(onB.reasonToKeep(2, Progress.NONE)).get().asString().endsWith("was away");
    assertThat(onB.reasonToKeep(3, Progress.NONE)).isEmpty();
  }

  @Test
  void copyThatWasAwayWhileItsHostReportedToANewArbiterIsKept() {
    reportsOtherFilesOfB(1_800_000_000);
    Retention onB = new Retention(hosts.machine(), "b");

    assertThat(onB.reasonToKeep(2, Progress.NONE)).get().asString().endsWith("was away");
    assertThat(onB.reasonToKeep(1_800_000_000, Progress.NONE)).isEmpty();
  }

  private void reportsOtherFilesOfB(long term) {
    hosts.knowsCopyOn("b");
    Progress has = new Progress(term, 1);
    hosts.write(
        hosts.records.progress(
            NAME, new ProgressRecord(new Copy("b", "other"), "life", has, has, term, true, 1)));
  }

  @Test
  void copyThatTheArbiterHasForgottenIsKept() {
    assertThat(new Retention(hosts.machine(), "c").reasonToKeep(7, Progress.NONE))
        .contains("the arbiter has forgotten it");
  }

  @Test
  void lateReportToANewArbiterDoesNotMakeAForgottenCopyKnown() {
    Situation founded = new Situation().described(NAME, Situation.VOLUME);
    Progress has = new Progress(3, 111);
    founded.write(
        founded.records.progress(
            NAME, new ProgressRecord(new Copy("a", "disk"), "life", has, has, 4, true, 4)));
    String boot = new Holder.Boot("command", 1, List.of()).text();
    founded.write(
        founded.records.claim(founded.machine(), 1_800_000_000, boot, Records.Reliance.NOTHING));

    assertThat(new Retention(founded.machine(), "a").reasonToKeep(3, Progress.NONE))
        .contains("the arbiter has forgotten it");
  }

  @Test
  void lateReportOfAReplicaDoesNotMakeItsCopyOlderThanARivalOfTheSameTerm() {
    Situation founded = new Situation().described(NAME, Situation.VOLUME).runsOn("a");
    Progress has = new Progress(1, 182);
    founded.write(
        founded.records.progress(
            NAME, new ProgressRecord(new Copy("b", "disk"), "life", has, has, 1, false, 2)));

    assertThat(new Retention(founded.machine(), "b").reasonToKeep(1, Progress.NONE)).isPresent();
    assertThat(new Retention(founded.runsOn("a").machine(), "b").reasonToKeep(1, Progress.NONE))
        .as("also in a later term")
        .isPresent();
  }

  @Test
  void stoppedMachineKeepsItsHostFromLeaving() {
    assertThat(Keepers.keptOnlyOn(hosts.fleet(), "a")).isEmpty();

    hosts.claimed(((Holder.Running) hosts.machine().holder()).saved().text());

    assertThat(Keepers.keptOnlyOn(hosts.fleet(), "a")).containsExactly(NAME);
    assertThat(Keepers.keptOnlyOn(hosts.fleet(), "b")).isEmpty();
  }

  // ---- after the loss of the majority ----------------------------------------------------------

  private static final Blueprint DURABLE =
      Situation.blueprint(Map.of(Setting.DURABLE, Setting.YES));
  private static final KeptCopy STORE =
      new KeptCopy(DURABLE, Optional.empty(), Optional.of("store"), Optional.empty());

  private static Change recover(Situation hosts, boolean answers, KeptCopy... here) {
    return new Adoption(
            hosts.fleet(), hosts.machine(), Duration.ofMinutes(1), answers, "c", List.of(here))
        .change(new Adoption.Request(Optional.empty(), false), "next");
  }

  @Test
  void newDoesNotDiscardAStoreThatTheArbiterHasForgotten() {
    Situation founded = new Situation();
    Up up =
        new Up(
            founded.fleet(),
            founded.machine(),
            Duration.ofMinutes(1),
            false,
            Optional.of(DURABLE),
            here("c"),
            true,
            Situation.request(Map.of(), true));

    assertThat(((Change.Refuse) up.change()).why())
        .contains("./vmft recover bank", "--discard-memory");
  }

  @Test
  void recoverContinuesTheStoreInANewLife() {
    Change.Adopt adopt = (Change.Adopt) recover(new Situation(), false, STORE);

    assertThat(adopt.next().blueprint()).isEqualTo(DURABLE.withLife("next"));
    assertThat(adopt.copy().holder("c", "id", 1).text())
        .isEqualTo("saved;replica=id;host=c;store=store");
  }

  @Test
  void recoverRefusesWhatItCouldOnlyGuess() {
    KeptCopy other =
        new KeptCopy(
            DURABLE.withLife("other"), Optional.empty(), Optional.of("s"), Optional.empty());
    KeptCopy torn =
        new KeptCopy(
            Situation.blueprint(VOLUME), Optional.empty(), Optional.empty(), Optional.empty());

    assertThat(((Change.Refuse) recover(hosts, true, STORE)).why()).contains("stop it first");
    assertThat(((Change.Refuse) recover(new Situation(), false, STORE, other)).why())
        .contains("choose one", "life, other");
    assertThat(((Change.Refuse) recover(new Situation(), false, torn)).why())
        .contains("still copying");
  }

  @Test
  void machineBootsWithoutASilenceOnceBothHostsHaveReportedTheEndOfTheirReplicas() {
    reports("a", 10);
    assertThat(hosts.passes(2).step(here("a"))).isEqualTo(new Wait(Reason.NO_ANSWER));

    reports("b", 10);
    assertThat(step("a", 10)).isInstanceOf(NextStep.Start.class);
    assertThat(step("b", 10)).isEqualTo(new Wait(Reason.TURN));
  }

  @Test
  void reportOfARunningBackupEndsNothing() {
    saysWhileItRuns("b", 10);
    reports("a", 10);

    assertThat(hosts.passes(2).machine().hasEnded()).isFalse();
  }
}
