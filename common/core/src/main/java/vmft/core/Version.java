package vmft.core;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The release of vmft that is running. */
public final class Version {
  private static final Pattern COMMIT =
      Pattern.compile("[\\w.-]{1,50}\\+([0-9a-f]{40})(\\.modified)?");

  /** The oldest release that may run beside this one. Stored data of every release opens. */
  public static final String OLDEST_PEER = "1.3";

  private static final Pattern RELEASE = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\b.*");

  private static final String OWN = read();

  private Version() {}

  /**
   * The release, followed by the commit that was built if the sources were a clone: {@code
   * 1.2.0+COMMIT}, or {@code 1.2.0+COMMIT.modified} if they had changed.
   */
  public static String ofTheBuild() {
    return OWN;
  }

  private static String read() {
    Properties properties = new Properties();
    try (InputStream in = Version.class.getResourceAsStream("version.properties")) {
      properties.load(in);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return properties.getProperty("version");
  }

  public static String withoutCommit(String version) {
    return version.replaceFirst("\\+.*", "");
  }

  /** Whether a version is known to precede {@link #OLDEST_PEER}. */
  public static boolean isTooOld(String version) {
    return rank(version) < rank(OLDEST_PEER);
  }

  private static int rank(String version) {
    Matcher parts = RELEASE.matcher(version);
    return parts.matches()
        ? Integer.parseInt(parts.group(1)) * 10_000 + Integer.parseInt(parts.group(2))
        : Integer.MAX_VALUE;
  }

  /**
   * Returns the line for a peer that is too old.
   *
   * @param finding such as "b runs release 1.2.0"
   */
  public static String refusal(String finding) {
    return "%s, but this release needs %s or later on every host; upgrade all hosts to %2$s first"
        .formatted(finding, OLDEST_PEER);
  }

  /** The full commit in a version; empty if it names none. */
  public static String commitOf(String version) {
    Matcher build = COMMIT.matcher(version);
    return build.matches() ? build.group(1) : "";
  }

  /** Whether the sources differed from the commit. */
  public static boolean isModified(String version) {
    return version.endsWith(".modified");
  }
}
