package vmft.sim.fleet;

import java.util.stream.LongStream;

/** The seeds that a search for a planted bug tries. */
final class Seeds {
  private static final int COUNT = 5_000;

  private Seeds() {}

  /**
   * @param first a seed that has shown the bug. If it no longer does, the search only takes longer.
   */
  static LongStream from(long first) {
    return LongStream.range(first, first + COUNT);
  }
}
