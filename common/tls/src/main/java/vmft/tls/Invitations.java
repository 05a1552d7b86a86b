package vmft.tls;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import vmft.core.DurableFile;
import vmft.core.Program;
import vmft.core.Sha256;

/**
 * The {@link Token tokens} that a host accepts. Each is an empty file beside the authority's key.
 * Its name has the end and a hash of the secret, so it reveals nothing, and its owner does not
 * matter.
 *
 * @param certs the folder of the host's certificate
 */
public record Invitations(Path certs, InstantSource clock) {
  private static final Pattern FILE = Pattern.compile("token-([0-9a-f]{64})-(\\d{1,12})");

  public Invitations(Path certs) {
    this(certs, InstantSource.system());
  }

  /**
   * @throws IOException with one line for the user
   */
  public Token create(Duration life) throws IOException {
    if (!Files.exists(CertificateAuthority.keyIn(certs))) {
      throw new IOException(
          Program.named(
                  "this host lacks the authority's key; add the host with ./vmft certs, or copy vmft-certs/authority into ")
              + certs);
    }
    byte[] secret = new byte[Token.DIGITS / 2];
    new SecureRandom().nextBytes(secret);
    try {
      String pin = Token.pinOf(TlsSettings.everywhere(certs).credentials().chain().get(0));
      Token token = new Token(HexFormat.of().formatHex(secret), pin, clock.instant().plus(life));
      DurableFile.replace(
          folder().resolve("token-" + hash(token.secret()) + "-" + token.end().getEpochSecond()),
          new byte[0]);
      return token;
    } catch (CertificateException e) {
      throw new IOException("cannot use the certificate in " + certs, e);
    }
  }

  /** Returns how many were valid. */
  public int revokeAll() throws IOException {
    Collection<Path> files = valid().values();
    for (Path file : files) {
      Files.deleteIfExists(file);
      DurableFile.syncName(file);
    }
    return files.size();
  }

  boolean exist() throws IOException {
    return !valid().isEmpty();
  }

  boolean admit(String secret) throws IOException {
    return valid().containsKey(hash(secret));
  }

  /**
   * Returns the files of the valid tokens, by their hash. It deletes the others, so that a clock
   * that goes back revives none.
   */
  private Map<String, Path> valid() throws IOException {
    Map<String, Path> found = new HashMap<>();
    if (Files.isDirectory(folder())) {
      try (DirectoryStream<Path> files = Files.newDirectoryStream(folder())) {
        for (Path file : files) {
          Matcher name = FILE.matcher(file.getFileName().toString());
          if (!name.matches()) {
            continue;
          }
          if (clock.instant().getEpochSecond() < Long.parseLong(name.group(2))) {
            found.put(name.group(1), file);
          } else {
            Files.deleteIfExists(file);
          }
        }
      }
    }
    return found;
  }

  private Path folder() {
    return CertificateAuthority.keyIn(certs).getParent();
  }

  private static String hash(String secret) {
    return Sha256.of(secret.getBytes(UTF_8));
  }
}
