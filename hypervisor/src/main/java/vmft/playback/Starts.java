package vmft.playback;

import java.io.IOException;
import java.util.List;

/** The points of a recording at which a replay can start. */
public interface Starts {
  /**
   * Returns the instruction counts of the starts, ascending. The recording begins at the first one,
   * which may have a higher count than it says.
   */
  List<Long> counts();

  /**
   * Starts a replay with a machine of its own.
   *
   * @param number of the point, from 0
   */
  OfflineReplay replay(int number) throws IOException;
}
