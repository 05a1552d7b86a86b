package vmft.protocol;

/**
 * Why a backup could not take over now. Acknowledgements contain the wire text, which never
 * changes.
 */
enum Obstacle {
  NONE(""),
  STATE_INCOMPLETE("the backup is still receiving the machine's state"),
  DISK_UNREACHABLE("the backup does not reach the disk"),
  /** A new backup with a separate disk; copying may take long. */
  DISK_INCOMPLETE("the backup is still copying the disk"),
  /** A new backup of a durable machine. */
  STORE_INCOMPLETE("the backup is still writing its store"),
  ARBITER_UNREACHABLE(
      "the backup does not reach the arbiter", "the backup does not reach test-and-set"),
  /** Only the primary notices this one. */
  REPLAY_STUCK("the backup has replayed nothing for 10 s"),
  /** Unknown to this release. */
  OTHER("the backup lacks something");

  private final String text;
  private final String wireText;

  Obstacle(String text) {
    this(text, text);
  }

  Obstacle(String text, String wireText) {
    this.wireText = wireText;
    this.text = text;
  }

  /** Whether the backup only needs time. */
  boolean needsOnlyTime() {
    return this == NONE
        || this == STATE_INCOMPLETE
        || this == DISK_INCOMPLETE
        || this == STORE_INCOMPLETE;
  }

  /** An unreachable disk hides whether it is complete. */
  boolean mayLackDisk() {
    return this == DISK_UNREACHABLE || this == DISK_INCOMPLETE;
  }

  static Obstacle of(String wireText) {
    for (Obstacle obstacle : values()) {
      if (obstacle.wireText.equals(wireText)) {
        return obstacle;
      }
    }
    return OTHER;
  }

  String wireText() {
    return wireText;
  }

  /** One line; empty for {@link #NONE}. */
  String text() {
    return text;
  }
}
