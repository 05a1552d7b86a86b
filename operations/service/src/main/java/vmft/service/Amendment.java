package vmft.service;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * What options say about one service. Whatever they do not name stays as it is.
 *
 * @param environment its values are secrets
 * @param copies each replaces the mount with its target
 * @param health {@link HealthCheck#OF_IMAGE} if no option names a part of it
 */
public record Amendment(
    Optional<Service.Source> source,
    Optional<List<String>> command,
    Map<String, String> environment,
    Optional<String> user,
    Optional<String> folder,
    List<Mount.Copy> copies,
    HealthCheck health,
    Optional<Boolean> startsFirst) {
  private static final Application EMPTY =
      Application.of(
          new Service.Packages(List.of()),
          new Launch(
              Optional.empty(),
              Optional.empty(),
              Map.of(),
              Optional.empty(),
              Optional.empty(),
              Optional.empty(),
              true,
              false),
          List.of(),
          HealthCheck.OF_IMAGE,
          false);

  /** Returns the single service that has only these options. */
  public Application alone() {
    return applyTo(EMPTY, Application.ONLY);
  }

  /** A service of a Compose file changes together with its copies from {@code scale}. */
  public Application applyTo(Application old, String name) {
    Service named = old.service(name);
    if (old.routed()) {
      return old.withServices(
          old.services().stream()
              .map(it -> isCopy(it, named) ? changed(it, it.launch().init()) : it)
              .toList());
    }
    Service next = changed(named, source.orElse(named.source()) instanceof Service.Packages);
    return Application.of(
            next.source(),
            next.launch(),
            next.mounts(),
            health.or(named.lifecycle().health()),
            startsFirst.orElse(named.lifecycle().startsFirst()))
        .withSysctls(old.sysctls());
  }

  /** Whether a service is the other one, or a copy of it from {@code scale}. */
  public static boolean isCopy(Service service, Service original) {
    return service.name().equals(original.name())
        || (service.name().replaceFirst("-\\d+$", "").equals(original.name())
            && service.source().equals(original.source()));
  }

  private Service changed(Service old, boolean init) {
    Launch launch = old.launch();
    Map<String, String> variables = new TreeMap<>(launch.environment());
    variables.putAll(environment);
    Map<String, Mount> mounts = new LinkedHashMap<>();
    old.mounts().forEach(it -> mounts.put(it.target(), it));
    copies.forEach(it -> mounts.put(it.target(), it));
    return old.with(
        source.orElse(old.source()),
        new Launch(
            launch.entrypoint(),
            command.or(launch::command),
            variables,
            user.or(launch::user),
            folder.or(launch::folder),
            launch.hostname(),
            init,
            launch.readOnly()),
        copies.isEmpty() ? old.mounts() : List.copyOf(mounts.values()));
  }

  @Override
  public String toString() {
    return "Amendment[%s, variables %s]".formatted(source, environment.keySet());
  }
}
