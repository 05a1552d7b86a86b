package vmft.run;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.nbd.NbdUri;

/**
 * A remote disk as {@code --disk} names it.
 *
 * @param levelWith for a separate disk: the disk to synchronize it with before the start
 */
public record RemoteDiskArgument(NbdUri uri, Mode mode, Optional<NbdUri> levelWith) {
  public static final String SYNTAX =
      "nbd://HOST[:PORT]/EXPORT[,mode=ro|separate[,from=nbd://...]]";

  private static final Pattern PATTERN =
      Pattern.compile("([^,]+)(?:,mode=(ro|separate(?:,from=([^,]+))?))?");

  /** Who uses the disk, and how. */
  public enum Mode {
    SHARED,
    SHARED_READ_ONLY,
    SEPARATE
  }

  /**
   * @throws IllegalArgumentException with a message for the user
   */
  public static RemoteDiskArgument parse(String text) {
    Matcher match = PATTERN.matcher(text);
    if (!match.matches()) {
      throw new IllegalArgumentException("--disk: expected %s, found '%s'".formatted(SYNTAX, text));
    }
    Mode mode =
        match.group(2) == null
            ? Mode.SHARED
            : match.group(2).equals("ro") ? Mode.SHARED_READ_ONLY : Mode.SEPARATE;
    return new RemoteDiskArgument(
        NbdUri.parse(match.group(1)), mode, Optional.ofNullable(match.group(3)).map(NbdUri::parse));
  }

  public boolean writable() {
    return mode != Mode.SHARED_READ_ONLY;
  }
}
