package vmft.service.compose;

import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.Spelling;
import vmft.core.UserFolders;
import vmft.core.VmftException;
import vmft.service.Durations;
import vmft.service.Names;

/**
 * A value of a Compose file. Every scalar is a text, so {@code 22:22} and {@code no} need no
 * quotes.
 *
 * @param line as {@code FILE:NUMBER}
 * @param path such as {@code services.web.ports}
 * @param content null if the value is missing or null
 */
record Value(String line, String path, Content content, Scope scope) {
  private static final Pattern SIZE =
      Pattern.compile("(\\d{1,15}(?:\\.\\d{1,9})?) ?(?:([kmgt])i?)?b?");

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

  /**
   * Replaces what an earlier file has in its place, instead of being merged with it. Only {@link
   * Merge} sees it.
   *
   * @param content null to delete that
   */
  record Replacement(Content content) implements Content {}

  Value with(Content other) {
    return new Value(line, path, other, scope);
  }

  /** A text in which nothing is replaced. */
  Value withLiteral(String text) {
    return with(new Text(text.replace("$", "$$"), false));
  }

  Variables variables() {
    return scope.variables();
  }

  /** Tells the operator, unless another place has had the same remark. */
  void note(String remark, Object... values) {
    String text = Names.printable(remark.formatted(values));
    if (scope.noted().add(text)) {
      scope.progress().note(origin() + ": " + text);
    }
  }

  /** Tells the operator why the key of this value has no effect, if the file has it. */
  void ignore(String why) {
    if (!isMissing()) {
      note("%s has no effect: %s", path.substring(path.lastIndexOf('.') + 1), why);
    }
  }

  /** Refuses the file later, together with its other mistakes. */
  void report(String problem, Object... values) {
    scope.refusals().add(refuse(problem, values));
  }

  /** Keeps a refusal of the reader for later. */
  <T> T read(Function<Value, T> reader, T otherwise) {
    return scope.refusals().attempt(() -> reader.apply(this), otherwise);
  }

  /** Reads the items of a list, except those that are refused. */
  <T> List<T> each(Function<Value, T> reader) {
    return read(Value::list, List.<Value>of()).stream()
        .map(it -> it.read(reader, null))
        .filter(Objects::nonNull)
        .toList();
  }

  /** Reads the items of a value that is a list or one item, except those that are refused. */
  <T> List<T> oneOrEach(Function<Value, T> reader) {
    return with(new Items(oneOrList())).each(reader);
  }

  /** The absolute path that this text names. */
  Path file() {
    String text = text();
    if (text.matches("~[^/].*")) { // Compose and a shell disagree on it
      throw refuse("expected ~/FOLDER or a whole path, found '%s'", text);
    }
    String whole =
        text.startsWith("~") ? UserFolders.home(System.getenv()) + text.substring(1) : text;
    return checked(() -> scope.folder().resolve(whole).normalize());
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

  /** Reads the value, or returns empty if it is missing. */
  <T> Optional<T> map(Function<Value, T> reader) {
    return isMissing() ? Optional.empty() : Optional.of(reader.apply(this));
  }

  /**
   * Returns the text with its variables replaced. Compose respells a number such as 3.10 or 022,
   * and so does this.
   */
  String text() {
    if (content instanceof Text scalar && scalar.isPlain) {
      if (NUMBER_OR_DATE.matcher(scalar.text).matches()
          && !KEPT_NUMBER.matcher(scalar.text).matches()) {
        return respelled(scalar.text);
      }
      if (scalar.text.matches("True|TRUE|False|FALSE")) {
        return scalar.text.toLowerCase(Locale.ROOT);
      }
    }
    return spelling();
  }

  private String respelled(String number) {
    if (number.matches("\\d{4}-.*")) {
      note(
          "WARNING: %s stays as it is written, but Docker may respell a date; put it in quotes",
          path);
      return number;
    }
    String result = "";
    if (number.matches("0[0-7]{1,18}")) {
      result = Long.toString(Long.parseLong(number, 8));
    } else if (number.matches("\\d{1,6}(\\.\\d{0,9})?|\\.\\d{1,9}")) {
      result = new BigDecimal(number).stripTrailingZeros().toPlainString();
    }
    if (!KEPT_NUMBER.matcher(result).matches()) {
      throw refuse("Docker takes this for a number and may respell it; put it in quotes");
    }
    note(
        "WARNING: as in Docker, %s is read as a number and respelled; to keep it, put it in quotes",
        path);
    return result;
  }

  /**
   * Returns the {@link #text} without respelling it, for a caller that knows what the spelling of a
   * number means.
   */
  String spelling() {
    if (!(content instanceof Text scalar)) {
      throw unexpected("a text");
    }
    if (scalar.text.indexOf(0) >= 0) {
      throw refuse("expected a text without the character 0");
    }
    return checked(() -> variables().replaceIn(scalar.text));
  }

  String textOr(String otherwise) {
    return isMissing() ? otherwise : text();
  }

  /** Returns the checked text, or empty if it is missing or empty. */
  Optional<String> text(UnaryOperator<String> check) {
    return read(
        self ->
            map(Value::text).filter(it -> !it.isEmpty()).map(it -> checked(() -> check.apply(it))),
        Optional.empty());
  }

  /** Returns the items of a list, or none if the value is missing. */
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

  /** Returns the entries of a map, or none if the value is missing. */
  Map<String, Value> entries() {
    if (content instanceof Entries map) {
      return map.entries;
    }
    if (isMissing()) {
      return Map.of();
    }
    throw unexpected("lines of 'name: value'");
  }

  /**
   * Returns the entries of a value that is either a list of names or a map that gives each name a
   * value.
   */
  Map<String, Value> namesOrEntries() {
    if (!isList()) {
      return entries();
    }
    Map<String, Value> names = new LinkedHashMap<>();
    list().forEach(item -> names.put(item.text(), item.with(null)));
    return names;
  }

  /**
   * Returns the pairs of a list of {@code NAME=value} or of a map. A name alone has a missing
   * value.
   */
  Map<String, Value> pairs() {
    Map<String, Value> pairs = new LinkedHashMap<>(isList() ? Map.of() : entries());
    for (Value item : isList() ? list() : List.<Value>of()) {
      String[] pair = item.text().split("=", 2);
      pairs.put(pair[0], pair.length == 2 ? item.withLiteral(pair[1]) : item.with(null));
    }
    if (pairs.keySet().stream().anyMatch(it -> it.isEmpty() || it.contains("="))) {
      throw refuse("expected NAME=value or NAME: value");
    }
    return pairs;
  }

  Value get(String key) {
    return entries()
        .getOrDefault(key, new Value(line, path.isEmpty() ? key : path + "." + key, null, scope));
  }

  /** Refuses other keys than these, except extensions. */
  Value withOnly(String... keys) {
    List<String> known = List.of(keys);
    entries()
        .forEach((key, value) -> {
          if (!known.contains(key) && !key.startsWith("x-")) {
            value.report(
                "vmft does not support this.%s It knows %s",
                Spelling.didYouMean(key, known), String.join(", ", known));
          }
        });
    return this;
  }

  /** The long form of what is a text or has these keys. A text has none of them. */
  Value options(String... keys) {
    return isText() ? with(null) : withOnly(keys);
  }

  /** This text, or in the long form the value of a key. */
  Value orKey(String key) {
    return isText() ? this : get(key);
  }

  /** Refuses another text than the one that means what vmft does. */
  void requireMissingOr(String only, String advice) {
    if (!isMissing() && !text().equals(only)) {
      report("vmft supports only %s; %s", only, advice);
    }
  }

  boolean flag(boolean otherwise) {
    String word = textOr(String.valueOf(otherwise)).toLowerCase(Locale.ROOT);
    if (!word.matches("true|yes|y|on|false|no|n|off")) {
      report("expected true or false, found '%s'", word);
    }
    return word.matches("true|yes|y|on");
  }

  /** Returns a number within these limits, or 0 if the value is missing. */
  long number(long least, long most) {
    String digits = textOr("0");
    if (!isMissing()
        && (!digits.matches("-?\\d{1,18}")
            || Long.parseLong(digits) < least
            || Long.parseLong(digits) > most)) {
      report("expected a number from %d to %d, found '%s'", least, most, digits);
      return 0;
    }
    return Long.parseLong(digits);
  }

  /** Returns a size in bytes. It is 0 if the value is missing, or is -1, which means no limit. */
  long bytes() {
    String text = map(Value::spelling).orElse("0");
    Matcher size = SIZE.matcher(text.equals("-1") ? "0" : text.toLowerCase(Locale.ROOT));
    if (!size.matches()) {
      report("expected a size such as 64m, found '%s'", text);
      return 0;
    }
    int unit = size.group(2) == null ? 0 : 1 + "kmgt".indexOf(size.group(2));
    return (long) Math.scalb(Double.parseDouble(size.group(1)), 10 * unit);
  }

  /** The permissions of a file, as octal digits. */
  String mode() {
    String text = spelling();
    boolean isDecimal = ((Text) content).isPlain && text.matches("[1-9]\\d{0,3}");
    String digits =
        isDecimal
            ? "0" + Integer.toOctalString(Integer.parseInt(text))
            : text.replaceFirst("^0o", "0");
    if (!digits.matches("0?[0-7]{1,4}")) {
      throw refuse("expected an octal mode such as 0440, found '%s'", text);
    }
    if (isDecimal) {
      note("as in Docker, the mode %s is decimal, and means %s", text, digits);
    }
    return digits;
  }

  /** A command: a list, or a line that is split as Compose does it. */
  List<String> words() {
    return command(it -> it.isText() ? checked(() -> Words.of(it.text())) : it.texts());
  }

  /** Reads a command, whose variables may be secrets; see {@link Scope#namesVariables}. */
  List<String> command(Function<Value, List<String>> reader) {
    List<String> words = reader.apply(this); // also refuses what is wrong only with the values
    return scope.namesVariables() ? reader.apply(withNamesAsValues()) : words;
  }

  private Value withNamesAsValues() {
    return new Value(
        line,
        path,
        isList() ? new Items(list().stream().map(Value::withNamesAsValues).toList()) : content,
        scope.in(scope.folder(), variables().namesAsValues()));
  }

  Duration duration(Duration otherwise) {
    if (isMissing()) {
      return otherwise;
    }
    try {
      return Durations.parse(text());
    } catch (IllegalArgumentException e) {
      report("%s", e.getMessage());
      return otherwise;
    }
  }

  private VmftException unexpected(String expected) {
    String found =
        isMissing()
            ? "nothing"
            : isText()
                ? ((Text) content).text.contains(":\u00a0")
                    ? "a no-break space after a colon; type a blank there"
                    : "a text"
                : isList() ? "a list" : "'name: value'; put a text with ': ' in quotes";
    return refuse("expected %s, found %s", expected, found);
  }
}
