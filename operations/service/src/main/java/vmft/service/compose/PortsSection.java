package vmft.service.compose;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import vmft.service.Application.Port;

/** The {@code ports} of all services. */
final class PortsSection {
  /** The most ports that a machine may publish. */
  private static final int MAX_PORTS = 100;

  private static final Pattern SHORT =
      Pattern.compile("(?:(?:(.*):)?([\\d-]*):)?([\\d-]+)(?:/(\\w+))?");
  private static final Pattern RANGE = Pattern.compile("(\\d{1,5})(?:-(\\d{1,5}))?");

  private final List<Port> ports = new ArrayList<>();

  /** A port on loopback or all addresses has both families. These stand for lone IPv6 entries. */
  private final Map<Port, Value> substitutes = new LinkedHashMap<>();

  List<Port> all() {
    substitutes.forEach((port, place) -> {
      if (ports.stream().noneMatch(it -> collide(it, port))) {
        place.note("port %d is open for IPv4, too", port.published());
        add(place, port);
      }
    });
    return ports;
  }

  /**
   * @param ofMachine whether the service listens on the machine's own ports
   */
  void read(String service, Value section, boolean ofMachine) {
    for (Entry entry : section.get("ports").each(PortsSection::entry)) {
      add(service, ofMachine ? entry.direct() : entry);
    }
    if (ofMachine) {
      section.get("expose").each(PortsSection::entry).stream()
          .filter(it -> ports.stream().noneMatch(port -> it.targets.contains(port.published())))
          .forEach(it -> add(service, it.direct()));
    }
  }

  /**
   * @param host empty for the usual addresses
   * @param published empty if Docker would choose them
   */
  private record Entry(
      Value place, String host, List<Integer> published, List<Integer> targets, String protocol) {
    Entry direct() {
      return new Entry(place, host, targets, targets, protocol);
    }
  }

  private static Entry entry(Value port) {
    if (!port.isText()) {
      port.withOnly("target", "published", "host_ip", "protocol", "mode", "name", "app_protocol");
      return entry(
          port,
          optional(port, "host_ip"),
          optional(port, "published"),
          port.get("target").text(),
          optional(port, "protocol"));
    }
    Matcher parts = SHORT.matcher(port.text());
    if (!parts.matches()) {
      throw port.refuse("expected [IP:]PORT:PORT[/udp], such as 8080:80, found '%s'", port.text());
    }
    return entry(port, parts.group(1), parts.group(2), parts.group(3), parts.group(4));
  }

  private static String optional(Value port, String key) {
    return port.get(key).map(Value::text).filter(it -> !it.isEmpty()).orElse(null);
  }

  /** All texts but the target may be null. */
  private static Entry entry(
      Value port, String host, String published, String target, String protocol) {
    String address = Objects.toString(host, "").replaceFirst("^\\[(.*)]$", "$1");
    if (!address.matches("|(?!fe80)\\p{XDigit}*:[\\p{XDigit}:]+|" + NetworksSection.IPV4)) {
      throw port.refuse(
          "expected an IPv4 address, or an IPv6 address that is not link-local, found '%s'", host);
    }
    String kind = Objects.requireNonNullElse(protocol, "tcp").toLowerCase(Locale.ROOT);
    if (!kind.matches("tcp|udp")) {
      throw port.refuse("expected tcp or udp, found '%s'", protocol);
    }
    List<Integer> outer =
        Objects.toString(published, "").matches("0?") ? List.of() : range(port, published);
    List<Integer> inner = range(port, target);
    if (inner.size() == 1 && outer.size() > 1) {
      port.note("every host must use the same port, so this is %d", outer.get(0));
      outer = outer.subList(0, 1);
    }
    if (!outer.isEmpty() && outer.size() != inner.size()) {
      throw port.refuse("both ranges need the same length");
    }
    return new Entry(port, address, outer, inner, kind);
  }

  private void add(String service, Entry entry) {
    if (entry.published.isEmpty()) {
      entry.place.note(
          "Docker would choose a free port for %d; vmft publishes it only if you name one, as in 8080:%1$d",
          entry.targets.get(0));
    }
    boolean hasTwin = entry.host.matches("::1?");
    Optional<String> host =
        switch (entry.host) {
          case "", "::" -> Optional.empty();
          case "::1" -> Optional.of("127.0.0.1");
          default -> Optional.of(entry.host.contains(":") ? "[" + entry.host + "]" : entry.host);
        };
    for (int i = 0; i < Math.min(entry.published.size(), MAX_PORTS + 1); i++) {
      Port port =
          new Port(host, entry.published.get(i), service, entry.targets.get(i), entry.protocol);
      if (hasTwin && substitutes.size() <= MAX_PORTS) {
        substitutes.put(port, entry.place);
      } else {
        add(entry.place, port);
      }
    }
  }

  private void add(Value place, Port port) {
    if (ports.contains(port)) {
      return;
    }
    Optional<Port> other = ports.stream().filter(it -> collide(it, port)).findFirst();
    boolean sameTarget =
        other
            .filter(it -> it.service().equals(port.service()) && it.target() == port.target())
            .isPresent();
    if (sameTarget && (isOnAllAddresses(port) || isOnAllAddresses(other.get()))) {
      place.note(
          "WARNING: the addresses of this port overlap, so only %s is published",
          other.get().publication());
    } else if (other.isPresent() && !sameTarget) {
      place.report(
          "port %d is already published for %s; choose another one",
          port.published(), other.get().service());
    } else if (ports.size() == MAX_PORTS) {
      place.report("a machine publishes at most %d ports", MAX_PORTS);
    } else {
      ports.add(port);
    }
  }

  private static boolean isOnAllAddresses(Port port) {
    return port.host().orElse("0.0.0.0").equals("0.0.0.0");
  }

  private static boolean collide(Port one, Port other) {
    return one.published() == other.published() && one.protocol().equals(other.protocol());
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
