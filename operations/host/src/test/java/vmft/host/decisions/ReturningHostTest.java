package vmft.host.decisions;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.host.records.LinkRecord;
import vmft.host.records.Reach;
import vmft.host.records.Situation;
import vmft.host.records.VolumeReport;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;

/** The machine runs on a, and has just lost its backup on b. The spare c has an older copy. */
class ReturningHostTest {
  private final Situation at =
      Situation.protectedWith(Situation.VOLUME)
          .knowsCopyOn("c")
          .runsOn("a")
          .followedBy("b")
          .knowsCopyOn("b")
          .runsOn("a");

  private String silentHost = "";

  private boolean joins(String host, long usedMiB, long vacantSeconds) {
    Roster roster = new Roster("ra", "", List.of(), false, Roster.Second.POSSIBLE, "", silentHost);
    return new Placement(
                at.fleet(),
                at.machine(),
                false,
                Situation.here(host),
                Optional.of(at.status(ReplicaState.UNPROTECTED, roster)),
                Duration.ofSeconds(vacantSeconds),
                usedMiB << 20,
                false,
                false)
            .nextStep()
        instanceof NextStep.Join;
  }

  @ParameterizedTest
  @CsvSource({
    "400, 0, true",
    "3000, 29, false",
    "3000, 30, true",
    "900000, 59, false",
    "900000, 60, true"
  })
  void spareWaitsForTheRecentCopyAsLongAsItsOwnWouldTake(
      long usedMiB, long seconds, boolean joins) {
    assertThat(joins("c", usedMiB, seconds)).isEqualTo(joins);
    assertThat(joins("b", usedMiB, 0)).isTrue();
  }

  @Test
  void hostThatHasFallenSilentJoinsOnlyAfterTheSpare() {
    silentHost = "b";
    assertThat(joins("c", 400, 0)).isTrue();
    assertThat(joins("b", 400, 9)).isFalse();
    assertThat(joins("b", 400, 10)).isTrue();
  }

  @Test
  void hostThatHasFallenSilentJoinsAtOnceWithALargeCopyOrWithoutASpare() {
    silentHost = "b";
    assertThat(joins("b", 3000, 0)).isTrue();
    at.drains("c");
    assertThat(joins("b", 400, 0)).isTrue();
  }

  @Test
  void spareDoesNotWaitForAHostWithABadLink() {
    at.write(at.records.links("b", new LinkRecord(1, List.of("a", "c", "w"), List.of())));
    assertThat(joins("c", 3000, 0)).isTrue();
  }

  @Test
  void spareDoesNotWaitForAHostThatDrains() {
    at.drains("b");
    assertThat(joins("c", 3000, 0)).isTrue();
  }

  @Test
  void spareDoesNotWaitForAHostThatHasBeenDownForLong() {
    at.down.add("b");
    at.passes(31).runsOn("a");
    assertThat(joins("c", 3000, 0)).isTrue();
  }

  @Test
  void statusSaysHowFarTheJoinHasCome() {
    VolumeReport.Join join = VolumeReport.Join.after(10_000_000_000L, 1L << 30, 3L << 30);
    Reach reach =
        new Reach(true, List.of(), null, null, null, new VolumeReport(0, 0, join), null, null, 0);
    Health.Sighting live =
        new Health.Sighting(at.status(ReplicaState.ADDING_BACKUP), Optional.of(reach));
    Health.Evidence seen =
        new Health.Evidence(
            at.fleet(), true, Set.of("a", "b", "c", "w"), Optional.of(live), Map.of());

    assertThat(Health.of(at.machine(), seen).sentence("bank", ""))
        .contains("It has copied 1,024 of 3,072 MiB of the volume, and needs about 20 s more");
  }
}
