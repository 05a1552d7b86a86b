package vmft.service.guest;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.core.VmftException;
import vmft.json.Json;
import vmft.service.Application;
import vmft.service.HealthCheck;
import vmft.service.Launch;
import vmft.service.Lifecycle;
import vmft.service.Mount;
import vmft.service.Names;
import vmft.service.Progress;
import vmft.service.Service;
import vmft.service.image.ContainerDisk;
import vmft.service.image.CopiedFiles;
import vmft.service.image.Image;
import vmft.service.image.Layer;

/**
 * Writes the folder {@code /services} of a guest, which {@code guest-images/runtime/container}
 * reads.
 */
final class Settings {
  private static final String USUAL_PATH =
      "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

  /** busybox's programs. */
  private static final String TOOLS = "/run/tools";

  private final Application application;
  private final Map<String, Image> images;
  private final ContainerDisk disk;
  private final Routes routes;
  private final Progress progress;
  private final Map<Mount.Copy, Integer> copies = new HashMap<>();

  /**
   * @param images of each service
   * @param disk gets the layers and the copies
   */
  Settings(
      Application application, Map<String, Image> images, ContainerDisk disk, Progress progress) {
    this.application = application;
    this.images = images;
    this.disk = disk;
    this.progress = progress;
    this.routes = new Routes(application);
  }

  /**
   * Returns the text of each file, by its path below the folder.
   *
   * @throws VmftException if a service could not start
   */
  Map<String, String> files() {
    Map<String, String> files = new TreeMap<>();
    files.put(
        ".machine",
        variable(
            "services",
            application.services().stream().map(Service::name).collect(Collectors.joining(" "))));
    if (application.routed()) {
      files.put(".routes", routes.rules());
    }
    for (Service service : application.services()) {
      Image image = images.get(service.name());
      files.put(service.name() + "/process", process(service, image.config()));
      files.put(
          service.name() + "/settings",
          variables(service, image) + functions(service, image.config()));
      files.put(service.name() + "/hosts", routes.hosts(service));
    }
    return files;
  }

  /** Members of the {@code process} of the OCI runtime specification. */
  private static String process(Service service, Image.Config config) {
    Launch launch = service.launch();
    List<String> arguments = new ArrayList<>(launch.entrypoint().orElse(config.entrypoint()));
    arguments.addAll(
        launch.command().orElse(launch.entrypoint().isPresent() ? List.of() : config.command()));
    if (arguments.isEmpty()) {
      throw VmftException.badInput(
          "%s: the image has no command; give the service one",
          service.source() instanceof Service.Container image ? image.origin() : service.name());
    }
    if (launch.init()) {
      arguments.addAll(0, List.of("/dev/init", "--"));
    }
    return "\"args\": %s, \"env\": %s, \"cwd\": %s"
        .formatted(
            Json.line(arguments),
            Json.line(environment(launch, config)),
            Json.line(folder(launch, config)));
  }

  private static List<String> environment(Launch launch, Image.Config config) {
    Map<String, String> environment = new TreeMap<>(Map.of("PATH", USUAL_PATH));
    config.environment().stream()
        .map(it -> it.split("=", 2))
        .filter(it -> it.length == 2)
        .forEach(it -> environment.put(it[0], it[1]));
    environment.putAll(launch.environment());
    return environment.entrySet().stream().map(it -> it.getKey() + "=" + it.getValue()).toList();
  }

  private static String folder(Launch launch, Image.Config config) {
    return launch.folder().or(config::folder).orElse("/");
  }

  private HealthCheck health(Service service) {
    return service
        .lifecycle()
        .health()
        .or(images.get(service.name()).config().health())
        .or(HealthCheck.NONE);
  }

  private String variables(Service service, Image image) {
    Launch launch = service.launch();
    Lifecycle lifecycle = service.lifecycle();
    HealthCheck health = health(service);
    boolean isImage = service.source() instanceof Service.Container;
    return variable("layers", layers(image, isImage))
        + variable(
            "image",
            isImage
                ? Names.digest(image.layers().stream().map(Layer::key).toList().toString())
                : "packages")
        + variable("user", launch.user().or(image.config()::user).orElse("0"))
        + variable("folder", folder(launch, image.config()))
        + variable(
            "environment",
            call(
                "",
                environment(launch, image.config()).stream().map(it -> "--env=" + it).toArray()))
        + variable("hostname", launch.hostname().orElse(application.routed() ? service.name() : ""))
        + variable("read_only", launch.readOnly())
        + variable("address", routes.address(service.name()))
        + variable("cable", routes.cable(service.name()))
        + variable("router", Routes.ROUTER)
        + variable("restart", word(lifecycle.restart()))
        + variable("max_restarts", lifecycle.maxRestarts())
        + variable(
            "stop_signal", lifecycle.stopSignal().or(image.config()::stopSignal).orElse("SIGTERM"))
        + variable("stop_seconds", wholeSeconds(lifecycle.stopTime()))
        + variable("retries", health.command().isEmpty() ? "" : health.retries())
        + variable("interval", seconds(health.interval()))
        + variable("timeout", wholeSeconds(health.timeout()))
        + variable("start_period", wholeSeconds(health.startPeriod()))
        + variable("start_interval", seconds(health.startInterval()));
  }

  /**
   * The highest first. overlayfs refuses a layer twice; the higher one hides all of the lower one.
   */
  private String layers(Image image, boolean isImage) {
    List<String> folders = new ArrayList<>();
    image.layers().forEach(layer -> folders.add(0, "/images/" + disk.add(layer)));
    if (!isImage || folders.isEmpty()) {
      folders.add(TOOLS);
    }
    return folders.stream().distinct().collect(Collectors.joining(":"));
  }

  private String functions(Service service, Image.Config config) {
    Map<String, Mount> mounts = new TreeMap<>();
    config.volumes().forEach(path -> mounts.put(path, Mount.Volume.unnamed(service.name(), path)));
    service.mounts().forEach(mount -> mounts.put(mount.target(), mount));
    List<String> probe = health(service).command();
    return function("add_mounts", mounts.values().stream().map(this::mount))
        + function(
            "await_dependencies", service.lifecycle().dependencies().stream().map(this::dependency))
        + function(
            "check_health",
            Stream.of(call("probe", probe.toArray())).filter(it -> !probe.isEmpty()));
  }

  private String dependency(Lifecycle.Dependency dependency) {
    Service other =
        application.services().stream()
            .filter(it -> it.name().equals(dependency.service()))
            .findFirst()
            .orElseThrow();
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
    return call("depends_on", dependency.service(), word(dependency.condition()));
  }

  private String mount(Mount mount) {
    if (mount instanceof Mount.Volume volume) {
      return call(
          "volume",
          volume.target(),
          access(volume.readOnly()),
          volume.name(),
          volume.filled() ? "copy" : "nocopy");
    }
    if (mount instanceof Mount.Memory memory) {
      String options =
          Json.line(
              Stream.concat(Stream.of("nosuid", "nodev", "noexec"), memory.options().stream())
                  .toList());
      return call("in_memory", memory.target(), options.substring(1, options.length() - 1));
    }
    Mount.Copy copy = (Mount.Copy) mount;
    Mount.Copy whole = outermost(copy);
    int number =
        copies.computeIfAbsent(
            whole, it -> disk.add(new CopiedFiles(it.source(), !it.merged(), progress)));
    String part = whole.source().relativize(copy.source()).toString();
    return copy.merged()
        ? call("merged", copy.target(), number, copy.name())
        : call(
            "copied",
            copy.target(),
            access(copy.readOnly()),
            number,
            whole.name(),
            part.isEmpty() ? "" : "/" + part);
  }

  /** Services that mount a folder and a part of it share that part, as in Docker. */
  private Mount.Copy outermost(Mount.Copy copy) {
    return application.services().stream()
        .flatMap(it -> it.mounts().stream())
        .filter(Mount.Copy.class::isInstance)
        .map(Mount.Copy.class::cast)
        .filter(it -> !copy.merged() && isInside(copy.source(), it.source()))
        .min(Comparator.comparingInt(it -> it.source().getNameCount()))
        .orElse(copy);
  }

  /** Not through a link, which may lead anywhere. */
  private static boolean isInside(Path path, Path folder) {
    return path.equals(folder)
        || (path.startsWith(folder)
            && !Files.isSymbolicLink(path)
            && path.getFileName().toString().matches("[^\\p{Cntrl}\"\\\\]+")
            && isInside(path.getParent(), folder));
  }

  private static String access(boolean readOnly) {
    return readOnly ? "ro" : "rw";
  }

  private static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static String seconds(Duration time) {
    return String.format(Locale.ROOT, "%.1f", Math.max(0.1, time.toMillis() / 1e3));
  }

  private static long wholeSeconds(Duration time) {
    return time.plusMillis(999).toSeconds();
  }

  // ---- shell -----------------------------------------------------------------------------------

  private static String variable(String name, Object value) {
    return name + "=" + quoted(value) + "\n";
  }

  private static String call(String function, Object... arguments) {
    return function
        + Stream.of(arguments).map(it -> " " + quoted(it)).collect(Collectors.joining());
  }

  private static String function(String name, Stream<String> calls) {
    return Stream.concat(calls, Stream.of("true"))
        .collect(Collectors.joining(" &&\n  ", name + "() {\n  ", "\n}\n"));
  }

  private static String quoted(Object value) {
    return "'" + value.toString().replace("'", "'\\''") + "'";
  }
}
