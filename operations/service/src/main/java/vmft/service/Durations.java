package vmft.service;

import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;

/** Times as Docker writes them, such as {@code 500ms} or {@code 1m30s}. */
public final class Durations {
  private static final Pattern TIME =
      Pattern.compile("(\\d{1,9}(?:\\.\\d{0,9})?|\\.\\d{1,9})(ns|us|ms|s|m|h|d)");
  private static final Map<String, Double> NANOS =
      Map.of("ns", 1.0, "us", 1e3, "ms", 1e6, "s", 1e9, "m", 60e9, "h", 3600e9, "d", 86_400e9);

  private Durations() {}

  /**
   * @throws IllegalArgumentException with one line
   */
  public static Duration parse(String text) {
    if (text.isEmpty() || !(text.equals("0") || TIME.matcher(text).replaceAll("").isEmpty())) {
      throw new IllegalArgumentException(
          "expected a time such as 10s or 1m30s, found '%s'".formatted(text));
    }
    return Duration.ofNanos(
        Math.round(
            TIME.matcher(text)
                .results()
                .mapToDouble(it -> Double.parseDouble(it.group(1)) * NANOS.get(it.group(2)))
                .sum()));
  }
}
