package vmft.service.guest;

import static vmft.service.Networking.ROUTER;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.service.Application;
import vmft.service.Networking;
import vmft.service.Service;

/**
 * The network between the services of a Compose file. Each has a cable to the machine, which
 * routes.
 *
 * <p>A service uses 10.0.3.N, or its {@code ipv4_address}. It keeps its number N through updates.
 * With start-first, every other container has N + 100, and the machine leads N there. If the
 * machine's own network overlaps 10.0.3.0/24, they use 172.31.3.1 and up. A client that has one of
 * these numbered addresses appears in 198.18.3.0/24.
 *
 * <p>The machine forgets a silent connection after 90 days, a half-closed one after 5 days (10
 * minutes if its FIN came twice), and a UDP client after 10 minutes.
 *
 * @param numbers of all services; see {@link #number}
 */
record Routes(Application application, Map<String, Integer> numbers) {
  private static final int FIRST_NUMBER = 2;
  private static final int SECOND_ADDRESS = 100;

  private static final String IPV6_NETWORK = "fd76:6d66:7403::";

  /** The service whose network this one uses; mostly itself. */
  Service owner(Service service) {
    return service
        .networking()
        .ofService()
        .map(application::service)
        .map(this::owner)
        .orElse(service);
  }

  /**
   * @param taken the numbers that the present and the previous version have given out
   */
  static Routes keeping(Application application, Map<String, Integer> taken) {
    Map<String, Integer> numbers = new LinkedHashMap<>();
    for (Service service : application.services()) {
      int free = FIRST_NUMBER;
      while (taken.containsValue(free) || numbers.containsValue(free)) {
        free++;
      }
      numbers.put(service.name(), taken.getOrDefault(service.name(), free));
    }
    return new Routes(application, numbers);
  }

  int number(Service service) {
    return numbers.get(owner(service).name());
  }

  /** Returns a service's inner addresses, or none if it has the machine's own. */
  List<String> addresses(Service service) {
    Networking networking = owner(service).networking();
    return networking.ofMachine() || !networking.addresses().isEmpty()
        ? networking.addresses()
        : List.of("10.0.3." + number(service));
  }

  String ipv6Address(Service service) {
    return IPV6_NETWORK + number(service);
  }

  String cable(Service service) {
    return "service" + number(service);
  }

  /** The service's {@code /etc/hosts}. */
  String hosts(Service service, String hostname) {
    Service owner = owner(service);
    List<String> lines = new ArrayList<>(List.of("127.0.0.1 localhost", "::1 localhost"));
    Stream.of(service, owner)
        .flatMap(it -> it.networking().hosts().stream())
        .distinct()
        .forEach(lines::add);
    String own = addresses(service).stream().findFirst().orElse("127.0.1.1");
    service
        .networking()
        .domain()
        .ifPresent(it -> lines.add("%s %s.%s %2$s".formatted(own, hostname, it)));
    if (!namesOf(owner, owner).contains(hostname)) {
      lines.add(own + " " + hostname);
    }
    neighbours(owner)
        .forEach(
            (other, names) -> lines.add(addresses(other).get(0) + " " + String.join(" ", names)));
    return String.join("\n", lines) + "\n";
  }

  /** The services that share a network with this one, and their names there. */
  Map<Service, List<String>> neighbours(Service owner) {
    Map<Service, List<String>> neighbours = new LinkedHashMap<>();
    for (Service other : application.services()) {
      List<String> names = new ArrayList<>(namesOf(other, owner));
      if (!names.isEmpty()) {
        owner.networking().links().entrySet().stream()
            .filter(it -> it.getValue().equals(other.name()) && !names.contains(it.getKey()))
            .forEach(it -> names.add(it.getKey()));
        neighbours.put(other, names);
      }
    }
    return neighbours;
  }

  /** Returns the names by which one service finds another, or none if they share no network. */
  private static List<String> namesOf(Service other, Service seenFrom) {
    return other.networking().networks().entrySet().stream()
        .filter(it -> seenFrom.networking().networks().containsKey(it.getKey()))
        .flatMap(it -> it.getValue().stream())
        .distinct()
        .toList();
  }

  /**
   * Returns the rules for nftables. Only published ports lead from outside to a service. As on
   * Docker's host, they are also open at the machine's inner addresses. {@code
   * guest-images/runtime/routing} fills the chains 'published' and 'moved'.
   *
   * <p>A client that has one of the inner addresses appears in 198.18.3.0/24, which no network
   * routes (RFC 2544). Otherwise its answers would stay inside the machine.
   */
  String rules() {
    return """
    table ip services {
      chain guard {
        type filter hook prerouting priority raw
        iifname eth0 ip daddr %2$s drop
        iifname eth0 ip saddr %2$s ip saddr set ip saddr & 0.0.0.255 | 198.18.3.0
    %3$s  }
      chain inward {
        type nat hook prerouting priority dstnat
        iifname eth0 jump published
        ip daddr %1$s jump published
        jump moved
      }
      chain own {
        type nat hook output priority -100
        ip daddr 127.0.0.1 jump published
        jump moved
      }
      chain moved {
      }
      chain outward {
        type nat hook postrouting priority srcnat
        oifname eth0 masquerade
        oifname != lo ip saddr 127.0.0.1 masquerade
      }
      chain renamed {
        type filter hook postrouting priority 200
        ip daddr %5$s ip daddr set ip daddr & 0.0.0.255 | 10.0.3.0
      }
    %4$s}
    """
        .formatted(
            ROUTER,
            range("10.0.3."),
            cabled().stream()
                .flatMap(it -> it.networking().addresses().stream())
                .map(it -> "    iifname eth0 ip daddr %s drop\n".formatted(it))
                .collect(Collectors.joining()),
            commonChains(),
            range("198.18.3."));
  }

  /** The numbered addresses in a network. */
  private String range(String network) {
    return Stream.concat(
            Stream.of("%s1-%1$s%d".formatted(network, Collections.max(numbers.values()))),
            cabled().stream()
                .filter(it -> it.lifecycle().startsFirst())
                .map(it -> network + (number(it) + SECOND_ADDRESS)))
        .collect(Collectors.joining(", ", "{ ", " }"));
  }

  /**
   * Returns the rules for a machine with an IPv6 address. Services use IPv6 only towards the
   * outside.
   */
  String ipv6Rules() {
    return """
    table ip6 services {
      chain guard {
        type filter hook prerouting priority raw
        iifname eth0 ip6 daddr %s/64 drop
      }
      chain inward {
        type nat hook prerouting priority dstnat
        iifname eth0 jump published
      }
      chain outward {
        type nat hook postrouting priority srcnat
        oifname eth0 ip6 saddr %1$s/64 masquerade
      }
    %s}
    """
        .formatted(IPV6_NETWORK, commonChains());
  }

  /**
   * NAT skips a segment that conntrack calls invalid. The machine would answer it with a reset, or
   * forward it with an inner address.
   */
  private String commonChains() {
    return """
      chain published {
      }
      chain untranslated {
        type filter hook input priority filter
        ct state invalid meta l4proto tcp drop
      }
      chain between {
        type filter hook forward priority filter
        iifname eth0 oifname eth0 drop
        ct state invalid oifname eth0 drop
    %s  }
    """
        .formatted(separations());
  }

  /** Returns the services with a network of their own. */
  List<Service> cabled() {
    return application.services().stream()
        .filter(it -> owner(it).equals(it) && !it.networking().ofMachine())
        .toList();
  }

  private String separations() {
    StringBuilder rules = new StringBuilder();
    for (Service from : cabled()) {
      if (from.networking().internal()) {
        rules.append("    iifname %s oifname eth0 drop\n".formatted(cables(from)));
      }
      for (Service to : cabled()) {
        if (namesOf(to, from).isEmpty() && application.routed()) {
          rules.append("    iifname %s oifname %s drop\n".formatted(cables(from), cables(to)));
        }
      }
    }
    return rules.toString();
  }

  /**
   * Returns a service's cable together with that of its other container, which an earlier version
   * may still use.
   */
  private String cables(Service service) {
    return "{ %s, service%d }".formatted(cable(service), number(service) + SECOND_ADDRESS);
  }

  /** The calls of 'forward' that lead the published ports to a service. */
  Stream<String> forwards(Service service) {
    if (!application.routed()) { // DHCP's answers are for the machine
      return Stream.of("tcp flags & (syn | ack) == syn", "udp dport != 68")
          .map(it -> Shell.call("forward", it));
    }
    return ports(service)
        .map(it -> Shell.call("forward", it.protocol() + " dport " + it.published(), it.target()));
  }

  Stream<Application.Port> ports(Service service) {
    return application.ports().stream().filter(it -> it.service().equals(service.name()));
  }

  /** Whether no other service has its address. */
  boolean ownsNetwork(Service service) {
    return application.services().stream()
        .allMatch(it -> it.equals(service) || !addresses(it).equals(addresses(service)));
  }
}
