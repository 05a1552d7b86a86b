package vmft.service.image;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import vmft.service.HealthCheck;
import vmft.service.Launch;
import vmft.service.Lifecycle;
import vmft.service.Mount;
import vmft.service.Processor;

/**
 * A container image.
 *
 * @param digest of its manifest or index, which pins it
 * @param layers the lowest first
 * @param config what it says about its process
 */
public record Image(String digest, Processor processor, List<Layer> layers, Config config) {
  /** Docker's limit. Their list must also fit into the options of a mount. */
  static final int MAX_LAYERS = 127;

  /**
   * The settings of an image that vmft honours.
   *
   * @param environment lines of {@code NAME=value}
   */
  public record Config(
      List<String> entrypoint,
      List<String> command,
      List<String> environment,
      Optional<String> user,
      Optional<String> folder,
      List<String> volumes,
      Optional<String> stopSignal,
      HealthCheck health) {
    /**
     * @param config the member of that name in the image's configuration
     * @throws IllegalArgumentException with one line
     */
    static Config of(JsonNode config) {
      List<String> volumes = new ArrayList<>();
      config
          .path("Volumes")
          .propertyNames()
          .forEach(path -> volumes.add(Mount.requireTarget("/" + path)));
      JsonNode health = config.path("Healthcheck");
      return new Config(
          texts(config.path("Entrypoint")),
          texts(config.path("Cmd")),
          texts(config.path("Env")),
          text(config.path("User")).map(Launch::requireUser),
          text(config.path("WorkingDir")).map(it -> Mount.requirePath("/" + it)),
          volumes.stream().sorted().distinct().toList(),
          text(config.path("StopSignal")).map(Lifecycle::requireSignal),
          new HealthCheck(
              texts(health.path("Test")),
              time(health, "Interval"),
              time(health, "Timeout"),
              time(health, "StartPeriod"),
              time(health, "StartInterval"),
              health.path("Retries").asInt(0)));
    }

    /** Returns the configuration of an image that has only files and an environment. */
    public static Config withEnvironment(List<String> environment) {
      return new Config(
          List.of(),
          List.of(),
          environment,
          Optional.empty(),
          Optional.empty(),
          List.of(),
          Optional.empty(),
          HealthCheck.OF_IMAGE);
    }

    private static Duration time(JsonNode health, String name) {
      return Duration.ofNanos(health.path(name).asLong(0));
    }

    private static Optional<String> text(JsonNode value) {
      return Optional.ofNullable(value.stringValue(null)).filter(it -> !it.isEmpty());
    }

    private static List<String> texts(JsonNode list) {
      List<String> texts = new ArrayList<>();
      list.forEach(item -> texts.add(item.asString("")));
      if (texts.stream().anyMatch(it -> it.indexOf(0) >= 0)) {
        throw new IllegalArgumentException("expected texts without the character 0");
      }
      return texts;
    }
  }
}
