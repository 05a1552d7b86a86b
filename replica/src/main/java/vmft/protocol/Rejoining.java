package vmft.protocol;

import java.util.concurrent.TimeUnit;
import vmft.channel.Message;
import vmft.channel.Message.Begin;
import vmft.channel.ReplicaId;

/** Has lost the claim to a replica that keeps it, and is about to follow that winner. */
final class Rejoining extends Levelling {
  /** If both are alive, the winner gives up first, and keeps the machine. */
  private static final long COURTESY = TimeUnit.SECONDS.toNanos(1);

  private boolean acknowledged;

  Rejoining(ClaimingToTakeOver loser) {
    super(loser, ReplicaState.REJOINING, ReplicaId.NONE, TIMEOUT + COURTESY);
  }

  @Override
  void onMessage(Message message, long now) {
    if (message instanceof Begin begin
        && acknowledged
        && begin.position().equals(follower.log.receivedEnd())) {
      follower.enter(
          new Backup(follower, follower.follow(other.sender())), "follows the new primary");
    } else {
      level(message, now);
    }
  }

  @Override
  void onReplayed(boolean off) {
    if (hasWholeLog() && !acknowledged) {
      acknowledged = true;
      follower.act(new Action.Send(acknowledgement(follower.now(), follower.log.horizon())));
    }
  }

  @Override
  void onChannelClosed(String reason) {
    suspect("the channel to the winner closed: " + reason);
  }
}
