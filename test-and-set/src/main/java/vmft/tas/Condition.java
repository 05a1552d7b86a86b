package vmft.tas;

import java.time.Duration;

/**
 * What a claim relies on: no term after this one has been won for a machine, and the winner of this
 * one, if any, has not repeated its claim for some time.
 *
 * @param machine its name; it need not exist
 * @param term its number; 0 if the machine must not exist
 * @param silence whole seconds; zero if the claim does not rely on silence
 */
public record Condition(String machine, long term, Duration silence) {
  /** Bounds the size of a request. */
  public static final int MAX_PER_CLAIM = 8;

  /** Relies only on the newest term. */
  public static Condition unchanged(String machine, long term) {
    return new Condition(machine, term, Duration.ZERO);
  }
}
