package vmft.host.records;

import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * Something that a host has found wrong with its files of a machine.
 *
 * @param millis wall clock of that host, since 1970 UTC
 * @param what the blocks or the file, as a noun
 * @param count of blocks or files
 */
public record Finding(long millis, String machine, Kind kind, String what, long count) {
  /** How long status shows a finding, and how long it counts against the disk. */
  public static final Duration RECENT = Duration.ofDays(7);

  /** One cause, such as a file from the past, needs many repairs within a short time. */
  private static final Duration INCIDENT = Duration.ofHours(1);

  private static final int INCIDENTS_OF_SICK_DISK = 3;
  private static final int MAX_TEXT = 200;

  /** What has come of it. */
  public enum Kind {
    REPAIRED,

    /** No other host has provided an intact copy. */
    DAMAGED,

    /** The other copy had different blocks, and no checksums to tell why. Both are kept. */
    DIFFERED
  }

  /** Other hosts send findings, and they end up in a terminal. */
  public Finding {
    Objects.requireNonNull(kind, "kind");
    machine = printable(machine);
    what = printable(what);
  }

  private static String printable(String text) {
    return text.substring(0, Math.min(MAX_TEXT, text.length())).replaceAll("[^ -~]", "?");
  }

  public boolean isRecent(long nowMillis) {
    return nowMillis - millis < RECENT.toMillis();
  }

  /** One sentence for operators, without the machine's name. */
  public String sentence(String host) {
    return switch (kind) {
      case REPAIRED -> "%s has repaired %s.".formatted(host, what);
      case DAMAGED -> "%s could not repair %s.".formatted(host, what);
      case DIFFERED ->
          ("%s had %s of the volume that differed from a copy without checksums. Writes explain"
                  + " that, and so does damage; it keeps them in replaced.img (docs/reference/VOLUMES.md).")
              .formatted(host, what);
    };
  }

  /**
   * Whether a disk keeps damaging data.
   *
   * @param findings of its host, oldest first
   */
  public static boolean showSickDisk(List<Finding> findings, long nowMillis) {
    int incidents = 0;
    long lastMillis = 0;
    for (Finding it : findings) {
      if (it.kind == Kind.REPAIRED && it.isRecent(nowMillis)) {
        incidents += incidents == 0 || it.millis - lastMillis >= INCIDENT.toMillis() ? 1 : 0;
        lastMillis = it.millis;
      }
    }
    return incidents >= INCIDENTS_OF_SICK_DISK;
  }
}
