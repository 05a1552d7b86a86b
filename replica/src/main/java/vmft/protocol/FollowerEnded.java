package vmft.protocol;

/** Halted or powered off. */
final class FollowerEnded extends FollowerState {
  private final boolean hasState;

  FollowerEnded(FollowerProtocol follower, ReplicaState name, boolean hasState) {
    super(follower, name);
    this.hasState = hasState;
  }

  @Override
  boolean hasState() {
    return hasState;
  }
}
