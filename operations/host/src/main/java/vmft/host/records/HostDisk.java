package vmft.host.records;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The disk on which a host keeps the files of its machines.
 *
 * @param name where it is mounted
 * @param roomMiB free space, rounded down so that it seldom changes
 * @param foundMillis the time of the host's last {@link Finding}; 0 if it has none
 */
public record HostDisk(String name, State state, long roomMiB, long foundMillis) {
  /** A host's record has room for 255 bytes. */
  private static final int MAX_NAME = 32;

  /** What the time of a finding and the longest state take of that. */
  private static final int FOUND_BYTES = 22;

  /** The free space at which no machine's volume or store is about to fill the disk. */
  public static final long ENOUGH_MIB = 256;

  /** Every state but the first makes the disk <em>sick</em>. */
  public enum State {
    WORKS("works"),
    FULL("is full"),
    FAILS("fails or is read-only"),
    HANGS("does not answer"),

    /** The disk keeps damaging data. It still serves a machine that no other host could. */
    DAMAGES("keeps damaging data");

    final String text;

    State(String text) {
      this.text = text;
    }
  }

  public HostDisk {
    name = name.replace(';', ',').replaceAll("[^ -~]", "?");
    int most = foundMillis == 0 ? MAX_NAME : MAX_NAME - FOUND_BYTES;
    name = name.length() <= most ? name : "..." + name.substring(name.length() - most + 3);
  }

  /** Describes a disk without findings. */
  public HostDisk(String name, State state, long roomMiB) {
    this(name, state, roomMiB, 0);
  }

  /** Whether it is sick, and cannot even serve for want of a better one. */
  public boolean isUnusable() {
    return isSick() && state != State.DAMAGES;
  }

  public boolean isSick() {
    return state != State.WORKS;
  }

  /** Whether the machine's volume or store may soon fill it. */
  public boolean isAlmostFullFor(Blueprint machine) {
    return roomMiB < Math.min(ENOUGH_MIB, Room.neededBy(machine, Long.MAX_VALUE) >> 20);
  }

  /** Describes the disk's trouble, such as "the disk /data of a is full". */
  public String describe(String host) {
    return "the disk %s of %s %s"
        .formatted(name, host, isSick() ? state.text : "has only %d MiB left".formatted(roomMiB));
  }

  void addTo(Fields fields) {
    fields
        .put("disk", name)
        .put("state", state.name().toLowerCase(Locale.ROOT))
        .put("room", roomMiB)
        .put("found", foundMillis == 0 ? "" : foundMillis);
  }

  /**
   * Parses a disk's fields. Returns empty for a record without them. An unknown state counts as a
   * failure.
   */
  static Optional<HostDisk> parse(Fields fields) {
    State state =
        Stream.of(State.values())
            .filter(it -> it.name().equalsIgnoreCase(fields.get("state")))
            .findFirst()
            .orElse(State.FAILS);
    return Optional.of(
            new HostDisk(fields.get("disk"), state, fields.number("room"), fields.number("found")))
        .filter(it -> !it.name.isEmpty());
  }
}
