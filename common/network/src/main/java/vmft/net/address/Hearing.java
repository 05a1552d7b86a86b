package vmft.net.address;

import vmft.packet.MacAddress;

/**
 * Decides from the greetings of other hosts whether a card is cut off from its network. It sends
 * nothing, so it serves a host without a replica. Times are milliseconds. Not thread-safe.
 */
public final class Hearing {
  /** Silence until the card counts as cut off. Every host greets at least every 7 s. */
  static final long SILENCE_MILLIS = 20_000;

  /**
   * The longest pause between two looks. During a longer one, no machine may have run, and no host
   * has greeted.
   */
  static final long MAX_PAUSE_MILLIS = 12_000;

  /** A network that has never passed a greeting may suppress broadcasts. */
  private boolean hasHeard;

  private long quietSince;
  private long lookedAt;

  /** Takes a frame that the card has received or sent since the last look. */
  public void onFrame(byte[] frame, MacAddress card, long now) {
    if (NeighbourMessage.parse(frame)
        .filter(it -> it.signature().isPresent() && !it.mac().equals(card))
        .isPresent()) {
      hasHeard = true;
      quietSince = now;
    }
  }

  /** Call it every few seconds while a replica runs on another host. */
  public boolean isCutOff(long now) {
    quietSince = now - lookedAt > MAX_PAUSE_MILLIS ? now : quietSince;
    lookedAt = now;
    return hasHeard && now - quietSince >= SILENCE_MILLIS;
  }
}
