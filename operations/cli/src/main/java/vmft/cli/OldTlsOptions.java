package vmft.cli;

import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Option;
import vmft.core.VmftException;
import vmft.tls.TlsSettings;

/**
 * Options of the first releases for the certificates of disks, one for each file. Help does not
 * show them: {@link TlsOptions} has taken their place.
 */
final class OldTlsOptions {
  @Option(names = "--tls-cert", paramLabel = "FILE", hidden = true)
  private Path certificate;

  @Option(names = "--tls-key", paramLabel = "FILE", hidden = true)
  private Path key;

  /** The authorities of the certificates at the other end. */
  @Option(
      names = {"--tls-clients", "--tls-trust"},
      paramLabel = "FILE",
      hidden = true)
  private Path authorities;

  @Option(names = "--tls", paramLabel = "USE", defaultValue = "REQUIRED", hidden = true)
  private Use use;

  /** Whether the clients of a disk server have to use TLS. */
  private enum Use {
    REQUIRED,
    OPTIONAL
  }

  boolean admitsPlainClients() {
    return certificate != null && use == Use.OPTIONAL;
  }

  /** The certificates that a disk server uses instead of {@code --certs}. */
  Optional<TlsSettings> ofServer() {
    require(certificate != null || authorities == null, "--tls-cert");
    return settings(true, certificate);
  }

  /** The certificates that a command uses instead of {@code --certs} to read or write disks. */
  Optional<TlsSettings> ofClient() {
    require(certificate == null || authorities != null, "--tls-trust");
    return settings(false, authorities);
  }

  private Optional<TlsSettings> settings(boolean server, Path needed) {
    require((certificate == null) == (key == null), "--tls-cert or --tls-key");
    return Optional.ofNullable(needed)
        .map(it -> TlsSettings.ofFiles(server, authorities, certificate, key));
  }

  private static void require(boolean complete, String missing) {
    if (!complete) {
      throw VmftException.badInput("TLS: " + missing + " is missing");
    }
  }
}
