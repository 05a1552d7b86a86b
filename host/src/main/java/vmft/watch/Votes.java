package vmft.watch;

import java.util.List;
import vmft.host.decisions.Advice;
import vmft.host.decisions.HostSummary;

/**
 * What a watch knows of the arbiter.
 *
 * @param answers whether a majority has answered within the last seconds
 * @param voting how many of the {@code listed} hosts voted then
 * @param hosts empty unless a majority answers
 */
public record Votes(boolean answers, int voting, int listed, List<HostSummary> hosts) {
  static final String UNKNOWN = "The machines are UNKNOWN: " + Advice.NO_MAJORITY + ".";
}
