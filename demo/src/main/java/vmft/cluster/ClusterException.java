package vmft.cluster;

/** A process failed to start or did not do its job. The message is one line for the user. */
public final class ClusterException extends RuntimeException {
  public ClusterException(String message) {
    super(message);
  }

  public ClusterException(String message, Throwable cause) {
    super(message, cause);
  }
}
