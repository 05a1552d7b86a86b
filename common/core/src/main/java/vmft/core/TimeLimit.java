package vmft.core;

import java.time.Duration;

/**
 * The time after which a host gives up waiting for another process, or takes it for dead. The
 * variable {@code VMFT_TIME_FACTOR} multiplies all of these, so that tests pass on a busy computer.
 * No guarantee depends on them.
 */
public final class TimeLimit {
  /** The multiplier of every limit, from 1 to 9. The launcher refuses other values. */
  private static final int FACTOR =
      Integer.parseInt(System.getenv().getOrDefault("VMFT_TIME_FACTOR", "1"));

  private TimeLimit() {}

  public static Duration ofMillis(long usual) {
    return Duration.ofMillis(usual * FACTOR);
  }

  public static Duration ofSeconds(long usual) {
    return Duration.ofSeconds(usual * FACTOR);
  }

  public static Duration ofMinutes(long usual) {
    return Duration.ofMinutes(usual * FACTOR);
  }
}
