package vmft.cluster;

/** A process failed to start or did not do its job. The message is one line for the user. */
public final class ClusterException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final boolean badInput;

  public ClusterException(String message) {
    this(message, false);
  }

  ClusterException(String message, boolean badInput) {
    super(message);
    this.badInput = badInput;
  }

  public ClusterException(String message, Throwable cause) {
    super(message, cause);
    badInput = false;
  }

  /** Whether a process has refused its arguments. */
  public boolean isBadInput() {
    return badInput;
  }
}
