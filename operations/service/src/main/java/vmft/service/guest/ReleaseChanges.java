package vmft.service.guest;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.service.Application;
import vmft.service.Launch;
import vmft.service.Mount;
import vmft.service.Names;
import vmft.service.Service;
import vmft.service.image.Image;

/** What differs between two releases, in the operator's words. It names no value of a variable. */
record ReleaseChanges(Release before, Release after) {
  /** One for each service that changes, and one for the machine. */
  List<String> lines() {
    List<String> old = before.application().names();
    List<String> lines = new ArrayList<>();
    for (Service service : after.application().services()) {
      String title = after.application().routed() ? service.name() : "the service";
      List<String> changes =
          old.contains(service.name())
              ? of(before.application().service(service.name()), service)
              : List.of();
      if (!old.contains(service.name())) {
        lines.add(title + " is added");
      } else if (!changes.isEmpty()) {
        lines.add((after.application().routed() ? title + ": " : "") + String.join(", ", changes));
      }
    }
    old.stream()
        .filter(it -> !after.application().names().contains(it))
        .forEach(it -> lines.add(it + " is removed"));
    if (!before.application().sysctls().equals(after.application().sysctls())) {
      lines.add("--sysctl");
    }
    return lines.stream().map(Names::printable).toList();
  }

  private List<String> of(Service old, Service next) {
    List<String> changes = new ArrayList<>();
    Image image = after.images().get(next.name());
    if (!Plan.sourceOf(old.source()).equals(Plan.sourceOf(next.source()))) {
      changes.add("image " + Plan.sourceOf(next.source()));
    } else if (!before.images().get(old.name()).digest().equals(image.digest())) {
      changes.add("image %s@%.19s".formatted(Plan.sourceOf(next.source()), image.digest()));
    }
    differing(old.launch().environment(), next.launch().environment())
        .forEach(it -> changes.add("variable " + it));
    if (differ(old, next, it -> List.of(it.launch().entrypoint(), it.launch().command()))) {
      changes.add("command");
    }
    differing(mounts(before, old), mounts(after, next))
        .forEach(it -> changes.add("files at " + it));
    if (!ports(before, old).equals(ports(after, next))) {
      changes.add("ports");
    }
    if (differ(old, next, ReleaseChanges::otherSettings)) {
      changes.add("settings");
    }
    return changes;
  }

  private static boolean differ(Service old, Service next, Function<Service, Object> part) {
    return !part.apply(old).equals(part.apply(next));
  }

  private static Stream<String> differing(Map<String, ?> old, Map<String, ?> next) {
    TreeSet<String> keys = new TreeSet<>(old.keySet());
    keys.addAll(next.keySet());
    return keys.stream().filter(it -> !Objects.equals(old.get(it), next.get(it)));
  }

  /** The place of a project on its host makes no difference. */
  private static Map<String, Object> mounts(Release release, Service service) {
    return service.mounts().stream()
        .collect(
            Collectors.toMap(
                Mount::target,
                mount ->
                    switch (mount) {
                      case Mount.Copy _ -> release.contentOf(mount);
                      case Mount.Bind it ->
                          List.of(it.place(), it.readOnly(), release.contentOf(it));
                      case Mount.Volume _, Mount.Text _, Mount.Device _, Mount.Memory _ -> mount;
                    },
                (_, last) -> last));
  }

  private static List<Application.Port> ports(Release release, Service service) {
    return release.application().ports().stream()
        .filter(it -> it.service().equals(service.name()))
        .toList();
  }

  private static Object otherSettings(Service service) {
    Launch launch = service.launch();
    var lifecycle = service.lifecycle();
    return List.of(
        List.of(launch.user(), launch.folder(), launch.hostname(), launch.readOnly()),
        lifecycle.dependencies().stream().map(it -> List.of(it.service(), it.condition())).toList(),
        List.of(
            lifecycle.restart(), lifecycle.health(), lifecycle.stopSignal(), lifecycle.stopTime()),
        List.of(lifecycle.afterStart(), lifecycle.beforeStop(), lifecycle.beforeArchive()),
        lifecycle.logBytes(),
        List.of(lifecycle.startsFirst(), lifecycle.withdraws()),
        List.of(service.borrowed(), service.networking(), service.sandbox()));
  }
}
