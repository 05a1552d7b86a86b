package vmft.host.records;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * What keeps a host from running a replica of a machine; see {@link Fitness}.
 *
 * @param text one line that follows the host's name
 */
public record Obstacle(Kind kind, String text) {
  /** A record has room for 255 bytes, with the kind. */
  private static final int MAX_TEXT = 232;

  /** The last words of a replica that has lost the race for a machine. */
  public static final String LOST_RACE = "another host has just started ";

  /** What an obstacle means for a host's next replica. */
  public enum Effect {
    /** The host gets none. */
    EXCLUDES,
    /**
     * The host gets a replica only if no other host does, because a poor backup is better than
     * none.
     */
    LAST_RESORT,
    /** The host's last attempt has failed, and it keeps trying. */
    RETRIES
  }

  public enum Kind {
    // Every host derives these from the facts of a host.
    DOWN(Effect.EXCLUDES),
    WITNESS(Effect.EXCLUDES),
    DRAINING(Effect.EXCLUDES),
    DISK(Effect.EXCLUDES),
    MEMORY(Effect.EXCLUDES),
    DAMAGING_DISK(Effect.LAST_RESORT),

    // The host itself reports the others.
    ROOM(Effect.EXCLUDES),
    NETWORK(Effect.EXCLUDES),
    RELEASE(Effect.EXCLUDES),
    PROCESS(Effect.EXCLUDES),
    PROCESSOR(Effect.EXCLUDES),
    /** Any kind of a later release. */
    OTHER(Effect.EXCLUDES),
    CABLE(Effect.LAST_RESORT),
    FAILURE(Effect.RETRIES),

    // The arbiter counts on the host to start the machine, and these files are gone.
    MISSING_MEMORY(Effect.RETRIES),
    MISSING_VOLUME(Effect.RETRIES),
    MISSING_GUEST(Effect.RETRIES);

    private final Effect effect;

    Kind(Effect effect) {
      this.effect = effect;
    }

    /** Whether only the host itself can find it. Status has other lines for the rest. */
    public boolean isReported() {
      return compareTo(ROOM) >= 0;
    }
  }

  /**
   * What a host has last reported about one machine. It has no such record until it first finds an
   * obstacle.
   *
   * @param obstacle empty once that is gone
   */
  public record Report(long version, Optional<Obstacle> obstacle) {
    public static final Report NONE = new Report(0, Optional.empty());

    private static final String CLEAR = "none";

    /** Semicolons separate fields, so bars stand for those of the text. */
    String text() {
      return obstacle
          .map(it ->
              Fields.of(it.kind.name().toLowerCase(Locale.ROOT))
                  .put("why", it.text.replace(';', '|'))
                  .toString())
          .orElse(CLEAR);
    }

    static Report parse(String text, long version) {
      Fields fields = Fields.parse(text);
      Kind kind =
          Stream.of(Kind.values())
              .filter(it -> it.isReported() && it.name().equalsIgnoreCase(fields.word()))
              .findFirst()
              .orElse(Kind.OTHER);
      return new Report(
          version,
          Optional.of(new Obstacle(kind, fields.get("why"))).filter(it -> !text.equals(CLEAR)));
    }
  }

  public Obstacle {
    text = text.replace('|', ';').replaceAll("[^ -~]", "?").replaceFirst("\\.$", "");
    text = text.length() <= MAX_TEXT ? text : text.substring(0, MAX_TEXT - 5) + "[...]";
  }

  /** Whether a replica has only ended because another host was faster to start or to join. */
  public static boolean isLostRace(String lastWords) {
    return lastWords.contains(LOST_RACE) || lastWords.contains("has a backup already");
  }

  /** A replica has ended before it served, or soon afterwards. */
  public static Obstacle ofReplica(String lastWords) {
    return new Obstacle(Kind.FAILURE, "has a replica that ended with: " + lastWords);
  }

  public Effect effect() {
    return kind.effect;
  }
}
