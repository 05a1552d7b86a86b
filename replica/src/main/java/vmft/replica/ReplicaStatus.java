package vmft.replica;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import java.util.Objects;
import vmft.protocol.HaltCause;
import vmft.protocol.ReplicaState;
import vmft.protocol.Roster;

/**
 * A replica's figures at one moment. In JSON, the components of the nested records stand beside the
 * others.
 *
 * @param haltCause null unless the replica has halted; known only in its own process
 * @param isProtected whether the machine survives the loss of either host
 * @param count instructions retired
 * @param machine unique name of the machine; null while it is not known
 * @param term number of the term in which the machine runs; 0 if unknown
 * @param protectionOff whether the operator has turned protection off
 * @param clientsWait why clients get no answers, in one line; null if nothing keeps them waiting
 * @param weakness why the machine would not survive the loss of its host although it has a backup,
 *     in one line; null if it would, or has none
 */
public record ReplicaStatus(
    ReplicaState state,
    String reason,
    @JsonIgnore HaltCause haltCause,
    boolean isProtected,
    long count,
    @JsonUnwrapped Pace pace,
    @JsonUnwrapped Log log,
    @JsonUnwrapped Pending pending,
    @JsonUnwrapped Work work,
    String machine,
    @JsonProperty("generation") long term,
    boolean protectionOff,
    String clientsWait,
    String weakness,
    @JsonUnwrapped Tolerance tolerance,
    Roster roster) {

  public ReplicaStatus {
    roster = Objects.requireNonNullElse(roster, Roster.UNKNOWN);
  }

  /**
   * How long a silent host is tolerated.
   *
   * @param silenceLimitNanos right now; a primary reports the longer limit of the pair. 0 unless
   *     the machine is protected
   * @param maxSilenceNanos the operator's cap on that limit; 0 if there is none
   */
  public record Tolerance(long silenceLimitNanos, long maxSilenceNanos) {
    public static final Tolerance NONE = new Tolerance(0, 0);
  }

  /**
   * How well the backup keeps up, as this replica knows it.
   *
   * @param lagInstructions how far the backup is behind
   * @param lagNanos upper bound of the same in time
   * @param cpuShare the guest's share of its CPU, above 0 and at most 1; less while the backup is
   *     behind
   * @param holdNanos how long outputs were held lately, until the backup acknowledged their log; 0
   *     without a backup
   */
  public record Pace(long lagInstructions, long lagNanos, double cpuShare, long holdNanos) {}

  /**
   * @param entries written or received
   * @param logBytes packed bytes of the entries sent or received
   * @param digestsCompared state digests that this backup has found equal to the primary's
   */
  public record Log(long entries, long logBytes, long digestsCompared) {}

  /**
   * @param heldOutputs outputs that wait for an acknowledgement or may have to be repeated
   * @param unacknowledgedBytes packed bytes of log that the backup has not acknowledged
   * @param diskRequests outstanding requests to the remote disk
   */
  public record Pending(int heldOutputs, long unacknowledgedBytes, int diskRequests) {}

  /**
   * What costs the thread of a live replica time; 0 on a backup, and in releases before 1.3.
   *
   * @param batches of the log that it has sent
   * @param returnsToJava see {@link vmft.engine.CpuEngine#returnsToJava}
   */
  public record Work(long batches, long returnsToJava) {
    public static final Work NONE = new Work(0, 0);
  }

  /** How much the log has grown since then. A replica counts anew when it takes over. */
  public long logBytesSince(ReplicaStatus earlier) {
    return log.logBytes < earlier.log.logBytes ? log.logBytes : log.logBytes - earlier.log.logBytes;
  }
}
