package vmft.protocol;

/** A state of {@link FollowerProtocol}. It owns the data that exists only in this state. */
abstract sealed class FollowerState implements ReplicaProtocol.Handler
    permits Unpaired, WithPrimary, FollowerEnded {
  final FollowerProtocol follower;
  final Shared shared;
  final ReplicaState name;

  FollowerState(FollowerProtocol follower, ReplicaState name) {
    this.follower = follower;
    this.shared = follower.shared;
    this.name = name;
  }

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
