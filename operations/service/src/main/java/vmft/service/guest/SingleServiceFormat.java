package vmft.service.guest;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import tools.jackson.databind.JsonNode;
import vmft.json.Json;
import vmft.service.Amendment;
import vmft.service.Application;
import vmft.service.HealthCheck;
import vmft.service.Mount;
import vmft.service.Processor;
import vmft.service.Service;
import vmft.service.image.Image;
import vmft.service.image.Layer;

/** A {@link Release} as the guests and volumes of vmft 1.3 keep it. Null stands for no option. */
record SingleServiceFormat(
    String container,
    List<String> packages,
    Start start,
    Check check,
    List<Copy> copies,
    boolean startsFirst,
    Map<String, String> sysctls,
    Found image) {
  private record Start(
      List<String> command, Map<String, String> environment, String user, String folder) {}

  /** Its times are in nanoseconds. */
  private record Check(List<String> test, List<Long> times, int retries) {
    HealthCheck restored() {
      List<Duration> all = times.stream().map(Duration::ofNanos).toList();
      return new HealthCheck(test, all.get(0), all.get(1), all.get(2), all.get(3), retries);
    }
  }

  private record Copy(String target, String source, String name, String key) {}

  private record Found(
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
      Check check) {
    Image restored() {
      return new Image(
          digest,
          processor,
          layers.stream().map(it -> new Layer(it, null)).toList(),
          new Image.Config(
              entrypoint,
              command,
              environment,
              Optional.ofNullable(user),
              Optional.ofNullable(folder),
              volumes,
              Optional.ofNullable(stopSignal),
              check.restored()));
    }
  }

  static Release read(JsonNode json) {
    return Json.MAPPER.treeToValue(json, SingleServiceFormat.class).restored();
  }

  private Release restored() {
    Amendment options =
        new Amendment(
            Optional.of(
                container == null
                    ? new Service.Packages(packages)
                    : new Service.Container(container, Path.of(""), "--container")),
            Optional.ofNullable(start.command),
            start.environment,
            Optional.ofNullable(start.user),
            Optional.ofNullable(start.folder),
            copies.stream()
                .map(it -> new Mount.Copy(it.target, Path.of(it.source), it.name))
                .toList(),
            check.restored(),
            Optional.of(startsFirst));
    return new Release(
        options.alone().withSysctls(sysctls),
        Map.of(Application.ONLY, image.restored()),
        copies.stream()
            .collect(
                Collectors.toMap(
                    Copy::source, it -> Map.of(Parts.Question.KEY, it.key), (first, _) -> first)));
  }
}
