package vmft.protocol;

import java.util.Optional;
import vmft.channel.Heartbeat;
import vmft.channel.HostAndPort;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.replay.Output;

/** An effect that the protocol wants. The replica carries actions out in the order given. */
public sealed interface Action {
  /** Send a message over a logging channel. */
  record Send(ReplicaId channel, Message message) implements Action {
    /** Creates the action for a message to the primary. */
    public Send(Message message) {
      this(ReplicaId.NONE, message);
    }
  }

  /** Send a heartbeat over UDP. */
  record SendHeartbeat(ReplicaId channel, Heartbeat heartbeat) implements Action {}

  /** Close a logging channel and never use it again. */
  record CloseChannel(ReplicaId channel, String reason) implements Action {
    /** The one to the primary. */
    public CloseChannel(String reason) {
      this(ReplicaId.NONE, reason);
    }
  }

  /** Open the channel to a new primary with a message. A failure counts as a closed channel. */
  record Connect(HostAndPort primary, long term, Message first) implements Action {}

  /**
   * Claim the next term.
   *
   * @param heir the backup that stays a member; {@link ReplicaId#NONE} if none does
   * @param probeFirst whether the arbiter must answer a probe first. The partner was silent, so
   *     this host may be unable to receive, and it could win without learning of it. Or its link
   *     may drop full packets, and no backup could join it
   */
  record ClaimTerm(Term term, ReplicaId heir, boolean probeFirst) implements Action {}

  /** Read who holds the newest term; {@link FollowerProtocol#onHolder} takes the answer. */
  record ReadHolder(MachineId machine) implements Action {}

  /**
   * Ask whether the arbiter answers, and repeat the last claim that this replica has won. {@link
   * ReplicaProtocol#onArbiter} takes the answer.
   *
   * @param servers in the form of {@code --tas}; later claims go to them as well
   * @param won null if there is none
   * @param heir as in that claim
   */
  record AskArbiter(String servers, Term won, ReplicaId heir) implements Action {}

  /**
   * Tell the operator what has become of the change of the pair.
   *
   * @param objection why it has been given up; empty if it has begun
   */
  record ChangeDecided(Optional<Objection> objection) implements Action {}

  /**
   * Capture the live machine's state for a joining backup, and send it while the guest runs.
   *
   * @param onlyChanges whether that backup has the state from before
   */
  record TakeSnapshot(boolean onlyChanges) implements Action {}

  /** Continue from where the running machine stood; its state follows in {@link RestorePart}s. */
  record StartFrom(Message.Snapshot snapshot) implements Action {}

  /** Restore the next part of the machine's state. */
  record RestorePart(byte[] data) implements Action {}

  /** Take the shared disk over; its server then rejects requests of earlier terms. */
  record OpenDisk(Term term) implements Action {}

  /** Replay is complete and the term is won: run the machine live. */
  record TakeOver() implements Action {}

  /**
   * Speak for the machine on the network; the switch drops frames of earlier terms. Comes before
   * any output, so that the switch accepts it.
   */
  record ShowTerm(Term term) implements Action {}

  /** Let an output leave this host. */
  record Release(Output output) implements Action {}

  /** The primary has released this output, so a takeover need not repeat it. */
  record Discard(Output output) implements Action {}
}
