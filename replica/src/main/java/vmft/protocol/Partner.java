package vmft.protocol;

import java.util.Optional;
import vmft.channel.Heartbeat;
import vmft.channel.ReplicaId;
import vmft.log.MachineIdentity;
import vmft.protocol.FailureDetector.Signal;
import vmft.protocol.FailureDetector.Suspicion;
import vmft.protocol.ProtocolSettings.Silence;

/**
 * The replica at the other end of a channel: its signs of life as heard here, and heartbeats sent
 * to it.
 */
final class Partner {
  private final MachineIdentity identity;
  private final Heartbeat.Sender self;
  private final Heartbeat.Sender other;
  private final ReplicaId channel;
  private final ReplicaId signature;
  private final FailureDetector detector;
  private final Patience patience;
  private final long heartbeatInterval;
  private long nextHeartbeatAt = Long.MIN_VALUE;
  private long heartbeatsSent;

  /**
   * @param other the partner's role
   * @param backup the id of whichever of the two is the backup
   * @param identity in the term in which the channel was opened
   */
  Partner(
      Heartbeat.Sender other,
      ReplicaId backup,
      MachineIdentity identity,
      Silence limits,
      Patience patience,
      long now) {
    boolean isBackup = other == Heartbeat.Sender.BACKUP;
    this.identity = identity;
    this.self = isBackup ? Heartbeat.Sender.PRIMARY : Heartbeat.Sender.BACKUP;
    this.other = other;
    this.channel = isBackup ? backup : ReplicaId.NONE;
    this.signature = isBackup ? ReplicaId.NONE : backup;
    this.patience = patience;
    this.heartbeatInterval = limits.heartbeatInterval().toNanos();
    Signal traffic = isBackup ? Signal.ACKNOWLEDGEMENTS : Signal.LOG_TRAFFIC;
    this.detector = new FailureDetector(limits, patience, now, Signal.HEARTBEAT, traffic);
  }

  /** See {@link FailureDetector#setJoining}. */
  void setJoining(boolean joining) {
    detector.setJoining(joining);
  }

  void onSignal(Signal signal, long now) {
    detector.onSignal(signal, now);
  }

  /**
   * A message has arrived on the channel. It also proves as much as a heartbeat, so that a flood of
   * datagrams, in which heartbeats get lost, raises no suspicion.
   *
   * @param heard see {@link FailureDetector#onSignal(Signal, long, long)}
   */
  void onMessage(Signal signal, long heard, long now) {
    detector.onSignal(signal, heard, now);
    detector.onSignal(Signal.HEARTBEAT, now);
  }

  /** Ignores heartbeats of other machines and terms: anything can arrive over UDP. */
  void onHeartbeat(Heartbeat heartbeat, long now) {
    if (heartbeat.sender() == other && heartbeat.term().equals(identity.term())) {
      detector.onSignal(Signal.HEARTBEAT, now);
    }
  }

  /** Why the partner may be dead; empty while it seems alive. */
  Optional<Suspicion> suspicion(long now) {
    Optional<Suspicion> suspicion = detector.suspicion(now);
    suspicion
        .filter(it -> it.signal() == Signal.HEARTBEAT)
        .ifPresent(it -> patience.onSuspicion(identity.term(), channel, now - it.silence()));
    return suspicion;
  }

  Optional<Action> heartbeatIfDue(long now) {
    if (now < nextHeartbeatAt) {
      return Optional.empty();
    }
    nextHeartbeatAt = now + heartbeatInterval;
    return Optional.of(heartbeat());
  }

  Action heartbeat() {
    return new Action.SendHeartbeat(
        channel, new Heartbeat(identity.term(), self, heartbeatsSent++, signature));
  }

  /** The longest silence that raises no suspicion now, in nanoseconds. */
  long silenceLimit(long now) {
    return patience.limit(now);
  }

  /** When to listen or send a heartbeat next, in monotonic nanoseconds. */
  long nextDeadline() {
    return Math.min(nextHeartbeatAt, detector.nextDeadline());
  }

  long nextHeartbeatAt() {
    return nextHeartbeatAt;
  }
}
