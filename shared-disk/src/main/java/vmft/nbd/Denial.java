package vmft.nbd;

/**
 * Why a disk server refuses an opening or a request.
 *
 * @param cause what programs decide by
 * @param text one line for people
 */
public record Denial(Cause cause, String text) {
  public enum Cause {
    /** A later term of the same machine has the disk. */
    OLD_TERM,
    OTHER_MACHINE,
    /** The connection is closed or shut out. */
    NO_ACCESS
  }

  @Override
  public String toString() {
    return text;
  }
}
