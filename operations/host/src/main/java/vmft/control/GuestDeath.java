package vmft.control;

import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Objects;

/**
 * The last death of a guest. Backups learn it from their primary.
 *
 * @param atMicros wall clock, since 1970 UTC
 * @param cause as in "its kernel has panicked: …"
 * @param lastLines of its console
 * @param number of this death since the machine was started, from 1
 * @param isDead whether it has not been reset yet
 * @param isKept whether it stays dead until an operator acts
 * @param sequel what happens next, or has happened, as in "It has booted again"
 */
public record GuestDeath(
    long atMicros,
    String cause,
    List<String> lastLines,
    long number,
    boolean isDead,
    boolean isKept,
    String sequel) {
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss");

  /** Reports also come from other hosts. */
  public GuestDeath {
    cause = printable(cause);
    sequel = printable(sequel);
    lastLines =
        lastLines == null ? List.of() : lastLines.stream().map(GuestDeath::printable).toList();
  }

  private static String printable(String text) {
    return Objects.toString(text, "").replaceAll("\\p{Cntrl}", "?");
  }

  public GuestDeath revived() {
    return new GuestDeath(atMicros, cause, lastLines, number, false, false, "It has booted again");
  }

  /** The local time, as {@code replay --at} takes it. */
  public String time() {
    return TIME.format(Instant.ofEpochMilli(atMicros / 1000).atZone(ZoneId.systemDefault()));
  }

  /** One line, which follows the name of the machine. */
  public String sentence() {
    return "its guest DIED at %s%s: %s. %s."
        .formatted(time(), number > 1 ? " (death " + number + ")" : "", cause, sequel);
  }
}
