package vmft.protocol;

import vmft.channel.Message;
import vmft.channel.Message.Batch;
import vmft.channel.Message.Refusal;
import vmft.channel.Message.Rejoin;
import vmft.channel.ReplicaId;
import vmft.core.TimeLimit;
import vmft.log.LogPosition;

/**
 * Two backups make their logs equal, after one has won a term for both. Each log is a prefix of
 * their old primary's, so the longer one has all that the other lacks. If that fails, each claims
 * the next term for itself.
 */
abstract sealed class Levelling extends Receiving permits AwaitingHeir, Rejoining {
  /**
   * The timeout of each step. Clients wait meanwhile, and a backup that is alive needs a claim and
   * a connection.
   */
  static final long TIMEOUT = TimeLimit.ofSeconds(3).toNanos();

  final ReplicaId channel;

  /** The reason for the takeover, in one line. */
  final String cause;

  /** Where the other backup's log ended; null until it has said so. */
  Rejoin other;

  private final long timeout;
  private long deadline;

  Levelling(ClaimingToTakeOver before, ReplicaState name, ReplicaId channel, long timeout) {
    super(before.follower, name, before.primary);
    this.channel = channel;
    this.cause = before.why;
    this.timeout = timeout;
    this.deadline = follower.now() + timeout;
  }

  final Rejoin ownEnd() {
    return new Rejoin(follower.self, follower.log.receivedEnd(), follower.log.horizon());
  }

  /** Handles the messages that both sides get. */
  final void level(Message message, long now) {
    switch (message) {
      case Rejoin rejoin when other == null -> {
        other = rejoin;
        deadline = now + timeout;
        sendRest(now);
      }
      case Batch batch when other != null && !hasWholeLog() -> onBatch(batch, now);
      case Refusal refusal -> suspect("the other backup refused: " + refusal.reason());
      default ->
          suspect("the other backup sent an unexpected " + message.getClass().getSimpleName());
    }
  }

  private void sendRest(long now) {
    LogPosition end = follower.log.receivedEnd();
    if (!other.logEnd().isAtLeast(end) && !follower.tail.reachesBackTo(other.logEnd())) {
      suspect("the other backup is too far behind");
      return;
    }
    long horizon = other.horizon();
    for (Batch batch : follower.tail.from(other.logEnd())) {
      follower.act(new Action.Send(channel, batch));
      horizon = batch.horizon();
    }
    if (horizon < follower.log.horizon()) {
      Batch empty =
          new Batch(
              end,
              0,
              new byte[0],
              follower.log.horizon(),
              shared.outputs().releasedEnd(),
              follower.ticksAt(now));
      follower.act(new Action.Send(channel, empty));
    }
  }

  final boolean hasWholeLog() {
    return other != null
        && follower.log.receivedEnd().isAtLeast(other.logEnd())
        && follower.log.horizon() >= other.horizon();
  }

  @Override
  final void suspect(String why) {
    follower.act(new Action.CloseChannel(channel, why));
    follower.enter(new ClaimingToTakeOver(follower, primary, follower.nextClaim(), cause), why);
  }

  @Override
  final void onTick(long now, long count) {
    if (now >= deadline) {
      follower.partnerSilent = true;
      suspect("the other backup has not answered in time");
    }
  }

  @Override
  final long nextDeadline() {
    return deadline;
  }
}
