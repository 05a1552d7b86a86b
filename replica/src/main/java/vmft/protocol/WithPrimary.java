package vmft.protocol;

import vmft.channel.Heartbeat;

/** Hears the primary's heartbeats. */
abstract sealed class WithPrimary extends FollowerState
    permits Receiving, ClaimingToTakeOver, CatchingUp {
  final Partner primary;

  WithPrimary(FollowerProtocol follower, ReplicaState name, Partner primary) {
    super(follower, name);
    this.primary = primary;
  }

  @Override
  void onHeartbeat(Heartbeat heartbeat, long now) {
    primary.onHeartbeat(heartbeat, now);
  }

  @Override
  boolean hasState() {
    return true;
  }
}
