package vmft.watch;

import vmft.host.decisions.Advice;

/**
 * What a watch knows of the arbiter.
 *
 * @param answers whether a majority has answered within the last seconds
 * @param voting how many of the {@code listed} hosts voted then
 */
public record Votes(boolean answers, int voting, int listed) {
  static final String UNKNOWN = "The machines are UNKNOWN: " + Advice.NO_MAJORITY + ".";
}
