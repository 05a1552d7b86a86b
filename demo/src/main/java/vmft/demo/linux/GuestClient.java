package vmft.demo.linux;

import java.io.IOException;
import java.time.Duration;
import vmft.cluster.Await;
import vmft.demo.scenario.ClientThreads;

/**
 * A client of a server in the guest. It connects once: after any exception it is useless, because
 * the demos have to prove that the first connection survives. Confined to one thread, except {@link
 * #close}.
 */
public abstract class GuestClient implements ClientThreads.Connection {

  /**
   * Connects to a server that may still be starting. Waits for a first answer, because the gateway
   * accepts connections before the server does.
   *
   * @param patience how long to retry
   */
  public static <T extends GuestClient> T connect(Duration patience, Await.Attempt<T> connector)
      throws InterruptedException {
    return Await.success(
        () -> {
          T connection = connector.get();
          connection.requestOrClose();
          return connection;
        },
        patience,
        "the server in the guest did not answer");
  }

  final void requestOrClose() throws IOException {
    try {
      request();
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Makes a typical request and checks the answer. */
  protected abstract void request() throws IOException;
}
