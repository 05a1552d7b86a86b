package vmft.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import vmft.replica.Watchdog;
import vmft.sim.PlantedBug.DiskGuarantee;

/** Proves the checkers: each planted bug is found by the checker responsible for it. */
@Tag("slow")
class PlantedBugsTest {
  private static final long SEEDS = 2_000;

  /** Seeds that show the rarer violations; they are tried first. */
  private static final long[] TELLING_SEEDS = {
    229, 243, 121, 108, 57, 8, 20, 146, 46, 136, 195, 303, 54, 122, 288, 210, 105, 21, 130, 254,
    423, 30, 389, 393, 107, 600
  };

  private static final String EARLY_DISK_WRITE =
      "no disk write is released before the backup has its log entry";
  private static final String LATE_WRITE =
      "no write lands after another replica has opened the disk";
  private static final String BROKEN_PROMISE =
      "what clients were told after a flush is durable on each current copy";
  private static final String UNDURABLE_FLUSH = "a completed flush makes earlier writes durable";

  @Test
  void findsOutputReleasedBeforeAcknowledgement() {
    Supplier<PlantedBug> bug = BrokenRules::outputsIgnoreAcknowledgements;
    assertFinds(bug, "no output is released before the backup has its log entry");
    assertFinds(bug, EARLY_DISK_WRITE);
  }

  @Test
  void findsReplicaThatGoesLiveWithoutTestAndSet() {
    assertFinds(
        BrokenRules::goesLiveWithoutArbiter,
        "a replica goes live only after it has won the next term");
  }

  @Test
  void findsReplayPastHorizon() {
    assertThat(firstViolation(PlantedBugs::replaysPastHorizon))
        .containsAnyOf(
            "replicas never diverge", "replicas have the same state at the same instruction count");
  }

  @Test
  void findsOutputsLostAtTakeover() {
    assertFinds(PlantedBugs::forgetsUnreleasedOutputs, "no output is lost");
  }

  @Test
  void findsTestAndSetThatForgetsItsWinner() {
    assertFinds(PlantedBugs::retriedClaimLoses, "clients are served once faults end");
  }

  @Test
  void findsReplicaThatDoesNotAskTestAndSetBeforeItNeedsIt() {
    assertFinds(ArbiterBugs::trustsTestAndSet, "clients are served once faults end");
  }

  @Test
  void findsReplicaThatDoesNotRepeatItsWonClaim() {
    assertFinds(ArbiterBugs::doesNotRepeatItsClaim, "forgotten terms return once faults end");
  }

  @Test
  void findsOldPrimaryThatContradictsItsSuccessor() {
    assertFinds(PlantedBugs::acknowledgesAfterClosing, "at most one replica is live");
  }

  @Test
  void findsBackupThatIgnoresFullBuffer() {
    assertFinds(PlantedBugs::readsWithFullBuffer, "buffers are bounded");
  }

  @Test
  void findsDiskWriteBeforeAcknowledgement() {
    assertFinds(PlantedBugs::diskWritesIgnoreOutputRule, EARLY_DISK_WRITE);
  }

  @Test
  void findsDiskRequestsForgottenAtTakeover() {
    assertFinds(
        PlantedBugs::forgetsDiskRequestsAtTakeover, "every disk request completes once faults end");
  }

  @Test
  void findsDiskWithoutFence() {
    Supplier<PlantedBug> bug = () -> PlantedBugs.diskBreaks(DiskGuarantee.FENCE);
    assertFinds(bug, LATE_WRITE);
    assertFinds(bug, "a read returns what was written");
  }

  @Test
  void findsFenceThatDoesNotDrainOldRequests() {
    assertFinds(() -> PlantedBugs.diskBreaks(DiskGuarantee.DRAIN), LATE_WRITE);
  }

  @Test
  void findsDiskThatDoesNotFlush() {
    assertFinds(() -> PlantedBugs.diskBreaks(DiskGuarantee.FLUSH), UNDURABLE_FLUSH);
  }

  @Test
  void findsBackupThatUsesDiskBeforeOpening() {
    assertFinds(
        PlantedBugs::doesNotAwaitDisk, "a replica uses the disk only after it has opened it");
  }

  @Test
  void findsHandOverThatLosesCompletedWrites() {
    long seed =
        firstFailure(
                () -> PlantedBugs.handOverWithoutDiskServer(false),
                "a read returns what was written")
            .seed();
    assertThat(Simulation.run(seed, null, PlantedBugs.handOverWithoutDiskServer(true)))
        .matches(Report::passed);
  }

  @Test
  void findsDiskRequestThatCompletesTwice() {
    assertFinds(PlantedBugs::completesDiskRequestTwice, "every disk request completes once");
  }

  @Test
  void findsBackupThatReadsSharedDiskDuringReplay() {
    assertThat(firstViolation(PlantedBugs::backupReadsDiskDuringReplay))
        .containsAnyOf(
            "replicas never diverge",
            "replicas have the same state at the same instruction count",
            "both guests see requests complete in the same order, with the same data",
            "a read returns what was written");
  }

  @Test
  void findsReorderedWritesOnSeparateDisk() {
    assertFinds(
        SeparateDiskBugs::reordersOverlappingRequests,
        "separate disks hold the same data after the same requests");
  }

  @Test
  void findsBackupThatDoesNotAwaitItsDisk() {
    Supplier<PlantedBug> bug = SeparateDiskBugs::doesNotAwaitBackupDisk;
    assertFinds(bug, "the disk holds what the log implies");
    assertFinds(bug, UNDURABLE_FLUSH);
  }

  @Test
  void findsNewBackupThatCountsBeforeItHasCopiedTheDisk() {
    assertFinds(SeparateDiskBugs::doesNotAwaitCopyOfDisk, BROKEN_PROMISE);
  }

  @Test
  void findsUpgradeThatMissesChangesOfTheDisk() {
    assertFinds(JoinBugs::upgradeMissesChangesOfDisk, "the disk holds what the log implies");
  }

  @Test
  void findsOutputReleasedBeforeTheBackupsFlush() {
    assertFinds(SeparateDiskBugs::outputsIgnoreFlushOfBackup, BROKEN_PROMISE);
  }

  @Test
  void findsCopyThatCountsAsCurrentTooEarly() {
    assertFinds(SeparateDiskBugs::diskIsCurrentAtBegin, BROKEN_PROMISE);
  }

  @Test
  void findsCopyOfDiskThatLacksWrites() {
    long seed =
        firstFailure(
                () -> SeparateDiskBugs.diskLosesPowerDuringJoin(false),
                "the disk holds what the log implies")
            .seed();
    assertThat(Simulation.run(seed, null, SeparateDiskBugs.diskLosesPowerDuringJoin(true)))
        .matches(Report::passed);
  }

  @Test
  void findsDiskAnswersForgottenAtTakeover() {
    assertFinds(
        SeparateDiskBugs::forgetsDiskAnswersAtTakeover,
        "every disk request completes once faults end");
  }

  @Test
  void findsBackupThatDoesNotRepeatFailedDiskRequests() {
    assertFinds(
        SeparateDiskBugs::doesNotRepeatFailedRequests, "clients are served once faults end");
  }

  @Test
  void findsNewBackupThatClaimsBeforeBegin() {
    assertFinds(JoinBugs::claimsBeforeBegin, "a repeated output is identical");
  }

  @Test
  void findsPrimaryThatDoesNotAwaitItsNewBackup() {
    assertFinds(
        JoinBugs::newBackupIsNotAwaited,
        "no output is released before the backup has its log entry");
  }

  @Test
  void findsPrimaryThatTransmitsAfterHandingOver() {
    assertFinds(
        JoinBugs::transmitsAfterHandingOver,
        "no output is released before the backup has its log entry");
  }

  @Test
  void findsWatchdogThatCountsTheSecondsOfItsHost() {
    Watchdog.Scale ofHost = new Watchdog.Scale(Illness.SCALE.second(), Illness.SCALE.second());
    assertFinds(() -> watchdog(Watchdog.Kind.SERVICES, ofHost), "no living guest is reset");
  }

  @Test
  void findsWatchdogThatLeavesADeadGuestAlone() {
    assertFinds(
        () -> watchdog(Watchdog.Kind.OTHER, Illness.SCALE), "clients are served once faults end");
  }

  private static PlantedBug watchdog(Watchdog.Kind kind, Watchdog.Scale scale) {
    return new PlantedBug() {
      @Override
      public boolean allowsIllness() {
        return true;
      }

      @Override
      public Watchdog.Rules watchdog(Watchdog.Rules usual) {
        return new Watchdog.Rules(usual.cure(), kind, usual.isReport(), usual.listener(), scale);
      }
    };
  }

  @Test
  void findsReplicasThatShareATerm() {
    assertFinds(
        JoinBugs::replicasShareATerm, "a replica goes live only after it has won the next term");
  }

  @Test
  void machineOutlivesASnapshotThatCannotBeRead() {
    assertThat(
            LongStream.range(0, SEEDS / 40)
                .mapToObj(seed -> Simulation.run(seed, null, JoinBugs.firstSnapshotIsUnreadable())))
        .allMatch(Report::passed);
  }

  @Test
  void reportNamesSeedViolationAndCommand() {
    Report report = firstFailure(PlantedBugs::completesDiskRequestTwice, "");
    assertThat(report.toString())
        .contains("Seed " + report.seed() + " failed: every disk request completes once")
        .contains("Last events:")
        .endsWith("Reproduce: ./vmft simulate --seed " + report.seed() + " --verbose");
    assertThat(report.lastEvents()).hasSizeBetween(1, 30);
  }

  private static String firstViolation(Supplier<PlantedBug> bug) {
    return firstFailure(bug, "").violation().orElseThrow();
  }

  /** A bug can violate several invariants; some seed must show this one. */
  private static void assertFinds(Supplier<PlantedBug> bug, String violation) {
    assertThat(firstFailure(bug, violation).passed()).isFalse();
  }

  private static Report firstFailure(Supplier<PlantedBug> bug, String violation) {
    return LongStream.concat(LongStream.of(TELLING_SEEDS), LongStream.range(0, SEEDS))
        .mapToObj(seed -> Simulation.run(seed, null, bug.get()))
        .filter(report -> report.violation().filter(it -> it.contains(violation)).isPresent())
        .findFirst()
        .orElseThrow(
            () -> new AssertionError("not found in " + SEEDS + " seeds: '" + violation + "'"));
  }
}
