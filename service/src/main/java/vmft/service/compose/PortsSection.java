package vmft.service.compose;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import vmft.service.Application.Port;

/** The {@code ports} of all services. */
final class PortsSection {
  /** As many as a machine may publish. */
  private static final int MAX_PORTS = 100;

  private static final Pattern SHORT =
      Pattern.compile("(?:(?:(.*):)?([\\d-]*):)?([\\d-]+)(?:/(\\w+))?");
  private static final Pattern RANGE = Pattern.compile("(\\d{1,5})(?:-(\\d{1,5}))?");

  private final List<Port> ports = new ArrayList<>();

  List<Port> all() {
    return ports;
  }

  void read(String service, Value section) {
    for (Value port : section.list()) {
      if (port.isText()) {
        Matcher parts = SHORT.matcher(port.text());
        if (!parts.matches()) {
          throw port.refuse(
              "expected [IP:]PORT:PORT[/udp], such as 8080:80, found '%s'", port.text());
        }
        add(port, service, parts.group(1), parts.group(2), parts.group(3), parts.group(4));
      } else {
        port.withOnly("target", "published", "host_ip", "protocol", "mode", "name", "app_protocol");
        add(
            port,
            service,
            optional(port, "host_ip"),
            optional(port, "published"),
            port.get("target").text(),
            optional(port, "protocol"));
      }
    }
  }

  private static String optional(Value port, String key) {
    return port.get(key).map(Value::text).filter(it -> !it.isEmpty()).orElse(null);
  }

  /** All texts but the target may be null. */
  private void add(
      Value port, String service, String host, String published, String target, String protocol) {
    if (published == null || published.isEmpty() || published.equals("0")) {
      throw port.refuse("every host must use the same port, so name it, as in 8080:%s", target);
    }
    if (host != null
        && !host.matches("|((25[0-5]|2[0-4]\\d|1?\\d?\\d)\\.){3}(25[0-5]|2[0-4]\\d|1?\\d?\\d)")) {
      throw port.refuse("expected an IPv4 address, found '%s'", host);
    }
    String kind = Objects.requireNonNullElse(protocol, "tcp").toLowerCase(Locale.ROOT);
    if (!kind.matches("tcp|udp")) {
      throw port.refuse("expected tcp or udp, found '%s'", protocol);
    }
    List<Integer> outer = range(port, published);
    List<Integer> inner = range(port, target);
    if (outer.size() != inner.size()) {
      throw port.refuse("every host must use the same ports, so both ranges need the same length");
    }
    for (int i = 0; i < outer.size(); i++) {
      add(
          port,
          new Port(
              Optional.ofNullable(host).filter(it -> !it.isEmpty()),
              outer.get(i),
              service,
              inner.get(i),
              kind));
    }
  }

  private void add(Value place, Port port) {
    if (ports.contains(port)) {
      return;
    }
    for (Port other : ports) {
      if (other.published() == port.published() && other.protocol().equals(port.protocol())) {
        throw place.refuse(
            "port %d is already published for %s; choose another one",
            port.published(), other.service());
      }
    }
    if (ports.size() == MAX_PORTS) {
      throw place.refuse("a machine publishes at most %d ports", MAX_PORTS);
    }
    ports.add(port);
  }

  private static List<Integer> range(Value port, String text) {
    Matcher ends = RANGE.matcher(text);
    if (ends.matches()) {
      int first = Integer.parseInt(ends.group(1));
      int last = ends.group(2) == null ? first : Integer.parseInt(ends.group(2));
      if (1 <= first && first <= last && last <= 65_535) {
        return IntStream.rangeClosed(first, last).boxed().toList();
      }
    }
    throw port.refuse("expected a port from 1 to 65535, or a range of them, found '%s'", text);
  }
}
