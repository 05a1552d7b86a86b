package vmft.tas.raft;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Decides when a connection to a replica is replaced. Concurrent requests share it, and replacing
 * it fails them all. If each of them replaced it again, a busy host would never finish a handshake.
 */
final class Connection {
  /**
   * A connection that is new to both ends can take longer than a request on a busy host, so it gets
   * the time of several. After that, its other end has probably vanished.
   */
  private static final int TIMEOUTS = 3;

  private final long patienceNanos;
  private OptionalLong silentSince = OptionalLong.empty();
  private boolean replaced;

  /**
   * @param timeout of one request
   */
  Connection(Duration timeout) {
    patienceNanos = TIMEOUTS * timeout.toNanos();
  }

  synchronized void onAnswer() {
    silentSince = OptionalLong.empty();
  }

  /**
   * @return whether the caller must replace the connection; true at most once
   */
  synchronized boolean onTimeout(long beganNanos, long nowNanos) {
    silentSince = OptionalLong.of(silentSince.orElse(beganNanos));
    return nowNanos - silentSince.getAsLong() >= patienceNanos && onBreak();
  }

  /**
   * @return as for {@link #onTimeout}
   */
  synchronized boolean onBreak() {
    boolean first = !replaced;
    replaced = true;
    return first;
  }
}
