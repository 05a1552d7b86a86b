package vmft.protocol;

import static vmft.protocol.ReplicaState.POWERED_OFF;

import java.util.concurrent.TimeUnit;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.Message.Acknowledgement;
import vmft.channel.Message.Batch;
import vmft.channel.Message.HandOver;

/** What the four live states with a backup have in common: they send the log. */
abstract sealed class WithBackup extends LiveState
    permits AddingBackup, Primary, HandingOver, ClaimingToStayLive {
  /** Much longer than a backup that is close behind needs to win the next term. */
  static final long HAND_OVER_TIMEOUT = TimeUnit.SECONDS.toNanos(3);

  static final String NOT_TAKEN_OVER = "the other replica has not taken over within 3 s";

  final BackupLink backup;

  WithBackup(LiveProtocol live, ReplicaState name, BackupLink backup) {
    super(live, name);
    this.backup = backup;
  }

  /** Whether the backup receives the log. */
  boolean isFollowed() {
    return false;
  }

  @Override
  public void onMessage(Message message, long now) {
    if (message instanceof Acknowledgement ack) {
      onAcknowledgement(ack, now);
    } else {
      suspect("the backup sent an unexpected " + message.getClass().getSimpleName());
    }
  }

  private void onAcknowledgement(Acknowledgement ack, long now) {
    if (!backup.acknowledge(ack, now)) {
      suspect(
          String.format(
              "the backup acknowledged %s entries of %s sent",
              ack.receivedEnd(), backup.sentEnd()));
      return;
    }
    shared.outputs().acknowledge(ack.storedEnd());
    shared.outputs().onExecuted(backup.executed());
    live.release();
  }

  @Override
  public void onHeartbeat(Heartbeat heartbeat, long now) {
    backup.onHeartbeat(heartbeat, now);
  }

  @Override
  public void onChannelClosed(String reason) {
    if (!backupNeedsNothing()) {
      suspect("logging channel closed: " + reason);
    }
  }

  /** The machine is off, every output has left, and the backup holds the whole log. */
  final boolean backupNeedsNothing() {
    return live.offReason != null && shared.outputs().heldCount() == 0 && backup.isInStep();
  }

  /** Whether the guest may produce more log and outputs. */
  final boolean hasRoom() {
    return !backup.isFull() && shared.outputs().heldBytes() <= backup.maxHeldOutputBytes();
  }

  /**
   * Sends a batch if one is due.
   *
   * @param wantsChange whether the pair changes once the backup is close behind
   * @return whether it changes now; the whole log has been sent then
   */
  final boolean sendLog(long now, long count, boolean running, boolean wantsChange) {
    if (running) {
      backup.onGuestRan();
    }
    backup.onProgress(count, shared.outputs().releasedEnd());
    boolean changes = wantsChange && live.offReason == null && backup.isCloseBehind(now);
    if (changes || backup.flushDue(now, count, running)) {
      flush(now, count);
    }
    return changes;
  }

  final void flush(long now, long count) {
    Batch batch = backup.takeBatch(now, count, shared.outputs().releasedEnd());
    live.sentLogBytes += batch.entries().length;
    live.act(new Action.Send(batch));
  }

  /**
   * The backup has been sent the whole log. It may claim the next term at once, because this
   * replica releases no output any more, unless it wins the next term itself.
   */
  final void leaveToBackup(String why, long now) {
    live.act(new Action.Send(new HandOver(why)));
    live.enter(new HandingOver(live, backup, now + HAND_OVER_TIMEOUT), why);
  }

  /** The backup could claim the next term, so this replica must win it first. */
  final void closeAndClaim(String why) {
    live.act(new Action.CloseChannel(why));
    live.enter(new ClaimingToStayLive(live, backup, why), why);
  }

  final void closeAndPowerOff() {
    live.act(new Action.CloseChannel("the machine is switched off"));
    live.end(POWERED_OFF, live.offReason);
  }
}
