package vmft.service.compose;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import vmft.service.compose.Value.Entries;
import vmft.service.compose.Value.Items;
import vmft.service.compose.Value.Replacement;

/**
 * Compose's rules for a later file, and for a service that extends another. Maps are merged and
 * lists are joined. Of two mounts with one target, {@link MountsSection} takes the later one.
 */
final class Merge {
  private Merge() {}

  /**
   * The result keeps the tags {@code !reset} and {@code !override} of the later value.
   *
   * @param path of both values, with {@code *} for the name of a service
   */
  static Value of(Value base, Value later, String path) {
    if (base.isMissing()
        || base.content() instanceof Replacement
        || later.content() instanceof Replacement) {
      return later;
    }
    if (later.isMissing()) {
      return path.matches(".*\\.(environment|args)\\..*|services\\.\\*\\.(command|entrypoint)")
          ? later
          : base;
    }
    Value first = longForm(base, path);
    Value second = longForm(later, path);
    if (first.content() instanceof Entries && second.content() instanceof Entries) {
      Map<String, Value> merged = new LinkedHashMap<>(first.entries());
      second
          .entries()
          .forEach((key, value) ->
              merged.merge(
                  key,
                  value,
                  (a, b) ->
                      of(
                          a,
                          b,
                          path.isEmpty()
                              ? key
                              : path + "." + (path.equals("services") ? "*" : key))));
      return later.with(new Entries(merged));
    }
    if (first.isList()
        && second.isList()
        && !path.matches(".*\\.(command|entrypoint|healthcheck\\.test)")) {
      return later.with(
          new Items(Stream.concat(first.list().stream(), second.list().stream()).toList()));
    }
    return later;
  }

  /** The one form in which both files can be merged, for keys that have two. */
  private static Value longForm(Value value, String path) {
    return switch (path.startsWith("services.*.") ? path.substring("services.*.".length()) : "") {
      case "environment", "sysctls", "build.args", "build.additional_contexts" ->
          value.with(new Entries(value.pairs()));
      case "depends_on", "networks" -> value.with(new Entries(value.namesOrEntries()));
      case "env_file", "dns", "dns_search", "tmpfs" -> value.with(new Items(value.oneOrList()));
      case "extra_hosts", "build.extra_hosts" ->
          value.with(new Items(NetworksSection.hostLines(settled(value))));
      case "build" -> value.isText() ? value.with(new Entries(Map.of("context", value))) : value;
      default -> value;
    };
  }

  /** The value when no further file follows: without the tags, and without what they delete. */
  static Value settled(Value value) {
    if (value.content() instanceof Replacement replacement) {
      return settled(value.with(replacement.content()));
    }
    if (value.isList()) {
      List<Value> items =
          value.list().stream().filter(it -> !isReset(it)).map(Merge::settled).toList();
      return value.with(new Items(items));
    }
    if (!(value.content() instanceof Entries)) {
      return value;
    }
    Map<String, Value> entries = new LinkedHashMap<>(value.entries());
    entries.values().removeIf(Merge::isReset);
    entries.replaceAll((key, entry) -> settled(entry));
    return value.with(new Entries(entries));
  }

  private static boolean isReset(Value value) {
    return value.content() instanceof Replacement replacement && replacement.content() == null;
  }
}
