package vmft.sim.fleet;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.sim.EventQueue.MILLISECOND;
import static vmft.sim.EventQueue.SECOND;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.host.decisions.Adoption;
import vmft.host.decisions.NextStep;
import vmft.host.decisions.Retention;
import vmft.host.decisions.UpRequest;
import vmft.host.records.Blueprint;
import vmft.host.records.Description;
import vmft.host.records.HostDisk;
import vmft.host.records.KeptCopy;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Progress;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Setting;
import vmft.sim.SimRandom;

/**
 * Faults and commands in a fixed order, on the real loops and under all checkers. The seed decides
 * only the timing.
 */
@Tag("slow")
class RecoveryStoriesTest {
  private static final String NAME = "bank";
  private static final Map<Setting, String> VOLUME = Map.of(Setting.VOLUME, "/data:1G");
  private static final Map<Setting, String> DURABLE =
      Map.of(Setting.VOLUME, "/data:1G", Setting.DURABLE, Setting.YES);
  private static final Map<Setting, String> SERVICES =
      Map.of(Setting.VOLUME, "/data:1G", Setting.SERVICES, "main=0");
  private static final Adoption.Request USUAL_FILES = new Adoption.Request(Optional.empty(), false);

  private static final Bugs NEVER_SETS_ASIDE =
      new Bugs() {
        @Override
        public Optional<String> reasonToKeep(
            Retention retention, long recordedTerm, Progress left) {
          return Optional.empty();
        }
      };

  private World world;
  private HostFaults faults;
  private MajorityLoss majority;
  private Operators operators;
  private Inspector inspector;
  private Truth truth;
  private Node primary;
  private Node backup;
  private Node spare;

  private void protect(Map<Setting, String> settings, Bugs bugs) {
    List<Node> nodes = Stream.of("a", "b", "c").map(it -> new Node(it, false)).toList();
    world = new World(new SimRandom(1), nodes, bugs, null);
    world.reportsObstacles = true;
    faults = new HostFaults(world);
    majority = new MajorityLoss(world, faults);
    operators = new Operators(world, List.of(NAME));
    inspector = new Inspector(world);
    truth = world.truth(NAME);
    faults.startAll();
    primary = nodes.get(0);
    operators.create(primary, NAME, settings);
    awaitProtection();
    world.runFor(30 * SECOND);
    backup = truth.survivors().get(1).node;
    spare = nodes.get(3 - nodes.indexOf(backup));
  }

  private void await(BooleanSupplier condition) {
    long deadline = world.now() + 300 * SECOND;
    while (!condition.getAsBoolean()) {
      assertThat(world.now()).as("the story goes on").isLessThan(deadline);
      world.runFor(MILLISECOND);
    }
  }

  private void awaitProtection() {
    await(() -> truth.survivors().size() == 2);
  }

  private MachineRecord machine() {
    return world.arbiter.fleet().machine(NAME);
  }

  private Folder.Life filesOn(Node node) {
    return world.folder(node, NAME).life(truth.description.blueprint());
  }

  private void stop() {
    CommandProcess.stop(world, primary, NAME);
    await(() -> machine().state() == MachineState.SAVED);
    world.runFor(10 * SECOND);
  }

  private void followAdvice() {
    assertThat(new Adviser(world, operators, inspector, truth).bringBack()).isTrue();
    awaitProtection();
  }

  private boolean hasBooted() {
    return machine().wasBooted();
  }

  // ---- memory and volume belong together -------------------------------------------------------

  /** A boot that another command has overtaken leaves such a volume. */
  @Test
  void recoverContinuesTheStoreWithItsVolumeAndNotWithANewerBlankOne() {
    protect(DURABLE, Bugs.NONE);
    stop();
    Folder.Disk written = filesOn(primary).copies.values().iterator().next();
    filesOn(primary).copies.put("blank", new Folder.Disk());

    CommandProcess.recover(world, primary, NAME, USUAL_FILES);
    awaitProtection();

    assertThat(hasBooted()).isFalse();
    assertThat(filesOn(primary).copies.values()).containsExactly(written);
  }

  @Test
  void recoverIsOfferedNoStoreThatHasLapsedUntilANewOneIsKept() {
    protect(DURABLE, Bugs.NONE);
    spare.draining = true;
    Folder folder = world.folder(primary, NAME);
    assertThat(folder.kept()).singleElement().matches(KeptCopy::hasMemory);

    primary.sickness = HostDisk.State.FULL;
    primary.sickUntil = Long.MAX_VALUE / 2;
    await(() -> machine().currentStores().size() == 1);
    assertThat(folder.kept()).singleElement().matches(it -> !it.hasMemory());

    primary.sickUntil = world.now();
    await(() -> folder.kept().get(0).hasMemory());
  }

  @Test
  void recoverWorksAfterABackupHasSpokenToTheNewArbiterAndDied() {
    protect(VOLUME, Bugs.NONE);
    MachineRecord old = machine();
    majority.lose(primary);
    majority.lose(spare);
    backup.cutPower();
    majority.foundAnew(false);
    majority.end(it -> false);
    faults.start(backup);
    world.runFor(5 * SECOND);
    Task host = backup.service;
    var written = host.write(host.records().backup(NAME, old.term(), old.backup().orElseThrow()));
    await(() -> !written.isPending());

    CommandProcess.recover(world, backup, NAME, USUAL_FILES);

    awaitProtection();
    assertThat(machine().holder().host()).isEqualTo(backup.name);
  }

  @Test
  void volumeThatHasJustBecomeCurrentIsSetAsideIfTheArbiterIsLost() {
    protect(VOLUME, Bugs.NONE);
    backup.cutPower();
    await(() -> machine().backup().filter(it -> it.host().equals(spare.name)).isPresent());
    assertThat(machine().reports().progress()).noneMatch(it -> it.copy().host().equals(spare.name));
    majority.lose(spare);
    majority.lose(backup);
    majority.foundAnew(false);
    world.runFor(20 * SECOND);

    majority.end(it -> it == spare);

    await(() -> world.folder(spare, NAME).kept().size() == 2);
  }

  @Test
  void newArbiterLearnsOfALapseBeforeItLearnsOfTheMachine() {
    protect(DURABLE, Bugs.NONE);
    primary.slowUntil = world.now() + 200 * SECOND;
    await(() -> machine().currentStores().size() == 1);
    majority.lose(backup);
    majority.lose(spare);

    majority.foundAnew(false);
    await(() -> truth.exists() && machine().term() > 0);

    assertThat(machine().stores()).hasSize(1);
    assertThat(machine().currentStores()).isEmpty();
  }

  @Test
  void storeWithoutItsVolumeDoesNotKeepTheOtherHostFromRecovering() {
    protect(DURABLE, Bugs.NONE);
    backup.cutPower();
    world.runFor(2 * SECOND); // the primary's store gets ahead, and nothing leaves
    world.nodes.forEach(Node::cutPower);
    filesOn(primary).copies.clear();
    primary.wasWiped = true;
    truth.afterWipe();

    faults.startAll();

    await(() -> truth.survivors().size() == 1);
    assertThat(hasBooted()).isFalse();
    assertThat(machine().holder().host()).isEqualTo(backup.name);
  }

  // ---- which copy starts -----------------------------------------------------------------------

  /** The primary's host comes back from last night's backup after a blackout. */
  private void restorePrimary(Bugs bugs) {
    protect(VOLUME, bugs);
    inspector.watch();
    new FolderFaults(world, faults).backUp(primary);
    world.runFor(10 * SECOND);
    world.nodes.forEach(Node::cutPower);
    primary.folders.putAll(primary.backup);
    primary.wasRestored = true;
    truth.afterWipe();
    faults.startAll();
    awaitProtection();
  }

  @Test
  void furtherCopyStartsInsteadOfTheRestoredOne() {
    restorePrimary(Bugs.NONE);

    assertThat(machine().holder().host()).isEqualTo(backup.name);
  }

  @Test
  void restoredCopyOfAStoppedMachineStopsCountingAndIsReplaced() {
    protect(VOLUME, Bugs.NONE);
    Folder.Disk disk = filesOn(primary).copies.values().iterator().next();
    Progress earlier = disk.progress;
    world.runFor(10 * SECOND);
    stop();
    assertThat(machine().copies().furthest()).hasSize(2);

    primary.cutPower();
    disk.progress = earlier;
    faults.start(primary);

    await(() -> machine().copies().furthest().size() == 1);
    await(() -> machine().copies().furthest().size() == 2);
  }

  @Test
  void findsStartFromRestoredCopy() {
    Bugs ignoresProgress =
        FleetSimulationTest.insteadOf(
            NextStep.Reason.OLDER_COPY,
            (seen, here) ->
                new NextStep.Start(here.currentCopy(seen.machine()), false, Reliance.DESCRIPTION));

    assertThatThrownBy(() -> restorePrimary(ignoresProgress)).hasMessageStartingWith(Truth.FURTHER);
  }

  /** The machine runs without a backup, and the spare reaches the arbiter but not the machine. */
  private void cutSpareOff(Bugs bugs) {
    protect(Map.of(Setting.DISK, "nbd://nas/one"), bugs);
    inspector.watch();
    primary.cutFrom.add(spare);
    spare.cutFrom.add(primary);
    world.arbiter.lead(backup);
    world.runFor(15 * SECOND);
    backup.draining = true;
    world.runFor(60 * SECOND);
  }

  @Test
  void machineThatOneHostDoesNotReachIsNotRestarted() {
    cutSpareOff(Bugs.NONE);

    assertThat(truth.survivors()).extracting(it -> it.node).containsExactly(primary);
  }

  @Test
  void findsRestartThatDoesNotWaitForSilence() {
    Bugs impatient =
        FleetSimulationTest.insteadOf(
            NextStep.Reason.NO_ANSWER,
            (seen, here) -> new NextStep.Start(Optional.empty(), false, Reliance.DESCRIPTION));

    assertThatThrownBy(() -> cutSpareOff(impatient)).hasMessageStartingWith(Truth.RESTART);
  }

  // ---- drains and replacements -----------------------------------------------------------------

  private void drainPrimary() {
    Task drain = new DrainProcess(world, primary);
    await(() -> !drain.isAlive());
    assertThat(drain.exitCode).hasValue(0);
  }

  @Test
  void drainEndsWhenAnotherHostRunsTheMachine() {
    protect(VOLUME, Bugs.NONE);

    drainPrimary();

    assertThat(machine().holder().host()).isEqualTo(backup.name);
  }

  @Test
  void drainEndsWhenTwoOtherHostsKeepAStoppedMachine() {
    protect(VOLUME, Bugs.NONE);
    stop();

    drainPrimary();

    assertThat(machine().keepers()).containsExactlyInAnyOrder(backup.name, spare.name);
  }

  @Test
  void findsDrainThatOverlooksAReplica() {
    protect(
        VOLUME,
        new Bugs() {
          @Override
          public boolean drainSeesProcesses() {
            return false;
          }
        });
    truth.holder.process.frozenUntil = world.now() + 10 * SECOND;
    backup.cutPower();

    assertThatThrownBy(this::drainPrimary).hasMessageStartingWith(DrainProcess.DRAINED);
  }

  @Test
  void hostWithoutTheVolumeReplacesTheServicesByItsOwnGuest() {
    protect(SERVICES, Bugs.NONE);
    Folder.Disk written = truth.holder.disk;
    spare.guest = "g2";

    Task update = operators.update(spare, NAME);
    await(() -> !update.isAlive());
    awaitProtection();

    assertThat(Folder.guestOf(truth.holder.blueprint)).isEqualTo("g2");
    assertThat(truth.holder.disk).isSameAs(written);
  }

  @Test
  void replacementWaitsForAMajority() {
    protect(SERVICES, Bugs.NONE);
    primary.guest = "g2";
    backup.cutPower();
    spare.cutPower();

    Task update = operators.update(primary, NAME);
    world.runFor(40 * SECOND);
    faults.start(backup);
    faults.start(spare);
    await(() -> !update.isAlive());
    awaitProtection();

    assertThat(Folder.guestOf(truth.holder.blueprint)).isEqualTo("g2");
  }

  @Test
  void hostsBootTheOldVersionIfNoneHasTheNewGuest() {
    protect(SERVICES, Bugs.NONE);
    Blueprint old = truth.description.blueprint();
    spare.guest = "g2";
    Task update = operators.update(spare, NAME);
    await(() -> machine().state() == MachineState.REPLACING);
    update.kill();
    world.nodes.stream()
        .flatMap(it -> it.folders.values().stream())
        .forEach(it -> it.life(old).guests.retainAll(Set.of(Folder.guestOf(old))));

    awaitProtection();
    assertThat(truth.description.blueprint()).isEqualTo(old);
  }

  @Test
  void hostsFinishAnInterruptedUpdateOnceAndKeepItsVolume() {
    protect(SERVICES, Bugs.NONE);
    spare.guest = "g2";
    Task update = operators.update(spare, NAME);
    await(() -> machine().state() == MachineState.REPLACING);
    update.kill();

    awaitProtection();
    assertThat(Folder.guestOf(truth.holder.blueprint)).isEqualTo("g2");

    truth.survivors().forEach(SimReplica::powerOff);
    world.runFor(200 * SECOND);
    assertThat(machine().state()).isEqualTo(MachineState.OFF);
  }

  // ---- advice ----------------------------------------------------------------------------------

  private void loseEveryCopy(Bugs bugs) {
    protect(DURABLE, bugs);
    world.nodes.forEach(Node::cutPower);
    world.nodes.forEach(new FolderFaults(world, faults)::wipe);
    faults.startAll();
    world.runFor(10 * SECOND);
  }

  @Test
  void adviceBootsAMachineWhoseHostsHaveLostEveryCopy() {
    loseEveryCopy(Bugs.NONE);

    followAdvice();

    assertThat(hasBooted()).isTrue();
  }

  /** After an update, the machine's name no longer means the guest that a host has built. */
  @Test
  void adviceNamesTheGuestThatAnUpLacks() {
    protect(SERVICES, Bugs.NONE);
    spare.guest = "g2";
    Task update = operators.update(spare, NAME);
    await(() -> !update.isAlive());
    awaitProtection();
    world.nodes.forEach(Node::cutPower);
    world.nodes.forEach(new FolderFaults(world, faults)::wipe);
    world.nodes.forEach(it -> it.guest = "g3");
    faults.startAll();
    world.runFor(10 * SECOND);

    followAdvice();

    assertThat(Folder.guestOf(truth.holder.blueprint)).isEqualTo("g3");
  }

  @Test
  void adviceKeepsTheVolumeBesideALapsedStoreIfTheOtherHostIsWiped() {
    protect(DURABLE, Bugs.NONE);
    primary.slowUntil = world.now() + 30 * SECOND;
    await(() -> machine().currentStores().size() == 1);
    Folder.Disk written = filesOn(primary).copies.values().iterator().next();
    world.nodes.forEach(Node::cutPower);
    new FolderFaults(world, faults).wipe(backup);
    faults.startAll();
    world.runFor(30 * SECOND);

    followAdvice();

    assertThat(filesOn(primary).copies.values()).containsExactly(written);
    assertThat(machine().holder().host()).isEqualTo(primary.name);
  }

  @Test
  void adviceBootsAMachineWhoseRemainingVolumesAreAllHalfCopied() {
    protect(VOLUME, Bugs.NONE);
    backup.cutPower();
    await(() -> !filesOn(spare).copies.isEmpty());
    spare.cutPower();
    faults.start(backup);
    await(() -> world.folder(backup, NAME).disks().allMatch(it -> it.markedIncomplete));
    world.nodes.forEach(Node::cutPower);
    world.nodes.remove(primary);
    world.arbiter.remove(primary);
    truth.afterWipe();
    faults.startAll();
    world.runFor(30 * SECOND);

    followAdvice();

    assertThat(hasBooted()).isTrue();
  }

  @Test
  void findsAdviceThatLeadsNowhere() {
    loseEveryCopy(
        new Bugs() {
          @Override
          public String advice(String line) {
            return line.replaceAll(" --discard-disk [\\w,]+", "");
          }
        });

    assertThatThrownBy(this::followAdvice).hasMessageStartingWith(Adviser.DEAD_END);
  }

  /** The command ends between its two writes to a new arbiter of release 1.3. */
  private void interruptRecover() {
    protect(VOLUME, new Bugs.Release13());
    stop();
    majority.lose(backup);
    majority.lose(spare);
    majority.foundAnew(false);
    majority.end(it -> false);
    CommandProcess recover = CommandProcess.recover(world, primary, NAME, USUAL_FILES);
    await(truth::exists);
    recover.kill();
    world.runFor(5 * SECOND);
    assertThat(machine().term()).isZero();
  }

  @Test
  void replacementThatWouldGiveUpTheVolumeIsUndoneOnceItsCommandIsKilled() {
    protect(SERVICES, Bugs.NONE);
    Map<Setting, String> shared = Map.of(Setting.DISK, "nbd://nas/one");
    CommandProcess up =
        CommandProcess.up(
            world,
            primary,
            NAME,
            operators.request(primary, shared, true, false, Set.of("a", "b", "c")));
    await(() -> machine().state() == MachineState.REPLACING);
    up.kill();

    awaitProtection();

    assertThat(truth.description.blueprint().volume()).isPresent();
  }

  @Test
  void startThatIsKilledAfterItsFirstWriteBootsTheMachine() {
    protect(SERVICES, Bugs.NONE);
    CommandProcess.stop(world, primary, NAME);
    await(() -> machine().isWanted(Description.Wanted.STOPPED));
    long off = machine().term();

    CommandProcess start = CommandProcess.start(world, primary, NAME);
    await(() -> machine().term() > off);
    start.kill();

    awaitProtection();
  }

  @Test
  void ofTwoMachinesThatAreCreatedAtOnceOnlyOneGetsThePort() {
    protect(VOLUME, Bugs.NONE);
    List<String> rivals = List.of("one", "two", "three");
    for (int i = 0; i < rivals.size(); i++) {
      Node node = world.nodes.get(i);
      operators.create(node, rivals.get(i), Map.of(Setting.PUBLISH, "0.0.0.0:80:80/tcp"));
      operators.create(node, "own" + i, Map.of(Setting.PUBLISH, "0.0.0.0:8%d:80/udp".formatted(i)));
    }
    world.runFor(30 * SECOND);

    assertThat(world.arbiter.fleet().published().keySet())
        .hasSize(4)
        .contains("own0", "own1", "own2");
    assertThat(rivals).filteredOn(it -> world.truth(it).exists()).hasSize(1);
  }

  @Test
  void adviceAfterAnInterruptedRecoverContinuesTheSavedMemory() {
    interruptRecover();

    followAdvice();

    assertThat(hasBooted()).isFalse();
  }

  @Test
  void adviceBootsAMachineWhoseFilesAreLostAfterAnInterruptedRecover() {
    interruptRecover();
    new FolderFaults(world, faults).wipe(primary);
    await(primary::votes);

    followAdvice();

    assertThat(hasBooted()).isTrue();
  }

  @Test
  void newIsRefusedAfterAnInterruptedRecover() {
    interruptRecover();

    CommandProcess up =
        CommandProcess.up(
            world, primary, NAME, operators.request(primary, Map.of(), true, false, Set.of()));
    await(() -> !up.isAlive());

    assertThat(up.lastWords).startsWith("fails").contains("./vmft recover bank");
    assertThat(filesOn(primary).saved).hasSize(1);
  }

  @Test
  void findsAdviceThatGivesUpAnIntactVolume() {
    protect(
        VOLUME,
        new Bugs() {
          @Override
          public String advice(String line) {
            return "./vmft up bank --new --discard-disk a,b,c";
          }
        });
    primary.draining = true;
    backup.draining = true;
    spare.draining = true;
    await(() -> machine().state() == MachineState.SAVED);

    assertThatThrownBy(this::followAdvice).hasMessageStartingWith(Adviser.LOSS);
  }

  // ---- given-up hosts --------------------------------------------------------------------------

  @Test
  void waitingUpOutlastsAnArbiterThatKnowsThePairButNotItsDescription() {
    protect(Map.of(), Bugs.NONE);
    ReplicaProcess waiting = new ReplicaProcess(world, spare, NAME, true).start();
    world.runFor(5 * SECOND);

    for (int i = 0; i < 3; i++) {
      var renewal =
          world.arbiter.records.claim(
              machine(), machine().term(), truth.holder.claimant(), Reliance.NOTHING);
      majority.foundAnew(false);
      world.arbiter.commit(renewal.transaction(), key -> {});
      await(truth::exists);
      world.runFor(SECOND);
    }

    assertThat(waiting.isAlive()).isTrue();
  }

  @Test
  void machineThatStillRunsReplacesOneThatANewArbiterHasCreatedMeanwhile() {
    protect(VOLUME, Bugs.NONE);
    String life = truth.description.blueprint().life();
    majority.lose(backup);
    majority.lose(spare);
    truth.survivors().get(0).process.frozenUntil = world.now() + 30 * SECOND;
    majority.foundAnew(false);
    majority.end(it -> false);
    Node fresh = world.nodes.get(1);
    operators.create(fresh, NAME, VOLUME);
    awaitProtection();

    await(() -> truth.description.blueprint().life().equals(life));
    awaitProtection();

    assertThat(machine().holder().host()).isEqualTo(primary.name);
    assertThat(world.folder(fresh, NAME).kept()).anyMatch(it -> it.isSetAside(machine()));
  }

  /** The machine is saved on one host, and boots anew on the only host that remains. */
  private void returnWithSavedMemory(Bugs bugs) {
    protect(Map.of(), bugs);
    primary.cutFrom.add(backup);
    backup.cutFrom.add(primary);
    spare.draining = true;
    await(() -> world.replicas(NAME).size() == 1 && truth.survivors().size() == 1);
    Node winner = truth.survivors().get(0).node;
    Node loser = winner == primary ? backup : primary;
    world.runFor(10 * SECOND);
    primary = winner;
    stop();
    world.nodes.forEach(it -> it.cutFrom.clear());
    majority.lose(winner);
    majority.lose(spare);
    majority.foundAnew(false);
    CommandProcess.up(
        world,
        loser,
        NAME,
        new UpRequest(Map.of(), Optional.empty(), true, true, false, Set.of(), false));
    await(() -> truth.survivors().size() == 1);
    majority.end(it -> true);
    spare.draining = true;
    awaitProtection();
    world.runFor(10 * SECOND);
  }

  @Test
  void givenUpHostSetsItsSavedMemoryAside() {
    returnWithSavedMemory(Bugs.NONE);

    assertThat(world.folder(primary, NAME).kept())
        .singleElement()
        .matches(it -> it.savedBy().isPresent() && it.isSetAside(machine()));
  }

  @Test
  void findsGivenUpHostThatDeletesItsSavedMemory() {
    assertThatThrownBy(() -> returnWithSavedMemory(NEVER_SETS_ASIDE))
        .hasMessageStartingWith(Truth.LAST_COPY)
        .hasMessageContaining("memory");
  }

  /** Each of two arbiters runs the machine for a while. */
  private void meetAfterRunningTwice(Bugs bugs) {
    protect(VOLUME, bugs);
    majority.lose(backup);
    majority.lose(spare);
    majority.foundAnew(true);
    world.runFor(60 * SECOND);
    majority.end(it -> true);
    for (Node first : List.of(backup, spare)) {
      backup.draining = first != backup;
      spare.draining = first != spare;
      await(() -> truth.survivors().stream().anyMatch(it -> it.node == first));
    }
  }

  @Test
  void whatTheGivenUpHostsHaveConfirmedIsSetAside() {
    meetAfterRunningTwice(Bugs.NONE);

    assertThat(world.folder(backup, NAME).kept()).anyMatch(it -> it.isSetAside(machine()));
  }

  @Test
  void findsJoinThatOverwritesWhatTheGivenUpHostsHaveConfirmed() {
    assertThatThrownBy(() -> meetAfterRunningTwice(NEVER_SETS_ASIDE))
        .hasMessageStartingWith(Truth.LAST_COPY)
        .hasMessageContaining("writes that the machine lacks");
  }
}
