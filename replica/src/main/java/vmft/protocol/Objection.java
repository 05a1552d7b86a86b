package vmft.protocol;

/**
 * Why a replica does not carry out a request, such as a planned change or a snapshot.
 *
 * @param cause what programs decide by
 * @param text one line for people
 */
public record Objection(Cause cause, String text) {
  public enum Cause {
    MACHINE_OFF,
    NOT_LIVE,
    NOT_PROTECTED,
    STILL_PROTECTED,
    PROTECTION_NOT_OFF,
    CHANGE_PENDING,
    ARBITER_SILENT,
    /** Only the backup reaches the clients or the disk. */
    BACKUP_NEEDED,
    /** The backup could not take over, or does not reach the clients. */
    BACKUP_UNFIT,
    BACKUP_BEHIND,
    /** A backup that was to be dropped replays again. */
    BACKUP_RECOVERED,
    DISK_NOT_FLUSHED,
    /** A snapshot would not contain the disk. */
    DISK_OUTSIDE,
    WRITE_FAILED
  }

  @Override
  public String toString() {
    return text;
  }
}
