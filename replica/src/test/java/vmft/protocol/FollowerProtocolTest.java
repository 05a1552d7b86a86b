package vmft.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static vmft.protocol.ReplicaState.BACKUP;
import static vmft.protocol.ReplicaState.CATCHING_UP;
import static vmft.protocol.ReplicaState.CLAIMING_TO_TAKE_OVER;
import static vmft.protocol.ReplicaState.HALTED;
import static vmft.protocol.ReplicaState.PAIRING;
import static vmft.protocol.ReplicaState.POWERED_OFF;
import static vmft.protocol.ReplicaState.UNPROTECTED;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Begin;
import vmft.channel.Message.HandOver;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Snapshot;
import vmft.channel.Message.Welcome;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.log.EntryCodec;
import vmft.log.LogEntry;
import vmft.log.LogEntry.ClockRead;
import vmft.log.LogEntry.FrameReceived;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogEntry.PoweredOff;
import vmft.log.LogEntry.TimerExpired;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.replay.Output;
import vmft.replay.Replayer;
import vmft.replay.Replayer.DigestCheck;
import vmft.tas.TestAndSet.Verdict;

class FollowerProtocolTest {
  private static final long MS = 1_000_000;
  private static final MachineIdentity OWN =
      new MachineIdentity(new Term("machine", 1), "image", "memory=1", "engine", 0);

  private static final Snapshot STATE_AT_POWER_ON =
      new Snapshot(LogPosition.START, 0, 0, 0, 0, new byte[0], new byte[0], List.of());

  private final Replayer log = new Replayer(LogPosition.START, DigestCheck::strict);
  private final FollowerProtocol backup =
      new FollowerProtocol(OWN, Settings.SMALL, log, false, entry -> {}, (from, to, why) -> {});
  private final List<Action> actions = new ArrayList<>();
  private LogPosition end = LogPosition.START;
  private LiveProtocol live;
  private long now;
  private boolean exhausted = true;
  private boolean off;

  // ---- pairing ---------------------------------------------------------------------------------

  @Test
  void acceptsPrimaryWithSameState() {
    deliver(new Hello(OWN, 0, "", false));
    assertThat(sent(Welcome.class)).hasSize(1);
    assertThat(backup.mayRun()).isFalse();
    receiveState();
    assertThat(backup.mayRun()).isTrue();
  }

  @Test
  void refusalNamesTheDifference() {
    deliver(
        new Hello(
            new MachineIdentity(new Term("machine", 1), "other", "memory=1", "engine", 0),
            0,
            "",
            false));
    assertThat(sent(Refusal.class)).hasSize(1);
    assertThat(sent(Refusal.class).get(0).reason()).contains("guest image", "other", "image");
    assertThat(actions).hasAtLeastOneElementOfType(Action.CloseChannel.class);
    assertThat(backup.state()).isEqualTo(PAIRING);
  }

  /** Two groups of servers would let both replicas win. */
  @Test
  void primaryWithOtherTestAndSetServersIsRefused() {
    backup.useArbiter("t1=a:1, t2=b:1", now);
    deliver(new Hello(OWN, 0, "t2=b:1,t1=c:1", false));
    assertThat(sent(Refusal.class).get(0).reason())
        .isEqualTo("arbiter: primary has 't2=b:1,t1=c:1', backup has 't1=a:1, t2=b:1'");
    assertThat(backup.state()).isEqualTo(ReplicaState.PAIRING);
  }

  /** If both replicas are alive, the primary wins and continues with its disk. */
  @Test
  void backupWithoutDiskLetsThePrimaryClaimFirst() {
    pair();
    backup.onDisk(false);
    backup.onChannelClosed(ReplicaId.NONE, "reset");
    passTime(190, () -> {});
    assertThat(actions).doesNotHaveAnyElementsOfTypes(Action.ClaimTerm.class);
    passTime(10, () -> {});
    assertThat(actions).hasAtLeastOneElementOfType(Action.ClaimTerm.class);
  }

  @Test
  void passedFlushIsAcknowledgedAtOnceOnlyWhileAnOutputMayWait() {
    pair();
    backup.onFlushPassed();
    turn();
    assertThat(sent(Acknowledgement.class)).isEmpty();

    deliver(batch(10, output("committed").entry()));
    turn();
    backup.onFlushPassed();
    turn();
    assertThat(sent(Acknowledgement.class)).hasSize(2);

    deliver(new Batch(end, 0, new byte[0], 10, end, 0));
    backup.onFlushPassed();
    turn();
    assertThat(sent(Acknowledgement.class)).hasSize(2);
  }

  @Test
  void firstMessageMustBeHello() {
    deliver(batch(10));
    assertThat(sent(Refusal.class).get(0).reason()).isEqualTo("expected Hello, found Batch");
  }

  // ---- receiving -------------------------------------------------------------------------------

  @Test
  void outputEntryIsAcknowledgedBeforeReplay() {
    pair();
    deliver(batch(50, output("a").entry()));
    turn();
    assertThat(lastAcknowledgement().receivedEnd()).isEqualTo(new LogPosition(1));
    assertThat(lastAcknowledgement().executedCount()).isZero();
  }

  @Test
  void otherEntriesAreAcknowledgedWithinKeepAlive() {
    pair();
    deliver(batch(50, new TimerExpired(50)));
    turn();
    assertThat(sent(Acknowledgement.class)).isEmpty();
    now += 25 * MS;
    turn();
    assertThat(lastAcknowledgement().receivedEnd()).isEqualTo(new LogPosition(1));
  }

  @Test
  void rejectsBatchWithGap() {
    pair();
    end = end.plus(3);
    deliver(batch(50, new TimerExpired(10)));
    assertThat(backup.state()).isEqualTo(CLAIMING_TO_TAKE_OVER);
    assertThat(backup.reason()).contains("expected entry 0").contains("found 3");
    assertThat(log.receivedEnd()).isEqualTo(LogPosition.START);
  }

  @Test
  void rejectsBatchWithLowerHorizon() {
    pair();
    deliver(batch(50));
    deliver(batch(40));
    assertThat(backup.state()).isEqualTo(CLAIMING_TO_TAKE_OVER);
  }

  @Test
  void rejectsWholeBatchWithEntryBelowHorizon() {
    pair();
    deliver(batch(50));
    deliver(batch(60, new TimerExpired(49)));
    assertThat(backup.state()).isEqualTo(CLAIMING_TO_TAKE_OVER);
    assertThat(log.receivedEnd()).isEqualTo(LogPosition.START);
  }

  @Test
  void rejectsMalformedBatch() {
    pair();
    deliver(new Batch(end, 1, new byte[] {0, 0, 0}, 50, LogPosition.START, 0));
    assertThat(backup.state()).isEqualTo(CLAIMING_TO_TAKE_OVER);
    assertThat(backup.reason()).startsWith("malformed batch");
  }

  @Test
  void ignoresLogAfterSuspicion() {
    pair();
    backup.onChannelClosed(ReplicaId.NONE, "reset");
    deliver(batch(50, output("a").entry()));
    turn();
    assertThat(log.receivedEnd()).isEqualTo(LogPosition.START);
    assertThat(sent(Acknowledgement.class)).isEmpty();
  }

  @Test
  void fullReceiveBufferRaisesNoSuspicion() {
    pair();
    deliver(batch(50, new FrameReceived(50, new byte[2000])));
    assertThat(backup.receiveBufferFull()).isTrue();
    passTime(1000, this::beatFromPrimary);
    assertThat(backup.state()).isEqualTo(BACKUP);
  }

  @Test
  void readsReleaseMarksAfterEndOfLog() {
    pair();
    deliver(batch(50, new FrameReceived(50, new byte[2000]), new PoweredOff(50)));
    assertThat(backup.receiveBufferFull()).isFalse();
  }

  // ---- the primary is gone ---------------------------------------------------------------------

  @Test
  void suspectsSilentPrimary() {
    pair();
    passTime(310, () -> {});
    assertThat(backup.reason()).startsWith("no heartbeat");
    assertThat(backup.state()).isEqualTo(CLAIMING_TO_TAKE_OVER);
  }

  @Test
  void logTrafficCountsAsHeartbeats() {
    pair();
    passTime(2_000, () -> deliver(batch(0)));
    assertThat(backup.state()).isEqualTo(BACKUP);
  }

  @Test
  void suspectsPrimaryWithoutLogTraffic() {
    pair();
    passTime(910, this::beatFromPrimary);
    assertThat(backup.reason()).startsWith("no log traffic");
    assertThat(backup.state()).isEqualTo(CLAIMING_TO_TAKE_OVER);
  }

  @Test
  void loserHalts() {
    suspect();
    backup.onVerdict(Verdict.LOST, now);
    assertThat(backup.state()).isEqualTo(HALTED);
    assertThat(backup.reason()).contains("the primary is still live");
    assertThat(backup.haltCause()).isEqualTo(HaltCause.PRIMARY_STAYS_LIVE);
    assertThat(backup.mayRun()).isFalse();
  }

  @Test
  void unansweredClaimIsRetried() {
    suspect();
    for (int i = 0; i < 5; i++) {
      turn();
      assertThat(actions).filteredOn(Action.ClaimTerm.class::isInstance).hasSize(i + 1);
      backup.onVerdict(Verdict.UNKNOWN, now);
      now += 100 * MS;
      assertThat(backup.state()).isEqualTo(CLAIMING_TO_TAKE_OVER);
    }
  }

  @Test
  void winnerReplaysWholeLogBeforeTakeover() {
    suspect();
    exhausted = false;
    backup.onVerdict(Verdict.WON, now);
    now += 1000 * MS;
    turn();
    assertThat(backup.state()).isEqualTo(CATCHING_UP);
    exhausted = true;
    turn();
    assertThat(live.state()).isEqualTo(UNPROTECTED);
  }

  @Test
  void winnerWithWholeLogGoesLiveAtOnce() {
    suspect();
    backup.onVerdict(Verdict.WON, now);
    turn();
    assertThat(live.state()).isEqualTo(UNPROTECTED);
  }

  @Test
  void acknowledgementsTellWhetherTheBackupReachesTheClients() {
    pair();
    for (boolean connected : new boolean[] {true, false}) {
      backup.onNetwork(connected);
      now += 25 * MS;
      turn();
      assertThat(lastAcknowledgement().networkConnected()).isEqualTo(connected);
    }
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
  void plannedTakeoverNeedsTheFlag() {
    pair();
    deliver(new HandOver("why"));
    turn();
    assertThat(actions)
        .contains(new Action.ClaimTerm(new Term("machine", 2), ReplicaId.NONE, false))
        .doesNotHaveAnyElementsOfTypes(Action.CloseChannel.class);
    assertThat(live).isNull();
    backup.onVerdict(Verdict.WON, now);
    turn();
    assertThat(actions).hasAtLeastOneElementOfType(Action.CloseChannel.class);
    assertThat(live.state()).isEqualTo(UNPROTECTED);
  }

  /** One lost answer must not make the primary lose patience. */
  @Test
  void plannedTakeoverDoesNotWaitUntilTestAndSetHasAnsweredAQuestion() {
    pair();
    backup.useArbiter("t1=a:1", now);
    deliver(new HandOver("why"));
    turn();
    assertThat(actions).hasAtLeastOneElementOfType(Action.ClaimTerm.class);
  }

  /** If the backup waited, the primary would lose patience, and with it its backup. */
  @Test
  void plannedTakeoverDoesNotWaitForANetworkThatBothHaveLost() {
    pair();
    backup.onNetwork(true);
    backup.onNetwork(false);
    deliver(new HandOver("why"));
    turn();
    assertThat(actions).hasAtLeastOneElementOfType(Action.ClaimTerm.class);
  }

  @Test
  void takeoverRepeatsOutputsNotKnownReleased() {
    pair();
    Output first = output("a");
    Output second = output("b");
    deliver(batch(50, first.entry(), second.entry()));
    backup.onOutput(first, new LogPosition(0));
    backup.onOutput(second, new LogPosition(1));
    deliver(new Batch(end, 0, new byte[0], 50, new LogPosition(1), 0));
    takeOver();
    assertThat(released()).containsExactly("b");
  }

  @Test
  void releasesNothingBeforeTakeover() {
    pair();
    Output output = output("a");
    deliver(batch(50, output.entry()));
    backup.onOutput(output, new LogPosition(0));
    turn();
    backup.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    exhausted = false;
    backup.onVerdict(Verdict.WON, now);
    turn();
    assertThat(released()).isEmpty();
  }

  @Test
  void guestTimeNeverGoesBackAtTakeover() {
    pair();
    deliver(
        new Batch(
            end, 1, EntryCodec.pack(List.of(new ClockRead(5, 9_000))), 50, LogPosition.START, 100));
    assertThat(backup.continuingClock(now, 0).ticksAt(now)).isEqualTo(9_000);
    now += 10 * MS; // 100,000 ticks
    assertThat(backup.continuingClock(now, 0).ticksAt(now)).isEqualTo(100_100);
  }

  @Test
  void divergedBackupNeverGoesLive() {
    pair();
    backup.onDivergence("diverged at count 7");
    assertThat(backup.state()).isEqualTo(HALTED);
    backup.onChannelClosed(ReplicaId.NONE, "reset");
    backup.onVerdict(Verdict.WON, now);
    turn();
    assertThat(backup.state()).isEqualTo(HALTED);
    assertThat(backup.reason()).isEqualTo("diverged at count 7");
    assertThat(backup.haltCause()).isEqualTo(HaltCause.DIVERGED);
  }

  @Test
  void winnerWaitsForTheSharedDisk() {
    FollowerProtocol withDisk =
        new FollowerProtocol(OWN, Settings.SMALL, log, true, entry -> {}, (from, to, why) -> {});
    withDisk.onMessage(ReplicaId.NONE, new Hello(OWN, 0, "", false), now);
    withDisk.onMessage(ReplicaId.NONE, STATE_AT_POWER_ON, now);
    withDisk.onRestored();
    withDisk.onMessage(ReplicaId.NONE, new Begin(LogPosition.START), now);
    withDisk.onChannelClosed(ReplicaId.NONE, "reset");
    withDisk.onVerdict(Verdict.WON, now);
    withDisk.afterRun(now, 0, true, false);
    assertThat(withDisk.takeActions())
        .contains(new Action.OpenDisk(new Term("machine", 2)))
        .doesNotContain(new Action.TakeOver());
    withDisk.onDiskOpened();
    withDisk.afterRun(now, 0, true, false);
    assertThat(withDisk.takeActions())
        .containsExactly(new Action.ShowTerm(new Term("machine", 2)), new Action.TakeOver());
  }

  // ---- power-off -------------------------------------------------------------------------------

  @Test
  void powerOffWithoutOutputsNeedsNoClaim() {
    pair();
    deliver(batch(50, new PoweredOff(50)));
    off = true;
    turn();
    assertThat(lastAcknowledgement().receivedEnd()).isEqualTo(new LogPosition(1));
    assertThat(backup.state()).isEqualTo(POWERED_OFF);
  }

  @Test
  void silenceAfterEndOfLogCausesNoBusyLoop() {
    pair();
    deliver(batch(50, new PoweredOff(50)));
    exhausted = false;
    now += 1000 * MS;
    turn();
    assertThat(backup.state()).isEqualTo(BACKUP);
    assertThat(backup.nextDeadline()).isGreaterThan(now);
  }

  @Test
  void powerOffWaitsUntilAllOutputsAreReleased() {
    powerOffWithOneOutput();
    assertThat(backup.state()).isEqualTo(BACKUP);
    deliver(new Batch(end, 0, new byte[0], 50, new LogPosition(1), 0));
    backup.onChannelClosed(ReplicaId.NONE, "closed by the primary");
    turn();
    assertThat(backup.state()).isEqualTo(POWERED_OFF);
    assertThat(released()).isEmpty();
  }

  @Test
  void primaryLostDuringPowerOffIsTakenOver() {
    powerOffWithOneOutput();
    takeOver();
    assertThat(released()).containsExactly("bye");
    assertThat(live.state()).isEqualTo(POWERED_OFF);
  }

  @Test
  void silenceAfterLastReleaseRaisesNoSuspicion() {
    powerOffWithOneOutput();
    off = false; // it has yet to replay the end
    deliver(new Batch(end, 0, new byte[0], 50, new LogPosition(1), 0));
    passTime(1000, () -> {});
    assertThat(backup.state()).isEqualTo(BACKUP);
    off = true;
    turn();
    assertThat(backup.state()).isEqualTo(POWERED_OFF);
  }

  private void powerOffWithOneOutput() {
    pair();
    Output bye = output("bye");
    deliver(batch(50, bye.entry(), new PoweredOff(50)));
    backup.onOutput(bye, new LogPosition(0));
    off = true;
    turn();
  }

  // ---- vocabulary ------------------------------------------------------------------------------

  private void pair() {
    deliver(new Hello(OWN, 0, "", false));
    receiveState();
    turn();
    actions.clear();
  }

  private void receiveState() {
    deliver(STATE_AT_POWER_ON);
    backup.onRestored();
    deliver(new Begin(LogPosition.START));
    assertThat(backup.state()).isEqualTo(BACKUP);
  }

  private void suspect() {
    pair();
    backup.onChannelClosed(ReplicaId.NONE, "reset");
    assertThat(backup.state()).isEqualTo(CLAIMING_TO_TAKE_OVER);
  }

  private void takeOver() {
    backup.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    backup.onVerdict(Verdict.WON, now);
    turn();
  }

  private void deliver(Message message) {
    backup.onMessage(ReplicaId.NONE, message, now);
    if (message instanceof Batch batch) {
      end = batch.end();
    }
    collect();
  }

  private Batch batch(long horizon, LogEntry... entries) {
    List<LogEntry> list = List.of(entries);
    return new Batch(end, list.size(), EntryCodec.pack(list), horizon, LogPosition.START, 0);
  }

  private static Output output(String text) {
    return new Output(0, OutputKind.CONSOLE, text.getBytes(StandardCharsets.UTF_8));
  }

  private void turn() {
    backup.onTick(now, 0);
    backup.afterRun(now, 0, exhausted, off);
    collect();
  }

  private void passTime(long millis, Runnable everyTime) {
    for (int i = 0; i < millis / 10; i++) {
      now += 10 * MS;
      everyTime.run();
      turn();
    }
  }

  private void beatFromPrimary() {
    backup.onHeartbeat(new Heartbeat(new Term("machine", 1), Heartbeat.Sender.PRIMARY, 0), now);
  }

  /** Collects actions, and carries out a takeover as the replica does. */
  private void collect() {
    for (Action action : backup.takeActions()) {
      actions.add(action);
      if (action instanceof Action.TakeOver) {
        live = backup.takeOver(backup.continuingClock(now, 0), entry -> {});
        live.afterRun(now, 0, GuestMotion.STANDS);
        actions.addAll(live.takeActions());
      }
    }
  }

  private <T extends Message> List<T> sent(Class<T> type) {
    return actions.stream()
        .filter(Action.Send.class::isInstance)
        .map(action -> ((Action.Send) action).message())
        .filter(type::isInstance)
        .map(type::cast)
        .toList();
  }

  private Acknowledgement lastAcknowledgement() {
    List<Acknowledgement> all = sent(Acknowledgement.class);
    return all.getLast();
  }

  private List<String> released() {
    return actions.stream()
        .filter(Action.Release.class::isInstance)
        .map(action -> ((Action.Release) action).output().data())
        .map(data -> new String(data, StandardCharsets.UTF_8))
        .toList();
  }
}
