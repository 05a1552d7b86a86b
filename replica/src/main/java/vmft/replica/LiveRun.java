package vmft.replica;

import java.util.concurrent.TimeUnit;
import vmft.engine.StopReason;
import vmft.protocol.GuestMotion;
import vmft.protocol.LiveProtocol;
import vmft.replay.ReplayableMachine;

/**
 * The run of a live guest from one stop to the next. If the protocol {@linkplain
 * LiveProtocol#mayShareRun shares} it, other threads use the replica meanwhile. {@link
 * GuardedMachine} keeps them away from the machine.
 */
final class LiveRun {
  /**
   * The time to a batch within which a run ends at a count, and not at an alarm. The guest usually
   * stands before then, and the alarm's thread would have woken up twice for nothing.
   */
  private static final long SHORT_RUN_THRESHOLD = TimeUnit.MILLISECONDS.toNanos(1);

  /** The length of such a run, which is some tenths of a millisecond. */
  private static final long SHORT_RUN_INSTRUCTIONS = 250_000;

  private final GuardedMachine machine;
  private final ReplicaPorts ports;
  private final LiveProtocol protocol;

  /** When the present run must end, whatever other threads do meanwhile. */
  private long endsAt;

  LiveRun(GuardedMachine machine, ReplicaPorts ports, LiveProtocol protocol) {
    this.machine = machine;
    this.ports = ports;
    this.protocol = protocol;
  }

  /** Returns how the guest would run now. */
  GuestMotion motion() {
    return ports.canShareRuns() && protocol.mayShareRun()
        ? GuestMotion.RUNS_SHARED
        : GuestMotion.RUNS;
  }

  /**
   * Runs the guest.
   *
   * @param limit the count at which it stops at the latest
   * @param due when the replica needs its next turn, apart from the protocol
   */
  StopReason until(long limit, long due, long now) {
    endsAt = Math.min(protocol.runDeadline(now), due);
    long deadline = Math.min(endsAt, protocol.nextDeadline());
    if (motion() == GuestMotion.RUNS) {
      ports.stopGuestAt(deadline);
      return machine.run(limit);
    }
    boolean isShort = deadline - now <= SHORT_RUN_THRESHOLD && !protocol.isBusy();
    ReplayableMachine running = machine.beginSharedRun();
    ports.beginSharedRun();
    try {
      ports.stopGuestAt(isShort ? endsAt : deadline); // only now, because it may ring at once
      return running.run(
          isShort ? Math.min(limit, machine.horizon() + SHORT_RUN_INSTRUCTIONS) : limit);
    } finally {
      ports.endSharedRun();
      machine.endSharedRun();
    }
  }

  /** Sends the batches that are due in a shared run, and returns when to call this again. */
  long sendBatches(long now) {
    return Math.min(protocol.duringRun(now, machine.horizon()), endsAt);
  }
}
