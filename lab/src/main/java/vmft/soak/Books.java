package vmft.soak;

import java.io.IOException;
import java.util.List;
import vmft.picture.PictureData.Check;

/** A service that must keep what it has confirmed through {@link PowerCuts}, with its clients. */
interface Books {
  /** Starts clients, and returns when they have got answers. */
  void work(String address) throws IOException, InterruptedException;

  /** All hosts are off. */
  default void onPowerCut() throws InterruptedException {}

  /** Waits until the service answers. */
  void awaitAnswer(String address) throws IOException, InterruptedException;

  /** As {@link #audit}, between two power cuts; the clients may go on. */
  default List<Check> interimAudit(String address) throws IOException, InterruptedException {
    return audit(address);
  }

  /** Ends the clients, and compares what they were told with what the service has. */
  List<Check> audit(String address) throws IOException, InterruptedException;
}
