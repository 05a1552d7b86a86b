package vmft.replay;

import java.util.ArrayList;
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

/**
 * A machine that is a pure function of its initial state and its events. It contains no clock, no
 * random source, no thread, no socket and no file. Input is an event that takes effect at an
 * instruction count; an {@link Output} carries the count at which the guest produced it.
 *
 * <p>{@code vmft.machine.Machine} is the real one; the simulator runs a small model. Confined to
 * one thread, except {@link #requestStop}.
 */
public interface ReplayableMachine {

  /**
   * Switches the machine on, once, before the first run.
   *
   * @param epochNanos wall clock at guest time 0, in nanoseconds since 1970 UTC; both replicas use
   *     the primary's
   */
  void powerOn(long epochNanos);

  /**
   * Wall clock at guest time 0, as {@link #powerOn} or {@link LogEntry.WallClockSet} has set it.
   */
  long epochNanos();

  /** Instructions retired since power-on. */
  long count();

  /** See {@link vmft.engine.CpuEngine#returnsToJava}. */
  default long returnsToJava() {
    return 0;
  }

  /**
   * Runs to the first possible stop at {@code limit} or later, or for another reason. When this
   * returns, devices have done their work and outputs are ready.
   */
  StopReason run(long limit);

  /** Makes {@link #run} return soon. Any thread may call this. */
  void requestStop();

  /**
   * Lets an event take effect now. {@link LogEntry#count()} equals {@link #count()}.
   *
   * @throws IllegalStateException if the machine is in no state to take it, as when random bytes
   *     arrive that the guest did not request; in replay that is a divergence
   */
  void apply(LogEntry.Event event);

  /** Whether the hart waits for an interrupt and none is pending, so running it is pointless. */
  boolean waiting();

  /** The outputs produced since the last call, oldest first. */
  List<Output> takeOutputs();

  /**
   * What the operator should know about the guest since the last call, in one line each, such as
   * why a device has stopped working. Notes are no part of the machine's state.
   */
  default List<Note> takeNotes() {
    return List.of();
  }

  /** Whether the guest or an operator has switched the machine off, or it is {@link #dead}. */
  boolean poweredOff();

  /** Whether the guest has crashed. {@link #stopDetail} explains why. */
  boolean dead();

  /** Guest time at which the timer expires, in ticks of 100 ns; -1 if it is not armed. */
  long timerDeadline();

  /** Bytes that the oldest request of virtio-rng waits for; 0 for none. */
  int randomBytesWanted();

  /** Whether the machine has a disk on a server, rather than an image that is part of its state. */
  boolean hasRemoteDisk();

  /** How the two replicas use the remote disk. */
  default RemoteDisk.Use diskUse() {
    return RemoteDisk.Use.SHARED;
  }

  /** Number of requests to the remote disk since power-on; requests are numbered from 0. */
  long diskRequestsMade();

  /** Requests to the remote disk that the guest does not know to be complete, in order. */
  List<DiskRequest> diskRequests();

  /** The outstanding disk requests whose number is at least {@code first}, in order. */
  default List<DiskRequest> diskRequestsFrom(long first) {
    if (first == diskRequestsMade()) {
      return List.of();
    }
    List<DiskRequest> later = new ArrayList<>();
    for (DiskRequest request : diskRequests()) {
      if (request.number() >= first) {
        later.add(request);
      }
    }
    return List.copyOf(later);
  }

  /** The outstanding disk request with this number. */
  default Optional<DiskRequest> diskRequest(long number) {
    for (DiskRequest request : diskRequests()) {
      if (request.number() == number) {
        return Optional.of(request);
      }
    }
    return Optional.empty();
  }

  /** The address that the network card offers to the guest. */
  default Optional<MacAddress> mac() {
    return Optional.empty();
  }

  /** Whether the guest has a receive buffer for a frame. */
  boolean acceptsFrame();

  /** Whether the receive buffers are too few for a frame, and the guest can add more. */
  default boolean needsMoreBuffers(int frameBytes) {
    return false;
  }

  /** Size of the largest {@link vmft.packet.LargeFrame} that the guest can take; 0 for none. */
  default int largeFrameRoom() {
    return 0;
  }

  /** Whether the console device has room for another byte. */
  boolean acceptsConsoleInput();

  /** See {@link vmft.engine.CpuEngine#answerLive}. */
  void answerLive(GuestClock clock);

  /** See {@link vmft.engine.CpuEngine#answerFromLog}. */
  void answerFromLog();

  /** See {@link vmft.engine.CpuEngine#drainAnswers}. */
  void drainAnswers(Answers consumer);

  /**
   * See {@link vmft.engine.CpuEngine#offerAnswer}. The queue has room for many more answers than
   * the guest needs until its next possible stop.
   */
  boolean offerAnswer(Answers.Kind kind, long count, long value);

  /** Answers offered and not yet consumed. */
  int answersQueued();

  /** Explains {@link StopReason#DEAD} or {@link StopReason#DIVERGED} in one line. */
  String stopDetail();

  /** Digest of registers and devices, and of memory if {@code full}. */
  StateDigest digest(boolean full);

  /**
   * Captures the machine's state between two runs, for a new backup. The last thing that it has
   * done must be to {@link #powerOn}, or to {@link #apply} a recorded {@link
   * LogEntry.Command#CHECKPOINT}.
   */
  default MachineSnapshot snapshot() {
    return snapshot(0);
  }

  /**
   * Captures the state for a machine that has {@linkplain #restore restored} an earlier snapshot.
   *
   * @param since number of that snapshot: what has not changed since may be left out
   */
  default MachineSnapshot snapshot(int since) {
    throw new UnsupportedOperationException("snapshot of " + getClass().getSimpleName());
  }

  /**
   * Captures the state without a checkpoint, so that the guest keeps its generated code. The
   * restored machine can continue, but cannot follow the log of this one.
   */
  default MachineSnapshot snapshotForUpgrade(int since) {
    return snapshot(since);
  }

  /**
   * Takes the next part of another machine's snapshot, instead of {@link #powerOn}. Before the
   * machine runs, it can restore later snapshots of the same machine, one after another.
   *
   * @return whether the state is complete: this machine then stands where the other one stood
   * @throws MalformedDataException with one line if the parts are no snapshot of such a machine
   */
  default boolean restore(byte[] part) throws MalformedDataException {
    throw new UnsupportedOperationException("restore of " + getClass().getSimpleName());
  }

  /** What is left to do for a part; see {@link #restore}. */
  @FunctionalInterface
  interface PreparedPart {
    boolean restore() throws MalformedDataException;
  }

  /**
   * Does the work for a part that needs no order. Any number of threads may call it, while the
   * machine's thread restores earlier parts.
   */
  default PreparedPart prepare(byte[] part) throws MalformedDataException {
    return () -> restore(part);
  }

  /**
   * Whether the present hart executes code in the upper half of its addresses, as Linux's kernel
   * does.
   */
  default boolean runsKernel() {
    return false;
  }
}
