package vmft.service;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * When a service starts, restarts and stops.
 *
 * @param maxRestarts with {@link Restart#ON_FAILURE}; 0 for no limit
 * @param stopSignal empty for that of its image
 * @param stopTime after which it is killed
 * @param beforeArchive what runs before each archive of the machine, such as a dump
 * @param logBytes the least that each host keeps of its output; 0 for the usual amount
 * @param startsFirst whether the container of a new version starts before the old one stops
 * @param withdraws whether a release that fails is withdrawn if it changes this service
 */
public record Lifecycle(
    List<Dependency> dependencies,
    Restart restart,
    int maxRestarts,
    HealthCheck health,
    Heal heal,
    Optional<String> stopSignal,
    Duration stopTime,
    List<Hook> afterStart,
    List<Hook> beforeStop,
    List<Hook> beforeArchive,
    long logBytes,
    boolean startsFirst,
    boolean withdraws) {
  /** Three times Docker's time to stop, because programs are slower here. */
  public static final Lifecycle USUAL =
      new Lifecycle(
          List.of(),
          Restart.DEFAULT,
          0,
          HealthCheck.OF_IMAGE,
          Heal.ONCE_HEALTHY,
          Optional.empty(),
          Duration.ofSeconds(30),
          List.of(),
          List.of(),
          List.of(),
          0,
          false,
          false);

  /** Linux numbers them from 1. */
  private static final List<String> SIGNALS =
      List.of(
          ("HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT"
                  + " STOP TSTP TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR")
              .split(" "));

  private static final int RTMIN = 34;
  private static final int RTMAX = 64;

  /** Whether a service that has ended starts again. */
  public enum Restart {
    /** The service restarts after a failure, except in {@code vmft run}. */
    DEFAULT,
    NO,
    ON_FAILURE,
    ALWAYS
  }

  /** Whether a service is restarted when it is unhealthy. */
  public enum Heal {
    NEVER,
    /** Restarts a service that has been healthy before. Until then, its check may be wrong. */
    ONCE_HEALTHY,
    ALWAYS
  }

  /** What a service waits for in another one. */
  public enum Condition {
    STARTED,
    HEALTHY,
    COMPLETED
  }

  /**
   * @param required otherwise the service starts even if the other one fails
   * @param follows whether it gets a new container with each new version of the other one
   * @param origin where the operator has written it, for messages
   */
  public record Dependency(
      String service, Condition condition, boolean required, boolean follows, String origin) {}

  /**
   * A command in the service's container. What is empty comes from the service.
   *
   * @param environment further variables; its values are secrets
   */
  public record Hook(
      List<String> command,
      Optional<String> user,
      Optional<String> folder,
      Map<String, String> environment) {
    @Override
    public String toString() {
      return "Hook" + command;
    }
  }

  /**
   * The usual lifecycle with the check that options describe. Naming a command asks for healing.
   */
  public static Lifecycle checkedBy(HealthCheck health, boolean startsFirst) {
    return new Lifecycle(
        List.of(),
        USUAL.restart,
        0,
        health,
        health.command().isEmpty() ? USUAL.heal : Heal.ALWAYS,
        USUAL.stopSignal,
        USUAL.stopTime,
        List.of(),
        List.of(),
        List.of(),
        0,
        startsFirst,
        startsFirst);
  }

  /**
   * Returns whether an order of Compose's {@code update_config} is start-first.
   *
   * @throws IllegalArgumentException with one line
   */
  public static boolean isStartFirst(String order) {
    if (!order.matches("(start|stop)-first")) {
      throw new IllegalArgumentException(
          "expected start-first or stop-first, found '" + order + "'");
    }
    return order.equals("start-first");
  }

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

  /** Returns Linux's number for a result of {@link #requireSignal}. */
  public static int numberOf(String signal) {
    String name = signal.replaceFirst("^SIG", "");
    if (name.startsWith("RT")) {
      String offset = name.substring("RTMIN".length());
      return (name.startsWith("RTMIN") ? RTMIN : RTMAX)
          + (offset.isEmpty() ? 0 : Integer.parseInt(offset));
    }
    return SIGNALS.contains(name) ? 1 + SIGNALS.indexOf(name) : Integer.parseInt(name);
  }
}
