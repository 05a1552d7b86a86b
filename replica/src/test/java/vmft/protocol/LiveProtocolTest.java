package vmft.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static vmft.protocol.ReplicaState.CLAIMING_TO_STAY_LIVE;
import static vmft.protocol.ReplicaState.HALTED;
import static vmft.protocol.ReplicaState.HANDING_OVER;
import static vmft.protocol.ReplicaState.POWERED_OFF;
import static vmft.protocol.ReplicaState.PRIMARY;
import static vmft.protocol.ReplicaState.UNPROTECTED;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Message.HandOver;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Snapshot;
import vmft.channel.Message.Welcome;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.engine.GuestClock;
import vmft.log.Invariants.InvariantViolation;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogEntry.TimerExpired;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.packet.Contact;
import vmft.replay.Output;
import vmft.tas.TestAndSet.Verdict;

class LiveProtocolTest {
  private static final long MS = 1_000_000;
  private static final MachineIdentity PAIRING =
      new MachineIdentity(new Term("machine", 1), "image", "memory=1", "engine", 0);

  private final GuestClock clock = new GuestClock(0, 0);
  private final LiveProtocol primary = start();
  private final List<Action> actions = new ArrayList<>();
  private long now;
  private long count;
  private boolean running = true;

  private LiveProtocol start() {
    return LiveProtocol.elected(
        true, PAIRING, "", Settings.SMALL, clock, entry -> {}, (from, to, why) -> {});
  }

  @BeforeEach
  void saysHello() {
    primary.onNetwork(true);
    turn();
    assertThat(sent(Hello.class)).hasSize(1);
    actions.clear();
  }

  // ---- pairing ---------------------------------------------------------------------------------

  @Test
  void guestRunsOnlyAfterPairing() {
    assertThat(primary.mayRun()).isFalse();
    pair();
    assertThat(primary.mayRun()).isTrue();
  }

  @Test
  void refusalHaltsWithItsReason() {
    deliver(new Refusal("guest image: differs"));
    assertThat(primary.state()).isEqualTo(HALTED);
    assertThat(primary.reason()).contains("guest image: differs");
  }

  @Test
  void channelClosedBeforePairingHalts() {
    primary.onChannelClosed(ReplicaId.NONE, "reset");
    assertThat(primary.state()).isEqualTo(HALTED);
  }

  @Test
  void timeSpentConnectingDoesNotCountAsPairing() {
    LiveProtocol connecting = start();
    connecting.onTick(60_000_000_000L);
    connecting.onTick(60_000_000_001L);
    assertThat(connecting.state()).isEqualTo(ReplicaState.PAIRING);
  }

  @Test
  void pairingTimesOut() {
    turn();
    assertThat(primary.state()).isEqualTo(ReplicaState.PAIRING);
    now = primary.nextDeadline();
    turn();
    assertThat(primary.state()).isEqualTo(HALTED);
    assertThat(primary.reason()).contains("has not answered");
    assertThat(actions).hasAtLeastOneElementOfType(Action.CloseChannel.class);
  }

  @Test
  void unexpectedPairingAnswerHalts() {
    deliver(new Acknowledgement(LogPosition.START, 0, true));
    assertThat(primary.state()).isEqualTo(HALTED);
    assertThat(actions).hasAtLeastOneElementOfType(Action.CloseChannel.class);
  }

  // ---- output rule -----------------------------------------------------------------------------

  @Test
  void outputIsReleasedOnAcknowledgement() {
    pair();
    output("a");
    turn();
    assertThat(sent(Batch.class)).hasSize(1);
    assertThat(released()).isEmpty();
    acknowledgeEverything();
    assertThat(released()).containsExactly("a");
  }

  @Test
  void guestRunsWhileOutputWaits() {
    pair();
    output("a");
    turn();
    assertThat(primary.mayRun()).isTrue();
  }

  @Test
  void batchReportsReleasedOutputs() {
    pair();
    output("a");
    turn();
    acknowledgeEverything();
    now += 25 * MS;
    turn();
    assertThat(lastBatch().releasedEnd()).isEqualTo(primary.logEnd());
  }

  @Test
  void guestWaitsWhenTooManyOutputsAreHeld() {
    pair();
    output("x".repeat(101));
    turn();
    assertThat(primary.mayRun()).isFalse();
    acknowledgeEverything();
    assertThat(primary.mayRun()).isTrue();
  }

  @Test
  void guestWaitsWhenTooMuchLogIsUnacknowledged() {
    pair();
    while (primary.figures().unacknowledgedBytes() <= 1000) {
      primary.append(new TimerExpired(count += 300));
      turn();
    }
    assertThat(primary.mayRun()).isFalse();
    acknowledgeEverything();
    assertThat(primary.mayRun()).isTrue();
  }

  // ---- pace ------------------------------------------------------------------------------------

  @Test
  void idleGuestSendsKeepAlives() {
    pair();
    for (int i = 0; i < 10; i++) {
      now += 25 * MS;
      turn();
    }
    assertThat(sent(Batch.class)).hasSize(10);
  }

  @Test
  void wakingEntryReportsWhereGuestRested() {
    pair();
    now += 10 * MS;
    tick();
    running = false;
    count += 50;
    passTime(10, () -> {});
    assertThat(sent(Batch.class)).hasSize(1);
    tick();
    assertThat(sent(Batch.class)).hasSize(2);
    assertThat(lastBatch().horizon()).isEqualTo(count);
  }

  @Test
  void keepAliveReportsWhereGuestRested() {
    pair();
    running = false;
    count += 50;
    turn();
    assertThat(sent(Batch.class)).isEmpty();
    assertThat(primary.nextDeadline()).isEqualTo(25 * MS);
    now += 25 * MS;
    turn();
    assertThat(lastBatch().horizon()).isEqualTo(count);
  }

  @Test
  void runningGuestReportsHorizonEveryFlushInterval() {
    pair();
    turn();
    for (int i = 0; i < 10; i++) {
      assertThat(primary.runDeadline(now)).isEqualTo(now + 5 * MS);
      now += 5 * MS;
      count += 1000;
      turn();
    }
    assertThat(sent(Batch.class)).hasSize(10);
    assertThat(lastBatch().horizon()).isEqualTo(count);
  }

  @Test
  void heartbeatsKeepTheirInterval() {
    pair();
    now += 25 * MS;
    for (int i = 0; i < 20; i++) {
      turn();
      now += 12_500_000;
      keepBackupAlive();
    }
    assertThat(actions).filteredOn(Action.SendHeartbeat.class::isInstance).hasSize(10);
  }

  // ---- the backup is gone ----------------------------------------------------------------------

  @Test
  void suspectsSilentBackup() {
    pair();
    passTime(310, () -> {});
    assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
    assertThat(primary.reason()).startsWith("no heartbeat");
  }

  @Test
  void acknowledgementsCountAsHeartbeats() {
    pair();
    passTime(2_000, this::acknowledgeEverything);
    assertThat(primary.state()).isEqualTo(PRIMARY);
  }

  @Test
  void suspectsBackupWithoutAcknowledgements() {
    pair();
    passTime(910, this::beatFromBackup);
    assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
    assertThat(primary.reason()).startsWith("no acknowledgement");
  }

  @Test
  void suspectsBackupThatOnlyRepeatsItsAcknowledgement() {
    pair();
    output("a");
    turn();
    Runnable slowBackup = () -> deliverBeat(new Acknowledgement(LogPosition.START, 0, true));
    passTime(300, slowBackup);
    assertThat(primary.figures().clientsWait(now)).isNull();
    passTime(100, slowBackup);
    assertThat(primary.figures().clientsWait(now))
        .isEqualTo("the backup has not acknowledged the log for 0.4 s");
    passTime(510, slowBackup);
    assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
    assertThat(primary.reason()).startsWith("no acknowledgement");
  }

  @Test
  void waitsTenSecondsLongerForBackupWithFullBuffer() {
    pair();
    count = 1_000_000;
    output("a");
    turn();
    deliver(new Acknowledgement(primary.logEnd(), 0, true));
    output("b");
    turn();
    LogPosition received = new LogPosition(1);
    long[] executed = {0};
    Runnable fullBackup = () -> deliverBeat(new Acknowledgement(received, ++executed[0], true));
    passTime(9_900, fullBackup);
    assertThat(primary.state()).isEqualTo(PRIMARY);
    assertThat(primary.figures().clientsWait(now))
        .startsWith("the backup has not acknowledged the log");
    passTime(30_000, fullBackup);
    assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
    assertThat(primary.reason()).startsWith("no acknowledgement");
  }

  @Test
  void suspectsBackupThatReceivesTheLogTooLate() {
    pair();
    count = 1_000_000;
    output("a");
    turn();
    long[] executed = {0};
    passTime(910, () -> deliverBeat(new Acknowledgement(LogPosition.START, ++executed[0], true)));
    assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
  }

  @Test
  void lateAcknowledgementEndsTheWaitAndMakesThePrimaryMorePatient() {
    pair();
    output("a");
    turn();
    passTime(600, () -> deliverBeat(new Acknowledgement(LogPosition.START, 0, true)));
    assertThat(primary.figures().clientsWait(now)).isNotNull();
    acknowledgeEverything();
    turn();
    assertThat(primary.figures().clientsWait(now)).isNull();
    output("b");
    turn();
    passTime(600, () -> deliverBeat(new Acknowledgement(new LogPosition(1), 0, true)));
    assertThat(primary.figures().clientsWait(now)).isNull();
  }

  private void deliverBeat(Acknowledgement acknowledgement) {
    beatFromBackup();
    deliver(acknowledgement);
  }

  @Test
  void suspectsBackupWhenChannelCloses() {
    pair();
    primary.onChannelClosed(ReplicaId.NONE, "reset");
    assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
  }

  @Test
  void suspectsBackupThatAcknowledgesUnsentEntries() {
    pair();
    deliver(new Acknowledgement(new LogPosition(77), 0, true));
    assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
    assertThat(primary.reason()).contains("77 entries of 0 sent");
  }

  @Test
  void ignoresHeartbeatsOfOtherMachinesAndTerms() {
    pair();
    passTime(
        310,
        () -> {
          primary.onHeartbeat(
              new Heartbeat(new Term("another", 1), Heartbeat.Sender.BACKUP, 1), now);
          primary.onHeartbeat(
              new Heartbeat(new Term("machine", 2), Heartbeat.Sender.BACKUP, 1), now);
        });
    assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
  }

  @Test
  void releasesNothingWhileClaiming() {
    pair();
    output("a");
    turn();
    primary.onChannelClosed(ReplicaId.NONE, "reset");
    acknowledgeEverything();
    turn();
    assertThat(released()).isEmpty();
  }

  @Test
  void hostThatHearsNothingMustHearTestAndSetBeforeItClaims() {
    pair();
    for (int turns = 0; turns < 40; turns++) {
      now += 25 * MS;
      turn();
    }
    assertThat(actions)
        .contains(new Action.ClaimTerm(new Term("machine", 2), ReplicaId.NONE, true));
  }

  @Test
  void winnerReleasesHeldOutputsAndContinuesUnprotected() {
    pair();
    output("a");
    output("b");
    primary.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    assertThat(actions)
        .contains(new Action.ClaimTerm(new Term("machine", 2), ReplicaId.NONE, false));
    primary.onVerdict(Verdict.WON, now);
    collect();
    assertThat(primary.state()).isEqualTo(UNPROTECTED);
    assertThat(released()).containsExactly("a", "b");
    output("c");
    turn();
    assertThat(released()).containsExactly("a", "b", "c");
  }

  @Test
  void loserHaltsAndReleasesNothing() {
    pair();
    output("a");
    primary.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    primary.onVerdict(Verdict.LOST, now);
    acknowledgeEverything();
    turn();
    assertThat(primary.state()).isEqualTo(HALTED);
    assertThat(primary.reason()).contains("lost the claim");
    assertThat(primary.haltCause()).isEqualTo(HaltCause.REPLACED);
    assertThat(primary.mayRun()).isFalse();
    assertThat(released()).isEmpty();
  }

  @Test
  void unansweredClaimIsRetried() {
    pair();
    primary.onChannelClosed(ReplicaId.NONE, "reset");
    for (int i = 0; i < 5; i++) {
      turn();
      assertThat(actions).filteredOn(Action.ClaimTerm.class::isInstance).hasSize(i + 1);
      primary.onVerdict(Verdict.UNKNOWN, now);
      assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
      now += 100 * MS;
    }
  }

  @Test
  void showsItsTermBeforeAnyOutputLeaves() {
    pair();
    assertThat(terms()).containsExactly(new Term("machine", 1));
    output("a");
    primary.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    primary.onVerdict(Verdict.WON, now);
    actions.clear();
    collect();
    assertThat(actions.get(0)).isEqualTo(new Action.ShowTerm(new Term("machine", 2)));
    assertThat(released()).containsExactly("a");
  }

  @Test
  void withoutABackupOutputsLeaveAtOnce() {
    LiveProtocol alone = LiveProtocol.unprotected(clock, entry -> {}, (from, to, why) -> {});
    assertThat(alone.mayRun()).isTrue();
    Output output = new Output(5, OutputKind.CONSOLE, new byte[] {'x'});
    alone.onOutput(output, alone.append(output.entry()));
    alone.afterRun(0, 5, GuestMotion.RUNS);
    assertThat(alone.takeActions()).containsExactly(new Action.Release(output));
    alone.onMachineOff(5, "switched off");
    alone.afterRun(0, 5, GuestMotion.STANDS);
    assertThat(alone.state()).isEqualTo(POWERED_OFF);
  }

  // ---- the clients' network
  // ----------------------------------------------------------------------

  @Test
  void machineMovesToTheBackupIfOnlyThatReachesTheClients() {
    pair();
    passTime(1000, this::keepBackupAlive);
    primary.onNetwork(false);
    passTime(190, this::keepBackupAlive);
    assertThat(primary.state()).isEqualTo(PRIMARY);
    passTime(10, this::keepBackupAlive);
    assertThat(primary.state()).isEqualTo(HANDING_OVER);
    assertThat(lastMessage()).isEqualTo(new HandOver("its host has lost the clients' network"));
  }

  /** This happens when the card fails that connects the primary's host to all but the backup. */
  @Test
  void machineMovesAlthoughItsHostHasLostTestAndSetToo() {
    pair();
    primary.useArbiter("t1=a:1", now);
    primary.onNetwork(false);
    passTime(4_000, this::isolated);
    assertThat(primary.state()).isEqualTo(PRIMARY);
    passTime(2_500, this::isolated);
    assertThat(primary.state()).isEqualTo(HANDING_OVER);
  }

  private void isolated() {
    keepBackupAlive();
    answerArbiter(Verdict.UNKNOWN);
  }

  @Test
  void machineMovesToTheBackupIfOnlyThatReachesTheDisk() {
    pair();
    primary.onDisk(false);
    passTime(50_000, () -> acknowledge(count, "the backup does not reach the disk"));
    passTime(39_900, this::keepBackupAlive);
    assertThat(primary.state()).isEqualTo(PRIMARY);
    assertThat(primary.hasLostDisk()).isFalse();
    passTime(200, this::keepBackupAlive);
    assertThat(primary.state()).isEqualTo(HANDING_OVER);
    assertThat(lastMessage()).isEqualTo(new HandOver("its host has lost the disk"));
    assertThat(primary.hasLostDisk()).as("a later hand-over waits for its flush").isFalse();
  }

  /** Nobody misses it meanwhile. An operator's change would be given up after 2 s. */
  @Test
  void machineWithoutClientsWaitsForItsSlowBackupAndMoves() {
    pair();
    passTime(1000, this::keepBackupAlive);
    count = 2_000;
    turn();
    long[] executed = {1_000};
    Runnable slowBackup = () -> acknowledge(++executed[0], "");
    passTime(1_500, slowBackup);
    assertThat(primary.figures().lagNanos(now)).isGreaterThan(1_000 * MS);
    primary.onNetwork(false);
    passTime(5_000, slowBackup);
    assertThat(primary.state()).isEqualTo(PRIMARY);
    assertThat(primary.mayRun()).isFalse();
    passTime(4_000, slowBackup);
    assertThat(primary.state()).isEqualTo(HANDING_OVER);
  }

  @ParameterizedTest
  @CsvSource({
    "UNPROVEN, FULL, true",
    "UNPROVEN, NO_ROUTER, true",
    "NO_ROUTER, FULL, true",
    "NO_HOST, FULL, true",
    "UNPROVEN, UNKNOWN, false",
    "UNKNOWN, FULL, false",
    "NO_ROUTER, NO_ROUTER, false",
    "UNPROVEN, UNPROVEN, false",
    "NO_ROUTER, UNPROVEN, false"
  })
  void machineMovesOnlyToBetterContactAndNotAtOnce(Contact own, Contact ofBackup, boolean moves) {
    pair();
    passTime(1000, this::keepBackupAlive);
    primary.onNetwork(own);
    passTime(550, () -> acknowledge(ofBackup));
    assertThat(primary.state()).isEqualTo(PRIMARY);
    passTime(100, () -> acknowledge(ofBackup));
    assertThat(primary.state()).isEqualTo(moves ? HANDING_OVER : PRIMARY);
  }

  @Test
  void backupWithWorseContactIsReportedAndGetsNoMachine() {
    pair();
    primary.onNetwork(Contact.FULL);
    passTime(900, () -> acknowledge(Contact.UNPROVEN));
    assertThat(primary.figures().roster().backups().get(0).cutOff()).isFalse();
    assertThat(primary.handOver("why")).isEmpty();
    passTime(2_000, () -> acknowledge(Contact.UNPROVEN));
    assertThat(primary.figures().roster().backups().get(0).cutOff()).isTrue();
    assertThat(obstacles()).containsExactly("the backup does not reach the clients' network");
    passTime(20, () -> acknowledge(Contact.FULL));
    assertThat(primary.figures().roster().backups().get(0).cutOff()).isFalse();
  }

  private void acknowledge(Contact contact) {
    deliverBeat(new Acknowledgement(primary.logEnd(), count, contact, "", 0, primary.logEnd()));
  }

  @Test
  void machineStaysIfNeitherReplicaReachesTheClients() {
    pair();
    primary.onNetwork(false);
    passTime(5000, () -> deliverBeat(new Acknowledgement(primary.logEnd(), count, false)));
    assertThat(primary.state()).isEqualTo(PRIMARY);
    passTime(190, this::keepBackupAlive);
    assertThat(primary.state()).isEqualTo(PRIMARY);
    passTime(10, this::keepBackupAlive);
    assertThat(primary.state()).isEqualTo(HANDING_OVER);
  }

  @Test
  void machineStaysIfTheNetworkReturnsSoon() {
    pair();
    for (int loss = 0; loss < 20; loss++) {
      primary.onNetwork(false);
      passTime(190, this::keepBackupAlive);
      primary.onNetwork(true);
      passTime(10, this::keepBackupAlive);
    }
    assertThat(primary.state()).isEqualTo(PRIMARY);
  }

  @Test
  void newPairKeepsItsRolesForAWhile() {
    pair();
    primary.onNetwork(false);
    passTime(990, this::keepBackupAlive);
    assertThat(primary.state()).isEqualTo(PRIMARY);
    passTime(10, this::keepBackupAlive);
    assertThat(primary.state()).isEqualTo(HANDING_OVER);
  }

  // ---- what the operator wants -----------------------------------------------------------------

  @Test
  void handOverFollowsTheWholeLogAndSilencesThePrimary() {
    pair();
    acknowledgeEverything();
    output("a");
    assertThat(primary.handOver("why")).isEmpty();
    assertThat(primary.mayRun()).isFalse();
    turn();
    assertThat(primary.state()).isEqualTo(HANDING_OVER);
    assertThat(lastBatch().end()).isEqualTo(primary.logEnd());
    assertThat(lastMessage()).isEqualTo(new HandOver("why"));
    acknowledgeEverything();
    passTime(500, () -> {});
    assertThat(released()).isEmpty();
    assertThat(lastMessage()).isEqualTo(new HandOver("why"));
  }

  @Test
  void handOverWaitsForSlowBackupWithGuestAtRest() {
    pair();
    acknowledgeEverything();
    count = 1000;
    passTime(120, this::beatFromBackup);
    assertThat(primary.handOver("why")).isEmpty();
    turn();
    assertThat(sent(HandOver.class)).isEmpty();
    assertThat(primary.mayRun()).isFalse();
    acknowledgeEverything();
    turn();
    assertThat(sent(HandOver.class)).hasSize(1);
  }

  @Test
  void primaryThatHandsOverHaltsOnceTheBackupHasWon() {
    handOver();
    primary.onChannelClosed(ReplicaId.NONE, "closed by the backup");
    turn();
    assertThat(actions)
        .contains(new Action.ClaimTerm(new Term("machine", 2), ReplicaId.NONE, false));
    primary.onVerdict(Verdict.LOST, now);
    assertThat(primary.state()).isEqualTo(HALTED);
  }

  @Test
  void primaryContinuesIfTheBackupDiesDuringTheHandOver() {
    pair();
    acknowledgeEverything();
    output("a");
    primary.handOver("why");
    turn();
    now = primary.nextDeadline();
    turn();
    assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
    assertThat(released()).isEmpty();
    primary.onVerdict(Verdict.WON, now);
    collect();
    assertThat(released()).containsExactly("a");
    assertThat(primary.mayRun()).isTrue();
  }

  /** A closed channel would make the backup claim the next term, too, and perhaps win. */
  @Test
  void unprotectedMachineWinsTheFlagBeforeItClosesTheChannel() {
    pair();
    assertThat(primary.unprotect()).isEmpty();
    turn();
    assertThat(actions)
        .contains(new Action.ClaimTerm(new Term("machine", 2), ReplicaId.NONE, false))
        .doesNotHaveAnyElementsOfTypes(Action.CloseChannel.class);
    primary.onVerdict(Verdict.WON, now);
    collect();
    assertThat(actions).hasAtLeastOneElementOfType(Action.CloseChannel.class);
    assertThat(primary.state()).isEqualTo(UNPROTECTED);
  }

  @Test
  void plannedChangeWithoutTestAndSetChangesNothing() {
    pair();
    primary.useArbiter("t1=a:1", now);
    for (boolean handOver : new boolean[] {true, false}) {
      actions.clear();
      assertThat(handOver ? primary.handOver("why") : primary.unprotect()).isEmpty();
      passTime(2_000, this::aliveWithoutArbiter);
      assertThat(primary.state()).isEqualTo(PRIMARY);
      assertThat(obstacles()).singleElement().asString().contains("has no majority", "t1=a:1");
    }
    output("a");
    turn();
    acknowledgeEverything();
    assertThat(released()).containsExactly("a");
    assertThat(primary.figures().weakness()).contains("the arbiter");
  }

  private void aliveWithoutArbiter() {
    keepBackupAlive();
    assertThat(primary.mayRun()).isTrue();
    answerArbiter(Verdict.UNKNOWN);
  }

  private void answerArbiter(Verdict verdict) {
    actions.stream()
        .filter(Action.AskArbiter.class::isInstance)
        .toList()
        .forEach(it -> primary.onArbiter((Action.AskArbiter) it, verdict, now));
  }

  /** The guest rests for at most a second, and then runs again. */
  @Test
  void machineIsNotHandedToBackupWhoseReplayStands() {
    pair();
    count = 1000;
    running = false;
    passTime(200, () -> acknowledge(500, ""));
    assertThat(primary.handOver("why")).isEmpty();
    passTime(700, () -> acknowledge(500, ""));
    assertThat(primary.mayRun()).isFalse();
    passTime(200, () -> acknowledge(500, ""));
    assertThat(primary.mayRun()).isTrue();
    passTime(1_100, () -> acknowledge(500, ""));
    assertThat(obstacles()).containsExactly("the backup is 2.2 s behind");
    assertThat(sent(HandOver.class)).isEmpty();
  }

  @Test
  void machineIsNotHandedToBackupWithoutDiskOrNetwork() {
    pair();
    assertThat(primary.handOver("why")).isEmpty();
    passTime(2_000, () -> acknowledge(count, "the backup does not reach the disk"));
    assertThat(primary.handOver("why")).isEmpty();
    passTime(2_000, () -> deliver(new Acknowledgement(primary.logEnd(), count, false)));
    assertThat(obstacles())
        .containsExactly(
            "the backup does not reach the disk", "the backup does not reach the clients' network");
    assertThat(primary.state()).isEqualTo(PRIMARY);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void theOnlyReplicaThatReachesClientsOrDiskIsNotDropped(boolean clients) {
    pair();
    primary.onNetwork(!clients);
    primary.onDisk(clients);
    acknowledgeEverything();
    assertThat(primary.unprotect()).isEmpty();
    passTime(190, this::keepBackupAlive);
    assertThat(primary.state()).isEqualTo(PRIMARY);
  }

  /**
   * If the backup stayed, the guest would get only a small share of its CPU until 64 MiB of log
   * have arrived.
   */
  @Test
  void backupWhoseReplayStandsIsGivenUp() {
    pair();
    count = 1000;
    turn();
    passTime(9_900, () -> acknowledge(500, ""));
    assertThat(primary.state()).isEqualTo(PRIMARY);
    passTime(200, () -> acknowledge(500, ""));
    assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
    assertThat(actions).doesNotHaveAnyElementsOfTypes(Action.CloseChannel.class);
    primary.onVerdict(Verdict.WON, now);
    assertThat(primary.reason())
        .isEqualTo("its backup has failed: it has replayed nothing for 10 s");
    assertThat(primary.protectionOff()).isFalse();
  }

  @Test
  void backupThatReplaysAgainIsKept() {
    pair();
    primary.useArbiter("t1=a:1", now);
    count = 1000;
    turn();
    passTime(10_100, () -> acknowledge(500, ""));
    acknowledge(1000, "");
    answerArbiter(Verdict.WON);
    passTime(2_000, this::keepBackupAlive);
    assertThat(primary.state()).isEqualTo(PRIMARY);
  }

  @Test
  void protectionStaysOffIfTheBackupDiesMeanwhile() {
    pair();
    primary.useArbiter("t1=a:1", now);
    assertThat(primary.unprotect()).isEmpty();
    primary.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    primary.onVerdict(Verdict.WON, now);
    assertThat(primary.protectionOff()).isTrue();
  }

  @Test
  void healthyPairTakesNoOtherBackup() {
    pair();
    assertThat(primary.refusalOf(new Message.Join("t1=a:1", 0)))
        .get()
        .asString()
        .contains("has a backup already");
  }

  private void acknowledge(long executed, String obstacle) {
    beatFromBackup();
    deliver(new Acknowledgement(primary.logEnd(), executed, true, obstacle));
  }

  /** Why planned changes were given up. */
  private List<String> obstacles() {
    return actions.stream()
        .filter(Action.ChangeDecided.class::isInstance)
        .flatMap(it -> ((Action.ChangeDecided) it).objection().stream())
        .map(Objection::text)
        .toList();
  }

  @Test
  void onlyProtectedMachinesCanBeHandedOver() {
    assertThat(primary.handOver("why")).isPresent();
    handOver();
    assertThat(primary.handOver("why")).isPresent();
    assertThat(primary.unprotect()).isPresent();
  }

  private void handOver() {
    pair();
    acknowledgeEverything();
    assertThat(primary.handOver("why")).isEmpty();
    turn();
    assertThat(primary.state()).isEqualTo(HANDING_OVER);
  }

  private Message lastMessage() {
    List<Message> messages = sent(Message.class);
    return messages.getLast();
  }

  // ---- invariants ------------------------------------------------------------------------------

  @Test
  void timeThatGoesBackIsABug() {
    pair();
    primary.onTick(10);
    assertThatThrownBy(() -> primary.onTick(9)).isInstanceOf(InvariantViolation.class);
  }

  @Test
  void anEntryAfterPowerOffIsABug() {
    pair();
    primary.onMachineOff(count, "switched off");
    assertThatThrownBy(() -> primary.append(new TimerExpired(count)))
        .isInstanceOf(InvariantViolation.class);
  }

  // ---- power-off -------------------------------------------------------------------------------

  @Test
  void powerOffWaitsForLastOutputAndTellsBackup() {
    pair();
    output("bye");
    primary.onMachineOff(count, "switched off");
    turn();
    assertThat(primary.state()).isEqualTo(PRIMARY);
    acknowledgeEverything();
    turn();
    assertThat(released()).containsExactly("bye");
    assertThat(primary.state()).isEqualTo(POWERED_OFF);
    assertThat(lastBatch().releasedEnd()).isEqualTo(new LogPosition(1));
    assertThat(actions.getLast()).isInstanceOf(Action.CloseChannel.class);
  }

  @Test
  void backupInStepMayCloseFirstAtPowerOff() {
    pair();
    primary.onMachineOff(count, "switched off");
    turn();
    acknowledgeEverything();
    primary.onChannelClosed(ReplicaId.NONE, "closed by the backup");
    turn();
    assertThat(primary.state()).isEqualTo(POWERED_OFF);
  }

  @Test
  void backupLostDuringPowerOffRequiresAClaim() {
    pair();
    output("bye");
    primary.onMachineOff(count, "switched off");
    turn();
    primary.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    assertThat(primary.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
    assertThat(released()).isEmpty();
    primary.onVerdict(Verdict.WON, now);
    turn();
    assertThat(released()).containsExactly("bye");
    assertThat(primary.state()).isEqualTo(POWERED_OFF);
  }

  // ---- vocabulary ------------------------------------------------------------------------------

  private void pair() {
    deliver(new Welcome());
    Snapshot atPowerOn =
        new Snapshot(LogPosition.START, 0, 0, 0, 0, new byte[0], new byte[0], List.of());
    primary.onSnapshotTaken(atPowerOn, now);
    deliver(new Acknowledgement(LogPosition.START, 0, true));
    turn();
    assertThat(primary.state()).isEqualTo(PRIMARY);
    actions.removeIf(action -> !(action instanceof Action.ShowTerm));
  }

  private void deliver(Message message) {
    primary.onMessage(ReplicaId.NONE, message, now);
    collect();
  }

  private void turn() {
    primary.onTick(now);
    primary.afterRun(now, count, running ? GuestMotion.RUNS : GuestMotion.STANDS);
    collect();
  }

  /** A timer interrupt, and what the guest does first. */
  private void tick() {
    primary.append(new TimerExpired(count));
    running = true;
    count += 30;
    turn();
  }

  private void output(String text) {
    byte[] data = text.getBytes(StandardCharsets.UTF_8);
    Output output = new Output(count, OutputKind.CONSOLE, data);
    primary.onOutput(output, primary.append(output.entry()));
  }

  private void acknowledgeEverything() {
    deliver(new Acknowledgement(primary.logEnd(), count, true));
  }

  private void beatFromBackup() {
    primary.onHeartbeat(new Heartbeat(new Term("machine", 1), Heartbeat.Sender.BACKUP, 0), now);
  }

  private void keepBackupAlive() {
    beatFromBackup();
    acknowledgeEverything();
  }

  private void passTime(long millis, Runnable everyTime) {
    for (int i = 0; i < millis / 10; i++) {
      now += 10 * MS;
      everyTime.run();
      turn();
    }
  }

  private void collect() {
    actions.addAll(primary.takeActions());
  }

  private <T extends Message> List<T> sent(Class<T> type) {
    return actions.stream()
        .filter(Action.Send.class::isInstance)
        .map(action -> ((Action.Send) action).message())
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  private Batch lastBatch() {
    List<Batch> batches = sent(Batch.class);
    return batches.getLast();
  }

  private List<Term> terms() {
    return actions.stream()
        .filter(Action.ShowTerm.class::isInstance)
        .map(action -> ((Action.ShowTerm) action).term())
        .toList();
  }

  private List<String> released() {
    return actions.stream()
        .filter(Action.Release.class::isInstance)
        .map(action -> ((Action.Release) action).output().data())
        .map(data -> new String(data, StandardCharsets.UTF_8))
        .toList();
  }
}
