package vmft.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static vmft.protocol.ReplicaState.ADDING_BACKUP;
import static vmft.protocol.ReplicaState.BACKUP;
import static vmft.protocol.ReplicaState.CLAIMING_TO_STAY_LIVE;
import static vmft.protocol.ReplicaState.CLAIMING_TO_TAKE_OVER;
import static vmft.protocol.ReplicaState.HALTED;
import static vmft.protocol.ReplicaState.HANDING_OVER;
import static vmft.protocol.ReplicaState.JOINING;
import static vmft.protocol.ReplicaState.POWERED_OFF;
import static vmft.protocol.ReplicaState.PRIMARY;
import static vmft.protocol.ReplicaState.UNPROTECTED;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import vmft.channel.Message;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Hello;
import vmft.channel.Message.Join;
import vmft.channel.Message.Snapshot;
import vmft.channel.Peer;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.engine.GuestClock;
import vmft.log.LogEntry.FrameReceived;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.replay.Output;
import vmft.replay.Replayer;
import vmft.replay.Replayer.DigestCheck;
import vmft.tas.TestAndSet.Verdict;

/** A new backup joins a running machine. Both halves of the protocol talk to each other here. */
class JoinTest {
  private static final long MS = 1_000_000;
  private static final MachineIdentity MACHINE =
      new MachineIdentity(new Term("machine", 1), "image", "memory=1", "engine", 0);
  private static final Join JOIN = new Join("t1=host:1", 0);
  private static final MachineIdentity OWN =
      new MachineIdentity(new Term("other", 1), "image", "memory=1", "engine", 0);

  private LiveProtocol live = elected(MACHINE.in(new Term("machine", 2)), "");
  private final List<Action> liveActions = new ArrayList<>();
  private Replayer log;
  private FollowerProtocol joiner;
  private final List<Action> joinerActions = new ArrayList<>();
  private final Deque<Message> toJoiner = new ArrayDeque<>();
  private boolean connected = true;
  private boolean joinerStands;
  private boolean stateArrives = true;

  /** What each group of arbiter servers answers the live replica. */
  private Function<String, Verdict> arbiter = servers -> Verdict.WON;

  private long now;
  private long count = 70;

  private static LiveProtocol elected(MachineIdentity machine, String servers) {
    return LiveProtocol.elected(
        false,
        machine,
        servers,
        Settings.SMALL,
        new GuestClock(0, 0),
        entry -> {},
        (from, to, why) -> {});
  }

  @BeforeEach
  void machineIsUnprotected() {
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    live.takeActions();
  }

  @Test
  void protectsTheMachineOnceItHasStateAndLog() {
    output("before");
    turn();
    join(OWN);
    assertThat(live.state()).isEqualTo(ADDING_BACKUP);
    assertThat(joiner.state()).isEqualTo(JOINING);
    turns(8);
    assertThat(live.state()).isEqualTo(PRIMARY);
    assertThat(joiner.state()).isEqualTo(BACKUP);
    assertThat(log.receivedEnd()).isEqualTo(live.logEnd());
    assertThat(liveActions).contains(new Action.ShowTerm(new Term("machine", 2)));
  }

  @Test
  void outputsLeaveAtOnceUntilTheTermBegins() {
    stateArrives = false;
    join(OWN);
    output("early");
    turn();
    assertThat(released()).containsExactly("early");

    stateArrives = true;
    turns(8);
    connected = false;
    output("late");
    turn();
    assertThat(released()).containsExactly("early");
    connected = true;
    turns(3);
    assertThat(released()).containsExactly("early", "late");
  }

  @Test
  void cannotClaimBeforeTheTermBegins() {
    stateArrives = false;
    join(OWN);
    turns(8);
    joiner.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    assertThat(joiner.state()).isEqualTo(HALTED);
    assertThat(joiner.reason())
        .isEqualTo("stopped before it could protect the machine: logging channel closed: reset");
    assertThat(joinerActions).doesNotHaveAnyElementsOfTypes(Action.ClaimTerm.class);
  }

  @Test
  void claimsTheTermAfterItsOwn() {
    join(OWN);
    turns(8);
    joiner.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    assertThat(joiner.state()).isEqualTo(CLAIMING_TO_TAKE_OVER);
    assertThat(joinerActions)
        .contains(new Action.ClaimTerm(new Term("machine", 3), ReplicaId.NONE, false));
  }

  @Test
  void liveReplicaNeedsNoClaimWhenTheNewBackupDiesEarly() {
    stateArrives = false;
    join(OWN);
    turns(8);
    live.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    assertThat(live.reason()).contains("reset");
    assertThat(liveActions).doesNotHaveAnyElementsOfTypes(Action.ClaimTerm.class);
  }

  @Test
  void silentBackupGetsMoreTimeWhileItJoins() {
    stateArrives = false;
    join(OWN);
    connected = false;
    turns(500);
    assertThat(live.state()).isEqualTo(ADDING_BACKUP);
    assertThat(joiner.state()).isEqualTo(JOINING);
    turns(501);
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    assertThat(joiner.state()).isEqualTo(HALTED);
  }

  @Test
  void nextAttemptMaySucceed() {
    stateArrives = false;
    join(OWN);
    live.onChannelClosed(ReplicaId.NONE, "reset");
    deliver();
    stateArrives = true;
    join(OWN);
    turns(8);
    assertThat(live.state()).isEqualTo(PRIMARY);
    assertThat(joiner.state()).isEqualTo(BACKUP);
  }

  // ---- another release -------------------------------------------------------------------------

  private static MachineIdentity release(int version) {
    return new MachineIdentity(
        new Term("other", 1), "image", "board=b-" + version, "e " + version, 0);
  }

  private void joinNewerRelease() {
    live.acceptBackup(release(1).in(new Term("machine", 2)));
    join(release(2));
  }

  /** The guest rests only while the last changes travel. */
  @Test
  void newerReleaseTakesTheMachineOver() {
    joinNewerRelease();
    output("while it copies");
    assertThat(live.mayRun()).isTrue();
    turns(12);
    assertThat(released()).containsExactly("while it copies");
    assertThat(liveActions)
        .containsSubsequence(new Action.TakeSnapshot(false), new Action.TakeSnapshot(true));
    assertThat(live.state()).isEqualTo(HANDING_OVER);
    assertThat(live.mayRun()).isFalse();
    assertThat(joiner.state()).isEqualTo(CLAIMING_TO_TAKE_OVER);
    assertThat(joinerActions)
        .contains(new Action.ClaimTerm(new Term("machine", 3), ReplicaId.NONE, false));
    assertThat(joiner.identity()).isEqualTo(release(2).in(new Term("machine", 2)));

    joiner.onVerdict(Verdict.WON, now);
    live.onChannelClosed(ReplicaId.NONE, "won the next term");
    live.onVerdict(Verdict.LOST, now);
    assertThat(live.state()).isEqualTo(HALTED);
  }

  @Test
  void machineRunsOnWhenTheNewerReleaseDies() {
    joinNewerRelease();
    turns(12);
    live.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    assertThat(liveActions)
        .contains(new Action.ClaimTerm(new Term("machine", 3), ReplicaId.NONE, false));
    live.onVerdict(Verdict.WON, now);
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    assertThat(live.mayRun()).isTrue();
  }

  @Test
  void guestDoesNotRestForLong() {
    joinNewerRelease();
    for (int i = 0; live.mayRun(); i++) {
      assertThat(i).isLessThan(10);
      turn();
    }
    stateArrives = false;
    turns(299);
    assertThat(live.state()).isEqualTo(ADDING_BACKUP);
    turns(2);
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    assertThat(live.mayRun()).isTrue();
    assertThat(joiner.state()).isEqualTo(HALTED);
  }

  @Test
  void machineStaysWhereItsClientsAre() {
    live.onNetwork(true);
    joinNewerRelease();
    for (int i = 0; i < 3_100; i++) {
      assertThat(live.mayRun()).isTrue();
      turn();
    }
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    assertThat(live.reason()).endsWith("does not reach the clients' network");
  }

  @Test
  void newerReleaseRefusesALogThatItCannotReplay() {
    connected = false;
    join(release(2));
    joiner.onMessage(ReplicaId.NONE, new Hello(release(1), 0, JOIN.arbiter(), false), now);
    assertThat(joiner.state()).isEqualTo(HALTED);
    assertThat(joiner.reason()).contains("primary has 'b-1', backup has 'b-2'");
  }

  @Test
  void olderReleaseDoesNotGetTheMachine() {
    live.acceptBackup(release(2).in(new Term("machine", 2)));
    join(release(1));
    assertThat(joiner.state()).isEqualTo(HALTED);
    assertThat(joiner.reason()).contains("primary has 'b-2', backup has 'b-1'");
    assertThat(live.state()).isEqualTo(UNPROTECTED);
  }

  // ---- the arbiter ----------------------------------------------------------------------------

  /** The list may be misspelled, or too few of its servers run. */
  @Test
  void protectionBeginsOnlyOnceTestAndSetHasAnswered() {
    live.useArbiter("t1=old:1", now);
    arbiter = servers -> Verdict.UNKNOWN;
    join(OWN);
    turns(2_900);
    assertThat(live.state()).isEqualTo(ADDING_BACKUP);
    turns(200);
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    assertThat(joiner.state()).isEqualTo(HALTED);
    assertThat(joiner.reason())
        .isEqualTo(
            "cannot join the machine: the arbiter does not answer at t1=host:1; this machine uses"
                + " t1=old:1");
    assertThat(liveActions).last().isEqualTo(question("t1=old:1"));
  }

  @Test
  void backupMayBringOtherServers() {
    live.useArbiter("t1=old:1", now);
    join(OWN);
    turns(8);
    assertThat(live.state()).isEqualTo(PRIMARY);
    assertThat(liveActions).contains(question("t1=host:1"));
  }

  /** The servers may be those of an earlier time, when another replica was live. */
  @Test
  void serversThatKnowAnotherHolderEndOnlyTheAttempt() {
    live.useArbiter("t1=old:1", now);
    arbiter = servers -> servers.equals("t1=old:1") ? Verdict.WON : Verdict.LOST;
    join(OWN);
    turns(2);
    assertThat(joiner.state()).isEqualTo(HALTED);
    assertThat(live.state()).isEqualTo(UNPROTECTED);
  }

  @Test
  void liveReplicaRepeatsItsLastWonClaimAndHaltsOnceReplaced() {
    live.useArbiter("t1=host:1", now);
    turns(1);
    assertThat(liveActions).contains(question("t1=host:1"));
    arbiter = servers -> Verdict.LOST;
    turns(260);
    assertThat(live.state()).isEqualTo(HALTED);
    assertThat(live.reason()).startsWith("lost the claim");
  }

  private static Action question(String servers) {
    return new Action.AskArbiter(servers, new Term("machine", 2), ReplicaId.NONE);
  }

  @Test
  void backupThatCannotTakeOverDoesNotProtect() {
    join(OWN);
    joiner.onDisk(false);
    turns(2_900);
    assertThat(live.state()).isEqualTo(ADDING_BACKUP);
    turns(200);
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    assertThat(joiner.reason()).endsWith("could not take over: the backup does not reach the disk");
  }

  @Test
  void backupWhoseReplayStandsIsNotAdded() {
    stateArrives = false;
    join(OWN);
    for (int i = 0; i < 20; i++) {
      count += 10;
      turn();
    }
    stateArrives = true;
    joinerStands = true;
    turns(1100);
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    assertThat(live.reason()).contains("replayed nothing");
    assertThat(live.cpuShare()).isEqualTo(1);
  }

  /** What has been sent may wait in buffers for a while. */
  @Test
  void slowNetworkMayTakeLongToBringTheState() {
    stateArrives = false;
    join(OWN);
    count += 10;
    turns(2_000);
    assertThat(live.state()).isEqualTo(ADDING_BACKUP);
    stateArrives = true;
    turns(8);
    assertThat(live.state()).isEqualTo(PRIMARY);
  }

  @Test
  void machineWhoseProtectionIsOffTakesNoBackup() {
    join(OWN);
    turns(8);
    assertThat(live.unprotect()).isEmpty();
    turns(2);
    live.onVerdict(Verdict.WON, now);
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    assertThat(live.refusalOf(JOIN)).get().asString().contains("./vmft reprotect machine");
    assertThat(live.reprotect()).isEmpty();
    assertThat(live.refusalOf(JOIN)).isEmpty();
  }

  // ----------------------------------------------------------------------------------------------

  @Test
  void eachBackupThatCouldClaimGetsATermOfItsOwn() {
    join(OWN);
    turns(8);
    live.onChannelClosed(ReplicaId.NONE, "reset");
    turn();
    assertThat(live.state()).isEqualTo(CLAIMING_TO_STAY_LIVE);
    live.onVerdict(Verdict.WON, now);
    join(OWN);
    assertThat(joiner.identity().term().number()).isEqualTo(3);
    turns(8);
    assertThat(terms()).extracting(Term::number).containsExactly(2L, 3L, 3L);
  }

  @Test
  void frozenLiveReplicaIsGivenUp() {
    connected = false;
    join(OWN);
    joiner.onTick(now + 9_999 * MS, 0);
    assertThat(joiner.state().isFinal()).isFalse();
    joiner.onTick(now + 10_000 * MS, 0);
    assertThat(joiner.state()).isEqualTo(HALTED);
    assertThat(joiner.reason()).contains("has not answered for 10 s");
  }

  @Test
  void machineStartedWithoutBackupTakesOneOnceAllowed() {
    LiveProtocol alone =
        LiveProtocol.unprotected(new GuestClock(0, 0), entry -> {}, (from, to, why) -> {});
    assertThat(alone.refusalOf(JOIN)).isPresent();
    alone.acceptBackup(MACHINE);
    assertThat(alone.refusalOf(JOIN)).isEmpty();
    alone.onMessage(ReplicaId.NONE, JOIN, now);
    assertThat(alone.state()).isEqualTo(ADDING_BACKUP);
    long expected = ProtocolSettings.defaults().silence().firstLimit().toNanos() / 4;
    assertThat(alone.takeActions())
        .contains(new Action.Send(new Hello(MACHINE, expected, JOIN.arbiter(), false)));
  }

  @Test
  void electedReplicaRunsAtOnceAndTakesABackup() {
    MachineIdentity third = MACHINE.in(new Term("machine", 3));
    LiveProtocol elected = elected(third, JOIN.arbiter());
    elected.onTick(now);
    assertThat(elected.mayRun()).isTrue();
    assertThat(elected.refusalOf(JOIN)).isEmpty();
    now += 2_500 * MS;
    elected.onTick(now);
    // It repeats its claim, so that it learns when another replica has replaced it.
    Action.AskArbiter question =
        new Action.AskArbiter(JOIN.arbiter(), new Term("machine", 3), ReplicaId.NONE);
    assertThat(elected.takeActions())
        .containsExactly(new Action.ShowTerm(new Term("machine", 3)), question);
    elected.onArbiter(question, Verdict.LOST, now);
    assertThat(elected.state()).isEqualTo(HALTED);
  }

  @Test
  void backupOfAnotherMachineIsNotAdded() {
    join(new MachineIdentity(new Term("other", 1), "another image", "memory=1", "engine", 0));
    assertThat(joiner.state()).isEqualTo(HALTED);
    assertThat(joiner.reason()).contains("guest image", "another image");
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    assertThat(live.reason()).contains("another image");
  }

  @Test
  void backupThatCannotKeepUpIsGivenUp() {
    stateArrives = false;
    join(OWN);
    connected = false;
    for (int i = 0; i < 10; i++) {
      live.append(new FrameReceived(count, new byte[200]));
      turn();
    }
    assertThat(live.state()).isEqualTo(UNPROTECTED);
    assertThat(live.reason()).contains("cannot keep up");
    assertThat(live.mayRun()).isTrue();
  }

  @Test
  void powerOffEndsTheAttempt() {
    stateArrives = false;
    join(OWN);
    live.onMachineOff(count, "switched off");
    turn();
    assertThat(live.state()).isEqualTo(POWERED_OFF);
    assertThat(liveActions).hasAtLeastOneElementOfType(Action.CloseChannel.class);
  }

  @Test
  void primaryReportsTheLongerSilenceLimitOfThePair() {
    assertThat(live.figures().silenceLimitNanos(now)).isZero();
    join(OWN);
    turns(8);
    joiner.shared.patience().with(Peer.UNNAMED).onSilence(700 * MS, now);
    turns(4);
    assertThat(joiner.silenceLimitNanos(now)).isEqualTo(2_800 * MS);
    assertThat(live.figures().silenceLimitNanos(now)).isEqualTo(2_800 * MS);
  }

  @Test
  void capOfOneBackupBindsItsPrimaryAndAllLaterReplicas() {
    live.shared
        .patience()
        .with(Peer.UNNAMED)
        .onSilence(60_000 * MS, now); // without a cap, 10 s from now on
    join(OWN, capped(600));
    turns(8);
    assertThat(live.figures().silenceLimitNanos(now)).isEqualTo(600 * MS);

    for (int takeover = 0; takeover < 2; takeover++) {
      long silentSince = now;
      while (joiner.state() == BACKUP) {
        now += 10 * MS;
        joiner.onTick(now, count);
      }
      assertThat(now - silentSince).isBetween(570 * MS, 610 * MS);
      joiner.onVerdict(Verdict.WON, now);
      live = joiner.takeOver(joiner.continuingClock(now, count), entry -> {});
      join(OWN);
      turns(8);
      assertThat(live.state()).isEqualTo(PRIMARY);
      assertThat(joiner.silenceCapNanos()).isEqualTo(600 * MS);
      assertThat(live.figures().silenceLimitNanos(now)).isEqualTo(600 * MS);
    }
  }

  @Test
  void backupThatFailsToJoinLeavesNoCap() {
    stateArrives = false;
    join(OWN, capped(600));
    turns(8);
    live.onChannelClosed(ReplicaId.NONE, "reset");
    assertThat(live.silenceCapNanos()).isZero();
  }

  @Test
  void onlyAnUnprotectedMachineTakesANewBackup() {
    assertThat(live.refusalOf(JOIN)).isEmpty();
    assertThat(live.refusalOf(new Hello(OWN, 0, "", false))).get().asString().contains("--join");
    join(OWN);
    assertThat(live.refusalOf(JOIN)).isPresent();
    turns(8);
    assertThat(live.refusalOf(JOIN)).get().asString().contains("has a backup already");
    assertThat(joiner.refusalOf(new Hello(OWN, 0, "", false))).isPresent();
  }

  // ---- vocabulary ------------------------------------------------------------------------------

  private static ProtocolSettings capped(long millis) {
    return Settings.SMALL.withSilenceCap(Duration.ofMillis(millis));
  }

  private void join(MachineIdentity own) {
    join(own, Settings.SMALL);
  }

  private void join(MachineIdentity own, ProtocolSettings settings) {
    log = new Replayer(LogPosition.START, DigestCheck::strict);
    joiner = new FollowerProtocol(own, settings, log, false, entry -> {}, (from, to, why) -> {});
    toJoiner.clear();
    joiner.useArbiter(JOIN.arbiter(), now);
    joiner.join(false, now);
    deliver();
  }

  private void output(String text) {
    Output output = new Output(count, OutputKind.CONSOLE, text.getBytes(UTF_8));
    live.onOutput(output, live.append(output.entry()));
  }

  private void turns(int number) {
    for (int i = 0; i < number; i++) {
      turn();
    }
  }

  /** Both replicas take a turn; the joining machine stands where the live one does. */
  private void turn() {
    now += 10 * MS;
    live.onTick(now);
    live.afterRun(now, count, GuestMotion.RUNS);
    deliver();
    if (joiner != null) {
      long executed = joinerStands ? Math.min(70, log.horizon()) : log.horizon();
      joiner.onTick(now, executed);
      joiner.afterRun(now, executed, true, false);
      deliver();
    }
  }

  /** Carries messages to and fro until both sides are silent. */
  private void deliver() {
    for (boolean more = true; more; ) {
      more = false;
      for (Action action : live.takeActions()) {
        liveActions.add(action);
        if (action instanceof Action.AskArbiter question) {
          live.onArbiter(question, arbiter.apply(question.servers()), now);
        }
        more |= perform(action);
      }
      for (Action action : joiner == null ? List.<Action>of() : joiner.takeActions()) {
        joinerActions.add(action);
        if (action instanceof Action.AskArbiter question) {
          joiner.onArbiter(question, Verdict.WON, now);
        }
        if (action instanceof Action.Send send && connected) {
          live.onMessage(ReplicaId.NONE, send.message(), now);
          more = true;
        }
      }
    }
  }

  private boolean perform(Action action) {
    if (action instanceof Action.TakeSnapshot) {
      live.onSnapshotTaken(
          new Snapshot(live.logEnd(), count, 0, 0, 0, new byte[0], new byte[0], List.of()), now);
      return true;
    }
    if (action instanceof Action.Send send) {
      toJoiner.addLast(send.message());
    }
    boolean arrives = connected && !toJoiner.isEmpty();
    while (connected && !toJoiner.isEmpty()) {
      Message message = toJoiner.removeFirst();
      if (message instanceof Batch && stateArrives) {
        joiner.onRestored();
      }
      joiner.onMessage(ReplicaId.NONE, message, now);
    }
    return arrives;
  }

  private List<String> released() {
    return liveActions.stream()
        .filter(Action.Release.class::isInstance)
        .map(action -> new String(((Action.Release) action).output().data(), UTF_8))
        .toList();
  }

  private List<Term> terms() {
    return liveActions.stream()
        .filter(Action.ShowTerm.class::isInstance)
        .map(action -> ((Action.ShowTerm) action).term())
        .toList();
  }
}
