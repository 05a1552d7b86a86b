package vmft.machine;

import vmft.log.LogEntry.OutputKind;
import vmft.replay.Output;

/**
 * How much a machine has put out in this process.
 *
 * @param others frames and changes of a disk
 */
public record OutputTotals(long consoleBytes, long others) {
  public static final OutputTotals NONE = new OutputTotals(0, 0);

  public OutputTotals plus(Output output) {
    return output.kind() == OutputKind.CONSOLE
        ? new OutputTotals(consoleBytes + output.data().length, others)
        : new OutputTotals(consoleBytes, others + 1);
  }

  public OutputTotals minus(OutputTotals other) {
    return new OutputTotals(consoleBytes - other.consoleBytes, others - other.others);
  }

  /** Whether this has no more of anything. */
  public boolean isWithin(OutputTotals limit) {
    return consoleBytes <= limit.consoleBytes && others <= limit.others;
  }
}
