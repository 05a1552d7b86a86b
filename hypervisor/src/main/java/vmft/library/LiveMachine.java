package vmft.library;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import vmft.api.MachineException;
import vmft.api.MachineException.Reason;
import vmft.api.Stop;
import vmft.api.VirtualMachine;
import vmft.engine.GuestClock;
import vmft.log.LogEntry;
import vmft.log.LogEntry.Command;
import vmft.log.LogEntry.Control;
import vmft.log.LogPosition;
import vmft.machine.Machine;
import vmft.packet.EthernetFrame;
import vmft.packet.LargeFrame;
import vmft.playback.Moment;
import vmft.replay.DigestSchedule;
import vmft.replay.InputQueue;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replay.Recorder;
import vmft.replay.RunLoop;
import vmft.snapshot.Checkpoint;
import vmft.store.SnapshotFile;

/** A machine that takes its input from a Java program. */
public final class LiveMachine extends View implements VirtualMachine {
  /** The most frames that are kept. As many may wait for the guest. */
  private static final int MAX_FRAMES = 4096;

  /** A century. Guests turn a timer off with a later time, and sums must not overflow. */
  private static final Duration LONGEST = Duration.ofDays(36_500);

  private static final long NEVER = toTicks(LONGEST);
  private static final long DISK_POLL_NANOS = 100_000;

  private final Origin origin;
  private final MachineClock clock;
  private final DigestSchedule digests;
  private final AutoCloseable disk;
  private final InputQueue inputs = new InputQueue();
  private final Console console = new Console();
  private final Queue<byte[]> frames = new ArrayDeque<>();
  private Recorder recorder;
  private RunLoop loop;
  private long consoleTaken;
  private long matchEnd;
  private boolean hasEvents;
  private boolean switchedOff;

  /** Whether the trace ends with an output. A replay only reaches one that a stop follows. */
  private boolean endsWithOutput;

  /** Commands replace whatever file their user names; programs do not. */
  private boolean protectsFiles;

  private final Reservation traceFiles;

  /** The trace, or null unless the machine records. */
  private TraceFile trace;

  /** What has left the machine in the middle of a turn, or null. */
  private MachineException failure;

  /**
   * @param machine switched on or restored; closed with this
   * @param digests for traces
   * @param disk closed with this; may be null
   */
  public LiveMachine(
      Machine machine,
      Origin origin,
      MachineClock clock,
      DigestSchedule digests,
      AutoCloseable disk) {
    super(machine);
    this.origin = origin;
    this.clock = clock;
    this.digests = digests;
    this.disk = disk;
    traceFiles = new Reservation(origin.files());
    machine.answerLive(clock);
    useRecorder(DigestSchedule.OFF);
  }

  /** This machine as a program gets it: guarded against calls that would do harm. */
  VirtualMachine forProgram() {
    protectsFiles = true;
    return OneCall.into(VirtualMachine.class, this);
  }

  private void useRecorder(DigestSchedule schedule) {
    consoleTaken += loop == null ? 0 : loop.consoleTaken();
    recorder =
        new Recorder(
            inputs,
            clock,
            length -> clock.randomBytes(length, count()),
            this::log,
            schedule,
            count());
    loop = new RunLoop(machine(), recorder, this::take);
  }

  private LogPosition log(LogEntry entry) {
    hasEvents = true;
    if (trace != null) {
      trace.append(entry);
      endsWithOutput =
          entry instanceof LogEntry.OutputProduced
              || endsWithOutput && entry instanceof LogEntry.Answer;
    }
    return LogPosition.START; // no output waits for its entry
  }

  private void take(Output output, LogPosition unused) {
    switch (output.kind()) {
      case CONSOLE -> console.add(output.data());
      case FRAME -> keep(output.data());
      case LARGE_FRAME -> LargeFrame.parse(output.data()).sendTo(this::keep);
      case DISK -> throw new AssertionError("expected no remote disk");
    }
  }

  private boolean keep(byte[] frame) {
    return frames.size() < MAX_FRAMES && frames.add(frame);
  }

  // ---- Running ---------------------------------------------------------------------------------

  /**
   * Applies the input that is due, and runs the guest to its next stop.
   *
   * @param bound the machine stops as soon as it can at this count or later
   */
  public RunLoop.Turn turn(long bound) {
    requireNoFailure();
    try {
      markTime();
      RunLoop.Turn turn = Failures.translating(() -> loop.turn(System.nanoTime(), bound));
      markTime();
      return turn;
    } catch (MachineException e) {
      failure = e;
      throw e;
    }
  }

  private void markTime() {
    if (trace != null) {
      trace.marks().clock(count(), ticks());
    }
  }

  /** A {@link #turn} that starts with a command. */
  public void command(Command command, long bound) {
    inputs.addCommand(command);
    turn(bound);
  }

  private void requireNoFailure() {
    if (failure != null) {
      throw new MachineException(failure.reason(), failure.getMessage(), failure.getCause());
    }
  }

  /** Returns {@link Stop#COUNT_REACHED} also if the goal is reached. */
  private Stop run(long count, long endTicks, BooleanSupplier goal) {
    Stop stop = runTurns(count, endTicks, goal);
    if (trace != null && endsWithOutput && !machine().dead()) {
      recorder.recordDigest(machine()); // the process may be killed before the next call
    }
    return stop;
  }

  private Stop runTurns(long count, long endTicks, BooleanSupplier goal) {
    Machine machine = machine();
    while (!goal.getAsBoolean()) {
      Failures.requireNoInterrupt();
      long start = machine.count();
      if (machine.poweredOff()) {
        return machine.dead() ? Stop.CRASHED : Stop.POWERED_OFF;
      }
      if (start >= count) {
        break;
      }
      if (ticks() >= endTicks) {
        return Stop.TIME_PASSED;
      }
      RunLoop.Turn events = turn(start); // first, because they may move the timer
      long next = Math.min(timer(), endTicks);
      if (events == RunLoop.Turn.AT_HORIZON) {
        advance(Math.min(count, clock.boundFor(next, start)));
      } else if (events == RunLoop.Turn.IDLE && !goal.getAsBoolean()) {
        if (timer() == Long.MAX_VALUE) {
          return Stop.IDLE;
        }
        clock.waitUntil(next, start);
      }
    }
    return Stop.COUNT_REACHED;
  }

  private void advance(long bound) {
    long start = count();
    if (turn(bound) == RunLoop.Turn.RAN && count() == start) {
      LockSupport.parkNanos(DISK_POLL_NANOS); // the machine may wait for the host's disk
    }
  }

  /** When the guest's timer expires; {@link Long#MAX_VALUE} for never. */
  private long timer() {
    long deadline = machine().timerDeadline();
    return deadline < 0 || deadline - ticks() > NEVER ? Long.MAX_VALUE : deadline;
  }

  @Override
  long ticks() {
    return clock.ticks(count());
  }

  private long after(Duration limit) {
    if (limit.isNegative()) {
      throw new IllegalArgumentException("expected a duration of zero or more, found " + limit);
    }
    return ticks() + toTicks(limit.compareTo(LONGEST) < 0 ? limit : LONGEST);
  }

  private static long toTicks(Duration time) {
    return (time.toNanos() + GuestClock.NANOS_PER_TICK - 1) / GuestClock.NANOS_PER_TICK;
  }

  @Override
  public Stop runTo(long count, Duration limit) {
    return run(count, after(limit), () -> false);
  }

  @Override
  public Stop runFor(Duration time) {
    long end = after(time);
    Stop stop = run(Long.MAX_VALUE, end, () -> false);
    while (stop == Stop.IDLE) {
      clock.waitUntil(end, count());
      stop = run(Long.MAX_VALUE, end, () -> false);
    }
    return stop;
  }

  /** Tells whether the guest has printed a text after the previous match of {@link #runUntil}. */
  public BooleanSupplier printed(String text) {
    Console.Search search = console.new Search(text, matchEnd);
    return () -> search.matchEnd() >= 0;
  }

  @Override
  public String runUntil(String text, Duration limit) {
    if (text.isEmpty()) {
      throw new IllegalArgumentException("expected a text to wait for, found an empty one");
    }
    Console.Search search = console.new Search(text, matchEnd);
    Stop stop = run(Long.MAX_VALUE, after(limit), () -> search.matchEnd() >= 0);
    if (stop != Stop.COUNT_REACHED) {
      throw notReached("print '" + text + "'", stop, limit);
    }
    long start = matchEnd;
    matchEnd = search.matchEnd();
    return console.text(start, matchEnd);
  }

  @Override
  public int runUntilOff(Duration limit) {
    Stop stop = runTo(Long.MAX_VALUE, limit);
    if (stop != Stop.POWERED_OFF || switchedOff) {
      throw notReached("power off", stop, limit);
    }
    return exitCode().orElseThrow();
  }

  private MachineException notReached(String expected, Stop stop, Duration limit) {
    String found =
        switch (stop) {
          case IDLE -> "waits for input and has set no timer";
          case POWERED_OFF ->
              switchedOff
                  ? "was stopped by powerOff"
                  : "has powered off with exit code " + exitCode().orElseThrow();
          case CRASHED -> "has crashed: " + crash().orElseThrow();
          case TIME_PASSED, COUNT_REACHED -> "has not within " + limit.toMillis() + " ms";
        };
    String message =
        "expected the guest to %s, but it %s (%s). %s"
            .formatted(expected, found, Moment.text(count(), ticks()), console.lastLines());
    return new MachineException(Reason.NOT_REACHED, message, null);
  }

  @Override
  public void powerOff() {
    if (!machine().poweredOff()) {
      command(Command.POWER_OFF, count());
      switchedOff = true;
    }
  }

  // ---- Input and output ------------------------------------------------------------------------

  @Override
  public void type(String text) {
    byte[] bytes = Objects.requireNonNull(text, "text").getBytes(UTF_8);
    requireRoom(inputs.hasRoomForConsoleBytes(bytes), "64 KiB of text");
    inputs.addConsoleBytes(bytes);
  }

  @Override
  public String console() {
    return console.text();
  }

  @Override
  public void sendFrame(byte[] frame) {
    if (!EthernetFrame.isFrame(frame)) {
      throw new IllegalArgumentException(
          "expected a frame of %d to %d bytes, found %d"
              .formatted(EthernetFrame.HEADER_BYTES, EthernetFrame.MAX_BYTES, frame.length));
    }
    requireRoom(inputs.hasRoomForFrame(frame), "4096 frames or 6 MiB");
    inputs.addFrame(frame.clone());
  }

  private void requireRoom(boolean hasRoom, String room) {
    machine();
    if (!hasRoom) {
      throw new IllegalStateException(
          "at most " + room + " can wait for the guest; send less, and run the guest in between");
    }
  }

  @Override
  public Optional<byte[]> receiveFrame(Duration limit) {
    run(Long.MAX_VALUE, after(limit), () -> !frames.isEmpty());
    return Optional.ofNullable(frames.poll());
  }

  // ---- Files -----------------------------------------------------------------------------------

  @Override
  public void snapshot(Path file) {
    requireOn();
    Objects.requireNonNull(file, "file");
    Reservation reserved = new Reservation(origin.files());
    try {
      if (protectsFiles) {
        reserved.addSnapshot(file);
      }
      save(file);
    } finally {
      reserved.release();
    }
  }

  private Origin save(Path file) {
    Control checkpoint = new Control(count(), Command.CHECKPOINT);
    log(checkpoint);
    machine().apply(checkpoint);
    recorder.settle(machine(), this::take);
    try (MachineSnapshot state = machine().snapshot(0)) {
      Checkpoint at = new Checkpoint(count(), ticks(), consoleTaken + loop.consoleTaken());
      return Failures.translating(() -> origin.save(file, at, state));
    }
  }

  private void requireOn() {
    requireNoFailure();
    if (machine().poweredOff()) {
      throw new IllegalStateException("expected a machine that is on, but it has powered off");
    }
  }

  @Override
  public void record(Path file) {
    requireOn();
    if (trace != null) {
      throw new IllegalStateException("the machine records already; call stopRecording first");
    }
    boolean atPowerOn = count() == 0 && !hasEvents && origin.files().snapshot() == null;
    try {
      if (protectsFiles) {
        traceFiles.addTrace(file, !atPowerOn);
      }
      Origin start = atPowerOn ? origin : save(SnapshotFile.startOf(file));
      trace = Failures.translating(() -> new TraceFile(file, start));
    } finally {
      if (trace == null) {
        traceFiles.release();
      }
    }
    useRecorder(digests);
  }

  @Override
  public void stopRecording() {
    Machine machine = machine();
    if (trace == null) {
      return;
    }
    TraceFile ending = trace;
    boolean whole = false;
    try {
      // A replay ends at the last digest or event. After a failure, the state is not valid.
      if (failure == null && !machine.dead()) {
        recorder.recordLastDigest(machine);
      }
      if (failure == null && machine.poweredOff()) {
        log(new LogEntry.PoweredOff(count()));
      }
      whole = failure == null;
    } finally {
      trace = null;
      useRecorder(DigestSchedule.OFF);
      try {
        ending.close(whole);
      } finally {
        traceFiles.release();
      }
    }
  }

  @Override
  public void close() {
    if (!isClosed()) {
      try {
        stopRecording();
      } finally {
        free(disk);
      }
    }
  }
}
