package vmft.replay;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.IntFunction;
import vmft.engine.Answers;
import vmft.engine.GuestClock;
import vmft.log.LogEntry;
import vmft.log.LogEntry.ClockRead;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.ConsoleInput;
import vmft.log.LogEntry.Control;
import vmft.log.LogEntry.RandomBytes;
import vmft.log.LogEntry.SeedRead;
import vmft.log.LogEntry.StateDigested;
import vmft.log.LogEntry.TimerExpired;

/**
 * The recording side: takes events from the outside world and writes each to the log with the
 * instruction count at which the guest takes it. It also records what the guest was answered when
 * it read a clock or the seed register, and each output. Everything that is not a function of the
 * guest's state enters the machine here.
 */
public final class Recorder implements EventSource {
  /**
   * Payload of the events taken at one stop, roughly. The rest waits for the next stop, so that the
   * log of one turn always fits into a frame of the channel.
   */
  private static final int MAX_BYTES_PER_STOP = 64 << 10;

  /**
   * What even the smallest event counts. Each may walk thousands of descriptors, and rings that
   * overlap never run out of requests.
   */
  private static final int MIN_EVENT_BYTES = 64;

  /** How far the real-time clock may be behind the host's. */
  private static final long MAX_LAG_NANOS = 20_000_000;

  /**
   * The most by which the guest's wall clock may be ahead, so that a takeover does not set it back
   * if the hosts differ a little.
   */
  private static final long MAX_LEAD_NANOS = 1_000_000_000;

  private final InputQueue inputs;
  private final GuestClock clock;
  private final IntFunction<byte[]> randomness;
  private final LogAppender log;
  private Digests digests;
  private final Deque<Output> unrecordedOutputs = new ArrayDeque<>();
  private final BufferWait bufferWait = new BufferWait();
  private int bytesAtThisStop;

  /** The epoch with which the real-time clock shows the host's time; empty to leave it alone. */
  private OptionalLong hostEpoch = OptionalLong.empty();

  /** Where a timer expires that is due on the host, but not yet for the guest. */
  private long timerCount = Long.MAX_VALUE;

  /**
   * @param clock guest time; the machine answers clock reads from the same clock
   * @param randomness returns the given number of random bytes
   * @param digests when to record a digest of the machine's state
   * @param count instructions that the machine has retired
   */
  public Recorder(
      InputQueue inputs,
      GuestClock clock,
      IntFunction<byte[]> randomness,
      LogAppender log,
      DigestSchedule digests,
      long count) {
    this.inputs = inputs;
    this.clock = clock;
    this.randomness = randomness;
    this.log = log;
    this.digests = new Digests(digests, count);
  }

  /** A new backup will compare digests; records them from now on, if it did not before. */
  public void startDigests(DigestSchedule schedule, long count) {
    if (digests.schedule.isOff()) {
      digests = new Digests(schedule, count);
    }
  }

  /** Records digests as often as this from now on. */
  public void useDigests(DigestSchedule schedule, long count) {
    if (!digests.schedule.equals(schedule)) {
      digests = new Digests(schedule, count);
    }
  }

  /**
   * Sets the real-time clock before the guest runs on, if it differs from the host's. Guest time
   * stands still while a machine is stopped, and each takeover loses a little of it.
   *
   * @param wallNanos the host's wall clock at {@code now}, since 1970 UTC; empty to set nothing
   */
  public void followWallClock(OptionalLong wallNanos, long now) {
    long sinceEpoch = clock.ticksAt(now) * GuestClock.NANOS_PER_TICK;
    hostEpoch =
        wallNanos.isEmpty() ? wallNanos : OptionalLong.of(wallNanos.getAsLong() - sinceEpoch);
  }

  /** The machine has been set back to this count. */
  public void setBack(long count) {
    digests = new Digests(digests.schedule, count);
  }

  /** Records a digest at the first stop at or after the count at which it is due. */
  private final class Digests {
    private final DigestSchedule schedule;
    private long nextAt;
    private long taken;
    private long lastFullAt;

    Digests(DigestSchedule schedule, long count) {
      this.schedule = schedule;
      this.nextAt = schedule.nextAfter(count);
      this.lastFullAt = count;
    }

    void recordIfDue(ReplayableMachine machine) {
      if (machine.count() >= nextAt) {
        nextAt = schedule.nextAfter(machine.count());
        taken++;
        record(machine, schedule.isFull(taken, machine.count() - lastFullAt));
      }
    }

    void record(ReplayableMachine machine, boolean full) {
      if (full) {
        lastFullAt = machine.count();
      }
      log.append(new StateDigested(machine.count(), full, machine.digest(full)));
    }
  }

  @Override
  public LogEntry.Event next(ReplayableMachine machine, long now) {
    if (machine.poweredOff() || bytesAtThisStop >= MAX_BYTES_PER_STOP) {
      return null;
    }
    digests.recordIfDue(machine);
    LogEntry.Event event = takeEvent(machine, now);
    if (event != null) {
      bytesAtThisStop += Math.max(MIN_EVENT_BYTES, event.payloadBytes());
      log.append(event);
    }
    return event;
  }

  private LogEntry.Event takeEvent(ReplayableMachine machine, long now) {
    long count = machine.count();
    boolean timerExpired = timerExpired(machine, now);
    Command command = inputs.commands.poll();
    if (command != null) {
      return new Control(count, command);
    }
    long lag = hostEpoch.isPresent() ? hostEpoch.getAsLong() - machine.epochNanos() : 0;
    if (lag > MAX_LAG_NANOS || lag < -MAX_LEAD_NANOS) {
      return new LogEntry.WallClockSet(count, hostEpoch.getAsLong());
    }
    if (timerExpired) {
      return new TimerExpired(count);
    }
    int wanted = machine.randomBytesWanted();
    if (wanted > 0) {
      return new RandomBytes(count, randomness.apply(wanted));
    }
    LogEntry.Event disk = inputs.takeDiskEvent(count);
    if (disk != null) {
      return disk;
    }
    while (isFrameDue(machine, now)) {
      Optional<LogEntry.FrameReceived> frame = inputs.takeFrame(count, machine);
      if (frame.isPresent()) {
        return frame.get();
      }
    }
    if (!inputs.console.isEmpty() && machine.acceptsConsoleInput()) {
      return new ConsoleInput(count, inputs.console.remove() & 0xff);
    }
    return null;
  }

  private boolean isFrameDue(ReplayableMachine machine, long now) {
    if (inputs.frames.isEmpty() || !machine.acceptsFrame()) {
      return false;
    }
    int bytes = inputs.frames.element().length;
    return !bufferWait.holds(bytes, machine.needsMoreBuffers(bytes), now);
  }

  /** Guest time at this stop. The time that a guest has waited has passed for it. */
  public long readClock(ReplayableMachine machine, long now) {
    long count = machine.count();
    return machine.waiting() ? clock.readWaiting(now, count) : clock.read(now, count);
  }

  /** Reads the clock in any case. */
  private boolean timerExpired(ReplayableMachine machine, long now) {
    long ticks = readClock(machine, now);
    long deadline = machine.timerDeadline();
    boolean due = deadline >= 0 && clock.ticksAt(now) >= deadline;
    timerCount = due ? clock.countAt(deadline) : Long.MAX_VALUE;
    return due && ticks >= deadline;
  }

  @Override
  public boolean moreNow(ReplayableMachine machine) {
    return bytesAtThisStop >= MAX_BYTES_PER_STOP
        && !machine.poweredOff()
        && (inputs.hasDiskEvent() || (!inputs.frames.isEmpty() && machine.acceptsFrame()));
  }

  /** A live machine waits for no log; it stops for digests and for a timer that is overdue. */
  @Override
  public long limit() {
    return Math.min(digests.nextAt, timerCount);
  }

  /** Records a digest without memory, whether or not one is due. */
  public void recordDigest(ReplayableMachine machine) {
    digests.record(machine, false);
  }

  /** The machine is off: records a last digest, with memory. */
  public void recordLastDigest(ReplayableMachine machine) {
    if (!digests.schedule.isOff()) {
      digests.nextAt = Long.MAX_VALUE;
      digests.record(machine, true);
    }
  }

  /**
   * Records answers and outputs of the last run in the order of their counts: a write to a device
   * register and a clock read can follow each other either way.
   */
  @Override
  public void settle(ReplayableMachine machine, OutputSink outputs) {
    bytesAtThisStop = 0;
    unrecordedOutputs.addAll(machine.takeOutputs());
    machine.drainAnswers((kind, count, value) -> {
      recordOutputsBefore(count, outputs);
      log.append(entryOf(kind, count, value));
    });
    recordOutputsBefore(Long.MAX_VALUE, outputs);
  }

  private void recordOutputsBefore(long count, OutputSink outputs) {
    while (!unrecordedOutputs.isEmpty() && unrecordedOutputs.peekFirst().count() < count) {
      Output output = unrecordedOutputs.removeFirst();
      outputs.onOutput(output, log.append(output.entry()));
    }
  }

  private static LogEntry entryOf(Answers.Kind kind, long count, long value) {
    return switch (kind) {
      case CLOCK -> new ClockRead(count, value);
      case SEED -> new SeedRead(count, (int) value);
    };
  }

  /** The latest time that the guest has seen, in ticks of 100 ns. */
  public long guestTicks() {
    return clock.seenTicks();
  }

  /**
   * When the guest's timer expires or a frame stops waiting for buffers, in monotonic nanoseconds;
   * {@link Long#MAX_VALUE} for never, or if {@link #limit} takes care of it.
   */
  public long timerDue(ReplayableMachine machine) {
    boolean frameWaits = bufferWait.due() != Long.MAX_VALUE && machine.acceptsFrame();
    return Math.min(guestTimerDue(machine), frameWaits ? bufferWait.due() : Long.MAX_VALUE);
  }

  private long guestTimerDue(ReplayableMachine machine) {
    long deadline = machine.timerDeadline();
    return deadline < 0
            || (timerCount != Long.MAX_VALUE && !machine.waiting())
            || deadline > Long.MAX_VALUE / (2 * GuestClock.NANOS_PER_TICK)
        ? Long.MAX_VALUE
        : clock.nanosAt(deadline);
  }
}
