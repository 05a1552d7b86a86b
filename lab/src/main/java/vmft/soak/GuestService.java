package vmft.soak;

import java.io.IOException;
import java.util.List;
import vmft.demo.scenario.ClientThreads;
import vmft.demo.scenario.FaultLoop;
import vmft.picture.PictureData.Check;

/** A server in a guest that must keep what it has confirmed, with its clients. */
interface GuestService extends FaultLoop.Clients {
  /** Waits until the server answers. */
  void awaitAnswer() throws IOException, InterruptedException;

  /** All hosts are off. */
  default void onPowerCut() throws InterruptedException {}

  /** A power cut ends the clients anyway, so each one is followed by a full audit. */
  @Override
  default List<Check> check() throws IOException, InterruptedException {
    return audit();
  }

  /** One whose clients can be ended and started again, to measure what they have met meanwhile. */
  interface Measured extends GuestService {
    /**
     * Lets the clients of the last {@link #work} finish, and returns how long they have waited.
     *
     * @throws vmft.cluster.ClusterException if one has lost its connection
     */
    ClientThreads.Delays finishWork() throws IOException, InterruptedException;
  }
}
