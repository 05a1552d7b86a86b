package vmft.protocol.explore;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import vmft.channel.Message;
import vmft.channel.Peer;
import vmft.channel.ReplicaId;
import vmft.core.Term;
import vmft.engine.GuestClock;
import vmft.log.LogEntry;
import vmft.log.LogEntry.OutputKind;
import vmft.log.LogPosition;
import vmft.log.MachineIdentity;
import vmft.protocol.Action;
import vmft.protocol.FollowerProtocol;
import vmft.protocol.GuestMotion;
import vmft.protocol.LiveProtocol;
import vmft.protocol.ProtocolSettings;
import vmft.protocol.ReplicaProtocol;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;
import vmft.protocol.TermHolder;
import vmft.replay.Output;
import vmft.replay.Replayer;
import vmft.tas.TestAndSet.Verdict;

/**
 * The real protocol of one replica, around a guest that only produces outputs. Each output lists
 * who has produced it and all before it, such as "aab". Time stands still; a timeout is a closed
 * channel.
 */
final class Member {
  private static final String ARBITER = "arbiter";
  private static final MachineIdentity MACHINE =
      new MachineIdentity(new Term("machine", 1), "image", "memory=1", "engine", 0);
  private static final ProtocolSettings USUAL = ProtocolSettings.defaults();
  private static final ProtocolSettings SETTINGS =
      new ProtocolSettings(
          USUAL.silence(),
          USUAL.log(),
          new ProtocolSettings.Questions(Duration.ofSeconds(1), Duration.ZERO),
          USUAL.networkLimit(),
          USUAL.digests());

  /** What can happen to a replica. */
  sealed interface Event {}

  enum Command implements Event {
    JOIN,
    PRODUCE,
    CATCH_UP,
    HAND_OVER,
    DISMISS
  }

  /**
   * @param opens whether the message is the first of a new connection
   */
  record Received(ReplicaId channel, Message message, boolean opens) implements Event {}

  record Closed(ReplicaId channel) implements Event {}

  record Answered(Verdict verdict) implements Event {}

  record Read(TermHolder holder) implements Event {}

  private final int index;
  private final List<LogEntry> unreplayed = new ArrayList<>();

  /** The replica's protocol as a backup, or null once it is live. */
  private FollowerProtocol follower;

  /** The replica's protocol once it is live, or null until then. */
  private LiveProtocol live;

  private String history = "";
  private long count;

  /** The first replica starts the machine. */
  Member(int index) {
    this.index = index;
    if (index == 0) {
      live =
          LiveProtocol.elected(
              false,
              MACHINE,
              ARBITER,
              SETTINGS,
              new GuestClock(0, 0),
              entry -> {},
              (from, to, why) -> {});
    } else {
      Replayer log = new Replayer(LogPosition.START, (expected, machine) -> {});
      follower =
          new FollowerProtocol(
              MACHINE, SETTINGS, log, false, unreplayed::add, (from, to, why) -> {});
      follower.useArbiter(ARBITER, 0);
    }
    protocol().introduceAs(new Peer(idOf(index), "host"));
  }

  static ReplicaId idOf(int index) {
    return new ReplicaId(Character.toString('a' + index));
  }

  static int indexOf(String id) {
    return id.charAt(0) - 'a';
  }

  ReplicaProtocol protocol() {
    return live != null ? live : follower;
  }

  Roster roster() {
    return live != null ? live.figures().roster() : follower.roster();
  }

  String history() {
    return history;
  }

  /** Returns the actions that others can notice. */
  List<Action> handle(Event event) {
    if (event instanceof Received it) {
      if (it.opens && protocol().refusalOf(it.message).isPresent()) {
        return List.of(new Action.CloseChannel(it.channel, "it is refused"));
      }
      protocol().onMessage(it.channel, it.message, 0);
    } else if (event instanceof Closed it) {
      protocol().onChannelClosed(it.channel, "it has ended");
    } else if (event instanceof Answered it) {
      protocol().onVerdict(it.verdict, 0);
    } else if (event instanceof Read it) {
      follower.onHolder(Optional.of(it.holder), 0);
    } else {
      obey((Command) event);
    }
    List<Action> visible = new ArrayList<>();
    var _ = carryOut(visible);
    do {
      turn();
    } while (carryOut(visible));
    return List.copyOf(visible);
  }

  private void obey(Command command) {
    switch (command) {
      case JOIN -> follower.join(true, 0);
      case PRODUCE -> {
        Output output = produce(index);
        live.onOutput(output, live.append(output.entry()));
      }
      case CATCH_UP -> follower.afterRun(0, count, true, false);
      case HAND_OVER -> live.handOver("it is planned");
      case DISMISS -> live.dismiss(new ReplicaId(roster().backups().get(0).replica()));
    }
  }

  /** The instruction count tells a backup who the producer was. */
  private Output produce(int producer) {
    history += idOf(producer);
    count += producer + 1;
    return new Output(count, OutputKind.CONSOLE, history.getBytes(UTF_8));
  }

  private void turn() {
    if (live != null) {
      live.onTick(0);
      live.afterRun(0, count, GuestMotion.STANDS);
      return;
    }
    for (LogEntry entry : unreplayed) {
      LogPosition position = new LogPosition(history.length());
      follower.onOutput(produce((int) (entry.count() - count - 1)), position);
    }
    unreplayed.clear();
    follower.onTick(0, count);
    follower.afterRun(0, count, follower.state() != ReplicaState.CATCHING_UP, false);
  }

  /** Returns whether there was anything to do. */
  private boolean carryOut(List<Action> visible) {
    List<Action> actions = protocol().takeActions();
    for (Action action : actions) {
      if (action instanceof Action.AskArbiter question) {
        protocol()
            .onArbiter(
                question, Verdict.WON, 0); // so a replaced replica never learns of it this way
      } else if (action instanceof Action.TakeSnapshot) {
        live.onSnapshotTaken(
            new Message.Snapshot(
                live.logEnd(), count, 0, 0, 0, new byte[0], history.getBytes(UTF_8), List.of()),
            0);
      } else if (action instanceof Action.StartFrom start) {
        history = new String(start.snapshot().consoleOutput(), UTF_8);
        count = start.snapshot().count();
        follower.onRestored();
      } else if (action instanceof Action.TakeOver) {
        live = follower.takeOver(new GuestClock(0, 0), entry -> {});
        follower = null;
      } else {
        visible.add(action);
      }
    }
    return !actions.isEmpty();
  }
}
