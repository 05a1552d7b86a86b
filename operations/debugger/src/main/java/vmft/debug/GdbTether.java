package vmft.debug;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.IntConsumer;
import vmft.debug.OutputGate.Progress;
import vmft.device.disk.RemoteDisk;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Edit;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;
import vmft.machine.OutputTotals;
import vmft.protocol.ReplicaState;
import vmft.replay.DigestSchedule;
import vmft.replay.Output;
import vmft.replica.DebugControl;
import vmft.replica.LiveReplica;
import vmft.replica.Tether;
import vmft.setup.Engine;

/**
 * Ties a running machine to one gdb: records its log and checkpoints, lets it run only when gdb's
 * copy needs more of them, and holds its outputs until the copy has got there. A machine with a
 * backup does not wait. On the replica's thread, except for what is marked.
 */
final class GdbTether implements Tether {
  /** Instructions between two checkpoints: some 30 ms. */
  private static final long INTERVAL = 1 << 25;

  /** The copy can follow the machine up to the last event or digest: some 2 ms. */
  private static final DigestSchedule CLOSELY = DigestSchedule.every(1_000_000);

  final GrowingLog log = new GrowingLog();
  final LiveCheckpoints checkpoints;

  private final Machine machine;
  private final DebugControl replica;
  private final IntConsumer dropFromTrace;
  private final OutputGate gate;
  private final long logLimit;
  private final CheckpointBudget budget;

  /** Where the copy has last been seen. */
  private volatile Progress copy;

  /** The count up to which the machine runs by itself. */
  private volatile long lead;

  private volatile boolean overflowed;
  private boolean poweringOff;
  private long lastTurnEnd;
  private boolean behindRun; // before the events at this count
  private long checkpointAt = System.nanoTime();
  private long logBytesAtCheckpoint;

  /**
   * @param dropFromTrace takes so many entries from the end of the machine's trace
   * @param memoryLimit for log and checkpoints, in bytes
   */
  GdbTether(DebugControl replica, Machine machine, IntConsumer dropFromTrace, long memoryLimit) {
    this.replica = replica;
    this.machine = machine;
    this.dropFromTrace = dropFromTrace;
    logLimit = memoryLimit / 3;
    budget = new CheckpointBudget(machine::bytesToCheckpoint);
    checkpoints = new LiveCheckpoints(machine.checkpoint(null).asStart(), memoryLimit - logLimit);
    gate = new OutputGate(machine.outputTotals(), replica::release);
    copy = Progress.of(machine);
    lastTurnEnd = machine.count();
    setGate();
  }

  /**
   * Tells the machine how far the copy has come. gdb's thread calls this.
   *
   * @param until the count up to which the machine runs by itself
   */
  void follow(Progress present, long until) {
    copy = present;
    lead = until;
  }

  /** Lets the machine run without the copy, until {@link #catchUp}. gdb's thread calls this. */
  void runFreely() {
    lead = Long.MAX_VALUE;
  }

  private boolean isFree() {
    return lead == Long.MAX_VALUE || overflowed;
  }

  /**
   * Whether gdb has stayed in the past of a machine that could not wait. Any thread may call this.
   */
  boolean hasOverflowed() {
    return overflowed;
  }

  @Override
  public boolean holdsGuest() {
    return !poweringOff && !isFree() && !log.isWanted() && machine.count() >= lead;
  }

  @Override
  public boolean keepsMachine() {
    return !poweringOff && !overflowed;
  }

  @Override
  public boolean takes(Output output) {
    gate.add(output);
    return true;
  }

  @Override
  public void onJoin() {
    gate.open();
  }

  @Override
  public void onPowerOff() {
    setGate();
    poweringOff = true;
  }

  /** gdb has gone. */
  void letGo() {
    replica.useDigests(MachineDebugger.DIGESTS);
    if (!poweringOff) {
      gate.open();
    }
  }

  @Override
  public void afterTurn(LiveReplica unused) {
    setGate();
    if (machine.poweredOff()) {
      log.add(new LogEntry.PoweredOff(machine.count()));
    } else if (!overflowed && replica.state().isLive()) {
      if (machine.count() > lastTurnEnd && isCheckpointDue()) {
        keepCheckpoint();
      }
      if (machine.waiting()) {
        showPresent();
      }
      limitLog();
    }
    behindRun = machine.count() > lastTurnEnd && !machine.poweredOff() && !machine.waiting();
    lastTurnEnd = machine.count();
  }

  /** Whether the machine has done something that nobody has been shown yet. */
  boolean isAheadOfCopy() {
    return replica.state() == ReplicaState.UNPROTECTED
        && !isFree()
        && machine.count() > copy.count();
  }

  private void setGate() {
    if (poweringOff) {
      return; // what gdb has not seen never leaves
    }
    replica.useDigests(isFree() ? MachineDebugger.DIGESTS : CLOSELY);
    if (replica.state() == ReplicaState.UNPROTECTED && !isFree()) {
      gate.close(machine.outputTotals());
      gate.follow(copy);
    } else {
      gate.open();
    }
  }

  /** Lets a copy follow the machine up to where it stands, and returns that count. */
  long showPresent() {
    if (log.horizon() < machine.count() && !machine.poweredOff() && replica.state().isLive()) {
      replica.recordDigest();
    }
    return Math.max(log.horizon(), checkpoints.first().count());
  }

  /** Ends a run without the copy, and returns the count that the machine has reached. */
  long catchUp() {
    lead = 0;
    setGate();
    if (behindRun && !overflowed && log.horizon() < machine.count() && isCheckpointDue()) {
      keepCheckpoint(); // saves the copy a second of replay
    }
    return showPresent();
  }

  private boolean isCheckpointDue() {
    long elapsed = System.nanoTime() - checkpointAt;
    return log.bytes() - logBytesAtCheckpoint > logLimit / 8
        || machine.count() - checkpoints.last().count() >= INTERVAL
            && budget.hasPaidForCheckpoint(elapsed, isFree());
  }

  /**
   * Takes a checkpoint if one is possible. Call it only right after a run, before the events at
   * this count.
   */
  private void keepCheckpoint() {
    if (machine.trapsTaken() == 0 && machine.count() > checkpoints.last().count()) {
      checkpointAt = System.nanoTime();
      checkpoints.add(machine.checkpoint(checkpoints.last()));
      budget.onCheckpoint(System.nanoTime() - checkpointAt);
      logBytesAtCheckpoint = log.bytes();
    }
  }

  /** The oldest history goes first, but only while gdb moves away from it. */
  private void limitLog() {
    long until = lead;
    long needed = until == Long.MAX_VALUE ? machine.count() : until == 0 ? 0 : copy.count();
    while (log.bytes() > logLimit && checkpoints.forgetFirst(needed)) {
      log.forgetBefore(checkpoints.first().count());
      logBytesAtCheckpoint = Math.min(logBytesAtCheckpoint, log.bytes());
    }
    if (log.bytes() > 2 * logLimit) {
      overflowed = true;
      log.end();
    }
  }

  // ---- Changes ---------------------------------------------------------------------------------

  /** Why the machine cannot be changed where a copy stands. */
  Optional<RefusedChange> refusal(Progress at) {
    String why = null;
    if (replica.state() != ReplicaState.UNPROTECTED) {
      why = "it has a backup, and its clients do not wait for gdb. Without one it can be changed";
    } else if (overflowed || poweringOff) {
      why = "it has gone on without gdb; connect again";
    } else if (Engine.of(machine.engineIdentity()) == Engine.UNICORN) {
      why = "its engine cannot stop at every instruction; leave out --engine unicorn";
    } else if (machine.diskUse() == RemoteDisk.Use.SEPARATE) {
      why = "its disk has mode=separate, and does not wait for gdb";
    } else if (gate.isDiskAheadOf(at)) {
      why =
          "it has written to its disk since this moment. Only a single disk with mode=cow, or QEMU's -snapshot, goes back with it";
    }
    return Optional.ofNullable(why).map(RefusedChange::new);
  }

  /** Whether the machine stands exactly here, so that it need not be set back. */
  boolean standsAt(long count) {
    return machine.count() == count && !machine.poweredOff();
  }

  /** Whether the disk may still answer a request that a machine which is set back never makes. */
  boolean awaitsDisk() {
    return replica.unansweredDiskRequests() > gate.heldDiskChanges();
  }

  Fork forkAt(long count) {
    MachineCheckpoint from = checkpoints.before(count);
    return Fork.of(from, log.since(from), count);
  }

  /**
   * @param at of a copy at the fork's count
   * @param seenEnd the highest count that a copy has reached
   */
  void setBack(Fork fork, Progress at, long seenEnd) throws IOException {
    List<LogEntry> old = log.since(fork.from());
    log.cut(fork.from());
    dropFromTrace.accept(
        (int) old.stream().filter(it -> !(it instanceof LogEntry.PoweredOff)).count());
    checkpoints.cut(fork.from().count());
    List<Output> unlogged = fork.replayOn(machine);
    OutputTotals again = OutputTotals.NONE;
    for (Output output : unlogged) {
      again = again.plus(output);
    }
    gate.setBack(machine.outputTotals().minus(again), at);
    copy = at;
    List<LogEntry> undone = old.stream().filter(it -> it.count() > seenEnd).toList();
    replica.setBack(fork.way(), unlogged, undone, machine.guestTicks(), System.nanoTime());
    keepCheckpoint();
    behindRun = false;
    lastTurnEnd = machine.count();
    fork.arrived().forEach(replica::apply);
  }

  void apply(List<Edit> edits) {
    behindRun = false;
    edits.forEach(replica::apply);
  }
}
