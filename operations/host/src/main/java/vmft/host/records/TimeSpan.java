package vmft.host.records;

import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A duration as operators type it, such as {@code 90s}, {@code 10m} or {@code 2h}. */
public record TimeSpan(Duration duration) {
  private static final Pattern TEXT = Pattern.compile("0|(\\d{1,5})([smhd])");

  /**
   * @throws IllegalArgumentException with one line
   */
  public static TimeSpan parse(String text) {
    Matcher match = TEXT.matcher(text);
    if (!match.matches()) {
      throw new IllegalArgumentException(
          "expected a time such as 90s, 10m or 2h, found '%s'".formatted(text));
    }
    if (match.group(1) == null) {
      return new TimeSpan(Duration.ZERO);
    }
    long number = Long.parseLong(match.group(1));
    return new TimeSpan(
        switch (match.group(2)) {
          case "s" -> Duration.ofSeconds(number);
          case "m" -> Duration.ofMinutes(number);
          case "h" -> Duration.ofHours(number);
          default -> Duration.ofDays(number);
        });
  }

  /**
   * Formats the duration in the largest unit that is exact, so that equal durations have equal
   * texts.
   */
  @Override
  public String toString() {
    long seconds = duration.toSeconds();
    if (seconds == 0 || seconds % 60 != 0) {
      return seconds + "s";
    }
    return seconds % 3600 == 0 ? duration.toHours() + "h" : duration.toMinutes() + "m";
  }
}
