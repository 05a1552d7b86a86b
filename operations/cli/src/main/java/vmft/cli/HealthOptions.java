package vmft.cli;

import java.time.Duration;
import java.util.List;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import vmft.core.VmftException;
import vmft.service.Durations;
import vmft.service.HealthCheck;

/** The health check of a single service, with the options of {@code docker run}. */
final class HealthOptions {
  @Option(
      names = "--health-cmd",
      paramLabel = "COMMAND",
      description =
          "Check the service with this shell command, and restart it when the check keeps failing (default: the check of its image).")
  private String command;

  @Option(
      names = "--health-interval",
      paramLabel = "TIME",
      converter = Time.class,
      description = "Time between two checks (default 30s).")
  private Duration interval = Duration.ZERO;

  @Option(
      names = "--health-timeout",
      paramLabel = "TIME",
      converter = Time.class,
      description =
          "Time that a check would get on a host (default 30s). The machine allows ten times that, up to a minute.")
  private Duration timeout = Duration.ZERO;

  @Option(
      names = "--health-retries",
      paramLabel = "N",
      description = "Failures in a row that make the service unhealthy (default 3).")
  private int retries;

  @Option(
      names = "--health-start-period",
      paramLabel = "TIME",
      converter = Time.class,
      description = "Further time after a start in which failures do not count (default 0s).")
  private Duration startPeriod = Duration.ZERO;

  @Option(
      names = "--health-start-interval",
      paramLabel = "TIME",
      converter = Time.class,
      description = "Time between two checks until the first one passes (default 5s).")
  private Duration startInterval = Duration.ZERO;

  @Option(names = "--no-healthcheck", description = "Leave out the health check of the image.")
  private boolean disabled;

  static final class Time implements ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) {
      return new Main.Parser<>(Durations::parse).convert(text);
    }
  }

  /**
   * @param hasImage whether the service has an image, whose check fills in what the options leave
   *     out
   */
  HealthCheck check(boolean hasImage) {
    Ranges.require("--health-retries", retries, 0, Integer.MAX_VALUE);
    if (command != null && command.isBlank()) {
      throw VmftException.badInput("--health-cmd: expected a command, found none");
    }
    HealthCheck given =
        new HealthCheck(
            command == null ? List.of() : List.of("CMD-SHELL", command),
            interval,
            timeout,
            startPeriod,
            startInterval,
            retries);
    boolean isGiven = !given.equals(HealthCheck.OF_IMAGE);
    if (isGiven && disabled) {
      throw VmftException.badInput(
          "--no-healthcheck cannot be combined with the options of a check");
    }
    if (isGiven && command == null && !hasImage) {
      throw VmftException.badInput(
          "the options of a health check need its command; add --health-cmd");
    }
    return disabled ? HealthCheck.NONE : given;
  }
}
