package vmft.service.compose;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import vmft.service.Launch;
import vmft.service.Mount;

/** The keys of a service that say how its process starts. */
final class LaunchSection {
  private LaunchSection() {}

  static Launch read(Value service) {
    return new Launch(
        words(service.get("entrypoint")).map(it -> it.equals(List.of("")) ? List.of() : it),
        words(service.get("command")),
        environment(service),
        service.get("user").text(Launch::requireUser),
        service.get("working_dir").text(Mount::requirePath),
        service.get("hostname").text(NetworksSection::requireName),
        service.get("init").flag(false),
        service.get("read_only").flag(false));
  }

  private static Optional<List<String>> words(Value command) {
    return command.map(it -> it.read(Value::words, List.of()));
  }

  private static Map<String, String> environment(Value service) {
    Map<String, String> found = new TreeMap<>();
    for (Value file : service.get("env_file").oneOrList()) {
      found.putAll(file.read(it -> envFile(it, it.variables().or(found)), Map.of()));
    }
    return variables(service.get("environment"), found);
  }

  /** A name without a value takes it from outside, or else removes the earlier one. */
  static Map<String, String> variables(Value section, Map<String, String> earlier) {
    Map<String, String> found = new TreeMap<>(earlier);
    section
        .read(Value::pairs, Map.<String, Value>of())
        .forEach((name, value) ->
            found.compute(
                name,
                (key, old) ->
                    value
                        .map(it -> it.read(Value::text, ""))
                        .or(() -> value.variables().values().apply(name))
                        .orElse(null)));
    return found;
  }

  private static Map<String, String> envFile(Value entry, Variables variables) {
    Value options = entry.options("path", "required", "format");
    Path file = entry.orKey("path").file();
    options.get("format").requireMissingOr("raw", "delete this line for the usual format");
    if (Files.notExists(file)) {
      if (options.get("required").flag(true)) {
        throw entry.refuse("there is no file %s", file);
      }
      return Map.of();
    }
    return options.get("format").isMissing()
        ? EnvFile.read(file, variables)
        : EnvFile.readRaw(file, variables);
  }
}
