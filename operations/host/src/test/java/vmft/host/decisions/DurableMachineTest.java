package vmft.host.decisions;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import vmft.host.decisions.NextStep.Reason;
import vmft.host.decisions.NextStep.Recover;
import vmft.host.decisions.NextStep.Wait;
import vmft.host.records.BackupRecord;
import vmft.host.records.Copy;
import vmft.host.records.Holder;
import vmft.host.records.Inventory;
import vmft.host.records.Progress;
import vmft.host.records.ProgressRecord;
import vmft.host.records.Reach;
import vmft.host.records.Setting;
import vmft.host.records.Situation;
import vmft.host.records.StoreRecord.State;
import vmft.protocol.ReplicaState;
import vmft.replica.Durability;
import vmft.replica.Durability.Stage;

/** The decisions about a machine that has stores on a and b. */
class DurableMachineTest {
  private static final Copy ON_A = new Copy("a", "sa");
  private static final Copy ON_B = new Copy("b", "sb");

  private static Situation durable(Map<Setting, String> more) {
    Map<Setting, String> settings = new HashMap<>(more);
    settings.put(Setting.DURABLE, Setting.YES);
    Situation at = new Situation().described(Situation.NAME, settings);
    Optional<String> disk = Optional.ofNullable(more.get(Setting.VOLUME)).map(_ -> "disk");
    Holder.Running holder = Holder.running("ra", "a", disk.map(it -> new Copy("a", it)), true);
    at.claimed(holder.storedIn(ON_A.id()).text() + " " + Situation.at("a"));
    BackupRecord backup =
        new BackupRecord(
            "b", Optional.of(Situation.at("b")), disk.map(it -> new Copy("b", it)), ON_B.id());
    return at.write(at.records.backup(Situation.NAME, at.machine().term(), backup));
  }

  /** Both hosts have said that their stores have come equally far. */
  private static Situation reported(Situation at) {
    for (Copy store : List.of(ON_A, ON_B)) {
      ProgressRecord report =
          at.machine().nextReport(store, new Progress(0, 9), true).orElseThrow();
      at.write(at.records.progress(Situation.NAME, report));
    }
    return at;
  }

  private static Situation with(Situation at, Copy store, State state) {
    return at.write(
        at.records.store(Situation.NAME, at.machine().nextRecord(store, state, "disk; full")));
  }

  private static Inventory having(Copy store) {
    return new Inventory(store.host(), Set.of("disk"), Optional.empty(), true);
  }

  private static String status(Situation at, Optional<Durability.Report> store) {
    Function<ReplicaState, Optional<Health.Sighting>> seen =
        state ->
            store.map(it ->
                new Health.Sighting(
                    at.status(state), Optional.of(new Reach(true, List.of(), null, it))));
    Health.Evidence evidence =
        new Health.Evidence(
            at.fleet(),
            true,
            Set.of("a", "b", "c", "w"),
            seen.apply(ReplicaState.PRIMARY),
            seen.apply(ReplicaState.BACKUP).map(it -> Map.of("b", it)).orElse(Map.of()));
    return Health.of(at.machine(), evidence).sentence(Situation.NAME, "noon");
  }

  @Test
  void holdersHostRecoversAtOnceAndTheBackupsHostAfterItsTurn() {
    Situation at = reported(durable(Map.of()));

    assertThat(at.step(having(ON_A))).isEqualTo(new Recover(ON_A, Optional.empty()));
    assertThat(at.passes(19).step(having(ON_B))).isEqualTo(new Wait(Reason.TURN));
    assertThat(at.passes(1).step(having(ON_B))).isEqualTo(new Recover(ON_B, Optional.empty()));
  }

  @Test
  void hostWithOnlyTheVolumeNeverBootsWhileAStoreCounts() {
    Situation at = durable(Situation.VOLUME).passes(600);

    assertThat(at.step(Situation.here("b"))).isInstanceOf(Recover.class);
    assertThat(with(at, ON_B, State.LAPSED).step(Situation.here("b")))
        .isEqualTo(new Wait(Reason.STORED_ELSEWHERE));
  }

  @Test
  void lapsedStoreIsNotRecoveredUntilItIsKeptAgain() {
    Situation at = with(reported(durable(Map.of())), ON_A, State.LAPSED);

    assertThat(at.step(having(ON_A))).isEqualTo(new Wait(Reason.STORED_ELSEWHERE));
    assertThat(at.step(having(ON_B))).isInstanceOf(Recover.class);
    assertThat(with(at, ON_A, State.KEPT).step(having(ON_A))).isInstanceOf(Recover.class);
  }

  @Test
  void machineWhoseStoresHaveAllLapsedBootsFromItsVolume() {
    Situation at = with(with(durable(Situation.VOLUME), ON_A, State.LAPSED), ON_B, State.LAPSED);

    assertThat(at.passes(60).step(having(ON_A))).isInstanceOf(NextStep.Start.class);
  }

  @Test
  void twoDamagedStoresStartNothingAndStatusSaysWhatIsLeft() {
    Situation at =
        with(with(durable(Situation.VOLUME), ON_A, State.UNUSABLE), ON_B, State.UNUSABLE);

    assertThat(at.passes(600).step(having(ON_A))).isInstanceOf(Recover.class);
    assertThat(status(at, Optional.empty()))
        .contains(
            "its store on a cannot be recovered: disk, full",
            "its store on b",
            "Its volume is left",
            "--new --discard-memory");
  }

  @Test
  void failedStoreEndsProtectionBeforeAndAfterTheArbiterKnows() {
    Situation at = durable(Map.of());
    Optional<Durability.Report> kept = Optional.of(new Durability.Report(Stage.KEPT, null));

    assertThat(status(at, kept)).contains("is PROTECTED");
    assertThat(status(at, Optional.of(new Durability.Report(Stage.FAILED, "slow"))))
        .contains("NOT PROTECTED", "slow");
    assertThat(status(with(at, ON_B, State.LAPSED), kept))
        .contains("NOT PROTECTED", "its store on b");
  }

  @Test
  void storedMemoryIsGivenUpOnlyIfTheOperatorNamesIt() {
    Situation at = durable(Map.of()).passes(60);
    UpRequest smaller = Situation.request(Map.of(Setting.MEMORY, "64"), true);
    UpRequest discarding =
        new UpRequest(Map.of(), Optional.empty(), false, true, true, Set.of(), false);

    assertThat(at.up("c", false, Situation.request(Map.of(), true)))
        .isInstanceOf(Change.None.class);
    assertThat(at.up("c", false, smaller)).isInstanceOf(Change.Refuse.class);
    assertThat(Change.remove(at.machine(), false, false)).isInstanceOf(Change.Refuse.class);
    assertThat(Change.start(at.machine(), false)).isInstanceOf(Change.None.class);
    assertThat(at.up("c", false, discarding)).isInstanceOf(Change.Boot.class);
  }

  @Test
  void stoppedMachineBecomesDurableWithItsMemory() {
    Situation at = Situation.protectedWith(Map.of());
    at.claimed(((Holder.Running) at.machine().holder()).saved().text());

    assertThat(at.up("a", false, Situation.request(Map.of(Setting.DURABLE, Setting.YES), false)))
        .isInstanceOfSatisfying(
            Change.Describe.class, it -> assertThat(it.next().blueprint().isDurable()).isTrue());
  }

  @Test
  void stoppedMachineIsNotCalledRunning() {
    Situation at = durable(Map.of());
    at.claimed(((Holder.Running) at.machine().holder()).saved().text());
    UpRequest discarding =
        new UpRequest(Map.of(), Optional.empty(), false, false, true, Set.of(), false);

    assertThat(at.up("a", false, discarding)).asString().contains("is not running", "--new");
  }

  @Test
  void optionsThatCannotBeHonouredAreRefused() {
    Map<Setting, String> onServer =
        Map.of(Setting.DURABLE, Setting.YES, Setting.DISK, "nbd://nas/one");

    for (Map<Setting, String> given : List.of(onServer, Map.of(Setting.KEEP, "5m"))) {
      assertThat(new Situation().up("a", false, Situation.request(given, false)))
          .isInstanceOf(Change.Refuse.class);
    }
  }
}
