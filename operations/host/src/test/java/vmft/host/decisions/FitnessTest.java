package vmft.host.decisions;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import vmft.host.decisions.NextStep.Reason;
import vmft.host.decisions.NextStep.Wait;
import vmft.host.doctor.Diagnosis;
import vmft.host.records.Obstacle;
import vmft.host.records.Obstacle.Kind;
import vmft.host.records.Records.Write;
import vmft.host.records.Room;
import vmft.host.records.Setting;
import vmft.host.records.Situation;
import vmft.protocol.ReplicaState;

/** The machine runs on a. Who counts as a spare, and what operators read about the others. */
class FitnessTest {
  private static final Set<String> ALL = Set.of("a", "b", "c", "w");
  private static final long MIB = 1 << 20;

  private final Situation at =
      new Situation().described(Situation.NAME, Situation.VOLUME).runsOn("a");

  private Write report(String host, Optional<Obstacle> obstacle) {
    long version = at.machine().reports().obstacleOf(host).version() + 1;
    return at.records.obstacle(Situation.NAME, host, new Obstacle.Report(version, obstacle));
  }

  private void reports(String host, Kind kind, String text) {
    at.write(report(host, Optional.of(new Obstacle(kind, text))));
  }

  private String status(Optional<ReplicaState> live, boolean fresh, Set<String> voting) {
    Optional<Health.Sighting> holder =
        live.map(it -> new Health.Sighting(at.status(it), Optional.empty()));
    return Health.of(at.machine(), new Health.Evidence(at.fleet(), fresh, voting, holder, Map.of()))
        .sentence(Situation.NAME, "noon");
  }

  private String unprotected(Set<String> voting) {
    return status(Optional.of(ReplicaState.UNPROTECTED), true, voting);
  }

  private NextStep stepOf(String host, boolean invited) {
    return new Placement(
            at.fleet(),
            at.machine(),
            false,
            Situation.here(host),
            Optional.of(at.status(ReplicaState.UNPROTECTED)),
            Duration.ZERO,
            0,
            invited,
            false)
        .nextStep();
  }

  @ParameterizedTest
  @EnumSource(names = {"ROOM", "NETWORK", "RELEASE", "PROCESS", "OTHER"})
  void hostThatCannotServeIsNoSpareAndEveryCommandSaysWhy(Kind kind) {
    reports("c", kind, "lacks it; get it");
    String why = "c lacks it; get it";

    assertThat(stepOf("c", false)).isEqualTo(new Wait(Reason.UNFIT));
    assertThat(stepOf("c", true)).isEqualTo(new Wait(Reason.UNFIT));
    assertThat(unprotected(ALL)).endsWith("It gets a backup on b. Also, " + why);

    at.followedBy("b").drains("b");
    assertThat(at.fleet().spares(at.machine())).isEmpty();
    assertThat(new Drain(at.fleet(), "b").gaps()).singleElement().asString().contains(why);
    assertThat(HostSummary.ofAll(at.fleet(), ALL).get(2).problems()).isEqualTo("for bank, " + why);
    assertThat(Diagnosis.spares(at.fleet()))
        .containsExactly(
            new Diagnosis.Line(Diagnosis.Verdict.PROBLEM, "spares", "for bank, " + why));

    at.runsOn("a");
    assertThat(new Drain(at.fleet(), "b").whereabouts(at.machine()))
        .isEqualTo(
            "bank runs on a. It is NOT PROTECTED, because no host can take a backup (b is drained. %s).",
            why);

    at.write(report("c", Optional.empty()));
    assertThat(at.fleet().spares(at.machine())).containsExactly("c");
    assertThat(stepOf("c", false)).isInstanceOf(NextStep.Join.class);
  }

  @Test
  void hostWithoutCarrierJoinsOnlyAfterTheOthersAndRelievesNoBackup() {
    reports("b", Kind.CABLE, "has no carrier");

    assertThat(at.fleet().candidates(at.machine())).containsExactly("c", "b");
    assertThat(stepOf("b", false)).isEqualTo(new Wait(Reason.TURN));
    assertThat(Relief.obstacle(at.fleet(), at.followedBy("c").machine()))
        .contains("no other host is free (b has no carrier)");
  }

  @Test
  void hostWithTooLittleMemoryIsNamed() {
    at.described(Situation.NAME, Map.of(Setting.MEMORY, "2048"));

    assertThat(unprotected(ALL))
        .contains(
            "No other host can take a backup. Also, b has 1024 MiB of free memory, and needs 2048");
  }

  @Test
  void failedJoinIsNamedAndTriedAgain() {
    reports("c", Kind.FAILURE, "has a replica that ended with: no route");

    assertThat(unprotected(ALL)).contains("c has a replica that ended with: no route");
    assertThat(stepOf("c", false)).isInstanceOf(NextStep.Join.class);
  }

  @Test
  void failedStartReachesStatusUntilItsHostIsDown() {
    at.passes(20);
    reports("a", Kind.MISSING_VOLUME, "should start it, but its files are missing in /data");

    assertThat(status(Optional.empty(), true, ALL))
        .contains("it waits for a to start it. Also, a should start it, but its files are missing")
        .contains("if a disk of this host is not mounted, mount it")
        .doesNotContain("log");
    assertThat(status(Optional.empty(), true, Set.of("b", "c", "w"))).doesNotContain("missing");
  }

  @Test
  void longestReportFitsARecordAndAKindOfALaterReleaseExcludes() {
    Write longest = report("c", Optional.of(new Obstacle(Kind.MISSING_MEMORY, "ä;\n".repeat(200))));
    assertThat(longest.text()).hasSizeLessThanOrEqualTo(255).matches("[ -~]*");

    at.write(new Write(longest.term(), "processor;why=lacks AVX2", List.of()));
    assertThat(at.fleet().complaints(at.machine())).containsExactly("c lacks AVX2");
    assertThat(at.fleet().candidates(at.machine())).containsExactly("b");
  }

  @Test
  void roomCountsOlderCopiesAndLeavesTheReserve() {
    assertThat(new Room(350 * MIB, 0).obstacleTo(450 * MIB).orElseThrow().text())
        .contains("free 384 MiB");
    assertThat(new Room(513 * MIB, 0).obstacleTo(450 * MIB)).isPresent();
    assertThat(new Room(514 * MIB, 0).obstacleTo(450 * MIB)).isEmpty();
    assertThat(new Room(100 * MIB, 440 * MIB).obstacleTo(450 * MIB)).isEmpty();
    assertThat(new Room(0, 0).obstacleTo(0)).isEmpty();
    Map<Setting, String> durable =
        Map.of(Setting.VOLUME, "/data:1G", Setting.MEMORY, "256", Setting.DURABLE, Setting.YES);
    assertThat(Room.neededBy(Situation.blueprint(durable), 100 * MIB)).isEqualTo(356 * MIB);
  }

  @Test
  void halfCopyStaysOnlyWhileItIsOfUse() {
    Retention retention = new Retention(at.machine(), "c");
    NextStep unfit = new Wait(Reason.UNFIT);

    assertThat(retention.givesUpHalfCopy(at.fleet(), unfit, 0)).isTrue();
    assertThat(retention.givesUpHalfCopy(at.fleet(), unfit, 1)).isFalse();
    assertThat(retention.givesUpHalfCopy(at.fleet(), new Wait(Reason.TURN), 0)).isFalse();
    assertThat(new Retention(at.machine(), "a").givesUpHalfCopy(at.fleet(), unfit, 0)).isFalse();
    at.down.add("a");
    assertThat(retention.givesUpHalfCopy(at.passes(10).fleet(), unfit, 0)).isFalse();
  }

  // ---- advice fits the situation ---------------------------------------------------------------

  @Test
  void hostThatHasJustDiedIsNotOffered() {
    assertThat(unprotected(Set.of("a", "c", "w")))
        .contains("It gets a backup on c. Also, b does not vote")
        .doesNotContain("Start", "host remove");
  }

  @Test
  void drainedHostThatIsSwitchedOffIsNotToBeRemoved() {
    at.drains("c").down.add("c");
    at.passes(10);
    assertThat(unprotected(Set.of("a", "b", "w")))
        .contains("After the maintenance, start")
        .doesNotContain("host remove");
  }

  @Test
  void deadHostIsToBeStartedOrRemoved() {
    at.down.add("c");
    at.passes(10);
    assertThat(unprotected(Set.of("a", "b", "w"))).contains("Start vmft.service", "host remove c");
  }

  @Test
  void missingMajorityAdvisesToStartOnlyHostsThatAreDown() {
    Optional<ReplicaState> live = Optional.of(ReplicaState.UNPROTECTED);

    assertThat(status(live, false, ALL)).contains("may be overloaded").doesNotContain("start vmft");
    assertThat(status(live, false, Set.of("a", "w"))).contains("./vmft host on b and c.");
  }
}
