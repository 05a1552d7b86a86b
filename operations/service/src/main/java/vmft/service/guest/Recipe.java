package vmft.service.guest;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import vmft.json.Json;
import vmft.service.Application;
import vmft.service.HealthCheck;
import vmft.service.Launch;
import vmft.service.Mount;
import vmft.service.Processor;
import vmft.service.Service;
import vmft.service.image.Image;
import vmft.service.image.Layer;

/**
 * What the options of a single service have said, as its guest keeps it in JSON. With that, any
 * host can change one option. Null stands for an option that was not given.
 */
public record Recipe(
    String container,
    List<String> packages,
    Start start,
    Check check,
    List<Copy> copies,
    boolean startsFirst,
    Map<String, String> sysctls,
    Found image) {
  record Start(List<String> command, Map<String, String> environment, String user, String folder) {}

  /** A {@link HealthCheck}, with its four times in nanoseconds. */
  record Check(List<String> test, List<Long> times, int retries) {
    static Check of(HealthCheck check) {
      return new Check(
          check.test(),
          List.of(check.interval(), check.timeout(), check.startPeriod(), check.startInterval())
              .stream()
              .map(Duration::toNanos)
              .toList(),
          check.retries());
    }

    HealthCheck restored() {
      List<Duration> all = times.stream().map(Duration::ofNanos).toList();
      return new HealthCheck(test, all.get(0), all.get(1), all.get(2), all.get(3), retries);
    }
  }

  record Copy(String target, String source, String name, String key) {}

  /** An {@link Image} without its files. */
  record Found(
      String digest,
      Processor processor,
      List<String> layers,
      List<String> entrypoint,
      List<String> command,
      List<String> environment,
      String user,
      String folder,
      List<String> volumes,
      String stopSignal,
      Check check) {}

  static Recipe of(Application application, Image image, Parts parts) {
    Service service = application.service(Application.ONLY);
    Launch launch = service.launch();
    Image.Config config = image.config();
    return new Recipe(
        service.source() instanceof Service.Container it ? it.reference() : null,
        service.source() instanceof Service.Packages it ? it.names() : null,
        new Start(
            launch.command().orElse(null),
            new TreeMap<>(launch.environment()),
            launch.user().orElse(null),
            launch.folder().orElse(null)),
        Check.of(service.lifecycle().health()),
        service.mounts().stream()
            .map(Mount.Copy.class::cast)
            .map(it ->
                new Copy(
                    it.target(),
                    it.source().toString(),
                    it.name(),
                    parts.keyOf(it.source(), false)))
            .toList(),
        service.lifecycle().startsFirst(),
        application.sysctls(),
        new Found(
            image.digest(),
            image.processor(),
            image.layers().stream().map(Layer::key).toList(),
            config.entrypoint(),
            config.command(),
            config.environment(),
            config.user().orElse(null),
            config.folder().orElse(null),
            config.volumes(),
            config.stopSignal().orElse(null),
            Check.of(config.health())));
  }

  /** Parses a recipe. Returns empty if a guest has sent something else. */
  public static Optional<Recipe> parse(String json) {
    try {
      Recipe recipe = Json.MAPPER.readValue(json, Recipe.class);
      var unused = List.of(recipe.application(), recipe.keptImage(), recipe.keptCopies());
      return Optional.of(recipe);
    } catch (RuntimeException e) {
      return Optional.empty();
    }
  }

  public Application application() {
    Launch launch =
        new Launch(
            Optional.empty(),
            Optional.ofNullable(start.command),
            Map.copyOf(start.environment),
            Optional.ofNullable(start.user),
            Optional.ofNullable(start.folder),
            Optional.empty(),
            container == null,
            false);
    return Application.of(
            container == null
                ? new Service.Packages(List.copyOf(packages))
                : new Service.Container(container, Path.of(""), "--container"),
            launch,
            copies.stream()
                .<Mount>map(it -> new Mount.Copy(it.target, Path.of(it.source), it.name))
                .toList(),
            check.restored(),
            startsFirst)
        .withSysctls(sysctls);
  }

  /** The options of this service that another one lacks, in the operator's words. */
  public List<String> missingIn(Service next) {
    List<String> missing = new ArrayList<>();
    new TreeMap<>(start.environment)
        .keySet().stream()
            .filter(it -> !next.launch().environment().containsKey(it))
            .forEach(it -> missing.add("--env " + it));
    copies.stream()
        .filter(copy -> next.mounts().stream().noneMatch(it -> it.target().equals(copy.target)))
        .forEach(it -> missing.add("--copy to " + it.target));
    if (startsFirst && !next.lifecycle().startsFirst()) {
      missing.add("--update-order start-first");
    }
    return missing;
  }

  /**
   * Returns the service's source as the machine's description names it, which the guest cannot
   * forge.
   */
  public String source() {
    return Plan.sourceOf(application().service(Application.ONLY).source());
  }

  /** Returns the image that the guest has. Its layers have no files on this host. */
  Image keptImage() {
    return new Image(
        image.digest,
        image.processor,
        image.layers.stream().map(it -> new Layer(it, null)).toList(),
        new Image.Config(
            List.copyOf(image.entrypoint),
            List.copyOf(image.command),
            List.copyOf(image.environment),
            Optional.ofNullable(image.user),
            Optional.ofNullable(image.folder),
            List.copyOf(image.volumes),
            Optional.ofNullable(image.stopSignal),
            image.check.restored()));
  }

  Map<Path, String> keptCopies() {
    return copies.stream()
        .filter(it -> it.key.matches("\\w{1,64}"))
        .collect(Collectors.toMap(it -> Path.of(it.source), Copy::key, (first, same) -> first));
  }

  @Override
  public String toString() {
    return "Recipe[%s]".formatted(source());
  }
}
