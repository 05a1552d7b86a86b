package vmft.log;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The types of log entries: their code in the packed form, and their name in the output and options
 * of {@code vmft trace}.
 *
 * <p>Codes are part of the protocol; never reuse one. Code 0 stays invalid, so that zeroed memory
 * does not decode as entries.
 */
public enum EntryType {
  TIMER(1, "timer", LogEntry.TimerExpired.class),
  CLOCK(2, "clock", LogEntry.ClockRead.class),
  SEED(3, "seed", LogEntry.SeedRead.class),
  CONSOLE(4, "console", LogEntry.ConsoleInput.class),
  FRAME(5, "frame", LogEntry.FrameReceived.class),
  RANDOM(6, "random", LogEntry.RandomBytes.class),
  CONTROL(7, "control", LogEntry.Control.class),
  OUTPUT(8, "output", LogEntry.OutputProduced.class),
  DIGEST(9, "digest", LogEntry.StateDigested.class),
  POWER_OFF(10, "power-off", LogEntry.PoweredOff.class),
  DISK_DATA(11, "disk-data", LogEntry.DiskData.class),
  DISK_DATA_OMITTED(12, "disk-data-omitted", LogEntry.DiskDataOmitted.class),
  DISK_DONE(13, "disk-done", LogEntry.DiskDone.class),
  EDIT(14, "edit", LogEntry.Edit.class),
  WALL_CLOCK(15, "wall-clock", LogEntry.WallClockSet.class);

  private static final EntryType[] BY_CODE = new EntryType[16];
  private static final Map<Class<?>, EntryType> BY_CLASS = new HashMap<>();

  static {
    for (EntryType type : values()) {
      BY_CODE[type.code] = type;
      BY_CLASS.put(type.entryClass, type);
    }
  }

  private final int code;
  private final String label;
  private final Class<? extends LogEntry> entryClass;

  EntryType(int code, String label, Class<? extends LogEntry> entryClass) {
    this.code = code;
    this.label = label;
    this.entryClass = entryClass;
  }

  public static EntryType of(LogEntry entry) {
    return BY_CLASS.get(entry.getClass());
  }

  /**
   * Finds a type by its label.
   *
   * @throws IllegalArgumentException with a one-line message for the user
   */
  public static EntryType parse(String label) {
    return Stream.of(values())
        .filter(type -> type.label.equals(label))
        .findFirst()
        .orElseThrow(() ->
            new IllegalArgumentException(
                Stream.of(values())
                    .map(EntryType::label)
                    .collect(
                        Collectors.joining(", ", "expected one of ", ", found '" + label + "'"))));
  }

  /** The type with this code, 0 to 15; null if there is none. */
  static EntryType ofCode(int code) {
    return BY_CODE[code];
  }

  int code() {
    return code;
  }

  /** The name users see, in lower case. */
  public String label() {
    return label;
  }
}
