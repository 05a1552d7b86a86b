package vmft.service.compose;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import vmft.core.Spelling;
import vmft.service.HealthCheck;
import vmft.service.Lifecycle;
import vmft.service.Lifecycle.Condition;
import vmft.service.Lifecycle.Dependency;
import vmft.service.Lifecycle.Restart;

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

  private LifecycleSection() {}

  /**
   * @param services the names of all
   */
  static Lifecycle read(Value service, Set<String> services) {
    List<Dependency> dependencies = new ArrayList<>();
    service
        .get("depends_on")
        .namesOrEntries()
        .forEach((name, how) -> dependencies.add(dependency(name, how, services)));
    Value restart = service.get("restart");
    String word = restart.map(Value::text).orElse("");
    return new Lifecycle(
        dependencies,
        restart(restart, word),
        word.contains(":") ? Integer.parseInt(word.substring(word.indexOf(':') + 1)) : 0,
        health(service.get("healthcheck")),
        service.get("stop_signal").text(Lifecycle::requireSignal),
        service.get("stop_grace_period").duration(Lifecycle.USUAL.stopTime()));
  }

  /** {@code restart: true} needs nothing: a new version of one service restarts all. */
  private static Dependency dependency(String name, Value how, Set<String> services) {
    if (!services.contains(name)) {
      throw how.refuse("there is no service %s.%s", name, Spelling.didYouMean(name, services));
    }
    if (!how.withOnly("condition", "restart", "required").get("required").flag(true)) {
      throw how.get("required").refuse("vmft supports only true");
    }
    Condition condition =
        CONDITIONS.get(how.get("condition").map(Value::text).orElse("service_started"));
    if (condition == null) {
      throw how.get("condition")
          .refuse("expected one of %s", String.join(", ", new TreeSet<>(CONDITIONS.keySet())));
    }
    return new Dependency(name, condition, how.origin());
  }

  private static Restart restart(Value place, String word) {
    return switch (word.replaceFirst("^(on-failure):\\d{1,9}$", "$1")) {
      case "" -> Restart.DEFAULT;
      case "no" -> Restart.NO;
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
    return test.checked(
        () ->
            new HealthCheck(
                test.isText() ? List.of("CMD-SHELL", test.text()) : test.texts(),
                check.get("interval").duration(Duration.ZERO),
                check.get("timeout").duration(Duration.ZERO),
                check.get("start_period").duration(Duration.ZERO),
                check.get("start_interval").duration(Duration.ZERO),
                check.get("retries").number()));
  }
}
