package vmft.service;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * When a service starts, restarts and stops.
 *
 * @param maxRestarts with {@link Restart#ON_FAILURE}; 0 for no limit
 * @param stopSignal empty for that of its image
 * @param stopTime after which it is killed
 */
public record Lifecycle(
    List<Dependency> dependencies,
    Restart restart,
    int maxRestarts,
    HealthCheck health,
    Optional<String> stopSignal,
    Duration stopTime) {
  /** Three times Docker's time to stop, because programs are slower here. */
  public static final Lifecycle USUAL =
      new Lifecycle(
          List.of(),
          Restart.DEFAULT,
          0,
          HealthCheck.OF_IMAGE,
          Optional.empty(),
          Duration.ofSeconds(30));

  /** Whether a service that has ended starts again. */
  public enum Restart {
    /** After a failure, except in {@code vmft run}. */
    DEFAULT,
    NO,
    ON_FAILURE,
    ALWAYS
  }

  /** What a service waits for in another one. */
  public enum Condition {
    STARTED,
    HEALTHY,
    COMPLETED
  }

  /**
   * @param origin where the operator has written it, for messages
   */
  public record Dependency(String service, Condition condition, String origin) {}

  /**
   * @throws IllegalArgumentException with one line
   */
  public static String requireSignal(String signal) {
    String name = signal.toUpperCase(Locale.ROOT).replaceFirst("^SIG", "");
    if (name.matches("[1-9]|[1-5]\\d|6[0-4]")) {
      return name;
    }
    if (!name.matches(
        "HUP|INT|QUIT|ABRT|KILL|USR[12]|PIPE|ALRM|TERM|CONT|STOP|TSTP|WINCH|PWR|RTMIN(\\+\\d\\d?)?|RTMAX(-\\d\\d?)?")) {
      throw new IllegalArgumentException(
          "expected a signal such as SIGINT, found '" + signal + "'");
    }
    return "SIG" + name;
  }
}
