package vmft.replica;

import java.util.List;
import java.util.Optional;
import vmft.core.Note;
import vmft.device.disk.DiskRequest;
import vmft.device.disk.RemoteDisk;
import vmft.engine.Answers;
import vmft.engine.GuestClock;
import vmft.engine.StopReason;
import vmft.log.LogEntry;
import vmft.log.MalformedDataException;
import vmft.log.StateDigest;
import vmft.packet.MacAddress;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;
import vmft.replay.ReplayableMachine;

/**
 * The machine as its replica sees it. Other threads use the replica during a {@linkplain LiveRun
 * shared run}, while the guest changes the machine. So every call throws then, except {@link
 * #requestStop}, and a race shows at its first chance.
 */
final class GuardedMachine implements ReplayableMachine {
  private static final long NOT_SHARED = Long.MIN_VALUE;

  private final ReplayableMachine machine;

  /** The count at which the present shared run has begun. The lending of the replica guards it. */
  private long sharedFrom = NOT_SHARED;

  GuardedMachine(ReplayableMachine machine) {
    this.machine = machine;
  }

  /** Refuses all calls until {@link #endSharedRun}, and returns the machine for that run. */
  ReplayableMachine beginSharedRun() {
    sharedFrom = count();
    return machine;
  }

  void endSharedRun() {
    sharedFrom = NOT_SHARED;
  }

  /** Whether the guest runs right now, on another thread than the caller's. */
  boolean isShared() {
    return sharedFrom != NOT_SHARED;
  }

  /** The count up to which the log is complete. It lacks the clock reads of a run until its end. */
  long horizon() {
    return isShared() ? sharedFrom : machine.count();
  }

  /** The machine itself, between two runs. */
  ReplayableMachine stopped() {
    if (isShared()) {
      throw new IllegalStateException("machine used during a shared run: from=" + sharedFrom);
    }
    return machine;
  }

  @Override
  public void requestStop() {
    machine.requestStop();
  }

  @Override
  public void powerOn(long epochNanos) {
    stopped().powerOn(epochNanos);
  }

  @Override
  public long epochNanos() {
    return stopped().epochNanos();
  }

  @Override
  public long count() {
    return stopped().count();
  }

  @Override
  public long returnsToJava() {
    return stopped().returnsToJava();
  }

  @Override
  public StopReason run(long limit) {
    return stopped().run(limit);
  }

  @Override
  public void apply(LogEntry.Event event) {
    stopped().apply(event);
  }

  @Override
  public boolean waiting() {
    return stopped().waiting();
  }

  @Override
  public List<Output> takeOutputs() {
    return stopped().takeOutputs();
  }

  @Override
  public List<Note> takeNotes() {
    return stopped().takeNotes();
  }

  @Override
  public boolean poweredOff() {
    return stopped().poweredOff();
  }

  @Override
  public boolean dead() {
    return stopped().dead();
  }

  @Override
  public long timerDeadline() {
    return stopped().timerDeadline();
  }

  @Override
  public int randomBytesWanted() {
    return stopped().randomBytesWanted();
  }

  @Override
  public boolean hasRemoteDisk() {
    return stopped().hasRemoteDisk();
  }

  @Override
  public RemoteDisk.Use diskUse() {
    return stopped().diskUse();
  }

  @Override
  public long diskRequestsMade() {
    return stopped().diskRequestsMade();
  }

  @Override
  public List<DiskRequest> diskRequests() {
    return stopped().diskRequests();
  }

  @Override
  public List<DiskRequest> diskRequestsFrom(long first) {
    return stopped().diskRequestsFrom(first);
  }

  @Override
  public Optional<DiskRequest> diskRequest(long number) {
    return stopped().diskRequest(number);
  }

  @Override
  public Optional<MacAddress> mac() {
    return stopped().mac();
  }

  @Override
  public boolean acceptsFrame() {
    return stopped().acceptsFrame();
  }

  @Override
  public boolean needsMoreBuffers(int frameBytes) {
    return stopped().needsMoreBuffers(frameBytes);
  }

  @Override
  public int largeFrameRoom() {
    return stopped().largeFrameRoom();
  }

  @Override
  public boolean acceptsConsoleInput() {
    return stopped().acceptsConsoleInput();
  }

  @Override
  public void answerLive(GuestClock clock) {
    stopped().answerLive(clock);
  }

  @Override
  public void answerFromLog() {
    stopped().answerFromLog();
  }

  @Override
  public void drainAnswers(Answers consumer) {
    stopped().drainAnswers(consumer);
  }

  @Override
  public boolean offerAnswer(Answers.Kind kind, long count, long value) {
    return stopped().offerAnswer(kind, count, value);
  }

  @Override
  public int answersQueued() {
    return stopped().answersQueued();
  }

  @Override
  public String stopDetail() {
    return stopped().stopDetail();
  }

  @Override
  public StateDigest digest(boolean full) {
    return stopped().digest(full);
  }

  @Override
  public MachineSnapshot snapshot() {
    return stopped().snapshot();
  }

  @Override
  public MachineSnapshot snapshot(int since) {
    return stopped().snapshot(since);
  }

  @Override
  public MachineSnapshot snapshotForUpgrade(int since) {
    return stopped().snapshotForUpgrade(since);
  }

  @Override
  public boolean restore(byte[] part) throws MalformedDataException {
    return stopped().restore(part);
  }

  @Override
  public PreparedPart prepare(byte[] part) throws MalformedDataException {
    return stopped().prepare(part);
  }

  @Override
  public boolean runsKernel() {
    return stopped().runsKernel();
  }
}
