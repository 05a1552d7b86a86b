package vmft.channel;

import java.util.regex.Pattern;

/**
 * Names one replica for as long as its process lives, and the logging channel that it has opened.
 */
public record ReplicaId(String text) {
  /**
   * No replica, or one without a name: it is of release 1.0.0, or belongs to no list of hosts. Also
   * the channel of a backup to its primary.
   */
  public static final ReplicaId NONE = new ReplicaId("");

  public static final int MAX_LENGTH = 16;

  private static final Pattern FORM = Pattern.compile("[0-9a-z]{1," + MAX_LENGTH + "}");

  /** {@link #NONE} for any other text than an id, which becomes part of claims. */
  public static ReplicaId parse(String text) {
    return FORM.matcher(text).matches() ? new ReplicaId(text) : NONE;
  }

  public boolean isNamed() {
    return !text.isEmpty();
  }

  @Override
  public String toString() {
    return text;
  }
}
