package vmft.core;

import java.util.function.LongConsumer;

/**
 * Counts something that may happen for every frame, and limits how often it is reported: the first
 * time, the tenth, the hundredth, and so on. Needs no clock. Confined to one thread.
 */
public final class Incidents {
  private long total;
  private long nextReported = 1;

  /**
   * @param report gets the number of incidents so far, if this one is to be reported
   */
  public void add(LongConsumer report) {
    if (++total == nextReported) {
      nextReported *= 10;
      report.accept(total);
    }
  }
}
