package vmft.picture;

import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.List;
import java.util.Map;
import vmft.host.decisions.HostSummary;

/**
 * What the page shows. Unknown values are null and left out of the JSON; unknown lists are empty.
 *
 * @param time when this was true, in milliseconds since 1970 UTC, like all times here
 * @param title for the window
 * @param overview of a list of hosts
 */
public record PictureData(long time, String title, List<Machine> machines, Overview overview) {
  /** Creates the data for a computer without a list of hosts. */
  public PictureData(long time, String title, List<Machine> machines) {
    this(time, title, machines, null);
  }

  /**
   * What the arbiter adds.
   *
   * @param stopped the names of the machines that need no alarm, because an operator has stopped
   *     them
   * @param warning why the hosts are unknown
   * @param architectures of the machines, by name
   */
  public record Overview(
      List<HostSummary> hosts,
      List<String> stopped,
      String warning,
      Map<String, String> architectures) {}

  /**
   * A protected machine, or one that should be.
   *
   * @param isProtected null if it is neither good nor bad, as for a trace
   * @param sentence says whether the machine is protected, or what the run has shown
   * @param replicas the live one first
   * @param samples oldest first
   * @param events oldest first
   * @param takeover the last one
   * @param proof of a demo
   * @param log of a trace: what it consists of
   */
  public record Machine(
      String name,
      @JsonProperty("protected") Boolean isProtected,
      String sentence,
      List<Replica> replicas,
      List<Sample> samples,
      List<Moment> events,
      Takeover takeover,
      Proof proof,
      List<LogShare> log) {}

  /**
   * One replica.
   *
   * @param host differs from that of the machine's other replica
   * @param role "live", "backup" or "lost"
   * @param instructions that its guest has executed
   * @param outputsHeld until the backup acknowledges them
   */
  public record Replica(String host, String role, Long instructions, Integer outputsHeld) {}

  /**
   * Figures of a short time before a moment, as rates per second.
   *
   * @param answers that clients received
   * @param holdMicros how long an output waited for its acknowledgement
   * @param lagMicros how far the backup was behind
   */
  public record Sample(
      long time,
      Double instructions,
      Double entries,
      Double outputs,
      Double answers,
      Double holdMicros,
      Double lagMicros) {}

  /**
   * Something that happened.
   *
   * @param kind {@code failed} is marked in the charts
   */
  public record Moment(long time, String kind, String text) {}

  /**
   * How a replica took over.
   *
   * @param from the host that failed; null if its replica was the backup
   * @param to the host that took over
   * @param died when the failure happened
   * @param liveAt when the other replica went live, in milliseconds after the failure
   * @param steps in order
   * @param answers when clients received answers, in milliseconds after the failure
   */
  public record Takeover(
      String from, String to, double died, Double liveAt, List<Step> steps, List<Double> answers) {}

  /**
   * A step of a takeover.
   *
   * @param at milliseconds after the failure
   */
  public record Step(double at, String text) {}

  /** What was checked from outside the machine. */
  public record Proof(boolean proved, List<Check> checks) {}

  /**
   * One thing that had to hold.
   *
   * @param evidence what was found
   */
  public record Check(boolean passed, String claim, String evidence) {}

  /** One type of log entries: how many, and their size before compression. */
  public record LogShare(String type, long entries, long bytes) {}
}
