package vmft.sim.fleet;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import vmft.host.decisions.Change;
import vmft.host.decisions.Duty;
import vmft.host.decisions.Health;
import vmft.host.decisions.Identity;
import vmft.host.decisions.NextStep;
import vmft.host.decisions.NextStep.Reason;
import vmft.host.decisions.Relief;
import vmft.host.decisions.Retention;
import vmft.host.decisions.Transition;
import vmft.host.decisions.Up;
import vmft.host.loops.Observation;
import vmft.host.records.Copy;
import vmft.host.records.Fleet;
import vmft.host.records.Holder;
import vmft.host.records.HostRecord;
import vmft.host.records.Inventory;
import vmft.host.records.MachineRecord;
import vmft.host.records.MachineState;
import vmft.host.records.Obstacle;
import vmft.host.records.Records.Reliance;
import vmft.host.records.Room;
import vmft.net.Publication;
import vmft.sim.Report;
import vmft.sim.Waiver;
import vmft.sim.WaiverCounts;
import vmft.sim.fleet.FleetSimulation.Focus;
import vmft.tas.Reached;

/** The real decisions pass, and every checker finds a bug that is planted in them. */
@Tag("slow")
class FleetSimulationTest {
  private static final int SEEDS = 300;

  /**
   * The number of seeds to search. It is by far enough for the rarest planted bug, whatever the
   * random sequence.
   */
  private static final int SEARCH = 5_000;

  private static Report run(long seed) {
    return FleetSimulation.run(seed, Focus.FLEET, null);
  }

  @Test
  void firstFleetsPass() {
    assertThat(LongStream.rangeClosed(1, 20).mapToObj(it -> run(it))).allMatch(Report::passed);
  }

  @Test
  void fleetsKeepTheirPromises() {
    List<Report> reports = LongStream.rangeClosed(1, SEEDS).mapToObj(it -> run(it)).toList();

    assertThat(reports).filteredOn(it -> !it.passed()).isEmpty();
    assertThat(reports).anyMatch(it -> it.count(Report.Figure.DRAINS) > 0);
    assertThat(reports).anyMatch(it -> it.count(Report.Figure.SERVICE_STOPS) > 0);
    assertThat(reports).anyMatch(it -> it.count(Report.Figure.CLONES) > 0);
    assertThat(reports).anyMatch(it -> it.count(Report.Figure.MOVES) > 0);
    assertThat(reports).anyMatch(it -> it.count(Report.Figure.PROMISES_TRIED) > 0);
    assertThat(reports).anyMatch(it -> it.count(Report.Figure.SPARES_TRIED) > 0);
    assertThat(reports).anyMatch(it -> it.count(Report.Figure.UPDATES_TRIED) > 0);
    assertThat(WaiverCounts.of(WaiverCounts.Kind.FLEET, reports).excessive()).isEmpty();
  }

  /**
   * Runs a seed that once found a bug, by default on hosts of release 1.3. A new random draw
   * changes the stories of all seeds. The test then fails for lack of its situation, and needs
   * another seed: one that fails without the fix.
   *
   * @param situation patterns of events, in the order in which they must occur
   * @return the events after the situation
   */
  private static List<String> assertPassesThrough(long seed, Focus focus, String... situation) {
    return assertPassesThrough(seed, focus, new Bugs.Release13(), situation);
  }

  private static List<String> assertPassesThrough(
      long seed, Focus focus, Bugs hosts, String... situation) {
    List<String> sequel = new ArrayList<>();
    Deque<String> missing = new ArrayDeque<>(List.of(situation));
    Report report =
        FleetSimulation.run(
            seed,
            focus,
            hosts,
            event -> {
              if (missing.isEmpty()) {
                sequel.add(event);
              } else if (Pattern.compile(missing.peek()).matcher(event).find()) {
                missing.remove();
              }
            });

    assertThat(report.violation()).isEmpty();
    assertThat(missing).as("events that seed %d no longer has", seed).isEmpty();
    return sequel;
  }

  @Test
  void deliveredGuestOutlivesTheReplicaThatHasReceivedIt() {
    assertPassesThrough(
        280122364,
        Focus.FLEET,
        "command@b Copying the new guest to c",
        "shop@c SAVED",
        "shop@c .* is POWERED_OFF",
        "shop@c .* is UNPROTECTED");
  }

  @Test
  void upThatWasSentToTheHostWithTheGuestGivesABackupWhenRepeated() {
    assertPassesThrough(
        7147487,
        Focus.PAIRS,
        "command@d fails: .* shop.* type this command on b",
        "shop@b .* is UNPROTECTED",
        "d types: up shop",
        "shop@d .* is BACKUP");
  }

  @Test
  void machineThatANewArbiterLearnsOfLateGetsItsBackupByTheAdvice() {
    assertPassesThrough(
        7176118,
        Focus.PAIRS,
        "bank@b Start",
        "arbiter is founded anew",
        "bank.want 1 running;detached=false",
        "a types: up bank",
        "bank@b .* is PRIMARY");
  }

  @Test
  void reportForTheOldArbiterCostsNoCopyAtTheNewOne() {
    assertPassesThrough(
        7330570,
        Focus.PAIRS,
        "arbiter is founded anew",
        "arbiter bank.has/d280b0c4 .*ended=false",
        "bank@b .* set aside .* the arbiter has forgotten it");
  }

  @Test
  void imageThatIsRestoredBesideAForgottenVolumeSetsItAside() {
    assertPassesThrough(
        7331847,
        Focus.PAIRS,
        "arbiter is founded anew",
        "command@b WAITING: this host has files of kv",
        "arbiter kv 18[0-9]+ new;",
        "kv@b .* set aside .* the arbiter has forgotten it");
  }

  @Test
  void firstVolumeOnAHostWithAForgottenStoreSetsItAside() {
    assertPassesThrough(
        7518222,
        Focus.PAIRS,
        "arbiter is founded anew",
        "command@b bank boots anew",
        "bank@b .* set aside .* the arbiter has forgotten it");
  }

  @Test
  void backupKeepsItsVolumeIfTheOriginalIsLostDuringTheComparison() {
    assertPassesThrough(
        7638094,
        Focus.PAIRS,
        "bank@c .* is POWERED_OFF in term 12",
        "bank.want 8 stopped",
        "d is lost",
        "arbiter is founded anew");
  }

  @Test
  void runningMachineOutlivesTheRemovalOfAnotherOfItsName() {
    assertPassesThrough(
        7324243,
        Focus.PAIRS,
        "arbiter is founded anew",
        "arbiter bank 1 new;",
        "bank.want 2 removed",
        "arbiter bank 2 .*host=d",
        "bank.want 3 running");
  }

  @Test
  void replacementBootsNoGuestThatAnotherCommandsReplicaHasDeleted() {
    assertPassesThrough(
        7405848,
        Focus.PAIRS,
        "command@d Copying the new guest to a",
        "command@a is done: Boot",
        "command@d fails: this host has another guest than kv");
  }

  @Test
  void fetchThatARecoverHasOvertakenCopiesNothing() {
    List<String> sequel =
        assertPassesThrough(
            1930,
            Focus.POLLING,
            "arbiter bank 4 off",
            "e types: recover bank",
            "finds bank in term 5 before a fetch");

    assertThat(sequel).noneMatch(it -> it.contains("for the files of bank"));
  }

  @Test
  void adviceEndsAWaitingUpThatBlocksARecover() {
    assertPassesThrough(
        7605306,
        Focus.PAIRS,
        "a types: recover bank",
        "command@a WAITING: .* if that is .*vmft up, end it");
  }

  @Test
  void foregroundUpOfADetachedMachineAdvisesOnItsTerminal() {
    assertPassesThrough(
        600007564,
        Focus.FLEET,
        "a types: recover bank",
        "bank@a WAITING: if a disk of this host is not mounted",
        "bank@a .* is UNPROTECTED");
  }

  @Test
  void storeOfABackupThatWasGivenUpBeforeItsFirstRecordIsWaived() {
    assertPassesThrough(
        8440049, Focus.PAIRS, "arbiter is founded anew", "shop@b Join", "waiver unrecorded-copy");
  }

  @Test
  void witnessThatHasLostTheOnlyVolumeSaysSo() {
    assertPassesThrough(
        1700021157,
        Focus.UNSURVEYED,
        Bugs.NONE,
        "arbiter shop 1 new.*copies=witness",
        "witness loses its files",
        "host@witness .* should start shop, but its files are missing");
  }

  @Test
  void sickDiskOfASecondBackupCountsBeforeItsFirstRecord() {
    assertPassesThrough(
        1700022322,
        Focus.FLEET,
        Bugs.NONE,
        "bank@b .* is JOINING",
        "b has a disk that is sick",
        "bank@b .* is BACKUP");
  }

  @Test
  void newKeepsAVolumeThatTheSettingsOfANewArbiterLack() {
    assertPassesThrough(
        1710024687,
        Focus.UNSURVEYED,
        new Bugs.WaitingForSilence(),
        "n19 types: up bank",
        "arbiter bank 3 .*copies=b",
        "b types: up bank .*anew=true",
        "command@b fails: .*recover bank");
  }

  @Test
  void upThatHasWonUnnoticedKeepsTheGuestForTheNextBoot() {
    assertPassesThrough(
        1720011267,
        Focus.UNSURVEYED,
        Bugs.NONE,
        "arbiter extra 1 new",
        "arbiter extra 2 new",
        "command@b is done: None",
        "extra@b .* is UNPROTECTED");
  }

  @Test
  void upWaitsForTheClaimOfAReplicaThatHasJustRestoredItsDescription() {
    assertPassesThrough(
        1730028011,
        Focus.FLEET,
        Bugs.NONE,
        "arbiter is founded anew",
        "arbiter bank.want 1",
        "a types: up bank",
        "arbiter bank 3 .*host=d",
        "bank@d .* is PRIMARY");
  }

  @Test
  void hostsDoNotFinishAReplacementThatGivesUpTheVolume() {
    assertPassesThrough(
        320971831,
        Focus.FLEET,
        "command@d shop boots again to change --disk",
        "arbiter shop 3 off",
        "command@d fails: port 8003 belongs to",
        "host@a This host keeps a copy of shop");
  }

  @Test
  void replacedBackupThatWinsFirstAtANewArbiterKeepsWhatItHasConfirmed() {
    assertPassesThrough(
        9028814,
        Focus.POLLING,
        "arbiter is founded anew",
        "arbiter bank 3 .*host=d",
        "arbiter bank 4 .*host=a",
        "bank@d .* set aside .* not known as a backup");
  }

  @Test
  void upThatWasSentToTheHostWithTheDiskGivesASecondBackupWhenRepeated() {
    assertPassesThrough(
        9036878,
        Focus.POLLING,
        "command@c fails: the newest disk of bank is on b",
        "bank.want 2 running;detached=false;backups=2",
        "c types: up bank",
        "bank@c .* is BACKUP");
  }

  @Test
  void recordOfADeadBackupAtANewArbiterDoesNotPassToANewMachine() {
    assertPassesThrough(
        7824001,
        Focus.POLLING,
        "arbiter is founded anew",
        "arbiter bank.backup ",
        "command@b WAITING: this host has files of bank",
        "arbiter bank 18[0-9]+ new;");
  }

  @Test
  void savedMemoryIsOutOfDateOnceItsResumeHasWonAgainstARecover() {
    assertPassesThrough(
        7818907,
        Focus.POLLING,
        "bank@c Start.*resumes=true",
        "d types: recover bank .*discardsMemory=true",
        "arbiter bank 5 .*host=c",
        "command@d fails: bank is running");
  }

  @Test
  void recoverRefusesTheOldStoreOfAMachineThatIsNoLongerDurable() {
    assertPassesThrough(
        7913506,
        Focus.POLLING,
        "fails: the store of bank on this host is from before a boot without --durable");
  }

  @Test
  void bootKeepsItsNewGuestIfAStopComesBetweenItsTwoWrites() {
    assertPassesThrough(
        7701692,
        Focus.PAIRS,
        "arbiter shop 2 new;version=2",
        "shop.want 2 stopped",
        "arbiter shop 3 new;version=3",
        "command@b is done: Boot.*GUEST=g2");
  }

  @Test
  void adviceBootsTheMachineIfItsOnlyVolumeLeftWasNeverMarkedComplete() {
    assertPassesThrough(
        7800320,
        Focus.STORES,
        "waiver files-lost",
        "command@a fails: this host was still copying the disk",
        "is done: Boot");
  }

  @Test
  void diskThatReturnsAfterItsHostHasRunWithoutItKeepsItsNewerVolume() {
    assertPassesThrough(
        19,
        Focus.STORES,
        "waiver restored-copy",
        "b will boot without its disk",
        "bank@b .* is BACKUP",
        "b will boot with its disk again",
        "bank@b .* set aside .* while this one was away");
  }

  @Test
  void endOfAnEarlierPartitionMendsNoLinkOfTheTrial() {
    List<String> story = new ArrayList<>();
    Report report = FleetSimulation.run(9101167, Focus.STORES, new Bugs.Release13(), story::add);

    assertThat(report.violation()).isEmpty();
    assertThat(story.stream().dropWhile(it -> !it.contains("loses its link with")))
        .isNotEmpty()
        .noneMatch(it -> it.contains(" reaches ["));
  }

  @Test
  void fetchThatAnotherProcessOfItsHostHasOvertakenCopiesNothing() {
    List<String> sequel =
        assertPassesThrough(
            1740051156,
            Focus.FLEET,
            new Bugs.WaitingForSilence(),
            "bank@b This host keeps a copy of bank",
            "host@b finds bank in term 4 before a fetch");

    assertThat(sequel).noneMatch(it -> it.contains("set aside as i172"));
  }

  @Test
  void fetchKeepsTheOlderVolumeIfTheOriginalIsLost() {
    assertPassesThrough(
        1740083170, Focus.FLEET, Bugs.NONE, "host@c asks a for the files of kv", "a is lost");
  }

  @Test
  void shutdownOfAllHostsDuringAHandOverMayLoseTheMemory() {
    assertPassesThrough(
        1740046556,
        Focus.FLEET,
        new Bugs.WaitingForSilence(),
        "bank@c i32 is AWAITING_HEIR",
        "waiver cannot-save");
  }

  @Test
  void replicaThatBootedAtTheOldArbiterOverwritesNoVolumeOfTheNewOne() {
    assertPassesThrough(
        1740047336,
        Focus.FLEET,
        Bugs.NONE,
        "arbiter is founded anew",
        "bank@c i7 is UNPROTECTED in term 4",
        "arbiter bank 8 i112;booted=true",
        "bank@c .* set aside .* not known as a backup");
  }

  @Test
  void drainDoesNotNameItsOwnHostAsTheBackup() {
    assertPassesThrough(
        24715, Focus.FLEET, Bugs.NONE, "a drains", "drain@a bank runs on b. .*c lacks room");
  }

  @Test
  void upIsRepeatedOnAHostWhoseDrainHasJustEnded() {
    assertPassesThrough(
        1750056651,
        Focus.FLEET,
        Bugs.NONE,
        "command@c fails: c is drained",
        "kv@c Recover|kv@c Start");
  }

  @Test
  void foregroundUpWaitsForTheClaimOfAReplicaAtANewArbiter() {
    assertPassesThrough(
        1750062393,
        Focus.FLEET,
        Bugs.NONE,
        "arbiter is founded anew",
        "command@c is done",
        "arbiter kv 2 i9",
        "kv@c Join");
  }

  @Test
  void restoredStoreStartsIfTheDiskOfTheFurtherOneFails() {
    assertPassesThrough(
        1750086674,
        Focus.FLEET,
        Bugs.NONE,
        "b is restored",
        "c fails a sync of a store",
        "arbiter bank.fork.*left=c/i19",
        "waiver damaged-store");
  }

  @Test
  void seedDeterminesTheStory() {
    List<String> first = new ArrayList<>();
    List<String> second = new ArrayList<>();
    FleetSimulation.run(7, Focus.FLEET, first::add);
    FleetSimulation.run(7, Focus.FLEET, second::add);

    assertThat(first).hasSizeGreaterThan(20).isEqualTo(second);
  }

  @Test
  void loadCountsTheRenewalsOfReplicasAndHosts() {
    ArbiterLoad load = ArbiterLoad.of(20, 4);

    assertThat(load.claims()).isBetween(8L, 10L); // 40 every five seconds, and 4 every two
    assertThat(load.bytesRead())
        .as("less than one claim for each read")
        .isBetween(1L, 150 * load.reads());
  }

  private static void assertFinds(String invariant, Bugs bug) {
    assertFinds(invariant, 1, bug);
  }

  /**
   * @param first the seed that has last shown a rare bug. The search goes on from there if it no
   *     longer does, and prints the next one.
   * @return the seed that shows it
   */
  private static long assertFinds(String invariant, long first, Bugs bug) {
    OptionalLong found =
        LongStream.range(first, first + SEARCH)
            .filter(seed ->
                FleetSimulation.run(seed, Focus.FLEET, bug, null)
                    .violation()
                    .orElse("")
                    .startsWith(invariant))
            .findFirst();

    assertThat(found).as(invariant).isPresent();
    System.out.printf("seed %d breaks: %s%n", found.getAsLong(), invariant);
    return found.getAsLong();
  }

  /** Replaces one reason to wait. */
  static Bugs insteadOf(Reason reason, BiFunction<Observation, Inventory, NextStep> wrong) {
    return new Bugs() {
      @Override
      public NextStep nextStep(Observation seen, Inventory here, boolean invited, boolean leaving) {
        NextStep step = REAL.nextStep(seen, here, invited, leaving);
        NextStep planted = step.equals(new NextStep.Wait(reason)) ? wrong.apply(seen, here) : null;
        return planted == null ? step : planted;
      }

      // The checkers must find the bug without the help of these assertions.
      @Override
      public void check(Transition transition, MachineRecord from, Holder to, Reliance reliance) {}
    };
  }

  @Test
  void findsStartFromAnyCopy() {
    assertFinds(
        Truth.OLD_COPY,
        insteadOf(
            Reason.NO_CURRENT_COPY,
            (seen, here) ->
                here.copies().stream()
                    .map(id -> Optional.of(new Copy(here.host(), id)))
                    .map(copy -> new NextStep.Start(copy, false, Reliance.DESCRIPTION_AND_SILENCE))
                    .findFirst()
                    .orElse(null)));
  }

  @Test
  void findsNewThatStartsWithAnEmptyVolume() {
    assertFinds(
        Truth.OVERWRITTEN,
        new Bugs() {
          @Override
          public Change up(Up up) {
            return up.change() instanceof Change.Boot boot && !boot.copies().isEmpty()
                ? new Change.Boot(boot.next(), List.of(), Change.Seed.FRESH, boot.reliance())
                : up.change();
          }
        });
  }

  @Test
  void findsLastReplicaThatEndsWithoutSaving() {
    assertFinds(
        Truth.ORDERLY,
        new Bugs() {
          @Override
          public Duty duty(Fleet fleet, MachineRecord machine, Duty.Replica replica) {
            Duty duty = Duty.of(fleet, machine, replica);
            return duty == Duty.SAVE ? Duty.END : duty;
          }
        });
  }

  @Test
  void findsPortThatIsPublishedForTwoMachines() {
    assertFinds(
        Inspector.PORTS,
        new Bugs.Release13() {
          @Override
          public Map<String, List<Publication>> published(Fleet fleet) {
            Map<String, List<Publication>> ports = new TreeMap<>();
            for (MachineRecord machine : fleet.machines().values()) {
              machine
                  .described()
                  .ifPresent(it -> ports.put(machine.name(), it.blueprint().ports()));
            }
            return ports;
          }
        });
  }

  @Test
  void findsHealthThatIgnoresTheVotes() {
    assertFinds(
        Inspector.PROMISE,
        new Bugs() {
          @Override
          public Health health(MachineRecord machine, Health.Evidence seen) {
            Set<String> all =
                seen.fleet().hosts().stream().map(HostRecord::name).collect(Collectors.toSet());
            return Health.of(
                machine,
                new Health.Evidence(seen.fleet(), true, all, seen.holder(), seen.backups()));
          }
        });
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "237|" + PromiseTrial.AGREEMENT,
        "4048|" + PromiseTrial.SURVIVAL,
        "249|" + PromiseTrial.NAMED
      })
  void findsHealthThatIgnoresBrokenLinks(long first, String invariant) {
    assertFinds(
        invariant,
        first,
        new Bugs() {
          @Override
          public Health health(MachineRecord machine, Health.Evidence seen) {
            List<Health.Gap> gaps = new ArrayList<>(Health.of(machine, seen).gaps());
            return gaps.removeIf(it -> it.kind() == Health.Kind.LINK)
                ? new Health(
                    gaps.isEmpty() ? Health.Level.PROTECTED : Health.Level.NOT_PROTECTED, gaps)
                : Health.of(machine, seen);
          }
        });
  }

  @Test
  void findsDrainThatDropsTheBackupFirst() {
    assertFinds(
        PromiseTrial.SURVIVAL,
        2240,
        new Bugs() {
          @Override
          public Relief.Step beforeLeaving(
              Relief relief, String host, Duty.Departure departure, Duration shuttingDown) {
            return Relief.Plain.PROCEED;
          }
        });
  }

  @Test
  void findsHealthThatPromisesTwoFailuresWithoutTheVotes() {
    assertFinds(
        PromiseTrial.SURVIVAL,
        new Bugs() {
          @Override
          public Health health(MachineRecord machine, Health.Evidence seen) {
            Health real = Health.of(machine, seen);
            return new Health(
                real.level(), real.gaps(), real.limit().filter(it -> !it.contains("vote")));
          }
        });
  }

  @Test
  void findsSpareOutsideTheNetworkOfTheMachine() {
    assertFinds(
        SpareTrial.SPARE,
        1073,
        new Bugs() {
          @Override
          public boolean surveysNetwork() {
            return false;
          }
        });
  }

  @Test
  void findsPortsThatDependOnTheCommandOfAnUpdate() {
    assertFinds(
        UpdateTrial.PORTS_FOLLOW,
        new Bugs() {
          @Override
          public boolean reportsRelease() {
            return false;
          }
        });
  }

  @Test
  void findsStatusThatKeepsTheCauseToItself() {
    assertFinds(
        SpareTrial.CAUSE,
        new Bugs() {
          @Override
          public Health health(MachineRecord machine, Health.Evidence seen) {
            Health real = Health.of(machine, seen);
            return new Health(
                real.level(),
                real.gaps().stream().filter(it -> !it.text().contains("lacks room")).toList(),
                real.limit());
          }
        });
  }

  /** Hosts that misjudge their room, as if another program filled their disks during a join. */
  private static class Optimists implements Bugs {
    @Override
    public Optional<Obstacle> obstacleToJoin(Room room, long neededBytes) {
      return Optional.empty();
    }
  }

  @Test
  void findsHalfCopyThatStays() {
    long seed =
        assertFinds(
            SpareTrial.ROOM,
            42,
            new Optimists() {
              @Override
              public boolean givesUpHalfCopy(Retention retention, Observation seen, NextStep step) {
                return false;
              }
            });

    assertThat(FleetSimulation.run(seed, Focus.FLEET, new Optimists(), null).violation()).isEmpty();
  }

  /** Takes one identity for another. */
  private static Bugs mistaking(Identity right, Identity wrong) {
    return new Bugs() {
      @Override
      public Identity identity(Identity before, List<Reached> answers) {
        return before.after(answers) == right ? wrong : before.after(answers);
      }
    };
  }

  @Test
  void findsCloneThatStandsInWhileItsHostIsDown() {
    assertFinds(Node.CLONE, mistaking(Identity.UNREACHED, Identity.HOST));
  }

  @Test
  void findsCommandThatWorksOnAClone() {
    assertFinds(Node.CLONE, mistaking(Identity.CLONE, Identity.PRESUMED));
  }

  @Test
  void findsMovedHostThatNeverReturns() {
    assertFinds(Inspector.RECOVERY, mistaking(Identity.MOVED, Identity.UNREACHED));
  }

  @Test
  void findsTwoProcessesInOneFolder() {
    assertFinds(
        Folder.LOCKED,
        new Bugs() {
          @Override
          public boolean locksAreExclusive() {
            return false;
          }
        });
  }

  @Test
  void findsStoppedMachineThatNoHostFetches() {
    assertFinds(
        Inspector.RECOVERY,
        new Bugs() {
          @Override
          public NextStep nextStep(
              Observation seen, Inventory here, boolean invited, boolean leaving) {
            NextStep step = REAL.nextStep(seen, here, invited, leaving);
            return step instanceof NextStep.Fetch ? new NextStep.Wait(Reason.STOPPED) : step;
          }
        });
  }

  @Test
  void findsSpareThatNeverJoins() {
    assertFinds(
        Inspector.RECOVERY,
        new Bugs() {
          @Override
          public NextStep nextStep(
              Observation seen, Inventory here, boolean invited, boolean leaving) {
            NextStep step = REAL.nextStep(seen, here, invited, leaving);
            return step instanceof NextStep.Join && seen.machine().term() > 2
                ? new NextStep.Wait(Reason.SPARE)
                : step;
          }
        });
  }

  @Test
  void manualExplainsEachWaiverAndEachState() throws IOException {
    String text = Files.readString(Path.of("../../docs/internals/CONTROL_PLANE.md"));

    assertThat(Waiver.values()).allMatch(it -> text.contains("| `" + it + "` |"));
    assertThat(MachineState.values()).allMatch(it -> text.contains("| `" + it + "` |"));
  }
}
