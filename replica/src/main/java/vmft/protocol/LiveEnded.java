package vmft.protocol;

/** Halted or powered off. The figures stay as they were. */
final class LiveEnded extends LiveState {
  private final LiveState last;

  LiveEnded(LiveProtocol live, ReplicaState name, LiveState last) {
    super(live, name);
    this.last = last;
  }

  @Override
  LiveState beforeEnd() {
    return last;
  }
}
