package vmft.service.compose;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.TextFile;
import vmft.core.VmftException;
import vmft.service.Names;
import vmft.service.Progress;

/** A file of {@code NAME=value} lines, in Compose's syntax. Messages show no value. */
public final class EnvFile {
  private static final Pattern NAME =
      Pattern.compile(
          "[ \\t]*(?:export[ \\t]+)?([\\w.\\[\\]-]+)[ \\t]*(?:([=:])[ \\t\\u00a0]*|(?=\\n))");
  private static final Pattern NOTHING = Pattern.compile("[ \\t]*(#[^\\n]*)?\\n");
  private static final String ESCAPES = "abfnrtv\\";
  private static final String ESCAPED = "\007\b\f\n\r\t\013\\";

  private final Path file;
  private final String text;
  private final Variables variables;
  private final Map<String, String> found = new LinkedHashMap<>();
  private int at;

  private EnvFile(Path file, Variables outside) {
    this.file = file;
    this.text = TextFile.read(file) + "\n";
    this.variables = outside.or(found);
  }

  /**
   * @param environment has the variables that values may use
   * @throws VmftException with the line of the first mistake
   */
  public static Map<String, String> read(
      Path file, Map<String, String> environment, Progress progress) {
    return read(file, Variables.of(environment, progress));
  }

  static Map<String, String> read(Path file, Variables outside) {
    EnvFile lines = new EnvFile(file, outside);
    lines.readAll();
    return lines.found;
  }

  /** Reads a file with {@code format: raw}, in which quotes and dollar signs mean nothing. */
  static Map<String, String> readRaw(Path file, Variables outside) {
    Map<String, String> found = new LinkedHashMap<>();
    for (String line : TextFile.read(file).lines().map(String::stripLeading).toList()) {
      String[] pair = line.split("=", 2);
      if (!line.isEmpty() && !line.startsWith("#")) {
        (pair.length == 2 ? Optional.of(pair[1]) : outside.values().apply(line))
            .ifPresent(value -> found.put(pair[0], value));
      }
    }
    return found;
  }

  private void readAll() {
    while (at < text.length()) {
      int start = at;
      try {
        if (skip(NOTHING).isEmpty()) {
          readVariable();
        }
      } catch (IllegalArgumentException e) {
        long line = 1 + text.substring(0, start).chars().filter(it -> it == '\n').count();
        throw VmftException.badInput("%s:%d: %s", file, line, Names.printable(e.getMessage()));
      }
    }
  }

  private Optional<Matcher> skip(Pattern wanted) {
    Matcher matcher = wanted.matcher(text).region(at, text.length());
    if (!matcher.lookingAt()) {
      return Optional.empty();
    }
    at = matcher.end();
    return Optional.of(matcher);
  }

  private void readVariable() {
    Matcher name =
        skip(NAME).orElseThrow(() -> new IllegalArgumentException("expected NAME=value"));
    if (name.group(2) == null) {
      variables.values().apply(name.group(1)).ifPresent(value -> found.put(name.group(1), value));
    } else if (text.charAt(at) == '"' || text.charAt(at) == '\'') {
      found.put(name.group(1), quoted(text.charAt(at++)));
      var _ =
          skip(NOTHING)
              .orElseThrow(() ->
                  new IllegalArgumentException(
                      "expected the end of the line after the closing quote"));
    } else {
      int end = text.indexOf('\n', at);
      found.put(
          name.group(1),
          variables.replaceIn(withoutLastSpaces(text.substring(at, end).split(" #", 2)[0])));
      at = end;
    }
  }

  /** Removes trailing spaces, including the no-break spaces that come with text from web pages. */
  private static String withoutLastSpaces(String value) {
    return value.substring(0, value.replace('\u00a0', ' ').stripTrailing().length());
  }

  private String quoted(char quote) {
    StringBuilder value = new StringBuilder();
    while (at < text.length() - 1) {
      char next = text.charAt(at++);
      if (next == quote) {
        return quote == '"' ? variables.replaceIn(value.toString()) : value.toString();
      }
      value.append(next == '\\' ? escaped(text.charAt(at++), quote) : String.valueOf(next));
    }
    throw new IllegalArgumentException("expected a closing quote");
  }

  private static String escaped(char next, char quote) {
    if (next == quote) {
      return String.valueOf(quote);
    }
    if (quote == '"' && ESCAPES.indexOf(next) >= 0) {
      return String.valueOf(ESCAPED.charAt(ESCAPES.indexOf(next)));
    }
    if (quote == '"' && next == '0') {
      throw new IllegalArgumentException(
          "vmft does not support the escape \\0; write the character, or use single quotes");
    }
    return quote == '"' && next == '$' ? "$$" : "\\" + next;
  }
}
