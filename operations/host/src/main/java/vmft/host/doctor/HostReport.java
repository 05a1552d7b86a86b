package vmft.host.doctor;

import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * An {@link Examiner}'s answer.
 *
 * @param millis its clock, since 1970
 * @param memoryMiB free, like the next one
 * @param ports null unless they were asked for, and on a witness
 * @param links what it has found on its way to each host of the question
 */
record HostReport(
    String version,
    long millis,
    boolean witness,
    long memoryMiB,
    long diskMiB,
    TestPorts.Offer ports,
    Map<String, Link> links) {
  HostReport {
    version = printable(version);
    links = Map.copyOf(links);
  }

  /** How far a host gets towards another one. Each step needs those before it. */
  enum Step {
    NOTHING,
    NAME,
    CONNECTION,
    LARGE_PACKETS
  }

  /**
   * @param closed the ports that it does not reach
   */
  record Link(Step reached, List<String> closed) {
    Link {
      Objects.requireNonNull(reached);
      closed = closed.stream().map(HostReport::printable).toList();
    }
  }

  static String printable(String text) {
    return text.replaceAll("[^ -~]", "?");
  }
}
