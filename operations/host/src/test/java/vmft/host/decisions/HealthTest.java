package vmft.host.decisions;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.host.records.BackupRecord;
import vmft.host.records.Fleet;
import vmft.host.records.Holder;
import vmft.host.records.LinkRecord;
import vmft.host.records.Reach;
import vmft.host.records.Setting;
import vmft.host.records.Situation;
import vmft.packet.Contact;
import vmft.protocol.ReplicaState;

class HealthTest {
  private static final Set<String> ALL = Set.of("a", "b", "c", "w");

  private static Health of(Situation at, boolean fresh, Set<String> voting, String... gateways) {
    Reach reach =
        new Reach(true, Stream.of(gateways).map(it -> new Reach.Gateway(it, null)).toList(), null);
    Function<ReplicaState, Optional<Health.Sighting>> seen =
        state -> Optional.of(new Health.Sighting(at.status(state), Optional.of(reach)));
    return Health.of(
        at.machine(),
        new Health.Evidence(
            at.fleet(),
            fresh,
            voting,
            seen.apply(ReplicaState.PRIMARY),
            seen.apply(ReplicaState.BACKUP).map(it -> Map.of("b", it)).orElse(Map.of())));
  }

  private static void assertGap(Health health, Health.Level level, String text) {
    assertThat(health.level()).isEqualTo(level);
    assertThat(health.sentence(Situation.NAME, "noon")).contains(text);
  }

  @Test
  void pairWithSpareVotesAndTwoGatewaysIsProtected() {
    assertThat(of(Situation.protectedWith(Situation.PORT), true, ALL, "a", "b").level())
        .isEqualTo(Health.Level.PROTECTED);
  }

  @Test
  void threeOfFourVotesAreNoProtection() {
    Health health = of(Situation.protectedWith(Map.of()), true, Set.of("a", "b", "w"));

    assertGap(health, Health.Level.NOT_PROTECTED, "c does not vote");
  }

  private static Situation reporting(
      Situation at, String host, List<String> unreached, String... strays) {
    return at.write(at.records.links(host, new LinkRecord(1, unreached, List.of(strays))));
  }

  @Test
  void brokenLinkOfAReplicaIsNamedAlsoByTheHostAtItsFarEnd() {
    Situation at = reporting(Situation.protectedWith(Map.of()), "c", List.of("a"));
    String line = "bank is NOT PROTECTED: the link between a and c is broken";

    assertThat(of(at, true, ALL).sentence("bank", "")).startsWith(line);
    assertThat(silent(at, at.fleet())).startsWith(line).contains("it is unknown whether clients");
    assertThat(silent(at.passes(20), at.fleet())).contains("does NOT ANSWER");
  }

  @Test
  void brokenLinkBetweenOtherHostsIsNoGapEvenAtItsEnds() {
    Situation at = reporting(Situation.protectedWith(Map.of()), "c", List.of("w"));

    assertThat(of(at, true, Set.of("a", "b", "c")).level()).isEqualTo(Health.Level.PROTECTED);
  }

  @Test
  void hostThatTheLeaderDoesNotReachIsDeadUnlessAnotherHostDoes() {
    Situation at = reporting(Situation.protectedWith(Map.of()), "a", List.of("c"));
    at.down.add("c");
    Set<String> voting = Set.of("a", "b", "w");

    assertThat(of(at.passes(10), true, voting).sentence("bank", ""))
        .contains("c does not vote")
        .doesNotContain("link");
    assertThat(of(reporting(at, "b", List.of(), "c"), true, voting).sentence("bank", ""))
        .contains("the link between a and c is broken")
        .doesNotContain("host remove");
  }

  @Test
  void slowHostsAreNotAdvisedAway() {
    Health health = of(Situation.protectedWith(Map.of()), true, Set.of());

    assertGap(health, Health.Level.NOT_PROTECTED, "it is unknown whether a takeover");
    assertThat(health.sentence("m", "")).doesNotContain("host remove");
  }

  @Test
  void notKnowingIsNotHealthy() {
    assertGap(
        of(Situation.protectedWith(Map.of()), false, ALL),
        Health.Level.NOT_PROTECTED,
        "no majority");
  }

  @Test
  void backupOnTheSameHostIsNoProtection() {
    Situation same = Situation.protectedWith(Map.of()).runsOn("a").followedBy("a");

    assertGap(of(same, true, ALL), Health.Level.NOT_PROTECTED, "same host");
  }

  @Test
  void networkOrDiskOnOneHostIsNoProtection() {
    Situation ports = Situation.protectedWith(Situation.PORT);
    Situation disk = Situation.protectedWith(Map.of(Setting.DISK, "nbd://w.example/data"));

    assertGap(of(ports, true, ALL), Health.Level.PAUSED, "no host publishes");
    assertGap(of(ports, true, ALL, "c"), Health.Level.NOT_PROTECTED, "only c publishes");
    assertGap(of(disk, true, ALL), Health.Level.NOT_PROTECTED, "its disk is only on w");
  }

  @Test
  void machineThatIsOffDoesNotLookHealthy() {
    assertGap(
        of(Situation.protectedWith(Map.of()).claimed("off"), true, ALL), Health.Level.OFF, "--new");
  }

  private static String silent(Situation at, Fleet fleet) {
    Health.Evidence nobody = new Health.Evidence(fleet, true, ALL, Optional.empty(), Map.of());
    return Health.of(at.machine(), nobody).sentence(Situation.NAME, "noon");
  }

  @Test
  void lossOfDataIsAdvisedOnlyWhileItsHostIsDown() {
    Situation saved = Situation.protectedWith(Situation.VOLUME);
    saved.claimed(((Holder.Running) saved.machine().holder()).saved().text());
    Situation lost = Situation.protectedWith(Situation.VOLUME).runsOn("a").passes(600);
    Fleet down = new Fleet(List.of(), Map.of());

    for (Situation at : List.of(saved, lost)) {
      assertThat(silent(at, down)).contains("--discard");
      assertThat(silent(at, at.fleet())).contains("waits for a").doesNotContain("--discard");
      assertThat(silent(at, at.drains("a").fleet()))
          .contains("drain --cancel")
          .doesNotContain("--discard");
    }
  }

  private static Health ofOnly(Situation at, ReplicaState state, Reach reach) {
    Optional<Health.Sighting> seen =
        Optional.of(new Health.Sighting(at.status(state), Optional.of(reach)));
    return Health.of(at.machine(), new Health.Evidence(at.fleet(), true, ALL, seen, Map.of()));
  }

  @Test
  void outageOfTheArbiterNeedsAnOperator() {
    Situation at = Situation.protectedWith(Map.of());
    Health.Sighting claims =
        new Health.Sighting(at.status(ReplicaState.CLAIMING_TO_STAY_LIVE), Optional.empty());
    Health.Evidence seen =
        new Health.Evidence(at.fleet(), false, Set.of(), Optional.of(claims), Map.of());

    assertThat(Health.of(at.machine(), seen).sentence("bank", ""))
        .contains("PAUSED", "start vmft.service")
        .doesNotContain("no operator");
  }

  @Test
  void winnerThatIsNotLiveYetIsNoReasonToSpeakOfABoot() {
    Health health =
        ofOnly(
            Situation.protectedWith(Situation.VOLUME),
            ReplicaState.AWAITING_HEIR,
            new Reach(true, List.of(), null));

    assertThat(health.sentence("bank", "")).isEqualTo("bank does NOT ANSWER: a is taking it over");
  }

  @Test
  void adviceNamesItsMachine() {
    Reach reach = new Reach(true, List.of(), "type vmft stop NAME --power-off");
    Health health = ofOnly(Situation.protectedWith(Map.of()), ReplicaState.PRIMARY, reach);
    assertThat(health.sentence("shop", "")).contains("vmft stop shop --power-off");
  }

  @Test
  void clientsWaitForAClaimForTheDiskAndForTheNetwork() {
    Situation pair = Situation.protectedWith(Map.of(Setting.BRIDGE, "br0"));
    ReplicaState primary = ReplicaState.PRIMARY;

    assertGap(
        ofOnly(pair, ReplicaState.CLAIMING_TO_TAKE_OVER, new Reach(true, List.of(), null)),
        Health.Level.PAUSED,
        "asks the arbiter");
    assertGap(
        ofOnly(pair, primary, new Reach(true, List.of(), "stalled")),
        Health.Level.PAUSED,
        "its disk does not answer: stalled");
    assertGap(
        ofOnly(pair, primary, new Reach(false, List.of(), null)),
        Health.Level.PAUSED,
        "does not reach the network behind br0");
  }

  @ParameterizedTest
  @CsvSource({
    "FULL, FULL, , PROTECTED, since",
    "NONE, FULL, , PAUSED, it does not reach the network of its address",
    "FULL, NONE, , NOT_PROTECTED, the backup does not reach the network of its address",
    "UNKNOWN, NO_HOST, , PROTECTED, since",
    "FULL, NO_HOST, , NOT_PROTECTED, the backup does not reach",
    "FULL, UNPROVEN, , NOT_PROTECTED, the backup does not reach",
    "FULL, NO_ROUTER, , NOT_PROTECTED, the backup does not reach",
    "UNPROVEN, UNPROVEN, , NOT_PROTECTED, no device in the network of its address answers a",
    "NO_ROUTER, NO_ROUTER, the router is silent, NOT_PROTECTED, : the router is silent",
    "FULL, FULL, it does not answer, NOT_PROTECTED, : it does not answer"
  })
  void protectionNeedsContactWithTheClientsOnBothHosts(
      Contact ofPrimary, Contact ofBackup, String gap, Health.Level level, String text) {
    Situation at = Situation.protectedWith(Map.of(Setting.LAN, "192.0.2.50/24;;;1500"));
    BiFunction<ReplicaState, Contact, Health.Sighting> seen =
        (state, contact) ->
            new Health.Sighting(
                at.status(state),
                Optional.of(
                    new Reach(
                        contact != Contact.NONE, null, null, null, null, null, contact, gap, 0)));
    Health health =
        Health.of(
            at.machine(),
            new Health.Evidence(
                at.fleet(),
                true,
                ALL,
                Optional.of(seen.apply(ReplicaState.PRIMARY, ofPrimary)),
                Map.of("b", seen.apply(ReplicaState.BACKUP, ofBackup))));

    assertGap(health, level, text);
    assertThat(health.gaps()).hasSizeLessThan(2);
  }

  @Test
  void backupThatDoesNotAnswerAtItsRecordedAddressIsNoProtection() {
    Situation pair = Situation.protectedWith(Map.of());

    assertThat(pair.machine().backup().flatMap(BackupRecord::address)).contains(Situation.at("b"));
    assertGap(
        ofOnly(pair, ReplicaState.PRIMARY, new Reach(true, List.of(), null)),
        Health.Level.NOT_PROTECTED,
        "its backup has not confirmed");
  }

  @Test
  void hostThatCannotOpenAPortSaysWhy() {
    Reach taken = new Reach(false, List.of(new Reach.Gateway("c", "port 80 is in use")), null);

    assertGap(
        ofOnly(Situation.protectedWith(Situation.PORT), ReplicaState.PRIMARY, taken),
        Health.Level.PAUSED,
        "c: port 80 is in use");
  }
}
