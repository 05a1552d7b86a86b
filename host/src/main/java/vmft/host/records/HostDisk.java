package vmft.host.records;

import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The disk on which a host keeps the files of its machines.
 *
 * @param name where it is mounted
 * @param roomMiB free space, rounded down so that it seldom changes
 */
public record HostDisk(String name, State state, long roomMiB) {
  /** A host's record has room for 255 bytes. */
  private static final int MAX_NAME = 32;

  /** With this much room, no machine's volume or store is about to fill the disk. */
  private static final long ENOUGH_MIB = 256;

  /** Every state but the first makes the disk <em>sick</em>. */
  public enum State {
    WORKS("works"),
    FULL("is full"),
    FAILS("fails or is read-only"),
    HANGS("does not answer");

    private final String text;

    State(String text) {
      this.text = text;
    }
  }

  public HostDisk {
    name = name.replace(';', ',').replaceAll("[^ -~]", "?");
    name = name.length() <= MAX_NAME ? name : "..." + name.substring(name.length() - MAX_NAME + 3);
  }

  public boolean isSick() {
    return state != State.WORKS;
  }

  /** Whether the machine's volume or store may soon fill it. */
  public boolean isAlmostFullFor(Blueprint machine) {
    long volume = machine.volume().map(it -> it.bytes() >> 20).orElse(0L);
    return roomMiB < Math.min(ENOUGH_MIB, volume + (machine.isDurable() ? machine.memoryMiB() : 0));
  }

  /** For example "the disk /data of a is full". */
  public String describe(String host) {
    return "the disk %s of %s %s"
        .formatted(name, host, isSick() ? state.text : "has only %d MiB left".formatted(roomMiB));
  }

  void addTo(Fields fields) {
    fields
        .put("disk", name)
        .put("state", state.name().toLowerCase(Locale.ROOT))
        .put("room", roomMiB);
  }

  /** Empty for a host of an older release. An unknown state counts as a failure. */
  static Optional<HostDisk> parse(Fields fields) {
    State state =
        Stream.of(State.values())
            .filter(it -> it.name().equalsIgnoreCase(fields.get("state")))
            .findFirst()
            .orElse(State.FAILS);
    return Optional.of(new HostDisk(fields.get("disk"), state, fields.number("room")))
        .filter(it -> !it.name.isEmpty());
  }
}
