package vmft.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.Program;
import vmft.core.Sha256;

/**
 * Lets a new host join a cluster, and proves each side to the other. Its text is hexadecimal:
 *
 * <pre>
 * secret, 16 bytes | pin, 16 bytes | end in seconds since 1970, 5 bytes | first 2 bytes of the SHA-256 of that text
 * </pre>
 *
 * @param secret that the new host shows
 * @param pin the beginning of the SHA-256 of the inviting host's certificate
 * @param end only for messages; the inviting host has its own record
 */
public record Token(String secret, String pin, Instant end) {
  static final int DIGITS = 32;
  private static final int CHECK_DIGITS = 4;
  private static final Pattern FORM =
      Pattern.compile("([0-9a-f]{32})([0-9a-f]{32})([0-9a-f]{10})[0-9a-f]{4}");

  /**
   * @throws IOException with one line, which does not repeat the text
   */
  public static Token parse(String text) throws IOException {
    Matcher parts = FORM.matcher(text);
    if (parts.matches()) {
      Token token =
          new Token(
              parts.group(1),
              parts.group(2),
              Instant.ofEpochSecond(Long.parseLong(parts.group(3), 16)));
      if (token.text().equals(text)) {
        return token;
      }
    }
    throw new IOException(
        Program.named(
            "the token is incomplete or altered; copy the whole command that ./vmft host invite prints"));
  }

  static String pinOf(X509Certificate certificate) throws CertificateException {
    return Sha256.of(certificate.getEncoded()).substring(0, DIGITS);
  }

  public String text() {
    String fields = secret + pin + "%010x".formatted(end.getEpochSecond());
    return fields + Sha256.of(fields.getBytes(UTF_8)).substring(0, CHECK_DIGITS);
  }

  /** Describes the token without its secret. */
  @Override
  public String toString() {
    return "a token until " + end;
  }
}
