package vmft.replica;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import vmft.channel.Heartbeat;
import vmft.channel.Message;
import vmft.channel.ReplicaId;
import vmft.core.ByteRange;
import vmft.core.MachineId;
import vmft.core.Term;
import vmft.device.disk.DiskRequest;
import vmft.log.MarkSink;
import vmft.packet.Contact;
import vmft.protocol.Action;
import vmft.protocol.Action.AskArbiter;
import vmft.replay.MachineSnapshot;
import vmft.replay.Output;

/**
 * Everything through which a replica reaches the outside. Called by the thread that uses the
 * replica; no method waits for I/O.
 */
public interface ReplicaPorts {
  /** Sends over a logging channel. A message to a closed channel is dropped. */
  void send(ReplicaId channel, Message message);

  void sendHeartbeat(ReplicaId channel, Heartbeat heartbeat);

  void closeChannel(ReplicaId channel, String reason);

  /** See {@link Action.Connect}. Only a replica with a name calls this and {@link #readHolder}. */
  default void connect(Action.Connect wanted) {
    throw new IllegalStateException("this replica has no name");
  }

  /** The answer arrives at {@link Replica#onHolder}. */
  default void readHolder(MachineId machine) {
    throw new IllegalStateException("this replica has no name");
  }

  /** Stops or resumes reading from the primary; flow control then reaches the sender. */
  void readChannel(boolean enabled);

  /** Whether the logging channel can take more. If it is closed, the answer means nothing. */
  boolean channelWritable(ReplicaId channel);

  /** Whether the host's files and pipes take what the machine writes to them. */
  default boolean hostKeepsUp() {
    return true;
  }

  /** What ties a machine without a backup to a debugger. */
  default Tether tether() {
    return Tether.NONE;
  }

  /** How a live replica watches its guest; empty for not at all. */
  default Optional<Watchdog.Rules> watchdog() {
    return Optional.empty();
  }

  /** Takes marks for the replica's trace; always the same object. */
  default MarkSink marks() {
    return MarkSink.NONE;
  }

  /** The replica's store, with the rules for it; always the same object. */
  default Durability durability() {
    return Durability.NONE;
  }

  /** Prepares a snapshot to be read between two runs of the guest; the result closes it. */
  default MachineSnapshot readAhead(MachineSnapshot snapshot) {
    return snapshot;
  }

  /** Claims a term at the arbiter; the answer arrives at {@link Replica#onVerdict}. */
  void claimTerm(Action.ClaimTerm claim);

  /** Asks whether the arbiter answers; the answer arrives at {@link Replica#onArbiter}. */
  void askArbiter(AskArbiter question);

  /** Transmits a frame or console bytes. Frames may wait for {@link #flushOutputs}. */
  void transmit(Output output);

  /** No further output is released for now. */
  default void flushOutputs() {}

  /**
   * Bytes of console output that have left this replica or its primary since power-on. The defaults
   * of this method and the next three are for a host without a console.
   */
  default long consoleWritten() {
    return 0;
  }

  /** The last of these bytes, for a console that is attached later. */
  default byte[] consoleOutput() {
    return new byte[0];
  }

  /**
   * This replica joins a running machine.
   *
   * @param written bytes of console output since power-on
   * @param output the last of them
   */
  default void continueConsole(long written, byte[] output) {}

  /** An output of the machine has left the primary, before any that leaves here. */
  default void transmittedByPrimary(Output output) {}

  /** Whether frames reach the switch now; false for a machine without a network. */
  boolean networkConnected();

  /** Refines {@link #networkConnected}. */
  default Contact contact() {
    return Contact.of(networkConnected());
  }

  /** Whether this host reaches the remote disk of the machine; true for a machine without one. */
  default boolean diskReachable() {
    return true;
  }

  /** Whether the machine's volume on this host hangs, or has just failed a request. */
  default boolean diskSick() {
    return false;
  }

  /**
   * Reports that this backup's separate disk from now on durably has every flushed write that
   * precedes a released output. It is called once, also for machines without such a disk.
   *
   * @param requests the guest has seen all disk requests with a lower number complete
   */
  default void onDiskCurrent(long requests) {}

  /** Shows the switch that this replica speaks for the machine; earlier terms are fenced off. */
  void showTerm(Term term);

  /**
   * Announces that the machine's frames must come here from now on.
   *
   * @param gratuitousArp the frame that does so
   */
  void announceAddress(byte[] gratuitousArp);

  /**
   * Opens the shared disk in this term, which fences off all earlier ones. {@link
   * Replica#onDiskOpened} follows, however long the disk server is unreachable.
   */
  void openDisk(Term term);

  /**
   * Submits a request to the remote disk. The answer arrives as {@link Input.DiskAnswered}, in any
   * order. An unreachable disk server is waited for.
   */
  void submit(DiskRequest request);

  /**
   * Makes parts of this replica's separate disk equal to the live replica's again, and then {@link
   * #submit}s a flush. For a replica that has joined, whose disk has answered all requests.
   */
  default void copyDiskAgain(List<ByteRange> ranges, DiskRequest flush) {
    throw new IllegalStateException("this replica has not copied its disk");
  }

  /**
   * The host's wall clock at a moment of its monotonic clock, in nanoseconds since 1970 UTC. Empty
   * if the machine's real-time clock shall only count guest time.
   */
  default OptionalLong wallClockAt(long now) {
    return OptionalLong.empty();
  }

  /** Random bytes for the guest. */
  byte[] randomBytes(int count);

  /**
   * The guest is about to run. It must stop at {@code deadline} (monotonic nanoseconds), or earlier
   * when something is deposited for the replica.
   */
  void stopGuestAt(long deadline);

  /** Whether this host has threads that can use the replica while its guest runs. */
  default boolean canShareRuns() {
    return false;
  }

  /**
   * The guest is about to run, and its thread needs only the machine and {@link #stopGuestAt} until
   * {@link #endSharedRun}. Meanwhile one other thread at a time may pass messages of a backup and
   * heartbeats to the replica, and call {@link Replica#duringRun} in place of the stop of {@link
   * #stopGuestAt}.
   */
  default void beginSharedRun() {}

  /** Returns once no other thread uses the replica. */
  default void endSharedRun() {}

  /** Reports a milestone to the operator. */
  void milestone(Milestone milestone);
}
