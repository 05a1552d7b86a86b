package vmft.api;

/** A machine cannot do what was asked. Messages are for people and may change. */
public final class MachineException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The kinds of failure. */
  public enum Reason {
    /** A setting is wrong, or a file cannot be read or written. */
    BAD_INPUT,
    /** The machine needs another host, another release of vmft, or other devices. */
    UNAVAILABLE,
    /** The guest has not done what the caller expected. The machine stays usable. */
    NOT_REACHED,
    /** A replay differs from its recording. */
    DIVERGED,
    /** A {@link Device} has thrown the cause of this exception. */
    DEVICE_FAILED,
    /** The thread was interrupted, and keeps its interrupt status. */
    INTERRUPTED
  }

  /** The kind of failure. */
  private final Reason reason;

  /**
   * Creates an exception.
   *
   * @param reason the kind of failure
   * @param message what failed, what was expected, and what to do
   * @param cause may be null
   */
  public MachineException(Reason reason, String message, Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  /**
   * Returns the kind of failure.
   *
   * @return the reason, for programs to decide on
   */
  public Reason reason() {
    return reason;
  }
}
