package vmft.protocol;

import java.util.List;
import java.util.Objects;

/**
 * What a replica knows of its machine's backups.
 *
 * @param replica its own id; empty if it has none
 * @param heir the id of the other backup, which a takeover by this one would keep; else empty
 * @param backups of a live replica: those that count, the oldest first
 * @param joining whether a further one is copying the machine
 * @param second whether a backup could join beside another one
 * @param slowHost that of the last backup that was dismissed for being slow; else empty
 * @param silentHost that of the last partner that was suspected for lack of heartbeats; else empty
 */
public record Roster(
    String replica,
    String heir,
    List<Entry> backups,
    boolean joining,
    Second second,
    String slowHost,
    String silentHost) {
  public static final int MAX_BACKUPS = 2;

  /** The roster of a replica whose release reports none. */
  public static final Roster UNKNOWN =
      new Roster("", "", List.of(), false, Second.UNSUPPORTED, "", "");

  /** Any field may be missing in a report. */
  public Roster {
    replica = Objects.requireNonNullElse(replica, "");
    heir = Objects.requireNonNullElse(heir, "");
    slowHost = Objects.requireNonNullElse(slowHost, "");
    silentHost = Objects.requireNonNullElse(silentHost, "");
    backups = backups == null ? List.of() : List.copyOf(backups);
    second = Objects.requireNonNullElse(second, Second.UNSUPPORTED);
  }

  /**
   * @param fit whether it could take over now
   * @param cutOff whether it has reached the clients' network worse than the primary for seconds
   */
  public record Entry(String replica, String host, boolean fit, Pace pace, boolean cutOff) {
    public Entry {
      replica = Objects.requireNonNullElse(replica, "");
      host = Objects.requireNonNullElse(host, "");
    }

    public Entry(String replica, String host, boolean fit, Pace pace) {
      this(replica, host, fit, pace, false);
    }
  }

  /** Whether a backup makes clients wait; see {@link Lateness}. */
  public enum Pace {
    PROMPT,
    UNCLEAR,
    SLOW
  }

  public enum Second {
    POSSIBLE,
    /** A replica has no {@link vmft.channel.ReplicaId}. */
    UNSUPPORTED,
    /** The last one that has tried could not replay this release's log. */
    OTHER_RELEASE
  }

  /** Whether the live replica would accept a second backup now. */
  public boolean hasRoomForSecond() {
    return backups.size() == 1 && !joining && second != Second.UNSUPPORTED;
  }
}
