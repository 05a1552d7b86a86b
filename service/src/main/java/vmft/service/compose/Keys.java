package vmft.service.compose;

import static java.util.Map.entry;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import vmft.core.Spelling;

/** Which keys of a service vmft honours. */
final class Keys {
  private static final List<String> HONOURED =
      List.of(
          "image",
          "command",
          "entrypoint",
          "environment",
          "env_file",
          "ports",
          "volumes",
          "depends_on",
          "healthcheck",
          "restart",
          "user",
          "working_dir",
          "container_name",
          "hostname",
          "networks",
          "secrets",
          "tmpfs",
          "init",
          "read_only",
          "stop_signal",
          "stop_grace_period",
          "platform",
          "pull_policy");

  /** They change nothing about a service that runs, in Docker either. */
  private static final List<String> REMARKS = List.of("expose", "labels", "annotations", "develop");

  /** vmft does what their value {@code false} says. */
  private static final List<String> ONLY_FALSE = List.of("privileged", "stdin_open", "tty");

  private static final String RESOURCES = "the services share the machine, whose size is --memory";
  private static final String NETWORK =
      "services find each other by name, and are reached through 'ports'";
  private static final String RIGHTS = "services get the usual rights of a container";
  private static final String TERMINAL = "for a terminal, use ./vmft exec";

  private static final Map<String, String> ADVICE =
      Map.ofEntries(
          entry(
              "build",
              "build the image with 'docker buildx build --platform linux/riscv64', and name it with 'image'"),
          entry("deploy", "each service runs once, and " + RESOURCES),
          entry("mem_limit", RESOURCES),
          entry("cpus", RESOURCES),
          entry("shm_size", RESOURCES),
          entry("network_mode", NETWORK),
          entry("links", NETWORK),
          entry("privileged", RIGHTS),
          entry("cap_add", RIGHTS),
          entry("cap_drop", RIGHTS),
          entry("devices", "the machine has no device of its hosts"),
          entry("extends", "use an anchor, or the output of 'docker compose config'"),
          entry("profiles", "all services of the file run"),
          entry("logging", "./vmft logs has the output"),
          entry("configs", "mount the file under 'volumes'"),
          entry("stdin_open", TERMINAL),
          entry("tty", TERMINAL));

  private Keys() {}

  /** Refuses the first other key, and names the rest, so that one edit is enough. */
  static void check(Collection<Value> services) {
    Map<String, Value> refused = new LinkedHashMap<>();
    for (Value service : services) {
      service
          .entries()
          .forEach(
              (key, value) -> {
                if (!HONOURED.contains(key)
                    && !REMARKS.contains(key)
                    && !key.startsWith("x-")
                    && !(ONLY_FALSE.contains(key) && !value.flag(false))) {
                  refused.putIfAbsent(key, value);
                }
              });
    }
    if (refused.isEmpty()) {
      return;
    }
    String first = refused.keySet().iterator().next();
    String others =
        refused.entrySet().stream()
            .skip(1)
            .map(
                it ->
                    "%s (line %s)"
                        .formatted(it.getKey(), it.getValue().line().replaceFirst(".*:", "")))
            .collect(Collectors.joining(", "));
    throw refused
        .get(first)
        .refuse(
            "vmft does not support this%s%s",
            ADVICE.containsKey(first)
                ? "; " + ADVICE.get(first) + "."
                : "." + Spelling.didYouMean(first, HONOURED),
            others.isEmpty() ? "" : " Nor: " + others);
  }
}
