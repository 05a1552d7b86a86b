package vmft.protocol;

/** A state of {@link LiveProtocol}. It owns the data that exists only in this state. */
abstract sealed class LiveState permits Unprotected, WithBackup, LiveEnded {
  final LiveProtocol live;
  final Shared shared;
  final ReplicaState name;

  LiveState(LiveProtocol live, ReplicaState name) {
    this.live = live;
    this.shared = live.shared;
    this.name = name;
  }

  /** A backup that counts is dead or useless. */
  void suspect(BackupLink backup, String why) {}

  /** Whether a backup may begin to join, or to count. */
  boolean admitsBackup() {
    return false;
  }

  void onTick(long now) {}

  void afterRun(long now, long count, GuestMotion guest) {}

  /** The machine is off, and every output has left: ends the replica if this state may. */
  void powerOff(long now, long count) {}

  boolean mayRun() {
    return false;
  }

  boolean guestRests() {
    return false;
  }

  long nextDeadline() {
    return Long.MAX_VALUE;
  }

  /** This state, or the one in which the replica ended. */
  LiveState beforeEnd() {
    return this;
  }
}
