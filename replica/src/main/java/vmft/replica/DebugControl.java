package vmft.replica;

import java.util.List;
import vmft.engine.GuestClock;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.protocol.ReplicaState;
import vmft.replay.DigestSchedule;
import vmft.replay.InputQueue;
import vmft.replay.Output;
import vmft.replay.Recorder;
import vmft.replay.ReplayableMachine;
import vmft.replay.RunLoop;

/** What a debugger does to a live replica without a backup, between two of its turns. */
public final class DebugControl {
  private static final long NOT_HELD = Long.MIN_VALUE;

  private final LiveReplica live;
  private final ReplayableMachine machine;
  private final Recorder recorder;
  private final RunLoop loop;
  private final InputQueue inputs;
  private final GuestClock clock;

  /** When the debugger began to hold the guest, in monotonic nanoseconds. */
  private long heldSince = NOT_HELD;

  DebugControl(
      LiveReplica live, Recorder recorder, RunLoop loop, InputQueue inputs, GuestClock clock) {
    this.live = live;
    this.machine = live.machine;
    this.recorder = recorder;
    this.loop = loop;
    this.inputs = inputs;
    this.clock = clock;
  }

  public ReplicaState state() {
    return live.state();
  }

  public Tether tether() {
    return live.ports.tether();
  }

  /** Records a point up to which a copy can follow the machine. */
  public void recordDigest() {
    recorder.recordDigest(machine);
  }

  /** Chooses how far apart such points are at most. */
  public void useDigests(DigestSchedule schedule) {
    recorder.useDigests(schedule, machine.count());
  }

  /** Number of disk requests whose answers have not arrived. */
  public int unansweredDiskRequests() {
    return machine.diskRequests().size() - inputs.diskAnswersWaiting();
  }

  /**
   * Continues a machine without a backup that has been set back.
   *
   * @param logged what has led there, and replaces the end of the log
   * @param unlogged outputs at the present count
   * @param undone entries whose input nobody has seen the guest take
   * @param ticks the last time that the guest has seen
   */
  public void setBack(
      List<LogEntry> logged, List<Output> unlogged, List<LogEntry> undone, long ticks, long now) {
    Invariants.check(isAlone(), "set back alone: state=%s", state());
    logged.forEach(live.protocol()::append);
    loop.untakeConsole(inputs.takeBack(undone));
    recorder.setBack(machine.count());
    clock.setBack(ticks, machine.count(), now);
    machine.answerLive(clock);
    heldSince = now;
    live.resume(unlogged);
  }

  /** Records an event, and lets it take effect at once. */
  public void apply(LogEntry.Event event) {
    live.record(event);
    machine.apply(event);
    recorder.settle(machine, live::onOutput);
    live.disk().submitNew();
  }

  /** Lets an output leave that the output rule has released. */
  public void release(Output output) {
    live.transmit(output);
    live.ports.flushOutputs();
  }

  /** Stops or continues the guest and its clock, as the debugger wants now. */
  void updateHold(long now) {
    boolean held = isAlone() && tether().holdsGuest();
    if (held && !holdsGuest()) {
      heldSince = now;
    } else if (!held && holdsGuest()) {
      clock.standStill(now - heldSince);
      machine.answerLive(clock);
      heldSince = NOT_HELD;
    }
  }

  boolean holdsGuest() {
    return heldSince != NOT_HELD;
  }

  boolean keepsMachine() {
    return isAlone() && tether().keepsMachine();
  }

  private boolean isAlone() {
    return state() == ReplicaState.UNPROTECTED;
  }
}
