package vmft.net;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A port of this host that is forwarded to the guest.
 *
 * @param host the local address to listen on
 */
public record Publication(String host, int port, int guestPort, Protocol protocol) {
  /** The host of a port that is open on every address. */
  public static final String ALL_ADDRESSES = "0.0.0.0";

  private static final Pattern FORM =
      Pattern.compile("(?:(\\d+(?:\\.\\d+){3}):)?(\\d{1,5}):(\\d{1,5})(?:/(tcp|udp))?");

  /** TCP or UDP. */
  public enum Protocol {
    TCP,
    UDP
  }

  /**
   * Parses {@code [HOST:]PORT:GUESTPORT[/udp]}. The default host is 127.0.0.1.
   *
   * @throws IllegalArgumentException if the text has another form; one line for the user
   */
  public static Publication parse(String text) {
    Matcher matcher = FORM.matcher(text);
    if (!matcher.matches() || !isPort(matcher.group(2)) || !isPort(matcher.group(3))) {
      throw new IllegalArgumentException(
          "expected [HOST:]PORT:GUESTPORT[/udp] with ports from 1 to 65535, such as 8080:80 or"
              + " 0.0.0.0:8080:80, found \""
              + text
              + "\"");
    }
    return new Publication(
        matcher.group(1) == null ? "127.0.0.1" : matcher.group(1),
        Integer.parseInt(matcher.group(2)),
        Integer.parseInt(matcher.group(3)),
        "udp".equals(matcher.group(4)) ? Protocol.UDP : Protocol.TCP);
  }

  private static boolean isPort(String digits) {
    int port = Integer.parseInt(digits);
    return port >= 1 && port <= 65_535;
  }

  /** The form that {@link #parse} accepts. */
  @Override
  public String toString() {
    return host + ":" + port + ":" + guestPort + "/" + protocol.name().toLowerCase(Locale.ROOT);
  }
}
