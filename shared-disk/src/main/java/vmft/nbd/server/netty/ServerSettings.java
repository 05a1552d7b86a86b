package vmft.nbd.server.netty;

import java.time.Duration;

/**
 * Limits and timeouts of a server.
 *
 * @param maxConnections further connections are closed at once
 * @param storageThreads number of requests that may wait for storage at the same time
 * @param handshakeTimeout for a client to open an export
 * @param shutdownTimeout for requests in flight when the server closes
 */
public record ServerSettings(
    int maxConnections, int storageThreads, Duration handshakeTimeout, Duration shutdownTimeout) {
  public static final ServerSettings DEFAULT =
      new ServerSettings(64, 16, Duration.ofSeconds(30), Duration.ofSeconds(10));
}
