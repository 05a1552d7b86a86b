package vmft.protocol;

import vmft.log.Invariants;

/** A replica's state and the only way to change it. It survives the takeover. */
public final class Lifecycle {
  private final Listener listener;
  private ReplicaState state;
  private String reason;

  /** Observes state changes, on the replica's thread. It must not act on them. */
  @FunctionalInterface
  public interface Listener {
    void onTransition(ReplicaState from, ReplicaState to, String reason);
  }

  Lifecycle(ReplicaState initial, String reason, Listener listener) {
    this.state = initial;
    this.reason = reason;
    this.listener = listener;
  }

  /**
   * @param why one line for the operator
   */
  void transition(ReplicaState next, String why) {
    Invariants.check(
        state.successors().contains(next), "legal transition: from=%s to=%s: %s", state, next, why);
    ReplicaState previous = state;
    state = next;
    reason = why;
    listener.onTransition(previous, next, why);
  }

  ReplicaState state() {
    return state;
  }

  /** Why the replica is in this state; one line. */
  String reason() {
    return reason;
  }
}
