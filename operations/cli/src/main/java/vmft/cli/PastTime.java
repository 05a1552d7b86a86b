package vmft.cli;

import java.time.Instant;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeParseException;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.records.TimeSpan;
import vmft.service.Durations;

/** Converts {@code -5m}, {@code 14:03:20} or {@code 2026-12-24T14:03:20} to a time of this host. */
final class PastTime implements ITypeConverter<Instant> {
  @Override
  public Instant convert(String text) {
    try {
      return parse(text, ZonedDateTime.now(ZoneId.systemDefault()));
    } catch (IllegalArgumentException | DateTimeParseException e) {
      throw new TypeConversionException(
          "expected a time such as -5m, -90s, 14:03:20 or 2026-12-24T14:03:20, found '%s'"
              .formatted(text));
    }
  }

  /**
   * Parses a time as Docker does. That also allows a time span without a sign, seconds since 1970,
   * a date, and a time with a zone.
   */
  static Instant parseLikeDocker(String text, ZonedDateTime now) {
    if (text.matches("\\d{1,11}(\\.\\d{1,9})?")) {
      return Instant.ofEpochMilli(Math.round(Double.parseDouble(text) * 1000));
    } else if (text.matches("\\d.*[a-z]")) {
      return now.minus(Durations.parse(text)).toInstant();
    } else if (text.matches("\\d+-\\d+-\\d+")) {
      return parse(text + "T00:00", now);
    }
    return text.matches(".*T.*(Z|[+-][\\d:]+)")
        ? OffsetDateTime.parse(text).toInstant()
        : parse(text, now);
  }

  /** Parses the value of an option in that way, or refuses it. */
  static Instant ofOption(String option, String text) {
    try {
      return parseLikeDocker(text, ZonedDateTime.now(ZoneId.systemDefault()));
    } catch (IllegalArgumentException | DateTimeParseException e) {
      throw new VmftException(
          Failure.BAD_INPUT,
          "%s: expected a time such as 42m, 14:03 or 2026-12-24T14:03:20Z, found '%s'"
              .formatted(option, text),
          e);
    }
  }

  /** A time of day means the last one that has passed. */
  static Instant parse(String text, ZonedDateTime now) {
    if (text.startsWith("-")) {
      return now.minus(TimeSpan.parse(text.substring(1)).duration()).toInstant();
    }
    if (text.contains("-")) {
      return LocalDateTime.parse(text.replace(' ', 'T')).atZone(now.getZone()).toInstant();
    }
    ZonedDateTime today = now.with(LocalTime.parse(text));
    return (today.isAfter(now) ? today.minusDays(1) : today).toInstant();
  }
}
