package vmft.host.decisions;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.host.records.HostDisk;
import vmft.host.records.HostDisk.State;
import vmft.host.records.HostFacts;
import vmft.host.records.OpenPorts;
import vmft.host.records.Reach;
import vmft.host.records.Setting;
import vmft.host.records.Situation;
import vmft.protocol.ReplicaState;

/** The machine runs on a, b follows, and c is the only spare. */
class SickDiskTest {
  private final Situation at = Situation.protectedWith(Situation.VOLUME);

  private static void reports(Situation at, String host, State state, long roomMiB) {
    Optional<HostDisk> disk = Optional.of(new HostDisk("/data", state, roomMiB));
    HostFacts facts =
        new HostFacts(
            true,
            false,
            false,
            1024,
            Optional.empty(),
            0,
            disk,
            false,
            0,
            true,
            false,
            true,
            "2.0.0",
            OpenPorts.UNKNOWN);
    at.write(at.records.host(at.fleet().host(host).orElseThrow(), facts));
  }

  private static String status(Situation at) {
    Function<ReplicaState, Optional<Health.Sighting>> seen =
        state ->
            Optional.of(
                new Health.Sighting(
                    at.status(state), Optional.of(new Reach(true, List.of(), null))));
    Health.Evidence evidence =
        new Health.Evidence(
            at.fleet(),
            true,
            Set.of("a", "b", "c", "w"),
            seen.apply(ReplicaState.PRIMARY),
            seen.apply(ReplicaState.BACKUP).map(it -> Map.of("b", it)).orElse(Map.of()));
    return Health.of(at.machine(), evidence).sentence(Situation.NAME, "noon");
  }

  private Duty duty(ReplicaState state) {
    Duration forever = Duration.ofHours(1);
    return Duty.of(
        at.fleet(),
        at.machine(),
        new Duty.Replica("life", state, Duty.Departure.SICK_DISK, forever, forever));
  }

  @ParameterizedTest
  @CsvSource({
    "a, FULL, 0, the disk /data of a is full",
    "b, FAILS, 900, the disk /data of b fails",
    "b, HANGS, 900, the disk /data of b does not answer",
    "a, WORKS, 255, the disk /data of a has only 255 MiB left"
  })
  void statusNamesHostAndDiskUntilItHeals(String host, State state, long room, String text) {
    reports(at, host, state, room);
    assertThat(status(at)).startsWith("bank is NOT PROTECTED: " + text);

    reports(at, host, State.WORKS, 256);
    assertThat(status(at)).startsWith("bank is PROTECTED");
  }

  @Test
  void diskThatTheMachineDoesNotUseIsNoGap() {
    Situation inMemory = Situation.protectedWith(Map.of());
    reports(inMemory, "a", State.FULL, 0);
    reports(at, "c", State.FULL, 0);

    assertThat(List.of(status(at), status(inMemory))).allMatch(it -> it.contains("is PROTECTED"));
  }

  @Test
  void replicaLeavesOnlyForASpareHostAndNeverSaves() {
    reports(at, "a", State.FULL, 0);
    assertThat(duty(ReplicaState.PRIMARY)).isEqualTo(Duty.HAND_OVER);
    assertThat(duty(ReplicaState.UNPROTECTED)).isEqualTo(Duty.CONTINUE);

    reports(at, "b", State.FULL, 0);
    assertThat(duty(ReplicaState.PRIMARY)).isEqualTo(Duty.DROP_BACKUP);
    assertThat(duty(ReplicaState.BACKUP)).isEqualTo(Duty.ASK_TO_BE_DROPPED);

    reports(at, "c", State.FULL, 0);
    assertThat(duty(ReplicaState.PRIMARY)).isEqualTo(Duty.CONTINUE);
    assertThat(duty(ReplicaState.BACKUP)).isEqualTo(Duty.CONTINUE);
  }

  @Test
  void sickHostTakesNoReplicaAndOneWithoutRoomComesLast() {
    for (String tight : List.of("b", "c")) {
      reports(at, tight, State.WORKS, 10);
      assertThat(at.fleet().candidates(at.machine())).hasSize(2).endsWith(tight);
      reports(at, tight, State.WORKS, 900);
    }
    reports(at, "b", State.HANGS, 900);

    assertThat(at.fleet().candidates(at.machine())).containsExactly("c");
    assertThat(at.step(Situation.here("b")))
        .isEqualTo(new NextStep.Wait(NextStep.Reason.SICK_DISK));
  }

  @Test
  void stopNeedsRoomForTheMemoryUnlessItIsForced() {
    Situation large = Situation.protectedWith(Map.of(Setting.MEMORY, "512"));
    reports(large, "a", State.WORKS, 511);
    assertThat(Change.stop(large.fleet(), large.machine(), false))
        .isInstanceOfSatisfying(
            Change.Refuse.class,
            it -> assertThat(it.why()).contains("512 MiB", "/data of a has only 511 MiB"));
    assertThat(Change.stop(large.fleet(), large.machine(), true))
        .isInstanceOf(Change.Describe.class);

    reports(large, "a", State.WORKS, 512);
    assertThat(Change.stop(large.fleet(), large.machine(), false))
        .isInstanceOf(Change.Describe.class);
  }

  @Test
  void statusKeepsNamingTheDiskOfAHostThatFallsSilent() {
    reports(at, "b", State.HANGS, 900);
    at.down.add("b");
    at.runsOn("a").passes(HostFacts.DEAD.toSeconds());
    assertThat(status(at))
        .contains("the last report of b said that the disk /data of b does not answer");
  }

  @Test
  void diskThatDamagesDataServesOnlyForWantOfAnother() {
    reports(at, "b", State.DAMAGES, 900);
    assertThat(status(at)).contains("NOT PROTECTED: the disk /data of b keeps damaging data");
    assertThat(duty(ReplicaState.BACKUP)).isEqualTo(Duty.ASK_TO_BE_DROPPED);
    assertThat(at.fleet().candidates(at.machine())).containsExactly("c", "b");

    reports(at, "c", State.DAMAGES, 900);
    assertThat(duty(ReplicaState.BACKUP)).isEqualTo(Duty.CONTINUE);
    assertThat(at.step(Situation.here("b")))
        .isNotEqualTo(new NextStep.Wait(NextStep.Reason.SICK_DISK));
  }
}
