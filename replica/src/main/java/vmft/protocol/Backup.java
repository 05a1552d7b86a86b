package vmft.protocol;

import static vmft.protocol.ReplicaState.BACKUP;
import static vmft.protocol.ReplicaState.POWERED_OFF;

import java.util.concurrent.TimeUnit;
import vmft.channel.Message;
import vmft.channel.Message.HandOver;

/** Protects the machine: replays the log, and claims the next term if the primary fails. */
final class Backup extends Following {
  /**
   * A backup that would have to wait for its disk, or reach no client, lets its primary claim the
   * next term first. If both are alive, the better one then continues.
   */
  private static final long COURTESY = TimeUnit.MILLISECONDS.toNanos(200);

  /**
   * The same delay after a handover. The network does not count here, because the primary has
   * compared both hosts' connections.
   */
  private static final long HANDED_OVER_COURTESY = TimeUnit.SECONDS.toNanos(5);

  Backup(FollowerProtocol follower, Joining before) {
    super(follower, BACKUP, before.primary, before.lastAcknowledgementAt);
    acknowledgeAtOnce = before.acknowledgeAtOnce;
  }

  /** Follows the winner of a takeover. */
  Backup(FollowerProtocol follower, Partner winner) {
    super(follower, BACKUP, winner, follower.now());
    acknowledgeAtOnce = true;
  }

  @Override
  void onMessage(Message message, long now) {
    if (message instanceof HandOver handOver) {
      succeed("its primary has handed it over: " + handOver.reason());
    } else {
      super.onMessage(message, now);
    }
  }

  /** The channel stays open until the verdict, so that the primary does not claim the term, too. */
  void succeed(String why) {
    Claim claim =
        newClaim(HANDED_OVER_COURTESY, !follower.diskReachable() || !follower.diskComplete);
    follower.enter(new ClaimingToTakeOver(follower, primary, claim, why), why);
  }

  @Override
  void suspect(String why) {
    Claim claim = newClaim(COURTESY, obstacle() != Obstacle.NONE || follower.hasLostNetwork());
    follower.act(new Action.CloseChannel(why));
    follower.enter(
        new ClaimingToTakeOver(follower, primary, claim, "its primary has failed: " + why), why);
  }

  /**
   * @param courtesy how long the primary may claim first
   * @param hampered whether the primary would serve clients better
   */
  private Claim newClaim(long courtesy, boolean hampered) {
    Claim claim = follower.nextClaim();
    if (hampered) {
      claim.postpone(follower.now() + courtesy);
    }
    return claim;
  }

  /** The log has ended, and every output of it has left. */
  @Override
  boolean primaryIsDone() {
    return follower.log.endSeen()
        && shared.outputs().releasedEnd().isAtLeast(follower.log.lastOutputEnd());
  }

  @Override
  void onReplayed(boolean off) {
    if (off && primaryIsDone()) {
      follower.act(new Action.CloseChannel("the machine is switched off"));
      follower.end(POWERED_OFF, "the machine was switched off");
    }
  }
}
