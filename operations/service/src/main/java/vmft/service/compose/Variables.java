package vmft.service.compose;

import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.TypedText;
import vmft.service.Progress;

/**
 * Replaces {@code $NAME} and {@code ${NAME:-default}} as Compose does.
 *
 * @param values empty for a variable that is not set
 * @param unset is told each variable that has become an empty text
 */
record Variables(Function<String, Optional<String>> values, Consumer<String> unset) {
  private static final Pattern NAME = Pattern.compile("[A-Za-z_]\\w*");
  private static final Pattern BRACED =
      Pattern.compile("([A-Za-z_]\\w*)(?:(:?)([-+?])(.*))?", Pattern.DOTALL);
  private static final int MAX_DEPTH = 20;

  /** The limit of Linux for one argument or variable. */
  private static final int MAX_LENGTH = 128 << 10;

  /** Warns once of each variable that is not set. */
  static Variables of(Map<String, String> values, Progress progress) {
    Set<String> told = new HashSet<>();
    return new Variables(
        name ->
            Optional.ofNullable(values.get(name)).map(it -> TypedText.requireVariable(name, it)),
        name -> {
          if (told.add(name)) {
            progress.note(
                "WARNING: the variable %s is not set, so it is empty; for a dollar sign, write $$"
                    .formatted(name));
          }
        });
  }

  /**
   * Returns these variables, with a map as the fallback. Later additions to that map count, too.
   */
  Variables or(Map<String, String> further) {
    return new Variables(
        name -> values.apply(name).or(() -> Optional.ofNullable(further.get(name))), unset);
  }

  /** Returns these variables with their own names as their values, unless they are empty. */
  Variables namesAsValues() {
    return new Variables(
        name -> values.apply(name).map(it -> it.isEmpty() ? it : "${" + name + "}"), unset);
  }

  /**
   * @throws IllegalArgumentException with one line that shows no value
   */
  String replaceIn(String text) {
    return replaceIn(text, 0);
  }

  private String replaceIn(String text, int depth) {
    StringBuilder result = new StringBuilder();
    int at = 0;
    for (int dollar = text.indexOf('$'); dollar >= 0; dollar = text.indexOf('$', at)) {
      result.append(text, at, dollar);
      at = dollar + 1;
      Matcher name = NAME.matcher(text).region(at, text.length());
      if (text.startsWith("{", at)) {
        int end = closingBrace(text, at);
        result.append(braced(text.substring(at + 1, end), depth));
        at = end + 1;
      } else if (name.lookingAt()) {
        result.append(valueOf(name.group()));
        at = name.end();
      } else {
        result.append('$');
        at += text.startsWith("$", at) ? 1 : 0;
      }
      if (result.length() > MAX_LENGTH) {
        throw new IllegalArgumentException(
            "expected a value of at most " + MAX_LENGTH + " characters, found more");
      }
    }
    return result.append(text, at, text.length()).toString();
  }

  private static int closingBrace(String text, int opening) {
    int depth = 0;
    for (int at = opening; at < text.length(); at++) {
      depth += text.charAt(at) == '{' ? 1 : text.charAt(at) == '}' ? -1 : 0;
      if (depth == 0) {
        return at;
      }
    }
    throw new IllegalArgumentException("expected } after ${; for a dollar sign, write $$");
  }

  private String braced(String inside, int depth) {
    Matcher parts = BRACED.matcher(inside);
    if (!parts.matches() || depth == MAX_DEPTH) {
      throw new IllegalArgumentException(
          "expected ${NAME} or a form such as ${NAME:-default}; for a dollar sign, write $$");
    }
    String name = parts.group(1);
    if (parts.group(3) == null) {
      return valueOf(name);
    }
    Optional<String> value =
        values.apply(name).filter(it -> parts.group(2).isEmpty() || !it.isEmpty());
    Supplier<String> rest = () -> replaceIn(parts.group(4), depth + 1);
    return switch (parts.group(3)) {
      case "-" -> value.orElseGet(rest);
      case "+" -> value.isPresent() ? rest.get() : "";
      default ->
          value.orElseThrow(() ->
              new IllegalArgumentException(
                  "the variable %s needs a value%s"
                      .formatted(name, parts.group(4).isEmpty() ? "" : ": " + parts.group(4))));
    };
  }

  private String valueOf(String name) {
    Optional<String> value = values.apply(name);
    if (value.isEmpty()) {
      unset.accept(name);
    }
    return value.orElse("");
  }
}
