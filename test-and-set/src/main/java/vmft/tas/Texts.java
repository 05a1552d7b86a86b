package vmft.tas;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.Sha256;

/**
 * Texts that are too long for one claim. Their parts are the claims of {@code ~~text/DIGEST/PART},
 * so each of these keys has only one possible content. Another claim names a text with the field
 * {@code ;blueprint=DIGEST}. The arbiter frees a text that no claim names.
 */
public final class Texts {
  public static final String PREFIX = "~~text/";
  public static final int DIGEST_BYTES = 16;

  private static final String DIGEST = "([0-9a-f]{" + 2 * DIGEST_BYTES + "})";
  private static final Pattern NAMED = Pattern.compile(";blueprint=" + DIGEST);
  private static final Pattern PART = Pattern.compile(PREFIX + DIGEST + "/");

  private Texts() {}

  public static String digest(String text) {
    return Sha256.of(text.getBytes(UTF_8)).substring(0, 2 * DIGEST_BYTES);
  }

  /** The digest of the text that a claimant names. */
  public static Optional<String> namedBy(String claimant) {
    Matcher field = NAMED.matcher(claimant);
    return field.find() ? Optional.of(field.group(1)) : Optional.empty();
  }

  /** The digest of the text whose part has this key. */
  public static Optional<String> ofPart(String key) {
    Matcher part = PART.matcher(key);
    return part.lookingAt() ? Optional.of(part.group(1)) : Optional.empty();
  }

  /** The keys of a text's parts begin here. */
  public static String from(String digest) {
    return PREFIX + digest + "/";
  }

  /** Returns the name before which the keys of a text's parts end. */
  public static String end(String digest) {
    return PREFIX + digest + "0";
  }
}
