package vmft.playback;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import vmft.log.LogEntry;
import vmft.log.LogEntry.StateDigested;
import vmft.log.LogPosition;
import vmft.machine.Machine;
import vmft.machine.MachineCheckpoint;
import vmft.replay.DivergenceException;
import vmft.replay.Output;
import vmft.replay.ReplayableMachine;
import vmft.replay.Replayer;
import vmft.replay.Replayer.DigestCheck;
import vmft.replay.RunLoop;
import vmft.trace.TraceReader;

/**
 * Replays a trace with the same run loop as a backup, and compares every output and every digest
 * with the recording. Not thread-safe.
 */
public final class OfflineReplay implements AutoCloseable {
  private final Machine machine;
  private final Recording recording;
  private final Recording.Entries entries;
  private final Replayer log;
  private final RunLoop loop;

  /** Entries read from the trace but not replayed yet, because no stop follows. */
  private final List<LogEntry> ahead = new ArrayList<>();

  private Consumer<Output> onOutput = output -> {};
  private boolean compareDigests = true;

  /** Chooses random stops and pauses; null for none. */
  private Random shake;

  private final long startCount;

  /** Number of the next outputs in the trace that the machine had produced before it started. */
  private int producedBefore;

  /** The counts of the edits that have been passed on, and that the machine has not left behind. */
  private final NavigableSet<Long> edits = new TreeSet<>();

  private boolean ended;
  private boolean starved;
  private long digests;
  private long outputs;
  private long lastAgreedCount;
  private long lastFullyAgreedCount;

  /**
   * @param machine a new machine with the image and configuration of the trace, or restored from
   *     the snapshot with which the trace starts; closed with this
   * @param trace must stay open until this is closed
   */
  public OfflineReplay(Machine machine, TraceReader trace) {
    this(machine, Recording.of(trace), Recording.entries(trace.fromStart()), 0);
    if (startCount == 0) {
      machine.powerOn(trace.header().identity().powerOnEpochNanos());
    }
  }

  /**
   * Starts anywhere in a recording.
   *
   * @param machine as it was there
   * @param next position of the first entry to replay
   */
  public static OfflineReplay follow(Machine machine, Recording recording, LogPosition next)
      throws IOException {
    return new OfflineReplay(machine, recording, recording.from(next), 0);
  }

  /** Continues from a checkpoint, without comparing digests. */
  public static OfflineReplay resume(
      Machine machine, MachineCheckpoint checkpoint, Recording recording) throws IOException {
    machine.returnTo(checkpoint);
    Recording.Entries entries = recording.from(checkpoint.count());
    return new OfflineReplay(machine, recording, entries, checkpoint.outputs()).ignoreDigests();
  }

  private OfflineReplay(
      Machine machine, Recording recording, Recording.Entries entries, int producedBefore) {
    this.machine = machine;
    this.recording = recording;
    this.entries = entries;
    this.producedBefore = producedBefore;
    this.log = new Replayer(LogPosition.START, this::compare);
    this.loop =
        new RunLoop(
            machine,
            log,
            (output, entry) -> {
              outputs++;
              onOutput.accept(output);
            });
    startCount = machine.count();
    lastAgreedCount = startCount;
    lastFullyAgreedCount = startCount;
    machine.answerFromLog();
    log.startAt(LogPosition.START, startCount, 0);
  }

  /** Passes on each output once it has matched the recording. */
  public OfflineReplay onOutput(Consumer<Output> consumer) {
    onOutput = consumer;
    return this;
  }

  /**
   * Stops the guest at random instruction counts, and sometimes pauses for up to 2 ms. A
   * deterministic machine is not affected.
   *
   * @param seed empty to run without interruption
   */
  public OfflineReplay shake(OptionalLong seed) {
    shake = seed.isPresent() ? new Random(seed.getAsLong()) : null;
    return this;
  }

  /** Continues even if digests differ. */
  public OfflineReplay ignoreDigests() {
    compareDigests = false;
    return this;
  }

  private void compare(StateDigested expected, ReplayableMachine actual) {
    if (compareDigests) {
      DigestCheck.strict(expected, actual);
    }
    digests++;
    lastAgreedCount = expected.count();
    if (expected.full()) {
      lastFullyAgreedCount = expected.count();
    }
  }

  /** Replays to the end of the log or the first difference. */
  public ReplayResult run() throws IOException {
    long start = System.nanoTime();
    String difference = "";
    long count;
    try {
      runTo(Long.MAX_VALUE);
      count = machine.count();
    } catch (DivergenceException e) {
      difference = e.getMessage();
      count = e.count();
    }
    return new ReplayResult(
        difference.isEmpty(),
        difference,
        startCount,
        count,
        lastAgreedCount,
        lastFullyAgreedCount,
        machine.digest(true).toString(),
        log.receivedEnd().value(),
        ahead.size(),
        ended && log.endSeen(),
        digests,
        outputs,
        (System.nanoTime() - start) / 1e9);
  }

  /**
   * Replays until the machine can stop at {@code count} or later. Events at that count are not
   * applied yet.
   *
   * @return false if the log has ended
   * @throws DivergenceException if the machine does not match the log
   */
  public boolean runTo(long count) throws IOException {
    starved = false;
    while (!ended && !starved && machine.count() < count) {
      turn(Math.min(count, nextStop()));
      if (shake != null && shake.nextInt(200) == 0) {
        LockSupport.parkNanos(shake.nextInt((int) TimeUnit.MILLISECONDS.toNanos(2)));
      }
    }
    return !ended;
  }

  /**
   * Replays until the machine's next stop.
   *
   * @param bound above the present count; the machine stops there or as soon as possible behind
   * @return false if the log has ended
   */
  public boolean turn(long bound) throws IOException {
    if (!ended) {
      ended =
          switch (loop.turn(0, bound)) {
            case RAN, DEAD -> false;
            case IDLE, AT_HORIZON, POWERED_OFF -> !feed() && recording.isComplete() && atEnd();
          };
    }
    return !ended;
  }

  /**
   * Applies the events at the present count if a debugger has changed the machine there, so that it
   * looks as that debugger has left it.
   */
  public void applyEdits() throws IOException {
    boolean more = !ended && !machine.observed() && !machine.poweredOff();
    while (more && log.horizon() <= machine.count()) {
      more = feed();
    }
    if (!machine.observed() && edits.remove(machine.count())) {
      loop.turn(0, machine.count());
    }
  }

  /** Outputs at the present count for which the log has no entries. */
  public List<Output> unloggedOutputs() {
    List<Output> unlogged = new ArrayList<>();
    log.unloggedOutputs().forEach(unlogged::add);
    return unlogged;
  }

  /** Whether the log had no more entries in the last turn, but may get some. */
  public boolean starved() {
    return starved && !ended;
  }

  private long nextStop() {
    return shake == null
        ? Long.MAX_VALUE
        : machine.count() + 1 + shake.nextInt(1 << 1 + shake.nextInt(24));
  }

  /**
   * Passes on the entries up to the next one at which the machine has to stop. The replay horizon
   * must be such a stop, because only there is the machine known to be able to stop.
   *
   * @return false if there is no further stop
   */
  private boolean feed() throws IOException {
    starved = false;
    while (entries.hasNext()) {
      LogEntry entry = entries.next();
      if (producedBefore > 0 && entry instanceof LogEntry.OutputProduced) {
        producedBefore--;
        continue;
      }
      ahead.add(entry);
      if (entry instanceof LogEntry.Edit edit && edit.kind() != LogEntry.EditKind.STOP) {
        edits.headSet(machine.count()).clear();
        edits.add(edit.count());
      }
      if (!(entry instanceof LogEntry.Answer) && !(entry instanceof LogEntry.OutputProduced)) {
        ahead.forEach(log::receive);
        ahead.clear();
        log.extendHorizon(entry.count());
        return true;
      }
    }
    starved = true;
    return false;
  }

  /** Replays what the log has at the current count, and checks that the machine used all of it. */
  private boolean atEnd() {
    loop.turn(0, machine.count());
    if (!log.isReplayed(machine)) {
      throw new DivergenceException(
          machine.count(), "the log has answers the machine did not ask for");
    }
    return true;
  }

  public Machine machine() {
    return machine;
  }

  @Override
  public void close() {
    machine.close();
  }
}
