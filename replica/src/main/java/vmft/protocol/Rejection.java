package vmft.protocol;

/**
 * Why a replica turns away a peer that has just connected.
 *
 * @param cause what programs decide by
 * @param text one line for people
 */
public record Rejection(Cause cause, String text) {
  public enum Cause {
    /** The peer asks a backup to act as a live replica, or the reverse. */
    WRONG_ROLE,
    TAKES_NO_BACKUP,
    PROTECTION_OFF,
    HAS_PARTNER,
    /** The peer names arbiter replicas that this host cannot use. */
    UNUSABLE_ARBITER
  }

  @Override
  public String toString() {
    return text;
  }
}
