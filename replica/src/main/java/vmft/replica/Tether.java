package vmft.replica;

import vmft.replay.Output;

/**
 * Keeps a machine without a backup where a debugger stands. The guest may be a little ahead, but
 * nobody notices, because its outputs wait for the debugger as they would for a backup. Called on
 * the replica's thread.
 */
public interface Tether {
  Tether NONE = new Tether() {};

  /** Whether the guest must stand still, and its clock with it. */
  default boolean holdsGuest() {
    return false;
  }

  /** Whether a machine that has switched itself off stays, so that it can be set back. */
  default boolean keepsMachine() {
    return false;
  }

  /** Whether it takes this output, to {@linkplain DebugControl#release release} it later. */
  default boolean takes(Output output) {
    return false;
  }

  /** See {@link vmft.log.MarkSink#clock}. */
  default void onClock(long count, long ticks) {}

  default void afterTurn(LiveReplica replica) {}

  /** A backup joins, so nothing may wait for the debugger any more. */
  default void onJoin() {}

  /** The operator wants the machine off, wherever the debugger stands. */
  default void onPowerOff() {}
}
