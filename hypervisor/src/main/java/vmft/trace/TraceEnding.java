package vmft.trace;

/**
 * How a trace file ends. Every entry before {@code atByte} is valid.
 *
 * @param detail what is wrong at {@code atByte}; empty if the file is complete
 */
public record TraceEnding(Kind kind, long atByte, String detail) {
  /** The possible endings. */
  public enum Kind {
    /** The writer closed the file; nothing is missing. */
    COMPLETE,
    /** The file has no end mark: its writer was killed, has failed, or still writes. */
    UNFINISHED,
    /** The file was modified after it was written. */
    DAMAGED
  }

  @Override
  public String toString() {
    return switch (kind) {
      case COMPLETE -> "complete";
      case UNFINISHED -> "unfinished";
      case DAMAGED -> "damaged at byte " + atByte + ": " + detail;
    };
  }
}
