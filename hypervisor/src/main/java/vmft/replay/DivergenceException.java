package vmft.replay;

import java.util.Optional;

/**
 * The machine did not do what the log says. This replica must be discarded and never go live. The
 * message is one line with what the log has and what the machine did.
 */
public final class DivergenceException extends RuntimeException {
  private final long count;
  private final transient Output output;

  public DivergenceException(long count, String message) {
    this(count, message, null);
  }

  DivergenceException(long count, String message, Output output) {
    super("diverged at count " + count + ": " + message);
    this.count = count;
    this.output = output;
  }

  /** Instructions retired where the difference was noticed. */
  public long count() {
    return count;
  }

  /** What the machine has produced in place of the log's output, if that is the difference. */
  public Optional<Output> output() {
    return Optional.ofNullable(output);
  }
}
