package vmft.net;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.net.Publication.Protocol;

/**
 * The ports of its host's 127.0.0.1 that a guest may reach, at 10.0.2.2. Servers there usually
 * trust every client, so a guest reaches none by default.
 */
public record LoopbackPorts(List<Range> ranges) {
  public static final String OPTION = "--host-port";

  /** The limit for the length of the text, which shares a record at the arbiter. */
  private static final int MAX_CHARACTERS = 100;

  private static final Pattern FORM = Pattern.compile("(\\d{1,5})(?:-(\\d{1,5}))?(/tcp|/udp)?");

  public static final LoopbackPorts NONE = new LoopbackPorts(List.of());
  public static final LoopbackPorts ALL = parse("1-65535,1-65535/udp");

  /** The ports from the first to the last, both included. */
  public record Range(int first, int last, Protocol protocol) {
    @Override
    public String toString() {
      return first + (last == first ? "" : "-" + last) + (protocol == Protocol.UDP ? "/udp" : "");
    }
  }

  public LoopbackPorts {
    ranges = ranges.stream().distinct().toList();
  }

  /**
   * Parses {@code none}, {@code all}, or a list such as {@code 5432,8000-8009,8125/udp}.
   *
   * @throws IllegalArgumentException with one line for the user
   */
  public static LoopbackPorts parse(String text) {
    LoopbackPorts ports =
        switch (text) {
          case "none" -> NONE;
          case "all" -> ALL;
          default ->
              new LoopbackPorts(Stream.of(text.split(",", -1)).map(LoopbackPorts::range).toList());
        };
    if (ports.toString().length() > MAX_CHARACTERS) {
      throw new IllegalArgumentException(
          "expected a list of up to %d characters; name ranges, such as 8000-8099"
              .formatted(MAX_CHARACTERS));
    }
    return ports;
  }

  private static Range range(String text) {
    Matcher parts = FORM.matcher(text.strip());
    if (parts.matches()) {
      int first = Integer.parseInt(parts.group(1));
      int last = parts.group(2) == null ? first : Integer.parseInt(parts.group(2));
      if (1 <= first && first <= last && last <= 65_535) {
        return new Range(first, last, "/udp".equals(parts.group(3)) ? Protocol.UDP : Protocol.TCP);
      }
    }
    throw new IllegalArgumentException(
        "expected ports from 1 to 65535, such as 5432, 8000-8009 or 8125/udp, or only 'all' or 'none', found \"%s\""
            .formatted(text));
  }

  public boolean contain(int port, Protocol protocol) {
    return ranges.stream()
        .anyMatch(it -> it.protocol == protocol && it.first <= port && port <= it.last);
  }

  /** The form that {@link #parse} accepts. */
  @Override
  public String toString() {
    return ranges.isEmpty()
        ? "none"
        : ranges.stream().map(Range::toString).collect(Collectors.joining(","));
  }
}
