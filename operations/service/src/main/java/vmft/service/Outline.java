package vmft.service;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import vmft.json.Json;

/**
 * An application as indented lines, for people. It leaves out what is usual or comes from an image,
 * and has no value of a variable, a build argument, a config or a secret.
 */
public final class Outline {
  /** Variables whose values are also hidden where a command repeats them. */
  private static final String SECRET_NAME = "(?i).*(pass|pwd|secret|token|key).*";

  private final List<String> lines = new ArrayList<>();
  private final Application application;

  private Outline(Application application) {
    this.application = application;
  }

  public static List<String> of(Application application) {
    Outline outline = new Outline(application);
    outline.lines.add(line("sysctl", String.join(", ", pairs(application.sysctls()))));
    application.services().forEach(outline::addService);
    return outline.lines;
  }

  /** Fit for a terminal. */
  public static String line(String key, String value) {
    return Names.withoutControls((key + ": " + value).stripTrailing());
  }

  private void addService(Service service) {
    lines.add(line("service " + service.name(), ""));
    addSource(service.source());
    addLaunch(service.launch());
    application.ports().stream()
        .filter(it -> it.service().equals(service.name()))
        .forEach(
            it -> add("port", "%d to %d/%s".formatted(it.published(), it.target(), it.protocol())));
    service.mounts().forEach(it -> add("mount", it.target() + " is " + describe(it)));
    service.borrowed().forEach(it -> add("mounts of", it.service() + access(it.readOnly())));
    addLifecycle(service.lifecycle());
    if (application.routed()) {
      addNetworking(service.networking());
    }
    addSandbox(service.sandbox());
  }

  private void addSource(Service.Source source) {
    switch (source) {
      case Service.Packages packages ->
          add("packages", packages.names().isEmpty() ? List.of("busybox") : packages.names());
      case Service.Container container -> add("image", withoutLogin(container.reference()));
      case Service.Build build -> {
        add("build", withoutLogin(build.context()));
        add("inline Dockerfile", build.dockerfile().isPresent());
        add(
            "build options",
            build.options().stream()
                .map(it -> withoutLogin(it.replaceFirst("(?s)^(--build-arg=[^=]*)=.*", "$1")))
                .toList());
      }
    }
    add("platform", source.platform().map(Processor::platform));
  }

  private static String withoutLogin(String address) {
    return address.replaceFirst("://[^/]*@", "://");
  }

  private void addLaunch(Launch launch) {
    add("entrypoint", launch.entrypoint().map(this::command));
    add("command", launch.command().map(this::command));
    add("variables", launch.environment().keySet().stream().sorted().toList());
    add("user", launch.user());
    add("workdir", launch.folder());
    add("hostname", launch.hostname());
    add("init", launch.init());
    add("read-only", launch.readOnly());
  }

  private String command(List<String> words) {
    return Json.line(words.stream().map(this::withoutSecrets).toList());
  }

  private String withoutSecrets(String word) {
    for (Service service : application.services()) {
      for (Map.Entry<String, String> variable : service.launch().environment().entrySet()) {
        if (variable.getKey().matches(SECRET_NAME) && variable.getValue().length() > 3) {
          word = word.replace(variable.getValue(), "${" + variable.getKey() + "}");
        }
      }
    }
    return word;
  }

  private static String describe(Mount mount) {
    return switch (mount) {
      case Mount.Volume it -> "the volume " + it.name() + access(it.readOnly());
      case Mount.Copy it -> "a copy of " + it.source();
      case Mount.Bind it -> "this host's " + it.source() + access(it.readOnly());
      case Mount.Text it ->
          "a hidden text with owner %s and mode %s".formatted(it.owner(), it.mode());
      case Mount.Device it -> "the machine's " + it.path();
      case Mount.Memory it -> "in memory " + String.join(",", it.options());
    };
  }

  private static String access(boolean readOnly) {
    return readOnly ? ", read-only" : "";
  }

  private void addLifecycle(Lifecycle lifecycle) {
    for (Lifecycle.Dependency it : lifecycle.dependencies()) {
      add(
          "waits for",
          "%s, until %s%s"
              .formatted(it.service(), name(it.condition()), it.required() ? "" : " or failed"));
    }
    if (lifecycle.restart() != Lifecycle.Restart.DEFAULT) {
      add(
          "restart",
          name(lifecycle.restart())
              + (lifecycle.maxRestarts() == 0 ? "" : ":" + lifecycle.maxRestarts()));
    }
    HealthCheck health = lifecycle.health();
    if (!health.test().isEmpty()) {
      add("health check", health.command().isEmpty() ? "none" : command(health.command()));
    }
    if (!health.equals(HealthCheck.NONE)) {
      add("health interval", health.interval());
      add("health timeout", health.timeout());
      add("health start period", health.startPeriod());
      add("health start interval", health.startInterval());
      add("health retries", health.retries());
    }
    if (lifecycle.heal() != Lifecycle.USUAL.heal() && !health.command().isEmpty()) {
      add("restart when unhealthy", lifecycle.heal() == Lifecycle.Heal.ALWAYS ? "always" : "never");
    }
    add("stop signal", lifecycle.stopSignal());
    if (!lifecycle.stopTime().equals(Lifecycle.USUAL.stopTime())) {
      add("stop time", seconds(lifecycle.stopTime()));
    }
    lifecycle.afterStart().forEach(it -> add("after start", describe(it)));
    lifecycle.beforeStop().forEach(it -> add("before stop", describe(it)));
    lifecycle.beforeArchive().forEach(it -> add("before archive", describe(it)));
    if (lifecycle.logBytes() > 0) {
      add("logs", Math.ceilDiv(lifecycle.logBytes(), 1 << 20) + " MiB");
    }
  }

  private String describe(Lifecycle.Hook hook) {
    return command(hook.command())
        + hook.user().map(it -> " as " + it).orElse("")
        + hook.folder().map(it -> " in " + it).orElse("")
        + hook.environment().keySet().stream()
            .map(it -> ", with " + it)
            .collect(Collectors.joining());
  }

  private void addNetworking(Networking networking) {
    add("network of the machine", networking.ofMachine());
    add("network of", networking.ofService());
    new TreeMap<>(networking.networks())
        .forEach((name, aliases) -> add("names in network " + name, aliases));
    add("addresses", networking.addresses());
    add("internal", networking.internal());
    add("links", pairs(networking.links()));
    add("hosts", networking.hosts());
    add("resolver", networking.resolver());
    add("domain", networking.domain());
  }

  private void addSandbox(Sandbox sandbox) {
    add("privileged", sandbox.privileged());
    if (!sandbox.privileged()) {
      add("capabilities added", without(sandbox.capabilities(), Sandbox.USUAL.capabilities()));
      add("capabilities dropped", without(Sandbox.USUAL.capabilities(), sandbox.capabilities()));
    }
    add("no new privileges", sandbox.noNewPrivileges());
    add("groups", sandbox.groups());
    sandbox
        .ulimits()
        .forEach((name, limit) -> {
          if (!limit.equals(Sandbox.USUAL.ulimits().get(name))) {
            add(name, limit.soft() + ":" + limit.hard());
          }
        });
    add("sysctl", pairs(sandbox.sysctls()));
    add("limits", pairs(sandbox.cgroup()));
    add("bytes of /dev/shm", sandbox.shmBytes());
    add("OOM score", sandbox.oomScore());
    add("processes of the machine", sandbox.sharesProcesses());
    add("IPC of the machine", sandbox.sharesMemory());
    add("open input", sandbox.openInput());
  }

  private static List<String> without(List<String> these, List<String> others) {
    return these.stream().filter(it -> !others.contains(it)).toList();
  }

  private static List<String> pairs(Map<String, String> values) {
    return new TreeMap<>(values).entrySet().stream().map(Object::toString).toList();
  }

  private static String name(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static String seconds(Duration time) {
    return time.toMillis() % 1000 == 0 ? time.toSeconds() + " s" : time.toMillis() + " ms";
  }

  /** Adds nothing for a value that is empty, zero or false. */
  private void add(String key, Object value) {
    String text =
        switch (value) {
          case Optional<?> it -> it.map(Object::toString).orElse("");
          case Collection<?> it ->
              it.stream().map(Object::toString).collect(Collectors.joining(", "));
          case Boolean it -> it ? "yes" : "";
          case Duration it -> it.isZero() ? "" : seconds(it);
          case Number it when it.longValue() == 0 -> "";
          default -> value.toString();
        };
    if (!text.isEmpty()) {
      lines.add(line("  " + key, text));
    }
  }
}
