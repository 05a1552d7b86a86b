package vmft.replica;

import vmft.core.Note;

/**
 * A step in a replica's life that the operator should see, such as the steps of a takeover.
 *
 * @param nanos monotonic time at which it happened
 * @param detail one line; may be empty
 * @param facts the parts of the detail that programs need
 */
public record Milestone(Kind kind, long nanos, String detail, Facts facts) {
  public Milestone(Kind kind, long nanos, String detail) {
    this(kind, nanos, detail, Facts.NONE);
  }

  /** The kinds of steps, in the order of a takeover. */
  public enum Kind {
    STATE_CHANGED,
    HANDING_OVER,
    LAST_MESSAGE,
    SUSPECTED,
    CLAIM_SENT,
    CLAIM_UNANSWERED,
    TERM_WON,
    DISK_OPENED,
    LOG_REPLAYED,
    ADDRESS_ANNOUNCED,
    DISK_REQUESTS_REISSUED,
    OUTPUTS_REPEATED,
    LIVE,
    CLIENTS_WAIT,
    CLIENTS_SERVED,
    JOIN_FAILED,
    PROTECTED,
    DEVICE_STOPPED,
    FRAME_DROPPED,
    HALTED,
    POWERED_OFF;

    public static Kind of(Note note) {
      return switch (note.kind()) {
        case DEVICE_STOPPED -> DEVICE_STOPPED;
        case FRAME_DROPPED -> FRAME_DROPPED;
      };
    }

    /** The name in JSON events, which stays as released. */
    public String eventName() {
      return this == TERM_WON ? "FLAG_WON" : name();
    }
  }
}
