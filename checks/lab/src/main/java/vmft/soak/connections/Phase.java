package vmft.soak.connections;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import vmft.cluster.Await;

/** What the clients know about one pass through the rules: calm, or with takeovers. Thread-safe. */
final class Phase {
  private static final Duration CALM_PATIENCE = Duration.ofSeconds(60);

  /**
   * The silence after which a connection counts as hung. It is longer than TCP's longest
   * retransmission timeout.
   */
  private static final Duration HANG = Duration.ofSeconds(150);

  private final Duration longestOutage;

  /** The time at which each steady stream last made progress, on the clock of System.nanoTime. */
  private final Map<String, Long> progress = new ConcurrentHashMap<>();

  private int outages;
  private boolean inOutage;
  private boolean over;

  /**
   * @param longestOutage zero for a phase without takeovers
   */
  Phase(Duration longestOutage) {
    this.longestOutage = longestOutage;
  }

  boolean isCalm() {
    return longestOutage.isZero();
  }

  /** A connection that is silent for longer hangs. */
  Duration patience() {
    return isCalm() ? CALM_PATIENCE : HANG.plus(longestOutage);
  }

  /** Starts the rules that repeat, so that the next outage meets their traffic. */
  synchronized void announceOutage() {
    outages++;
    inOutage = true;
    notifyAll();
  }

  synchronized void endOutage() {
    inOutage = false;
    notifyAll();
  }

  synchronized void end() {
    over = true;
    endOutage();
  }

  synchronized boolean isOver() {
    return over;
  }

  synchronized int endedOutages() {
    return inOutage ? outages - 1 : outages;
  }

  /** Whether there was an outage since {@link #endedOutages} returned this. Waits for its end. */
  synchronized boolean awaitRecovery(int ended) throws InterruptedException {
    while (inOutage) {
      wait();
    }
    return outages > ended;
  }

  /** Waits for an outage after the given one, and returns its number; 0 if none will come. */
  synchronized int awaitOutageAfter(int number) throws InterruptedException {
    while (outages <= number && !over) {
      wait();
    }
    return outages > number ? outages : 0;
  }

  void awaitEnd() throws InterruptedException {
    awaitOutageAfter(Integer.MAX_VALUE);
  }

  void noteProgress(String stream) {
    progress.put(stream, System.nanoTime());
  }

  void forget(String stream) {
    progress.remove(stream);
  }

  /** Waits until each steady stream continues or fails. Returns how long each took, in ms. */
  Map<String, Long> awaitProgress() throws InterruptedException {
    long start = System.nanoTime();
    Map<String, Long> pauses = new TreeMap<>();
    Await.until(
        () -> {
          progress.forEach((stream, last) -> {
            if (last > start) {
              pauses.putIfAbsent(stream, (last - start) / 1_000_000);
            }
          });
          return pauses.keySet().containsAll(progress.keySet());
        },
        patience().multipliedBy(2),
        () -> "a stream neither continued nor failed");
    return pauses;
  }
}
