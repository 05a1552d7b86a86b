package vmft.net;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Published ports that follow each other. Machines and hosts know only the single ones. */
public record PortRange(Publication first, int count) {
  /** The most ports that a machine may publish. */
  public static final int MAX_PORTS = 100;

  private static final Pattern FORM =
      Pattern.compile("(.*:|)(\\d{1,5})(?:-(\\d{1,5}))?:(\\d{1,5})(?:-(\\d{1,5}))?(/\\w+|)");

  /**
   * Turns a text such as {@code 8000-8002:80-82}, or a single port, into texts that {@link
   * Publication#parse} accepts. They have a host only if this text has one.
   *
   * @throws IllegalArgumentException with one line
   */
  public static List<String> expand(String text) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches() || !text.contains("-")) {
      var _ = Publication.parse(text);
      return List.of(text);
    }
    int count = count(parts, 2);
    if (count < 1 || count > MAX_PORTS || count != count(parts, 4)) {
      throw new IllegalArgumentException(
          "expected two rising ranges of the same length, with up to %d ports, such as 8000-8002:80-82, found \"%s\""
              .formatted(MAX_PORTS, text));
    }
    int port = Integer.parseInt(parts.group(2));
    int guestPort = Integer.parseInt(parts.group(4));
    List<String> texts =
        IntStream.range(0, count)
            .mapToObj(i -> parts.group(1) + (port + i) + ":" + (guestPort + i) + parts.group(6))
            .toList();
    texts.forEach(Publication::parse);
    return texts;
  }

  private static int count(Matcher parts, int first) {
    String last = parts.group(first + 1);
    return last == null ? 1 : Integer.parseInt(last) - Integer.parseInt(parts.group(first)) + 1;
  }

  /** Joins neighbours of the list, and keeps its order. */
  public static List<PortRange> of(List<Publication> ports) {
    List<PortRange> ranges = new ArrayList<>();
    for (Publication port : ports) {
      int last = ranges.size() - 1;
      if (last >= 0 && ranges.get(last).next().equals(port)) {
        ranges.set(last, new PortRange(ranges.get(last).first, ranges.get(last).count + 1));
      } else {
        ranges.add(new PortRange(port, 1));
      }
    }
    return ranges;
  }

  private Publication next() {
    return new Publication(
        first.host(), first.port() + count, first.guestPort() + count, first.protocol());
  }

  /** What follows the number of the first port: nothing, or as in {@code -8002}. */
  public String end() {
    return endAfter(first.port());
  }

  private String endAfter(int port) {
    return count == 1 ? "" : "-" + (port + count - 1);
  }

  /** The form that {@link #expand} accepts. */
  @Override
  public String toString() {
    return first
        .toString()
        .replaceFirst(":(\\d+)/", end() + ":$1" + endAfter(first.guestPort()) + "/");
  }
}
