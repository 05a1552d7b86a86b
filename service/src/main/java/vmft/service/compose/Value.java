package vmft.service.compose;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import vmft.core.Spelling;
import vmft.core.VmftException;
import vmft.service.Names;

/**
 * A value of a Compose file. Every scalar is a text, so {@code 22:22} and {@code no} need no
 * quotes.
 *
 * @param line as {@code FILE:NUMBER}
 * @param path such as {@code services.web.ports}
 * @param content null if the value is missing or null
 */
record Value(String line, String path, Content content, Variables variables) {
  private static final Pattern TIME =
      Pattern.compile("(\\d{1,9}(?:\\.\\d{0,9})?|\\.\\d{1,9})(ns|us|ms|s|m|h|d)");
  private static final Map<String, Double> NANOS =
      Map.of("ns", 1.0, "us", 1e3, "ms", 1e6, "s", 1e9, "m", 60e9, "h", 3600e9, "d", 86_400e9);

  /** What Compose takes for a number or a date unless it has quotes. */
  private static final Pattern NUMBER_OR_DATE =
      Pattern.compile(
          "(?=[-+.\\d])[-+]?(0[xX][\\p{XDigit}_]+|0[oO][0-7_]+|0[bB][01_]+"
              + "|(\\d[\\d_]*+(\\.[\\d_]*+)?|\\.\\d++)([eE][-+]?\\d{1,3})?)"
              + "|\\d{4}-\\d\\d?-\\d\\d?([Tt]\\d\\d?:\\d\\d?:[\\d.]+(Z|[-+]\\d\\d:\\d\\d)| +\\d\\d?:\\d\\d?:[\\d.]+)?");

  /** The numbers that it passes on as they are written. */
  private static final Pattern KEPT_NUMBER =
      Pattern.compile("0|-?[1-9]\\d{0,17}|-?(0\\.(?!0000)|[1-9]\\d{0,5}\\.)\\d{0,8}[1-9]");

  sealed interface Content {}

  /**
   * @param isPlain whether it has neither quotes nor the tag of a text
   */
  record Text(String text, boolean isPlain) implements Content {}

  record Items(List<Value> items) implements Content {}

  record Entries(Map<String, Value> entries) implements Content {}

  Value with(Content other) {
    return new Value(line, path, other, variables);
  }

  /** Begins a message. */
  String origin() {
    return Names.printable(path.isEmpty() ? line : line + ": " + path);
  }

  VmftException refuse(String problem, Object... values) {
    return VmftException.badInput("%s: %s", origin(), Names.printable(problem.formatted(values)));
  }

  /** Gives the line to an {@link IllegalArgumentException} of a step. */
  <T> T checked(Supplier<T> step) {
    try {
      return step.get();
    } catch (IllegalArgumentException e) {
      throw refuse("%s", e.getMessage());
    }
  }

  boolean isMissing() {
    return content == null;
  }

  boolean isText() {
    return content instanceof Text;
  }

  boolean isList() {
    return content instanceof Items;
  }

  /** Empty if the value is missing. */
  <T> Optional<T> map(Function<Value, T> reader) {
    return isMissing() ? Optional.empty() : Optional.of(reader.apply(this));
  }

  /**
   * With its variables replaced. Refuses what Compose would respell, such as 3.10 and 007: neither
   * its reading nor the written one is safe to assume.
   */
  String text() {
    if (content instanceof Text scalar && scalar.isPlain) {
      if (NUMBER_OR_DATE.matcher(scalar.text).matches()
          && !KEPT_NUMBER.matcher(scalar.text).matches()) {
        throw refuse("Docker takes this for a number or date and may respell it; put it in quotes");
      }
      if (scalar.text.matches("True|TRUE|False|FALSE")) {
        return scalar.text.toLowerCase(Locale.ROOT);
      }
    }
    return spelling();
  }

  /** Like {@link #text}, for a caller that knows what the spelling of a number means. */
  String spelling() {
    if (!(content instanceof Text scalar)) {
      throw unexpected("a text");
    }
    if (scalar.text.indexOf(0) >= 0) {
      throw refuse("expected a text without the character 0");
    }
    return checked(() -> variables.replaceIn(scalar.text));
  }

  /** Empty for an empty text, too. */
  Optional<String> text(UnaryOperator<String> check) {
    return map(Value::text).filter(it -> !it.isEmpty()).map(it -> checked(() -> check.apply(it)));
  }

  /** Empty if the value is missing. */
  List<Value> list() {
    if (content instanceof Items list) {
      return list.items;
    }
    if (isMissing()) {
      return List.of();
    }
    throw unexpected("a list, whose lines begin with '- '");
  }

  List<Value> oneOrList() {
    return isMissing() || isList() ? list() : List.of(this);
  }

  List<String> texts() {
    return list().stream().map(Value::text).toList();
  }

  /** Empty if the value is missing. */
  Map<String, Value> entries() {
    if (content instanceof Entries map) {
      return map.entries;
    }
    if (isMissing()) {
      return Map.of();
    }
    throw unexpected("lines of 'name: value'");
  }

  /** For what has a short form, a list of names, and a long one that gives each name a value. */
  Map<String, Value> namesOrEntries() {
    if (!isList()) {
      return entries();
    }
    Map<String, Value> names = new LinkedHashMap<>();
    list().forEach(item -> names.put(item.text(), item.with(null)));
    return names;
  }

  Value get(String key) {
    return entries()
        .getOrDefault(
            key, new Value(line, path.isEmpty() ? key : path + "." + key, null, variables));
  }

  /** Refuses other keys than these, except extensions. */
  Value withOnly(String... keys) {
    List<String> known = List.of(keys);
    entries()
        .forEach(
            (key, value) -> {
              if (!known.contains(key) && !key.startsWith("x-")) {
                throw value.refuse(
                    "vmft does not support this.%s It knows %s",
                    Spelling.didYouMean(key, known), String.join(", ", known));
              }
            });
    return this;
  }

  /** Refuses another text than the one that means what vmft does. */
  void requireMissingOr(String only, String advice) {
    if (!isMissing() && !text().equals(only)) {
      throw refuse("vmft supports only %s; %s", only, advice);
    }
  }

  boolean flag(boolean otherwise) {
    String word = map(Value::text).orElse(String.valueOf(otherwise)).toLowerCase(Locale.ROOT);
    if (!word.matches("true|yes|y|on|false|no|n|off")) {
      throw refuse("expected true or false, found '%s'", word);
    }
    return word.matches("true|yes|y|on");
  }

  /** 0 if the value is missing. */
  int number() {
    String digits = map(Value::text).orElse("0");
    if (!digits.matches("\\d{1,9}")) {
      throw refuse("expected a number, found '%s'", digits);
    }
    return Integer.parseInt(digits);
  }

  Duration duration(Duration otherwise) {
    if (isMissing()) {
      return otherwise;
    }
    String text = text();
    if (text.isEmpty() || !(text.equals("0") || TIME.matcher(text).replaceAll("").isEmpty())) {
      throw refuse("expected a time such as 10s or 1m30s, found '%s'", text);
    }
    return Duration.ofNanos(
        Math.round(
            TIME.matcher(text)
                .results()
                .mapToDouble(it -> Double.parseDouble(it.group(1)) * NANOS.get(it.group(2)))
                .sum()));
  }

  private VmftException unexpected(String expected) {
    String found =
        isMissing()
            ? "nothing"
            : isText()
                ? "a text"
                : isList() ? "a list" : "'name: value'; put a text with ': ' in quotes";
    return refuse("expected %s, found %s", expected, found);
  }
}
