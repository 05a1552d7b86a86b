package vmft.replica;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import java.util.function.Consumer;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.Peer;
import vmft.channel.ReplicaId;
import vmft.console.ConsoleState;
import vmft.log.LogEntry;
import vmft.log.LogPosition;
import vmft.log.Mark;
import vmft.protocol.Action;
import vmft.protocol.HaltCause;
import vmft.protocol.Lifecycle;
import vmft.protocol.Rejection;
import vmft.protocol.ReplicaProtocol;
import vmft.protocol.ReplicaState;
import vmft.protocol.TermHolder;
import vmft.store.ConsoleTail;
import vmft.tas.TestAndSet.Verdict;

/**
 * One copy of a machine, advanced turn by turn: a {@link LiveReplica} or a {@link FollowerReplica}.
 * It hands what arrives to its protocol and carries out the protocol's actions. It never blocks.
 *
 * <p>For one thread at a time; other threads deposit what they receive. Times are monotonic
 * nanoseconds and never decrease from call to call.
 */
public abstract sealed class Replica permits LiveReplica, FollowerReplica {
  final GuardedMachine machine;
  final ReplicaPorts ports;
  final Milestones milestones;
  final Durability durability;

  Replica(GuardedMachine machine, ReplicaPorts ports, Milestones milestones) {
    this.machine = machine;
    this.ports = ports;
    this.milestones = milestones;
    this.durability = ports.durability();
  }

  /** Passes log entries on to the store, too. */
  static Consumer<LogEntry> stored(Consumer<LogEntry> trace, ReplicaPorts ports) {
    return ports.durability().exists() ? trace.andThen(ports.durability()::append) : trace;
  }

  /** Reports the steps of a replica's life to the operator, and marks them in its trace. */
  static final class Milestones implements Lifecycle.Listener {
    private final ReplicaPorts ports;
    private final GuardedMachine machine;
    final OutputMarks outputs;
    long now;
    private long lastMessageAt;
    private boolean clientsWait;

    Milestones(GuardedMachine machine, ReplicaPorts ports) {
      this.machine = machine;
      this.outputs = new OutputMarks(ports.marks());
      this.ports = ports;
    }

    void report(Milestone.Kind kind, String detail) {
      report(kind, detail, Facts.NONE);
    }

    void report(Milestone.Kind kind, String detail, Facts facts) {
      ports.milestone(new Milestone(kind, now, detail, facts));
    }

    /**
     * @param why see {@link ReplicaStatus#clientsWait}
     */
    void onClientsWait(String why) {
      if (clientsWait != (why != null)) {
        clientsWait = why != null;
        report(
            clientsWait ? Milestone.Kind.CLIENTS_WAIT : Milestone.Kind.CLIENTS_SERVED,
            why == null ? "" : why);
      }
    }

    @Override
    public void onTransition(ReplicaState from, ReplicaState to, String reason) {
      markOf(from, to)
          .ifPresent(it -> ports.marks().mark(it, 0, machine.horizon(), reason.getBytes(UTF_8)));
      switch (to) {
        case CLAIMING_TO_STAY_LIVE -> report(Milestone.Kind.SUSPECTED, reason);
        case CLAIMING_TO_TAKE_OVER -> {
          ports.milestone(new Milestone(Milestone.Kind.LAST_MESSAGE, lastMessageAt, ""));
          report(Milestone.Kind.SUSPECTED, reason);
        }
        case HANDING_OVER -> report(Milestone.Kind.HANDING_OVER, reason);
        case CATCHING_UP, AWAITING_HEIR -> {
          if (from.isClaiming()) {
            report(Milestone.Kind.TERM_WON, reason);
          }
        }
        case UNPROTECTED, PRIMARY -> onLive(from, to, reason);
        case HALTED -> report(Milestone.Kind.HALTED, reason);
        case POWERED_OFF -> report(Milestone.Kind.POWERED_OFF, reason);
        case PAIRING, JOINING, REJOINING, BACKUP, ADDING_BACKUP -> {}
      }
      report(
          Milestone.Kind.STATE_CHANGED,
          from + " to " + to + ": " + reason,
          Facts.transition(from, to));
    }

    private static Optional<Mark.Kind> markOf(ReplicaState from, ReplicaState to) {
      return Optional.ofNullable(
          switch (to) {
            case CLAIMING_TO_STAY_LIVE, CLAIMING_TO_TAKE_OVER -> Mark.Kind.SUSPECTED;
            case HANDING_OVER -> Mark.Kind.HANDING_OVER;
            case BACKUP -> Mark.Kind.JOINED;
            case HALTED -> Mark.Kind.HALTED;
            case UNPROTECTED, PRIMARY ->
                switch (from) {
                  case CATCHING_UP -> Mark.Kind.TOOK_OVER;
                  case PAIRING, ADDING_BACKUP ->
                      to == ReplicaState.PRIMARY ? Mark.Kind.PROTECTED : null;
                  default -> Mark.Kind.STAYED_LIVE;
                };
            default -> null;
          });
    }

    private void onLive(ReplicaState from, ReplicaState to, String reason) {
      boolean hasBackup = to == ReplicaState.PRIMARY;
      if (from == ReplicaState.ADDING_BACKUP) {
        report(hasBackup ? Milestone.Kind.PROTECTED : Milestone.Kind.JOIN_FAILED, reason);
      } else if (from != ReplicaState.PAIRING) {
        if (from == ReplicaState.CATCHING_UP) {
          report(Milestone.Kind.LOG_REPLAYED, "replayed the whole log");
        } else {
          report(Milestone.Kind.TERM_WON, "won the next term");
        }
        report(
            Milestone.Kind.LIVE,
            reason,
            hasBackup ? Facts.about(Facts.Topic.BACKUP_KEPT) : Facts.NONE);
      }
    }
  }

  // ---- what arrives ----------------------------------------------------------------------------

  /** See {@link ReplicaProtocol#refusalOf}. */
  public Optional<Rejection> refusalOf(Message first) {
    return protocol().refusalOf(first);
  }

  public final void onMessage(ReplicaId channel, Message message, long now) {
    milestones.now = now;
    milestones.lastMessageAt = now;
    receive(channel, message, now);
    carryOutActions();
  }

  public final void onHeartbeat(Heartbeat heartbeat, long now) {
    protocol().onHeartbeat(heartbeat, now);
  }

  public final void onChannelClosed(ReplicaId channel, String reason, long now) {
    milestones.now = now;
    protocol().onChannelClosed(channel, reason);
    carryOutActions();
  }

  /** The arbiter has answered {@link ReplicaPorts#claimTerm}. */
  public final void onVerdict(Verdict verdict, long now) {
    milestones.now = now;
    if (verdict == Verdict.UNKNOWN) {
      milestones.report(Milestone.Kind.CLAIM_UNANSWERED, "the arbiter did not answer; retrying");
    }
    protocol().onVerdict(verdict, now);
    carryOutActions();
  }

  /** See {@link FollowerProtocol#onHolder}. */
  public void onHolder(Optional<TermHolder> holder, long now) {}

  /** See {@link FollowerProtocol#depose}. */
  public void depose(long term, String why) {}

  /** See {@link ReplicaProtocol#introduceAs}. */
  public final void introduceAs(Peer name) {
    protocol().introduceAs(name);
  }

  /** See {@link ReplicaProtocol#useArbiter}. */
  public final void useArbiter(String servers, long now) {
    protocol().useArbiter(servers, now);
  }

  /** The arbiter has answered {@link ReplicaPorts#askArbiter}. */
  public final void onArbiter(Action.AskArbiter question, Verdict verdict, long now) {
    milestones.now = now;
    protocol().onArbiter(question, verdict, now);
    carryOutActions();
  }

  /** The store of a durable machine has synced or failed. */
  public abstract void onStore(long now);

  /** Returns the stage of the store, or null without one. */
  public final Durability.Stage storeStage() {
    return durability.exists() ? durability.report().stage() : null;
  }

  /** See {@link Durability#onLapsed}. */
  public final void onStoreLapsed(long now) {
    durability.onLapsed(now);
    onStore(now);
  }

  /** The console as the machine has left it, with the outputs that are held. */
  final ConsoleTail consoleTail() {
    return new ConsoleTail(ports.consoleWritten(), ports.consoleOutput()).after(protocol().held());
  }

  /** The shared disk is open in the term of {@link ReplicaPorts#openDisk}. */
  public void onDiskOpened(long now) {}

  /**
   * The disk server has accepted a later term: another replica is live, so this one halts.
   *
   * @param reason one line
   */
  public final void onDiskLost(String reason, long now) {
    milestones.now = now;
    protocol().onDiskLost(reason);
    carryOutActions();
  }

  /**
   * Input from outside: frames, console bytes, disk answers, operator commands. It reaches the
   * guest only on a live replica.
   */
  public abstract void onInput(Input input);

  // ---- the duty cycle --------------------------------------------------------------------------

  /**
   * Does what is due, lets the guest run to its next stop, and sends the results.
   *
   * @return when the next turn is due at the latest; {@code now} or earlier for at once
   */
  public final long turn(long now) {
    milestones.now = now;
    protocol().onNetwork(ports.contact());
    protocol().onDisk(ports.diskReachable());
    return takeTurn(now);
  }

  abstract long takeTurn(long now);

  /**
   * Does what has become due during a {@linkplain ReplicaPorts#beginSharedRun shared run}.
   *
   * @return when to call this again; {@code now} or earlier if the guest must stop instead
   */
  public long duringRun(long now) {
    return now;
  }

  /** Acknowledges the log if that is due, as each turn does before the guest runs. */
  public void acknowledge(long now) {}

  /**
   * Whether a batch or an acknowledgement that has arrived between two turns, or during a shared
   * run, calls for another turn. If not, the turn that is due anyway will do, and the replica's
   * thread can sleep on.
   */
  public abstract boolean needsTurn(long now);

  abstract ReplicaProtocol protocol();

  final void carryOutActions() {
    milestones.outputs.onAcknowledged(protocol().acknowledgedEnd(), logEnd());
    for (Action action : protocol().takeActions()) {
      switch (action) {
        case Action.Send send -> {
          beforeSending(send.message());
          ports.send(send.channel(), send.message());
        }
        case Action.SendHeartbeat beat -> ports.sendHeartbeat(beat.channel(), beat.heartbeat());
        case Action.CloseChannel close -> ports.closeChannel(close.channel(), close.reason());
        case Action.ClaimTerm claim -> {
          milestones.report(Milestone.Kind.CLAIM_SENT, "");
          ports.claimTerm(claim);
        }
        case Action.AskArbiter question -> ports.askArbiter(question);
        case Action.ShowTerm shown -> ports.showTerm(shown.term());
        default -> carryOut(action);
      }
    }
    ports.flushOutputs();
    milestones.outputs.onReleased(protocol().releasedEnd(), logEnd());
  }

  /** End of the entries that this replica has recorded or received. */
  abstract LogPosition logEnd();

  void receive(ReplicaId channel, Message message, long now) {
    protocol().onMessage(channel, message, now);
  }

  void beforeSending(Message message) {}

  /** Carries out an action that only this kind of replica knows. */
  abstract void carryOut(Action action);

  /**
   * The replica that the host must drive from now on: a follower that has taken over returns the
   * new live replica, any other replica returns itself.
   */
  public Replica successor() {
    return this;
  }

  // ---- what others see -------------------------------------------------------------------------

  /** How much console input the machine has taken. */
  public abstract ConsoleState console();

  public abstract ReplicaStatus status(long now);

  public final ReplicaState state() {
    return protocol().state();
  }

  /** Returns why the replica has halted, or null if it has not. */
  public final HaltCause haltCause() {
    return protocol().haltCause();
  }

  /** Why the replica is in its state; one line. */
  public final String reason() {
    return protocol().reason();
  }
}
