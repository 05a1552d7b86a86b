package vmft.service.guest;

import static vmft.service.Networking.ROUTER;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.service.Application;
import vmft.service.Networking;
import vmft.service.Service;

/**
 * The network between the services of a Compose file. Each has a cable to the machine, which
 * routes.
 */
record Routes(Application application) {
  /** The service whose network this one uses; mostly itself. */
  Service owner(Service service) {
    return service
        .networking()
        .ofService()
        .map(application::service)
        .map(this::owner)
        .orElse(service);
  }

  private int number(Service service) {
    return 2
        + application.services().stream()
            .map(Service::name)
            .toList()
            .indexOf(owner(service).name());
  }

  /** Empty if the service has the machine's own. */
  List<String> addresses(Service service) {
    Networking networking = owner(service).networking();
    return networking.ofMachine() || !networking.addresses().isEmpty()
        ? networking.addresses()
        : List.of("10.0.3." + number(service));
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
    for (Service other : application.services()) {
      List<String> names = new ArrayList<>(namesOf(other, owner));
      if (!names.isEmpty()) {
        owner.networking().links().entrySet().stream()
            .filter(it -> it.getValue().equals(other.name()) && !names.contains(it.getKey()))
            .forEach(it -> names.add(it.getKey()));
        lines.add(addresses(other).get(0) + " " + String.join(" ", names));
      }
    }
    return String.join("\n", lines) + "\n";
  }

  /** Empty if the two share no network. */
  private static List<String> namesOf(Service other, Service seenFrom) {
    return other.networking().networks().entrySet().stream()
        .filter(it -> seenFrom.networking().networks().containsKey(it.getKey()))
        .flatMap(it -> it.getValue().stream())
        .distinct()
        .toList();
  }

  /**
   * For nftables. Only published ports lead from outside to a service. As on Docker's host, they
   * are also open at the machine's inner addresses.
   */
  String rules() {
    List<Service> cabled =
        application.services().stream()
            .filter(it -> owner(it).equals(it) && !it.networking().ofMachine())
            .toList();
    StringBuilder guarded = new StringBuilder();
    StringBuilder separated = new StringBuilder();
    for (Service from : cabled) {
      from.networking()
          .addresses()
          .forEach(it -> guarded.append("    iifname eth0 ip daddr %s drop\n".formatted(it)));
      if (from.networking().internal()) {
        separated.append("    iifname %s oifname eth0 drop\n".formatted(cable(from)));
      }
      for (Service to : cabled) {
        if (namesOf(to, from).isEmpty()) {
          separated.append("    iifname %s oifname %s drop\n".formatted(cable(from), cable(to)));
        }
      }
    }
    return """
        table ip services {
          chain guard {
            type filter hook prerouting priority raw
            iifname eth0 ip daddr %s-10.0.3.%d drop
        %s  }
          chain published {
        %s  }
          chain inward {
            type nat hook prerouting priority dstnat
            iifname eth0 jump published
            ip daddr %1$s jump published
          }
          chain own {
            type nat hook output priority -100
            ip daddr 127.0.0.1 jump published
          }
          chain between {
            type filter hook forward priority filter
            iifname eth0 oifname eth0 drop
        %s  }
          chain outward {
            type nat hook postrouting priority srcnat
            oifname eth0 masquerade
            oifname != lo ip saddr 127.0.0.1 masquerade
          }
        }
        """
        .formatted(
            ROUTER,
            1 + application.services().size(),
            guarded,
            application.ports().stream().map(this::rule).collect(Collectors.joining()),
            separated);
  }

  private String rule(Application.Port port) {
    return addresses(application.service(port.service())).stream()
        .limit(1)
        .map(
            it ->
                "    %s dport %d dnat to %s:%d # %s\n"
                    .formatted(
                        port.protocol(), port.published(), it, port.target(), port.publication()))
        .collect(Collectors.joining());
  }
}
