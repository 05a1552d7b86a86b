package vmft.service.guest;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import vmft.core.VmftException;
import vmft.service.Application;
import vmft.service.HealthCheck;
import vmft.service.Lifecycle;
import vmft.service.Processor;
import vmft.service.Service;
import vmft.service.image.Image;

/**
 * Tells the supervisor when services start, restart and stop; see {@code
 * guest-images/runtime/programs/plan.h}.
 *
 * @param images of each service
 */
record Plan(Application application, Map<String, Image> images, Processor machine) {
  /** How much longer than on a host a service may take to start, or a check to answer. */
  private static final int SLOWDOWN = 10;

  private static final int TRANSLATED_SLOWDOWN = 100;

  /**
   * The longest time that a service may take to start. It is less than {@code up} waits for the
   * services.
   */
  private static final Duration MAX_START = Duration.ofMinutes(8);

  private static final Duration MAX_CHECK = Duration.ofMinutes(1);

  /** A little less than the supervisor keeps for each container. */
  private static final int MAX_BYTES = 60_000;

  private static final Duration MIN_INTERVAL = Duration.ofMillis(100);

  /**
   * @throws VmftException if a dependency could never be met
   */
  String words(Service service) {
    String words = lifecycle(service) + check(service);
    if (words.getBytes(UTF_8).length > MAX_BYTES) {
      throw VmftException.badInput(
          "the health check of %s is too long; put it into a script", service.name());
    }
    return words;
  }

  /**
   * Names a service's image with its digest, in one word. The room for its output follows, because
   * this word reaches the hosts with each release.
   */
  static String imageOf(Service service, Image image) {
    return sourceOf(service.source())
        + "@"
        + image.digest()
        + (service.lifecycle().logBytes() == 0
            ? ""
            : ",logs=%dM".formatted(Math.ceilDiv(service.lifecycle().logBytes(), 1 << 20)));
  }

  static String sourceOf(Service.Source source) {
    return source instanceof Service.Container container
        ? container.reference().replaceFirst("@sha256:.*", "").replaceAll("[^\\w./:-]", "_")
        : source instanceof Service.Packages packages
            ? "debian:" + String.join(",", packages.withTools())
            : "built";
  }

  static long stopSeconds(Service service) {
    return wholeSeconds(service.lifecycle().stopTime());
  }

  private String lifecycle(Service service) {
    Image image = images.get(service.name());
    Lifecycle lifecycle = service.lifecycle();
    String signal = lifecycle.stopSignal().or(image.config()::stopSignal).orElse("SIGTERM");
    return word("service", service.name())
        + word("image", imageOf(service, image))
        + word("starts_first", lifecycle.startsFirst())
        + word("remark", image.processor() != machine ? Processor.TRANSLATED : "")
        + word("folder", Settings.folder(service.launch(), image.config()))
        + word("open_input", service.sandbox().openInput())
        + word("shares_processes", service.sandbox().sharesProcesses())
        + word("restart", name(lifecycle.restart()))
        + word("heal", name(lifecycle.heal()))
        + word("max_restarts", lifecycle.maxRestarts())
        + word("stop_signal_name", signal)
        + word("stop_signal", Lifecycle.numberOf(signal))
        + word("stop_time", 1000 * stopSeconds(service))
        + word("post_start", !lifecycle.afterStart().isEmpty())
        + word("pre_stop", !lifecycle.beforeStop().isEmpty())
        + lifecycle.dependencies().stream().map(this::dependency).collect(Collectors.joining());
  }

  private String check(Service service) {
    HealthCheck health = health(service);
    int slowdown =
        images.get(service.name()).processor() != machine ? TRANSLATED_SLOWDOWN : SLOWDOWN;
    return word("retries", health.retries())
        + word("interval", longer(MIN_INTERVAL, health.interval()).toMillis())
        + word("start_period", startPeriod(health, slowdown).toMillis())
        + word("start_interval", longer(MIN_INTERVAL, startInterval(health)).toMillis())
        + word("timeout", 1000 * wholeSeconds(stretched(health.timeout(), slowdown, MAX_CHECK)))
        + health.command().stream().map(it -> word("check", it)).collect(Collectors.joining());
  }

  private HealthCheck health(Service service) {
    return service
        .lifecycle()
        .health()
        .or(images.get(service.name()).config().health())
        .or(HealthCheck.NONE);
  }

  /** Checks are written for native speed. Until the first one has passed, failures count later. */
  private static Duration startPeriod(HealthCheck health, int slowdown) {
    Duration checks =
        shorter(health.interval(), MAX_START)
            .multipliedBy(Math.min(health.retries(), MAX_START.toSeconds()));
    return longer(
        health.startPeriod(),
        shorter(health.startPeriod().plus(checks).multipliedBy(slowdown), MAX_START));
  }

  private static Duration startInterval(HealthCheck health) {
    return health.startPeriod().isZero()
        ? shorter(health.interval(), health.startInterval())
        : health.startInterval();
  }

  private static Duration stretched(Duration time, int slowdown, Duration most) {
    return longer(time, shorter(time.multipliedBy(slowdown), most));
  }

  private static Duration shorter(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? one : other;
  }

  private static Duration longer(Duration one, Duration other) {
    return one.compareTo(other) < 0 ? other : one;
  }

  private String dependency(Lifecycle.Dependency dependency) {
    Service other = application.service(dependency.service());
    if (dependency.condition() == Lifecycle.Condition.HEALTHY
        && health(other).command().isEmpty()) {
      throw VmftException.badInput(
          "%s: %s has no health check, so it never becomes healthy; give it a 'healthcheck'",
          dependency.origin(), other.name());
    }
    if (dependency.condition() == Lifecycle.Condition.COMPLETED
        && other.lifecycle().restart() == Lifecycle.Restart.ALWAYS) {
      throw VmftException.badInput(
          "%s: %s always restarts, so it never completes; change its 'restart'",
          dependency.origin(), other.name());
    }
    return word(
        dependency.required() ? "requires" : "prefers",
        name(dependency.condition()) + " " + dependency.service());
  }

  /** No argument of a program can contain the byte 0, so a value ends there. */
  static String word(String key, Object value) {
    return key + "=" + value.toString().replaceFirst("(?s)\0.*", "") + "\0";
  }

  private static String name(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static long wholeSeconds(Duration time) {
    return time.plusMillis(999).toSeconds();
  }
}
