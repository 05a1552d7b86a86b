package vmft.log;

/**
 * Assertions that are always on. A violation is a bug in vmft and stops the replica: a halted
 * replica is safe, one that continues in a wrong state is not. Invalid input is not a bug; report
 * it with {@link MalformedDataException}.
 */
public final class Invariants {
  private Invariants() {}

  /**
   * @param message what was expected, with {@code name=value} for what was found; formatted only on
   *     failure
   */
  public static void check(boolean holds, String message, Object... values) {
    if (!holds) {
      throw new InvariantViolation(String.format(message, values));
    }
  }

  /** Checks an upper limit. Unlike {@link #check}, it allocates nothing, so it suits hot paths. */
  public static void checkAtMost(long smaller, long larger, String expectation) {
    if (smaller > larger) {
      throw new InvariantViolation(expectation + ": " + smaller + " > " + larger);
    }
  }

  /** A bug in vmft. */
  public static final class InvariantViolation extends AssertionError {
    private InvariantViolation(String message) {
      super(message);
    }
  }
}
