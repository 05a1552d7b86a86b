package vmft.protocol;

import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import vmft.protocol.ProtocolSettings.Silence;

/**
 * Suspects the other replica when one of its signals is missing for too long. Each signal counts
 * separately: a host can hang in such a way that its heartbeats continue and its log does not
 * (paper §2.3). Suspicion proves nothing; the arbiter decides.
 *
 * <p>A message on the logging channel counts as a heartbeat too, so heartbeats that get lost in a
 * flood of datagrams cause no takeover. Neither replica waits for the other before it sends a
 * heartbeat, so the limit does not depend on the round trip.
 */
final class FailureDetector {
  /** What a live replica sends regularly. */
  enum Signal {
    HEARTBEAT("heartbeat", 1),
    LOG_TRAFFIC("log traffic", TCP_FACTOR),
    ACKNOWLEDGEMENTS("acknowledgement", TCP_FACTOR);

    private final String description;

    /** How much longer than heartbeats it may be missing. */
    private final int factor;

    Signal(String description, int factor) {
      this.description = description;
      this.factor = factor;
    }
  }

  /** A signal has been missing for longer than its limit. Both times are in nanoseconds. */
  record Suspicion(Signal signal, long silence, long limit) {
    @Override
    public String toString() {
      return String.format(
          "no %s for %d ms (limit %d ms)",
          signal.description, silence / 1_000_000, limit / 1_000_000);
    }
  }

  /** TCP waits longer with each retry, so it is silent for longer than the network was down. */
  static final int TCP_FACTOR = 3;

  private final Patience patience;

  private final long graceEnd;
  private final Map<Signal, Long> lastHeard = new EnumMap<>(Signal.class);
  private long lastCheck;
  private boolean joining;

  /**
   * @param limits give the grace period, in which silence does not count: two new processes run
   *     cold code
   * @param signals the signals that the other replica sends
   */
  FailureDetector(Silence limits, Patience patience, long now, Signal... signals) {
    this.patience = patience;

    this.graceEnd = now + limits.startGrace().toNanos();
    for (Signal signal : signals) {
      lastHeard.put(signal, now);
    }
    lastCheck = now;
  }

  /**
   * Whether a new backup receives the machine's state. Its host is busy then, and no output waits
   * for it, so the longest limit applies, regardless of the cap.
   */
  void setJoining(boolean joining) {
    this.joining = joining;
  }

  void onSignal(Signal signal, long now) {
    onSignal(signal, now, now);
  }

  /**
   * @param heard the time up to which the signal shows progress; earlier than {@code now} if the
   *     other replica has left a batch unacknowledged since then
   */
  void onSignal(Signal signal, long heard, long now) {
    discountOwnPause(now);
    Long before = lastHeard.get(signal);
    if (before != null && heard > before) {
      lastHeard.put(signal, heard);
      patience.onSilence((now - before) / signal.factor, now);
    }
  }

  /**
   * Returns the time from which a signal counts as missing. The grace period never extends a
   * silence past the cap.
   */
  private long missingSince(Signal signal, long limit) {
    long heard = lastHeard.get(signal);
    long since = Math.max(heard, graceEnd);
    return joining || patience.cap() == 0
        ? since
        : Math.min(since, heard + signal.factor * patience.cap() - limit);
  }

  /** Names the signal that has been silent for too long, if any. Call this often. */
  Optional<Suspicion> suspicion(long now) {
    discountOwnPause(now);
    for (Signal signal : lastHeard.keySet()) {
      long limit = limit(signal, now);
      long silence = now - missingSince(signal, limit);
      if (silence > limit) {
        if (signal != Signal.HEARTBEAT) { // its heartbeats show that the partner is alive
          patience.onSilence(silence / signal.factor, now);
        }
        return Optional.of(new Suspicion(signal, silence, limit));
      }
    }
    return Optional.empty();
  }

  private long limit(Signal signal, long now) {
    return signal.factor * (joining ? Patience.MAXIMUM : patience.limit(now));
  }

  /**
   * A long time between two calls means that this process itself was paused and could hear nothing,
   * so only a part of it counts. A slow process still suspects a dead partner after some calls; a
   * thawed one does not suspect a live partner at once.
   */
  private void discountOwnPause(long now) {
    long discount = now - lastCheck - patience.shortestLimit() / 4;
    lastCheck = now;
    if (discount > 0) {
      lastHeard.replaceAll((signal, heard) -> Math.min(now, heard + discount));
    }
  }

  /** The earliest time at which a suspicion can arise, in monotonic nanoseconds. */
  long nextDeadline() {
    long earliest = Long.MAX_VALUE;
    for (Signal signal : lastHeard.keySet()) {
      long limit = limit(signal, lastCheck);
      earliest = Math.min(earliest, missingSince(signal, limit) + limit + 1);
    }
    return earliest;
  }
}
