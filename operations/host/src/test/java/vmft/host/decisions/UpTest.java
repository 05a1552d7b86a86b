package vmft.host.decisions;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import vmft.host.records.Blueprint;
import vmft.host.records.BootWish;
import vmft.host.records.Copy;
import vmft.host.records.Description;
import vmft.host.records.Description.Wanted;
import vmft.host.records.Holder;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.Setting;
import vmft.host.records.Situation;
import vmft.machine.Architecture;
import vmft.mail.ServicesReport;
import vmft.net.LoopbackPorts;

class UpTest {
  private static final UpRequest NEW = Situation.request(Map.of(), true);
  private static final Map<Setting, String> MEMORY = Map.of(Setting.MEMORY, "128");

  private static String refusal(Change change) {
    return ((Change.Refuse) change).why();
  }

  @Test
  void newOnTheHostWithTheOlderDiskKeepsTheNewerOne() {
    Situation lost = Situation.protectedWith(Situation.VOLUME).runsOn("b").passes(60);
    Change.Boot boot = (Change.Boot) lost.up("a", false, Situation.request(MEMORY, true));

    assertThat(lost.up("a", false, NEW)).isEqualTo(new Change.None());
    assertThat(boot.copies()).containsExactly(new Copy("b", "disk"));
    assertThat(boot.seed()).isEqualTo(Change.Seed.NONE);
  }

  @Test
  void portsOfTheHostChangeWithoutABootAndOutlastOne() {
    LoopbackPorts database = LoopbackPorts.parse("5432");
    UpRequest open = Situation.request(Map.of(), false).withHostPorts(Optional.of(database));
    assertThat(refusal(Situation.protectedWith(MEMORY).up("a", true, open))).contains("--publish");

    Situation at = Situation.protectedWith(Situation.PORT);
    Change.Describe change = (Change.Describe) at.up("a", true, open);
    at.write(at.records.describe(at.machine(), change.next(), change.reliance()));
    assertThat(at.machine().hostPorts()).isEqualTo(database);
    assertThat(at.up("a", true, Situation.request(Map.of(), false))).isEqualTo(new Change.None());
    Change.Boot boot = (Change.Boot) at.claimed("off").up("a", false, NEW);
    assertThat(boot.next().hostPorts()).isEqualTo(database);
  }

  @Test
  void diskIsGivenUpOnlyByName() {
    Situation lost = Situation.protectedWith(Situation.VOLUME).runsOn("b").passes(60);
    Change.Boot boot = (Change.Boot) lost.up("a", false, Situation.request(Map.of(), true, "b"));

    assertThat(boot.seed()).isEqualTo(Change.Seed.OWN_COPY);
    assertThat(refusal(lost.up("a", false, Situation.request(Situation.SHARED, true))))
        .contains("--discard-disk b");
    assertThat(refusal(Change.remove(lost.machine(), false, false))).contains("its volume on b");
  }

  /** c was a backup first, then b. a went on alone, and is lost. */
  private static Situation lostAfterTwoBackups() {
    Situation at = new Situation().described(Situation.NAME, Situation.VOLUME);
    at.runsOn("a").knowsCopyOn("c").runsOn("a").knowsCopyOn("b");
    return at.runsOn("a").knowsCopyOn("a").passes(60);
  }

  @Test
  void lostDiskIsReplacedByTheNewestOfTheOthers() {
    Situation lost = lostAfterTwoBackups();
    UpRequest withoutA = Situation.request(Map.of(), true, "a");
    Inventory blank = new Inventory("c", Set.of(), Optional.empty(), true);

    assertThat(Advice.noCurrentCopy(lost.machine())).contains("type on b", "--discard-disk a");
    assertThat(((Change.Boot) lost.up("b", false, withoutA)).seed())
        .isEqualTo(Change.Seed.OWN_COPY);
    assertThat(refusal(lost.up("c", false, withoutA)))
        .contains("b has a newer disk", "--discard-disk a,b");
    assertThat(refusal(lost.up(blank, false, withoutA))).contains("b has a newer disk");
    assertThat(refusal(lost.up("b", false, Situation.request(Map.of(), true, "a", "b"))))
        .contains("--discard-disk a,b,c");
    assertThat(lost.up("c", false, Situation.request(Map.of(), true, "a", "b")))
        .isInstanceOf(Change.Boot.class);
  }

  @Test
  void secondBootDoesNotGiveUpTheCopyBesideTheNewGuest() {
    Situation booting = new Situation().described(Situation.NAME, Situation.VOLUME);
    booting.claimed("new;version=1;by=x;copies=a/disk,c/disk");
    UpRequest withoutC = Situation.request(Map.of(), true, "c");

    assertThat(refusal(booting.up("c", false, withoutC))).endsWith("type this command on a");
    assertThat(booting.up("a", false, withoutC)).isInstanceOf(Change.Boot.class);
  }

  @Test
  void hostWithoutTheGuestDoesNotTakeTheOnlyDisk() {
    UpRequest all =
        new UpRequest(Map.of(), Optional.empty(), true, true, false, Set.of("a", "b", "c"), false);
    Inventory bare = new Inventory("c", Set.of(), Optional.empty(), false);

    assertThat(refusal(lostAfterTwoBackups().up(bare, false, all))).contains("lacks the guest");
  }

  @Test
  void witnessBootsOnlyFromItsOwnDisk() {
    Situation lost = new Situation().described(Situation.NAME, Situation.VOLUME);
    lost.runsOn("a").knowsCopyOn("w").runsOn("a").passes(60);

    assertThat(lost.up("w", false, Situation.request(Map.of(), true, "a")))
        .isInstanceOf(Change.Boot.class);
    assertThat(refusal(lost.up("w", false, Situation.request(Map.of(), true, "a", "w"))))
        .contains("w is a witness");
  }

  @Test
  void newDoesNotStrandTheDiskOfAMachineThatANewArbiterKnowsWithoutItsSettings() {
    Situation lost = new Situation().runsOn("a").passes(60);

    assertThat(refusal(lost.up("c", false, NEW))).contains("type on a: ./vmft recover bank");
    assertThat(lost.up("c", false, Situation.request(Map.of(), true, "a")))
        .isInstanceOf(Change.Boot.class);
  }

  @Test
  void newGuestIsNotSentToAHostThatIsDown() {
    Situation lost = lostAfterTwoBackups();
    UpRequest other = Situation.request(Map.of(Setting.GUEST, "two"), true);
    assertThat(refusal(lost.up("b", false, other))).endsWith("type this command on a");

    lost.down.add("a");
    assertThat(refusal(lost.passes(60).up("b", false, other))).endsWith("--discard-disk a");
  }

  @Test
  void holderCorrectsTheSettingsThatAnEarlierBootHasToldANewArbiter() {
    MachineRecord machine = Situation.protectedWith(Map.of()).machine();
    Description own =
        new Description(7, Description.Wanted.RUNNING, true, Situation.blueprint(MEMORY));

    assertThat(Duty.descriptionToRestore(machine, own, "ra").map(Description::blueprint))
        .contains(own.blueprint());
    assertThat(Duty.descriptionToRestore(machine, own, "rb")).isEmpty();
  }

  @Test
  void drainedHostBootsNothing() {
    assertThat(refusal(new Situation().drains("c").up("c", false, NEW)))
        .contains("c is drained", "drain --cancel");
  }

  @Test
  void newKeepsAChosenGuestThoughAnotherHasTheNameOfTheMachine() {
    Situation off = Situation.protectedWith(Map.of(Setting.GUEST, "chosen")).claimed("off");

    Change.Boot boot = (Change.Boot) off.up("a", false, NEW);

    assertThat(boot.next().blueprint().get(Setting.GUEST)).contains("chosen");
  }

  private static final Map<Setting, String> SERVICES =
      Map.of(Setting.VOLUME, "/data:1G", Setting.SERVICES, "main=db");

  private static UpRequest forAmd64(Map<Setting, String> settings) {
    Map<Setting, String> given = new HashMap<>(settings);
    given.putAll(Map.of(Setting.CPU, "x86-64-v3", Setting.GUEST, "other"));
    return Situation.request(given, true);
  }

  @Test
  void onlyServicesMoveToAmd64AndOnlyOnRequest() {
    Situation lost = Situation.protectedWith(SERVICES).runsOn("a").passes(60);
    Change.Boot boot =
        (Change.Boot) lost.up("a", false, forAmd64(SERVICES).changingArchitecture(true));

    assertThat(boot.next().blueprint().architecture()).isEqualTo(Architecture.AMD64);
    assertThat(boot.copies()).containsExactly(new Copy("a", "disk"));
    assertThat(refusal(lost.up("a", false, forAmd64(SERVICES)))).contains("add --change-arch");
    Situation plain = Situation.protectedWith(Situation.VOLUME).runsOn("a").passes(60);
    assertThat(refusal(plain.up("a", false, forAmd64(Situation.VOLUME).changingArchitecture(true))))
        .contains("remove it first");
  }

  @Test
  void machineKeepsItsArchitecture() {
    Situation off = Situation.protectedWith(Map.of()).claimed("off");

    assertThat(
            refusal(off.up("a", false, Situation.request(Map.of(Setting.CPU, "x86-64-v3"), true))))
        .contains("is a riscv64 machine", "--name");
    UpRequest whileRunning = Situation.request(Map.of(Setting.CPU, "x86-64-v3"), false);
    assertThat(refusal(Situation.protectedWith(Map.of()).up("a", true, whileRunning)))
        .contains("is a riscv64 machine")
        .doesNotContain("stop");
  }

  @Test
  void hostsWithReplicasAreKnown() {
    Situation runs = Situation.protectedWith(Map.of());

    assertThat(Stream.of("a", "b", "c").map(runs.fleet()::machinesOn))
        .containsExactly(List.of("bank"), List.of("bank"), List.of());
    assertThat(runs.passes(60).fleet().machinesOn("a")).isEmpty();
  }

  @Test
  void newKeepsTheSettingsThatNoOptionReplaces() {
    Map<Setting, String> settings = new TreeMap<>(Situation.PORT);
    settings.putAll(Situation.SHARED);
    Situation off = Situation.protectedWith(settings).claimed("off");
    Change.Boot boot = (Change.Boot) off.up("c", false, Situation.request(MEMORY, true));

    assertThat(boot.next().blueprint().settings())
        .containsAllEntriesOf(settings)
        .containsAllEntriesOf(MEMORY);
  }

  @Test
  void otherOptionsOrAnotherGuestAreRefusedWithWhatToType() {
    Situation runs = Situation.protectedWith(Map.of(Setting.MEMORY, "64"));

    assertThat(refusal(runs.up("c", true, Situation.request(MEMORY, false))))
        .contains("--memory 64, not 128", "./vmft stop bank", "--new --discard-memory");
    assertThat(refusal(runs.up("c", true, Situation.request(Map.of(Setting.GUEST, "two"), false))))
        .contains("another guest", "--name");
  }

  @Test
  void newLeavesRunningMachineAloneAndLapses() {
    String withoutDisk = Holder.running("ra", "a", Optional.empty(), false).text();
    Situation runs = new Situation().described(Situation.NAME, Map.of());
    runs.claimed(withoutDisk + " " + Situation.at("a"));

    assertThat(runs.up("c", true, NEW)).isEqualTo(new Change.None());
    assertThat(runs.up("c", false, NEW)).isInstanceOf(Change.Wait.class);
    assertThat(runs.passes(60).up("c", false, NEW)).isInstanceOf(Change.Boot.class);
    assertThat(runs.up("c", false, NEW.lapsed())).isEqualTo(new Change.None());
  }

  @Test
  void savedMemoryIsGivenUpOnlyByName() {
    Situation stopped = Situation.protectedWith(Map.of()).wanted(Wanted.STOPPED);
    stopped.claimed(((Holder.Running) stopped.machine().holder()).saved().text());

    assertThat(refusal(stopped.up("b", false, NEW))).contains("saved on a", "--discard-memory");
  }

  @Test
  void portOfAnotherMachineIsRefusedAndOneThatTwoHaveIsNotPublished() {
    Situation other = new Situation().described("zulu", Situation.PORT);

    assertThat(refusal(other.up("a", false, Situation.request(Situation.PORT, false))))
        .contains("port 80 belongs to zulu");
    assertThat(other.fleet().published()).containsOnlyKeys("zulu");
    assertThat(other.described(Situation.NAME, Situation.PORT).fleet().published()).isEmpty();
  }

  @Test
  void witnessBootsNoDetachedMachineBecauseItsFilesWouldStayThere() {
    Situation off = Situation.protectedWith(Map.of()).claimed("off");

    assertThat(refusal(off.up("w", false, NEW))).contains("w is a witness");
  }

  @Test
  void anotherGuestIsTakenOnlyOnHostWithCurrentCopy() {
    Situation off = Situation.protectedWith(Situation.VOLUME).passes(60);
    UpRequest other = Situation.request(Map.of(Setting.GUEST, "two"), true);

    assertThat(refusal(off.up("c", false, other))).contains("on a or b");
    assertThat(off.up("b", false, other)).isInstanceOf(Change.Boot.class);
  }

  @Test
  void anotherGuestIsTakenAnywhereOnceAHostWithTheDiskHasIt() {
    Situation off = Situation.protectedWith(Situation.VOLUME).passes(60);
    UpRequest other = Situation.request(Map.of(Setting.GUEST, "two"), false);
    assertThat(refusal(off.up("c", false, other.booting(Set.of("w"))))).contains("on a or b");
    Change.Boot boot = (Change.Boot) off.up("c", false, other.booting(Set.of("a")));
    assertThat(boot.copies()).isEqualTo(off.machine().currentCopies());
    assertThat(boot.seed()).isEqualTo(Change.Seed.NONE);
  }

  private static Change undescribed(Situation at, Duration watched, UpRequest request) {
    Blueprint separate = Situation.blueprint(Map.of(Setting.DISK, Setting.SEPARATE_DISKS));
    return new Up(
            at.fleet(),
            at.machine(),
            watched,
            false,
            Optional.of(separate),
            Situation.here("a"),
            false,
            request)
        .change();
  }

  @Test
  void separateDiskOfAnOlderReleaseBootsOnlyWhenAnOperatorChoosesIt() {
    Situation off = new Situation().claimed("off");

    assertThat(refusal(undescribed(off, Duration.ZERO, NEW))).contains("--discard-disk none");
    Change chosen = undescribed(off, Duration.ZERO, Situation.request(Map.of(), true, "none"));
    assertThat(((Change.Boot) chosen).seed()).isEqualTo(Change.Seed.OWN_COPY);
  }

  @Test
  void machineThatTheArbiterHasForgottenBootsOnlyWithNewAndAfterItsReplicasHadTimeToSpeak() {
    Situation empty = new Situation();

    assertThat(undescribed(empty, MachineRecord.LOST, NEW.lapsed()))
        .isInstanceOf(Change.Wait.class);
    assertThat(undescribed(empty, Duration.ZERO, NEW)).isInstanceOf(Change.Wait.class);
    assertThat(undescribed(empty, MachineRecord.LOST, NEW)).isInstanceOf(Change.Boot.class);
  }

  @Test
  void commandDoesNotCreateAgainWhatItHasCreatedAndAnotherHasRemoved() {
    Situation removed = Situation.protectedWith(Map.of()).wanted(Description.Wanted.REMOVED);

    assertThat(refusal(removed.up("a", false, Situation.request(Map.of(), false))))
        .contains("has removed bank meanwhile");
  }

  @Test
  void bootRunsTheVolumesReleaseUnlessTheCommandBringsAnother() {
    Blueprint guest =
        Situation.blueprint(
            Map.of(Setting.GUEST, "same", Setting.SERVICES, "main=0", Setting.APPEND, "quiet"));
    Blueprint old = BootWish.staged("old").in(guest);
    Function<Blueprint, String> arguments =
        it ->
            new UpRequest(
                    Map.of(Setting.MEMORY, "600"),
                    Optional.of(it),
                    true,
                    true,
                    false,
                    Set.of(),
                    false)
                .applyTo(old, true)
                .get(Setting.APPEND)
                .orElseThrow();

    assertThat(arguments.apply(BootWish.offered("new").in(guest)))
        .isEqualTo("vmft.wish=none quiet");
    assertThat(arguments.apply(BootWish.offered("new").in(guest.with(Setting.GUEST, "other"))))
        .isEqualTo("vmft.wish=offered.new quiet");
    assertThat(arguments.apply(BootWish.built("new", false, false).in(guest)))
        .isEqualTo("vmft.wish=built.new quiet");
    assertThat(UpRequest.DETACHED.with(Setting.APPEND, "quiet").differences(old)).isEmpty();
  }

  @Test
  void hostsDescribeAnAnnouncedUpdateOnlyOnceItsReleaseWorks() {
    Blueprint old =
        Situation.blueprint(
            Map.of(Setting.SERVICES, "main=0", Setting.PUBLISH, "0.0.0.0:80:80/tcp"));
    Blueprint next = old.with(Setting.PUBLISH, "127.0.0.1:80:80/tcp");
    Description announced =
        new Description(1, Description.Wanted.RUNNING, true, old)
            .announcing(next, 3)
            .changed(Description.Wanted.STOPPED);
    MachineRecord machine = MachineRecord.unclaimed("web", Optional.of(announced));
    Function<ServicesReport.Version, Optional<Blueprint>> described =
        report ->
            Change.follow(machine, report) instanceof Change.Describe it
                ? Optional.of(it.next().blueprint())
                : Optional.empty();

    assertThat(described.apply(new ServicesReport.Version(2, Map.of(), null, null))).isEmpty();
    assertThat(described.apply(new ServicesReport.Version(3, Map.of(), "main", null))).isEmpty();
    assertThat(described.apply(new ServicesReport.Version(3, Map.of(), null, "it exited")))
        .isEmpty();
    assertThat(described.apply(new ServicesReport.Version(3, Map.of(), null, null))).contains(next);
    assertThat(described.apply(new ServicesReport.Version(4, Map.of(), null, null))).contains(old);
  }
}
