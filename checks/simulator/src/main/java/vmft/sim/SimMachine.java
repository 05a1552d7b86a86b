package vmft.sim;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.function.LongSupplier;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.RemoteDisk;
import vmft.engine.AnswerQueue;
import vmft.engine.Answers;
import vmft.engine.GuestClock;
import vmft.engine.StopReason;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.OutputKind;
import vmft.log.MalformedDataException;
import vmft.log.StateDigest;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replay.ReplayableMachine;

/**
 * A small machine that follows the rules of the real one: it stops only between blocks, counts
 * every instruction, and its state depends only on log entries. Frames and disk writes take the
 * instruction count at the end of their block, console output that at its start.
 *
 * <p>Planted bugs override single methods.
 */
public class SimMachine implements ReplayableMachine {
  private static final int RECEIVE_RING = 4;
  private static final int CONSOLE_RING = 8;

  private final SimGuest guest;
  private final AnswerQueue answers;
  private boolean answersFull;
  private final DiskDevice disk;
  private final SimSnapshots snapshots = new SimSnapshots(this);
  private final Queue<byte[]> frames = new ArrayDeque<>();
  private final Queue<Integer> console = new ArrayDeque<>();

  /** Sent by the current block. */
  private final List<byte[]> newFrames = new ArrayList<>();

  private List<Output> outputs = new ArrayList<>();
  private byte[] randomBytes;
  private int randomBytesWanted;
  private long timerDeadline = -1;
  private boolean timerPending;
  private boolean waiting;
  private boolean poweredOff;
  private boolean dead;
  private boolean stopRequested;
  private Runnable otherThread;
  private long count;
  private long epochNanos;
  private long blockEnd;
  private long stopCount = Long.MAX_VALUE;
  private long eventsApplied;
  private long outputBytes;

  /** Every output since power-on. */
  final List<Output> produced = new ArrayList<>();

  /**
   * What a machine consists of.
   *
   * @param maxAnswers number of reads of clock and seed after which the machine stops
   * @param hostNanos the host's monotonic clock
   * @param disk null if the machine has none
   */
  record Parts(
      SimGuest guest, int maxAnswers, LongSupplier hostNanos, SimRandom seeds, DiskDevice disk) {}

  SimMachine(Parts parts) {

    guest = parts.guest;
    answers =
        new AnswerQueue(
            parts.maxAnswers,
            parts.hostNanos,
            () -> parts.seeds.below(1 << 16),
            () -> answersFull = true);
    disk = parts.disk;
  }

  /** Stops the next run after about this many instructions. */
  public void stopAfter(long instructions) {
    stopCount = count + instructions;
  }

  // ---- running ---------------------------------------------------------------------------------

  @Override
  public StopReason run(long limit) {
    while (true) {
      if (stopRequested || count >= stopCount) {
        stopRequested = false;
        return StopReason.REQUESTED;
      }
      if (waiting()) {
        return StopReason.WAIT_FOR_INTERRUPT;
      }
      if (count >= limit) {
        return StopReason.LIMIT;
      }
      if (guest.is(Illness.State.DOOMED)) {
        return die();
      }
      runBlock();
      if (answers.divergence() != null) {
        return StopReason.DIVERGED;
      }
      count = blockEnd;
      if (guest.is(Illness.State.CRASHED)) {
        return die();
      }
      Runnable interloper = otherThread;
      otherThread = null;
      if (interloper != null) {
        interloper.run();
      }
      if (poweredOff || !newFrames.isEmpty() || (hasDisk() && disk.hasOutputs()) || answersFull) {
        collectOutputs();
        return StopReason.ATTENTION;
      }
    }
  }

  /**
   * Lets another thread act once in the middle of the next run, after its first block.
   *
   * @param action null for none
   */
  public void duringNextRun(Runnable action) {
    otherThread = action;
  }

  private StopReason die() {
    dead = true;
    poweredOff = true;
    return StopReason.DEAD;
  }

  /** Handles the next interrupt, or does background work if there is none. */
  private void runBlock() {
    waiting = false;
    blockEnd = count + guest.blockLength();
    if (timerPending) {
      timerPending = false;
      guest.onTimer(this);
    } else if (!frames.isEmpty()) {
      guest.onFrame(this, frames.remove());
    } else if (!console.isEmpty()) {
      guest.onConsoleByte(this, console.remove());
    } else if (hasDisk() && disk.interruptPending()) {
      guest.onDiskCompletion(this, disk.takeCompletion());
    } else if (randomBytes != null) {
      byte[] bytes = randomBytes;
      randomBytes = null;
      guest.consume(bytes);
    } else {
      guest.onIdle(this);
    }
  }

  private void collectOutputs() {
    for (byte[] frame : newFrames) {
      outputs.add(new Output(count, OutputKind.FRAME, frame));
    }
    newFrames.clear();
    if (hasDisk()) {
      outputs.addAll(disk.takeOutputs(count));
    }
  }

  // ---- the guest's view ------------------------------------------------------------------------

  /** Reads the clock by an instruction, which ends its block. */
  long readClock() {
    return answers.clock(blockEnd - 1);
  }

  /** Reads the clock through a device register, any number of times in a block. */
  long readClockRegister() {
    return answers.clock(count);
  }

  int readSeed() {
    return (int) answers.seed(blockEnd - 1) & 0xffff;
  }

  void setTimer(long ticks) {
    timerDeadline = ticks;
  }

  /** Does nothing while an earlier request is unanswered. */
  void requestRandomBytes(int wanted) {
    if (randomBytesWanted == 0 && randomBytes == null) {
      randomBytesWanted = wanted;
    }
  }

  void sendFrame(byte[] frame) {
    newFrames.add(frame);
  }

  void print(byte[] text) {
    outputs.add(new Output(count, OutputKind.CONSOLE, text));
  }

  boolean hasDisk() {
    return disk != null;
  }

  DiskDevice disk() {
    return disk;
  }

  void powerOff() {
    poweredOff = true;
  }

  void waitForInterrupt() {
    waiting = true;
  }

  // ---- log entries -----------------------------------------------------------------------------

  @Override
  public void apply(LogEntry.Event event) {
    require(event.count() == count, "an event at count " + count);
    require(LogEntry.isRevival(event) ? dead() : !poweredOff, "a running machine, or a revival");
    eventsApplied++;
    snapshots.onEvent(event);
    switch (event) {
      case LogEntry.TimerExpired _ -> {
        require(timerDeadline >= 0, "an armed timer");
        timerDeadline = -1;
        timerPending = true;
      }
      case LogEntry.WallClockSet set -> epochNanos = set.epochNanos();
      case LogEntry.FrameReceived received -> {
        require(acceptsFrame(), "room for a frame");
        frames.add(received.frame());
      }
      case LogEntry.ConsoleInput input -> {
        require(acceptsConsoleInput(), "room for a console byte");
        console.add(input.value());
      }
      case LogEntry.RandomBytes random -> {
        require(random.bytes().length == randomBytesWanted, randomBytesWanted + " random bytes");
        randomBytesWanted = 0;
        randomBytes = random.bytes();
      }
      case LogEntry.DiskData data -> disk.apply(data);
      case LogEntry.DiskDone done -> disk.apply(done);
      case LogEntry.Control control -> {
        if (control.command() == Command.RESET || control.command() == Command.REVIVE) {
          guest.onReset();
          waiting = false;
          dead = false;
        }
        poweredOff = control.command() == Command.POWER_OFF;
      }
      default -> {}
    }
  }

  private static void require(boolean holds, String expected) {
    if (!holds) {
      throw new IllegalStateException("simulated machine: expected " + expected);
    }
  }

  // ---- the replica's view ----------------------------------------------------------------------

  @Override
  public void powerOn(long epochNanos) {}

  @Override
  public long epochNanos() {
    return epochNanos;
  }

  @Override
  public long count() {
    return count;
  }

  /** Together with the instruction count, identifies one point of the guest's execution. */
  long eventsApplied() {
    return eventsApplied;
  }

  /** Total size of the outputs taken so far. */
  long outputBytes() {
    return outputBytes;
  }

  @Override
  public void requestStop() {
    stopRequested = true;
  }

  @Override
  public boolean waiting() {
    boolean interruptPending =
        timerPending
            || !frames.isEmpty()
            || !console.isEmpty()
            || randomBytes != null
            || (hasDisk() && disk.interruptPending());
    return waiting && !interruptPending;
  }

  @Override
  public List<Output> takeOutputs() {
    if (outputs.isEmpty()) {
      return List.of();
    }
    List<Output> taken = outputs;
    outputs = new ArrayList<>();
    taken.forEach(output -> outputBytes += output.data().length);
    produced.addAll(taken);
    return taken;
  }

  @Override
  public boolean poweredOff() {
    return poweredOff;
  }

  @Override
  public boolean dead() {
    return dead;
  }

  @Override
  public boolean runsKernel() {
    return !guest.is(Illness.State.PRETENDS);
  }

  @Override
  public long timerDeadline() {
    return timerDeadline;
  }

  @Override
  public int randomBytesWanted() {
    return randomBytesWanted;
  }

  @Override
  public boolean hasRemoteDisk() {
    return hasDisk();
  }

  @Override
  public RemoteDisk.Use diskUse() {
    return hasDisk() ? disk.use() : RemoteDisk.Use.SHARED;
  }

  @Override
  public long diskRequestsMade() {
    return hasDisk() ? disk.requestsMade() : 0;
  }

  @Override
  public List<DiskRequest> diskRequests() {
    return hasDisk() ? disk.requests() : List.of();
  }

  @Override
  public boolean acceptsFrame() {
    return frames.size() < RECEIVE_RING;
  }

  @Override
  public boolean acceptsConsoleInput() {
    return console.size() < CONSOLE_RING;
  }

  @Override
  public void answerLive(GuestClock clock) {
    answers.answerLive(clock);
  }

  @Override
  public void answerFromLog() {
    answers.answerFromLog();
  }

  @Override
  public void drainAnswers(Answers consumer) {
    answers.drain((kind, at, value) -> {
      snapshots.onAnswer(kind, at, value);
      consumer.answered(kind, at, value);
    });
    answersFull = false;
  }

  @Override
  public boolean offerAnswer(Answers.Kind kind, long at, long value) {
    boolean taken = answers.offer(kind, at, value);
    if (taken) {
      snapshots.onAnswer(kind, at, value);
    }
    return taken;
  }

  @Override
  public int answersQueued() {
    return answers.queued();
  }

  @Override
  public String stopDetail() {
    return answers.divergence();
  }

  @Override
  public StateDigest digest(boolean full) {
    return new StateDigest(guest.stateHash(), deviceHash());
  }

  @Override
  public MachineSnapshot snapshot(int since) {
    return snapshots.snapshot(since);
  }

  @Override
  public boolean restore(byte[] part) throws MalformedDataException {
    return snapshots.restore(part);
  }

  private long deviceHash() {
    long hash = count + epochNanos;
    hash = hash * 31 + timerDeadline;
    hash = hash * 31 + randomBytesWanted;
    hash = hash * 31 + frames.size();
    hash = hash * 31 + console.size();
    hash = hash * 31 + (hasDisk() ? disk.stateHash() : 0);
    return hash * 8 + (timerPending ? 4 : 0) + (waiting ? 2 : 0) + (poweredOff ? 1 : 0);
  }
}
