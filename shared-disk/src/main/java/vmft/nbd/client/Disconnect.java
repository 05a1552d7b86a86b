package vmft.nbd.client;

/**
 * Why a client must give up its connection.
 *
 * @param cause what programs decide by
 * @param text one line for people
 */
public record Disconnect(Cause cause, String text) {
  public enum Cause {
    /** The export has another size, or lacks an ability that it had. */
    EXPORT_CHANGED,
    SERVER_SHUTS_DOWN,
    REQUEST_REFUSED,
    TIMEOUT
  }

  @Override
  public String toString() {
    return text;
  }
}
