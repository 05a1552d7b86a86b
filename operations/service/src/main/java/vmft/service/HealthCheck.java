package vmft.service;

import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * A command that tells whether a service works. As in Docker, what is empty or zero is inherited.
 *
 * @param test {@code NONE}, {@code CMD} with arguments, or {@code CMD-SHELL} with a command line
 */
public record HealthCheck(
    List<String> test,
    Duration interval,
    Duration timeout,
    Duration startPeriod,
    Duration startInterval,
    int retries) {
  public static final HealthCheck OF_IMAGE =
      new HealthCheck(List.of(), Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ZERO, 0);

  /** Docker's defaults. */
  public static final HealthCheck NONE =
      new HealthCheck(
          List.of("NONE"),
          Duration.ofSeconds(30),
          Duration.ofSeconds(30),
          Duration.ZERO,
          Duration.ofSeconds(5),
          3);

  /**
   * @throws IllegalArgumentException with one line
   */
  public HealthCheck {
    test = List.copyOf(test);
    if (!test.isEmpty()
        && !test.get(0).equals("NONE")
        && !(test.size() > 1 && test.get(0).matches("CMD(-SHELL)?"))) {
      throw new IllegalArgumentException(
          "expected a test that is NONE, or CMD or CMD-SHELL with a command");
    }
  }

  /** Takes from the other one what this one does not say. */
  public HealthCheck or(HealthCheck other) {
    return new HealthCheck(
        test.isEmpty() ? other.test : test,
        or(interval, other.interval),
        or(timeout, other.timeout),
        or(startPeriod, other.startPeriod),
        or(startInterval, other.startInterval),
        retries <= 0 ? other.retries : retries);
  }

  private static Duration or(Duration own, Duration other) {
    return own.isZero() || own.isNegative() ? other : own;
  }

  /** Returns the check's command, which is empty if there is no check. */
  public List<String> command() {
    if (test.isEmpty() || test.get(0).equals("NONE")) {
      return List.of();
    }
    List<String> shell = test.get(0).equals("CMD") ? List.of() : List.of("/bin/sh", "-c");
    return Stream.concat(shell.stream(), test.stream().skip(1)).toList();
  }
}
