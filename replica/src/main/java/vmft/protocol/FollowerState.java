package vmft.protocol;

import vmft.channel.Heartbeat;
import vmft.channel.Message;

/** A state of {@link FollowerProtocol}. It owns the data that exists only in this state. */
abstract sealed class FollowerState permits Unpaired, WithPrimary, FollowerEnded {
  final FollowerProtocol follower;
  final Shared shared;
  final ReplicaState name;

  FollowerState(FollowerProtocol follower, ReplicaState name) {
    this.follower = follower;
    this.shared = follower.shared;
    this.name = name;
  }

  // A state ignores what it does not handle. The next four concern the primary.

  void onMessage(Message message, long now) {}

  void onHeartbeat(Heartbeat heartbeat, long now) {}

  void onChannelClosed(String reason) {}

  /** The other replica is dead or useless. */
  void suspect(String why) {}

  /** Handles a message from the backup that this replica's claim keeps. */
  void onHeirMessage(Message message, long now) {}

  void onHeirClosed(String reason) {}

  /** Whether the machine's state has arrived completely. */
  boolean hasState() {
    return false;
  }

  void onTick(long now, long count) {}

  /** The machine has consumed every entry received. */
  void onReplayed(boolean off) {}

  long nextDeadline() {
    return Long.MAX_VALUE;
  }
}
