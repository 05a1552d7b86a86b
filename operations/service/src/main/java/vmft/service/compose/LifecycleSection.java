package vmft.service.compose;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import vmft.core.Program;
import vmft.core.Spelling;
import vmft.service.HealthCheck;
import vmft.service.Launch;
import vmft.service.Lifecycle;
import vmft.service.Lifecycle.Condition;
import vmft.service.Lifecycle.Dependency;
import vmft.service.Lifecycle.Heal;
import vmft.service.Lifecycle.Restart;
import vmft.service.Mount;

/** The keys of a service that say when it starts, restarts and stops. */
final class LifecycleSection {
  private static final Map<String, Condition> CONDITIONS =
      Map.of(
          "service_started",
          Condition.STARTED,
          "service_healthy",
          Condition.HEALTHY,
          "service_completed_successfully",
          Condition.COMPLETED);

  private static final int MAX_COUNT = 999_999_999;

  /** The hosts' limit, because {@code logs} has all of it in memory. */
  private static final long MAX_LOG_BYTES = 256 << 20;

  private LifecycleSection() {}

  /**
   * @param services the names of those that run
   * @param others the names of those that do not
   * @param implied the services that other keys name, with the place of each
   */
  static Lifecycle read(
      Value service, Set<String> services, Set<String> others, Map<String, Value> implied) {
    Map<String, Value> awaited = new LinkedHashMap<>(service.get("depends_on").namesOrEntries());
    implied.forEach((name, place) ->
        awaited.merge(
            name, place.with(null), (own, plain) -> services.contains(name) ? own : plain));
    List<Dependency> dependencies = new ArrayList<>();
    awaited.forEach((name, how) -> {
      if (services.contains(name)) {
        dependencies.add(dependency(name, how));
      } else if (!others.contains(name)) {
        how.report("there is no service %s.%s", name, Spelling.didYouMean(name, services));
      } else if (how.get("required").flag(true)) {
        how.report("the service %s does not run; choose its profile with --profile", name);
      }
    });
    Value policy = service.get("deploy").get("restart_policy");
    Value restart =
        policy.isMissing() ? service.get("restart") : policy.withLiteral(restartOf(policy));
    String word = restart.textOr("");
    Restart afterEnd = restart.read(it -> restart(it, word), Restart.DEFAULT);
    Value update = service.get("deploy").get("update_config");
    boolean startsFirst = update.read(LifecycleSection::startsFirst, false);
    return new Lifecycle(
        dependencies,
        afterEnd,
        word.matches("on-failure:\\d{1,9}")
            ? Integer.parseInt(word.substring(word.indexOf(':') + 1))
            : 0,
        service.get("healthcheck").read(LifecycleSection::health, HealthCheck.OF_IMAGE),
        heal(service, afterEnd, !policy.isMissing()),
        service.get("stop_signal").text(Lifecycle::requireSignal),
        service.get("stop_grace_period").duration(Lifecycle.USUAL.stopTime()),
        service.get("post_start").each(LifecycleSection::hook),
        service.get("pre_stop").each(LifecycleSection::hook),
        service.get("x-pre_archive").each(LifecycleSection::hook),
        service.get("logging").read(LifecycleSection::logBytes, 0L),
        startsFirst,
        update.read(it -> withdraws(it.get("failure_action"), startsFirst), false));
  }

  /** Docker's other drivers send the output elsewhere. */
  private static long logBytes(Value logging) {
    Value driver = logging.withOnly("driver", "options").get("driver");
    if (!driver.textOr("local").matches("json-file|local")) {
      driver.ignore(Program.named("./vmft logs has the output"));
    }
    Value options = logging.get("options");
    options
        .entries()
        .forEach((key, value) -> {
          if (!key.matches("max-(size|file)")) {
            value.ignore("only max-size and max-file count");
          }
        });
    long bytes =
        Math.min(options.get("max-size").bytes(), MAX_LOG_BYTES + 1)
            * Math.max(1, options.get("max-file").number(1, MAX_COUNT));
    if (bytes > MAX_LOG_BYTES) {
      options.note("the hosts keep at most %d MiB of a service's output", MAX_LOG_BYTES >> 20);
    }
    return Math.min(bytes, MAX_LOG_BYTES);
  }

  private static boolean withdraws(Value action, boolean startsFirst) {
    return switch (action.textOr(startsFirst ? "rollback" : "pause")) {
      case "rollback" -> true;
      case "pause" -> false;
      case "continue" -> {
        action.ignore("an update pauses at a service that fails");
        yield false;
      }
      default ->
          throw action.refuse("expected rollback, pause or continue, found '%s'", action.text());
    };
  }

  private static boolean startsFirst(Value config) {
    List<String> others = List.of("parallelism", "delay", "monitor", "max_failure_ratio");
    config.withOnly(
        Stream.concat(Stream.of("order", "failure_action"), others.stream())
            .toArray(String[]::new));
    others.forEach(it -> config.get(it).ignore("services are updated one after the other"));
    Value order = config.get("order");
    return order.checked(() -> Lifecycle.isStartFirst(order.textOr("stop-first")));
  }

  /** Docker's users know the label from autoheal. Swarm heals all services that it may restart. */
  private static Heal heal(Value service, Restart restart, boolean hasSwarmPolicy) {
    Value label = service.get("labels").read(Value::pairs, Map.<String, Value>of()).get("autoheal");
    if (label != null) {
      return label.flag(true) ? Heal.ALWAYS : Heal.NEVER;
    }
    return restart == Restart.NO ? Heal.NEVER : hasSwarmPolicy ? Heal.ALWAYS : Heal.ONCE_HEALTHY;
  }

  private static Dependency dependency(String name, Value how) {
    how.withOnly("condition", "restart", "required");
    String condition = how.get("condition").textOr("service_started");
    if (!CONDITIONS.containsKey(condition)) {
      how.get("condition")
          .report("expected one of %s", String.join(", ", new TreeSet<>(CONDITIONS.keySet())));
    }
    return new Dependency(
        name,
        CONDITIONS.getOrDefault(condition, Condition.STARTED),
        how.get("required").flag(true),
        how.get("restart").flag(false),
        how.origin());
  }

  private static Lifecycle.Hook hook(Value hook) {
    hook.withOnly("command", "user", "privileged", "working_dir", "environment");
    if (hook.get("privileged").flag(false)) {
      hook.get("privileged")
          .report("a hook has the capabilities of its service; give those with 'cap_add'");
    }
    List<String> command = hook.get("command").words();
    if (command.isEmpty()) {
      throw hook.refuse("expected a 'command'");
    }
    return new Lifecycle.Hook(
        command,
        hook.get("user").text(Launch::requireUser),
        hook.get("working_dir").text(Mount::requirePath),
        LaunchSection.variables(hook.get("environment"), Map.of()));
  }

  /**
   * Converts a restart policy to the words of the key {@code restart}. Like Compose, it ignores the
   * delay and the window.
   */
  private static String restartOf(Value policy) {
    policy.withOnly("condition", "max_attempts", "delay", "window");
    String condition = policy.get("condition").textOr("any");
    return switch (condition) {
      case "any" -> "always";
      case "none" -> "no";
      case "on-failure" -> "on-failure:" + policy.get("max_attempts").number(0, MAX_COUNT);
      default -> condition;
    };
  }

  private static Restart restart(Value place, String word) {
    return switch (word.replaceFirst("^(on-failure):\\d{1,9}$", "$1")) {
      case "" -> Restart.DEFAULT;
      case "no", "false" -> Restart.NO;
      case "always", "unless-stopped" -> Restart.ALWAYS;
      case "on-failure" -> Restart.ON_FAILURE;
      default ->
          throw place.refuse(
              "expected no, always, unless-stopped or on-failure[:COUNT], found '%s'", word);
    };
  }

  private static HealthCheck health(Value check) {
    if (check
        .withOnly(
            "test", "interval", "timeout", "retries", "start_period", "start_interval", "disable")
        .get("disable")
        .flag(false)) {
      return HealthCheck.NONE;
    }
    Value test = check.get("test");
    return test.checked(() ->
        new HealthCheck(
            test.command(it -> it.isText() ? List.of("CMD-SHELL", it.text()) : it.texts()),
            check.get("interval").duration(Duration.ZERO),
            check.get("timeout").duration(Duration.ZERO),
            check.get("start_period").duration(Duration.ZERO),
            check.get("start_interval").duration(Duration.ZERO),
            (int) check.get("retries").number(0, MAX_COUNT)));
  }
}
