package vmft.nbd;

import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The address of an export, as defined by the NBD project's {@code doc/uri.md}: {@code
 * nbd://HOST[:PORT]/EXPORT}, or {@code nbds://} for TLS.
 *
 * @param host name or address; IPv6 without brackets
 * @param export decoded name, without {@code ;} (see {@link ExportName}); empty for the default
 */
public record NbdUri(String host, int port, String export, boolean tls) {
  /** The port that IANA assigned to NBD. */
  public static final int DEFAULT_PORT = 10809;

  /** {@link URI} itself refuses hosts with underscores, which container networks have. */
  private static final Pattern SERVER =
      Pattern.compile("(\\[[^\\]]+\\]|[^:%\\[\\]]+)(?::(\\d{1,5}))?");

  public NbdUri {
    Objects.requireNonNull(host, "host");
    Objects.requireNonNull(export, "export");
    if (port < 1 || port > 65535) {
      throw new IllegalArgumentException("port: expected 1 to 65535, found " + port);
    }
    if (export.contains(";")) {
      throw new IllegalArgumentException(
          "export: expected a name without ';', found '" + export + "'");
    }
  }

  /** The default export of a server of this process, at a socket file. No text means one. */
  public static NbdUri ofSocketFile(Path file) {
    return new NbdUri(file.toAbsolutePath().toString(), DEFAULT_PORT, "", false);
  }

  public boolean isSocketFile() {
    return host.startsWith("/");
  }

  /** Whether a command-line argument names an export rather than a file. */
  public static boolean looksLikeOne(String text) {
    return text.matches("(?i)nbds?(\\+\\w+)?:.*");
  }

  public static NbdUri parse(String text) {
    try {
      URI uri = new URI(text);
      String scheme = String.valueOf(uri.getScheme()).toLowerCase(Locale.ROOT);
      if (!scheme.equals("nbd") && !scheme.equals("nbds")) {
        throw new IllegalArgumentException("the scheme must be nbd or nbds");
      }
      String authority = String.valueOf(uri.getRawAuthority());
      if (uri.getRawQuery() != null || uri.getRawFragment() != null || authority.contains("@")) {
        throw new IllegalArgumentException("user, '?' and '#' are not supported");
      }
      Matcher server = SERVER.matcher(authority);
      if (uri.getRawAuthority() == null || !server.matches()) {
        throw new IllegalArgumentException("the host is missing");
      }
      return new NbdUri(
          server.group(1).replaceAll("[\\[\\]]", ""),
          server.group(2) == null ? DEFAULT_PORT : Integer.parseInt(server.group(2)),
          uri.getPath().replaceFirst("^/", ""),
          scheme.equals("nbds"));
    } catch (URISyntaxException | IllegalArgumentException e) {
      String why = e instanceof URISyntaxException syntax ? syntax.getReason() : e.getMessage();
      throw new IllegalArgumentException(
          "expected nbd://HOST[:PORT]/EXPORT (nbds:// with TLS), found '%s': %s"
              .formatted(text, why),
          e);
    }
  }

  /** The inverse of {@link #parse}; omits the default port. */
  @Override
  public String toString() {
    if (isSocketFile()) {
      return host;
    }
    try {
      String shownHost = host.contains(":") ? "[" + host + "]" : host;
      String shownPort = port == DEFAULT_PORT ? "" : ":" + port;
      return new URI(tls ? "nbds" : "nbd", shownHost + shownPort, "/" + export, null, null)
          .toString();
    } catch (URISyntaxException e) {
      throw new IllegalStateException("host=" + host + " export=" + export, e);
    }
  }
}
