package vmft.replay;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import vmft.core.Checksum;
import vmft.engine.Answers;
import vmft.log.Invariants;
import vmft.log.LogEntry;
import vmft.log.LogEntry.ClockRead;
import vmft.log.LogEntry.OutputProduced;
import vmft.log.LogEntry.PoweredOff;
import vmft.log.LogEntry.SeedRead;
import vmft.log.LogEntry.StateDigested;
import vmft.log.LogPosition;

/**
 * The replaying side: feeds a machine from the log and checks that it does what the log says.
 *
 * <p>Received entries go three ways. Events wait until the machine stands at exactly their count.
 * Answers go to the engine ahead of time, in order. Output entries wait until the machine produces
 * the same output. The machine never begins a block at or after the replay horizon, so it cannot
 * run past an entry that is still to come. Any mismatch is a divergence.
 */
public final class Replayer implements EventSource {
  /** Bytes of an entry object and its place in a queue. */
  private static final int ENTRY_OVERHEAD = 48;

  private record ExpectedOutput(LogPosition position, OutputProduced entry) {}

  /** Events, digests and the end of the log: the machine must stop at their counts. */
  private final Deque<LogEntry> stops = new ArrayDeque<>();

  private final Deque<LogEntry> answers = new ArrayDeque<>();
  private final Deque<ExpectedOutput> expectedOutputs = new ArrayDeque<>();

  /** Outputs whose entries are still to come; they were produced at the horizon. */
  private final Deque<Output> aheadOfLog = new ArrayDeque<>();

  private final DigestCheck digests;
  private final ReplayDisk disk;
  private LogPosition receivedEnd;
  private LogPosition lastOutputEnd = LogPosition.START;
  private long waitingBytes;
  private long horizon;
  private long lastCount;
  private long lastTicks;
  private long lastOfferedCount;
  private long refillAt;
  private boolean endSeen;

  /**
   * @param start position of the first entry to come
   */
  public Replayer(LogPosition start, DigestCheck digests) {
    this(start, digests, ReplayDisk.NONE);
  }

  /**
   * @param start position of the first entry to come
   * @param disk data that this replica reads itself
   */
  public Replayer(LogPosition start, DigestCheck digests, ReplayDisk disk) {
    this.receivedEnd = start;
    this.digests = digests;
    this.disk = disk;
  }

  /**
   * Starts in the middle of the log, or later in it, while no entry waits.
   *
   * @param position of the first entry to come
   * @param count where the machine will stand
   * @param ticks guest time that it has seen
   */
  public void startAt(LogPosition position, long count, long ticks) {
    Invariants.check(waitingBytes == 0, "no entry waits: horizon=%s", horizon);
    receivedEnd = position;
    lastCount = count;
    lastTicks = ticks;
    extendHorizon(count);
  }

  /** Compares a digest in the log with a machine that stands at its count. */
  @FunctionalInterface
  public interface DigestCheck {
    /**
     * @throws DivergenceException on a difference
     */
    void compare(StateDigested expected, ReplayableMachine machine);

    static void strict(StateDigested expected, ReplayableMachine machine) {
      var found = machine.digest(expected.full());
      if (!found.equals(expected.digest())) {
        throw new DivergenceException(
            machine.count(),
            "state digest: log has " + expected.digest() + ", machine has " + found);
      }
    }
  }

  /**
   * Adds the next entry of the log.
   *
   * @throws DivergenceException if its count is smaller than the previous entry's
   */
  public void receive(LogEntry entry) {
    if (entry.count() < lastCount) {
      throw new DivergenceException(
          entry.count(), "log goes back from count " + lastCount + " to " + entry.count());
    }
    lastCount = entry.count();
    waitingBytes += footprint(entry);
    if (entry instanceof OutputProduced output) {
      lastOutputEnd = receivedEnd.plus(1);
      expectedOutputs.addLast(new ExpectedOutput(receivedEnd, output));
    } else if (entry instanceof LogEntry.Answer) {
      answers.addLast(entry);
      if (entry instanceof ClockRead read) {
        lastTicks = Math.max(lastTicks, read.ticks());
      }
    } else {
      stops.addLast(entry);
      endSeen |= entry instanceof PoweredOff;
    }
    receivedEnd = receivedEnd.plus(1);
  }

  /** No later entry will have a smaller count than this one. */
  public void extendHorizon(long count) {
    Invariants.checkAtMost(horizon, count, "replay horizon never shrinks");
    horizon = count;
  }

  @Override
  public LogEntry.Event next(ReplayableMachine machine, long now) {
    feedAnswers(machine);
    while (!stops.isEmpty() && stops.peekFirst().count() <= machine.count()) {
      if (mayStillDie(stops.peekFirst(), machine)
          || waitsForDisk(stops.peekFirst(), machine, now)) {
        return null;
      }
      LogEntry entry = stops.removeFirst();
      waitingBytes -= footprint(entry);
      if (entry.count() != machine.count()) {
        throw new DivergenceException(
            machine.count(), "log has " + entry + ", machine has passed it");
      }
      if (entry instanceof LogEntry.DiskDone done) {
        disk.onCompleted(done.request());
      }
      if (entry instanceof LogEntry.Event event) {
        return event;
      }
      if (entry instanceof LogEntry.DiskDataOmitted omitted) {
        return withBytes(omitted);
      }
      check(entry, machine);
    }
    checkStandstill(machine);
    return null;
  }

  private boolean waitsForDisk(LogEntry entry, ReplayableMachine machine, long now) {
    if (entry.count() != machine.count()) {
      return false;
    }
    if (entry instanceof LogEntry.DiskDataOmitted omitted) {
      byte[] all = disk.data(omitted.request());
      return all == null || (!fits(omitted, all) && disk.readAgain(omitted.request(), now));
    }
    return entry instanceof LogEntry.DiskDone done && !disk.mayComplete(done);
  }

  private static boolean fits(LogEntry.DiskDataOmitted omitted, byte[] all) {
    return omitted.length() <= all.length - omitted.offset()
        && Checksum.of(ByteBuffer.wrap(all, omitted.offset(), omitted.length()))
            == omitted.checksum();
  }

  /** The piece that the log entry describes, or as much of it as was read. */
  private static LogEntry.DiskData part(LogEntry.DiskDataOmitted omitted, byte[] all) {
    int end = Math.min(all.length, omitted.offset() + omitted.length());
    boolean whole = omitted.offset() == 0 && end == all.length;
    byte[] bytes = whole ? all : Arrays.copyOfRange(all, Math.min(end, omitted.offset()), end);
    return new LogEntry.DiskData(omitted.count(), omitted.request(), omitted.offset(), bytes);
  }

  private LogEntry.DiskData withBytes(LogEntry.DiskDataOmitted omitted) {
    LogEntry.DiskData data = part(omitted, disk.data(omitted.request()));
    if (!data.withoutBytes().equals(omitted)) {
      throw new DivergenceException(
          omitted.count(),
          "this replica read other bytes from the disk than the primary: log has "
              + omitted
              + ", found "
              + data.withoutBytes());
    }
    return data;
  }

  /**
   * Whether the guest may die in the block that starts at this entry. An instruction that can never
   * retire leaves the count unchanged, so that block must be begun.
   */
  private static boolean mayStillDie(LogEntry entry, ReplayableMachine machine) {
    return mayFollowCrash(entry)
        && entry.count() == machine.count()
        && !machine.poweredOff()
        && !machine.waiting();
  }

  private static boolean mayFollowCrash(LogEntry entry) {
    return entry instanceof PoweredOff || LogEntry.isRevival(entry);
  }

  @Override
  public boolean revives() {
    return LogEntry.isRevival(stops.peekFirst());
  }

  /** A machine that needs an event to continue must not be followed by a log without one. */
  private void checkStandstill(ReplayableMachine machine) {
    if (machine.waiting() && machine.count() < horizon) {
      throw new DivergenceException(
          machine.count(),
          "machine waits for an interrupt, log continues to count " + horizon + " without one");
    }
    if (machine.poweredOff() && (machine.count() < horizon || !stops.isEmpty())) {
      throw new DivergenceException(
          machine.count(),
          "machine is off, log continues to count " + Math.max(lastCount, horizon));
    }
  }

  private void check(LogEntry entry, ReplayableMachine machine) {
    if (entry instanceof StateDigested digested) {
      digests.compare(digested, machine);
    } else if (entry instanceof PoweredOff && !machine.poweredOff()) {
      throw stillOn(machine);
    }
  }

  private void feedAnswers(ReplayableMachine machine) {
    while (!answers.isEmpty() && offer(machine, answers.peekFirst())) {
      LogEntry offered = answers.removeFirst();
      lastOfferedCount = offered.count();
      waitingBytes -= footprint(offered);
    }
    refillAt = machine.count() + (lastOfferedCount - machine.count() + 1) / 2;
  }

  private static boolean offer(ReplayableMachine machine, LogEntry answer) {
    if (answer instanceof ClockRead read) {
      return machine.offerAnswer(Answers.Kind.CLOCK, read.count(), read.ticks());
    }
    SeedRead read = (SeedRead) answer;
    return machine.offerAnswer(Answers.Kind.SEED, read.count(), read.bits());
  }

  /**
   * The count of the next event or digest, at most the horizon. If the engine's queue had no room
   * for all answers, the machine stops halfway to the last one that fitted, because it may need
   * many until its next possible stop.
   */
  @Override
  public long limit() {
    long limit = horizon;
    if (mayFollowCrash(stops.peekFirst())) {
      limit = stops.peekFirst().count() + 1; // see mayStillDie
    } else if (!stops.isEmpty()) {
      limit = Math.min(limit, stops.peekFirst().count());
    }
    if (!answers.isEmpty()) {
      limit = Math.min(limit, refillAt);
    }
    return limit;
  }

  @Override
  public void settle(ReplayableMachine machine, OutputSink outputs) {
    aheadOfLog.addAll(machine.takeOutputs());
    while (!aheadOfLog.isEmpty() && !expectedOutputs.isEmpty()) {
      Output produced = aheadOfLog.removeFirst();
      ExpectedOutput expected = expectedOutputs.removeFirst();
      waitingBytes -= footprint(expected.entry());
      if (!produced.entry().equals(expected.entry())) {
        throw new DivergenceException(
            produced.count(),
            "log has " + expected.entry() + ", machine produced " + produced.entry(),
            produced);
      }
      outputs.onOutput(produced, expected.position());
    }
    checkOutputsMatch(machine);
    checkHorizonKept(machine);
  }

  private void checkOutputsMatch(ReplayableMachine machine) {
    if (!expectedOutputs.isEmpty()
        && ((machine.poweredOff() && !revives())
            || expectedOutputs.peekFirst().entry().count() < machine.count())) {
      throw new DivergenceException(
          machine.count(),
          "log has " + expectedOutputs.peekFirst().entry() + ", machine produced no output there");
    }
    if (!aheadOfLog.isEmpty() && aheadOfLog.peekFirst().count() < horizon) {
      throw new DivergenceException(
          machine.count(),
          "machine produced " + aheadOfLog.peekFirst().entry() + ", log has no output");
    }
  }

  private static DivergenceException stillOn(ReplayableMachine machine) {
    return new DivergenceException(machine.count(), "log ends with power-off, machine is still on");
  }

  private void checkHorizonKept(ReplayableMachine machine) {
    if (machine.count() > horizon && stops.peekFirst() instanceof PoweredOff) {
      throw stillOn(machine);
    }
    if (machine.count() > horizon) {
      throw new DivergenceException(
          machine.count(),
          endSeen
              ? "log ends with power-off at count " + horizon + ", machine is still on"
              : "the machine cannot stop at the horizon, count " + horizon);
    }
    if (machine.count() == horizon && machine.answersQueued() > 0) {
      throw new DivergenceException(
          machine.count(), "log has answers that the machine did not ask for");
    }
  }

  /** Whether the machine has consumed every entry received and stands at the horizon. */
  public boolean isReplayed(ReplayableMachine machine) {
    return stops.isEmpty()
        && answers.isEmpty()
        && machine.answersQueued() == 0
        && expectedOutputs.isEmpty()
        && (machine.count() >= horizon || machine.poweredOff());
  }

  /**
   * Outputs that the machine has produced and whose entries never arrived. The old primary cannot
   * have released them; after a takeover this replica records them itself.
   */
  public Iterable<Output> unloggedOutputs() {
    return aheadOfLog;
  }

  public LogPosition receivedEnd() {
    return receivedEnd;
  }

  public long horizon() {
    return horizon;
  }

  /** Approximate memory of the entries received and not yet consumed, in bytes. */
  public long waitingBytes() {
    return waitingBytes;
  }

  private static int footprint(LogEntry entry) {
    return ENTRY_OVERHEAD + entry.payloadBytes();
  }

  /** End of the last output entry received. */
  public LogPosition lastOutputEnd() {
    return lastOutputEnd;
  }

  /** The latest guest time in the log, in ticks of 100 ns. */
  public long lastTicks() {
    return lastTicks;
  }

  /** Whether the log has ended with power-off. */
  public boolean endSeen() {
    return endSeen;
  }
}
