package vmft.demo.linux;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import vmft.cluster.ClusterException;

/**
 * A client of a server in the guest. It connects once: after any exception it is useless, because
 * the demos have to prove that the first connection survives. Confined to one thread, except {@link
 * #close}.
 */
public abstract class GuestClient implements AutoCloseable {
  /** Opens a connection. */
  @FunctionalInterface
  public interface Connector<T> {
    T connect() throws IOException;
  }

  /**
   * Connects to a server that may still be starting. Waits for a first answer, because passt
   * accepts connections before the server does.
   *
   * @param patience how long to retry
   */
  public static <T extends GuestClient> T connect(Duration patience, Connector<T> connector)
      throws InterruptedException {
    long deadline = System.nanoTime() + patience.toNanos();
    while (true) {
      try {
        T connection = connector.connect();
        connection.requestOrClose();
        return connection;
      } catch (IOException e) {
        if (System.nanoTime() > deadline) {
          throw new ClusterException(
              "the server in the guest did not answer within %d s: %s"
                  .formatted(patience.toSeconds(), e.getMessage()));
        }
        TimeUnit.MILLISECONDS.sleep(100);
      }
    }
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
  abstract void request() throws IOException;

  @Override
  public abstract void close();
}
