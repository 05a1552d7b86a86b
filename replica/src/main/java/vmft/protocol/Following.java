package vmft.protocol;

import java.util.Optional;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Members;
import vmft.protocol.FailureDetector.Signal;
import vmft.protocol.FailureDetector.Suspicion;

/** Receives and acknowledges the log. */
abstract sealed class Following extends Receiving permits Joining, Backup {

  long lastAcknowledgementAt;

  /** The last acknowledgement, while the next one would repeat it; otherwise null. */
  private Acknowledgement unchanged;

  Following(
      FollowerProtocol follower, ReplicaState name, Partner primary, long lastAcknowledgementAt) {
    super(follower, name, primary);
    this.lastAcknowledgementAt = lastAcknowledgementAt;
  }

  /** Whether the primary is no longer needed. */
  boolean primaryIsDone() {
    return false;
  }

  @Override
  void onMessage(Message message, long now) {
    if (message instanceof Batch batch) {
      primary.onMessage(Signal.LOG_TRAFFIC, now, now);
      onBatch(batch, now);
    } else if (message instanceof Members members
        && members.term() >= follower.identity.term().number()) {
      follower.enterTerm(members.term(), members.other());
    } else {
      suspect("the primary sent an unexpected " + message.getClass().getSimpleName());
    }
  }

  @Override
  void onChannelClosed(String reason) {
    if (!primaryIsDone()) {
      suspect("logging channel closed: " + reason);
    }
  }

  @Override
  void onTick(long now, long count) {
    if (follower.receiveBufferFull()) {
      primary.onSignal(Signal.LOG_TRAFFIC, now); // silent because this replica does not read
    }
    if (!primaryIsDone()) {
      Optional<Suspicion> suspicion = primary.suspicion(now);
      follower.partnerSilent = suspicion.isPresent();
      suspicion.ifPresent(it -> suspect(it.toString()));
    }
    if (follower.current == this) {
      if (unchanged != null
          && !(hasReplayed(count) && unchanged.equals(acknowledgement(now, count)))) {
        unchanged = null;
      }
      if (acknowledgeAtOnce || now >= keepAliveAt()) {
        acknowledge(now, hasState() ? count : 0);
      }
      primary.heartbeatIfDue(now).ifPresent(follower::act);
    }
  }

  private void acknowledge(long now, long count) {
    Acknowledgement next = acknowledgement(now, count);
    follower.act(new Action.Send(next));
    unchanged = hasReplayed(count) ? next : null;
    acknowledgeAtOnce = false;
    lastAcknowledgementAt = now;
  }

  private boolean hasReplayed(long count) {
    return name == ReplicaState.BACKUP && count >= follower.log.horizon();
  }

  private long keepAliveAt() {
    ProtocolSettings.Log log = shared.settings().log();
    return lastAcknowledgementAt
        + (unchanged == null ? log.keepAliveInterval() : log.idleInterval()).toNanos();
  }

  @Override
  long nextDeadline() {
    long next = primaryIsDone() ? primary.nextHeartbeatAt() : primary.nextDeadline();
    return unchanged != null && shared.settings().hasRareKeepAlives()
        ? next
        : Math.min(next, keepAliveAt());
  }
}
