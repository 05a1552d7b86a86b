package vmft.service.guest;

import java.util.List;
import java.util.stream.Collectors;
import vmft.service.Application;
import vmft.service.Service;

/**
 * The network between the services of a Compose file. Each has a cable to the machine, which
 * routes.
 */
record Routes(Application application) {
  /** The machine's address on every cable. */
  static final String ROUTER = "10.0.3.1";

  private int number(String service) {
    return 2 + application.services().stream().map(Service::name).toList().indexOf(service);
  }

  /** Empty if the service has the machine's own. */
  String address(String service) {
    return application.routed() ? "10.0.3." + number(service) : "";
  }

  String cable(String service) {
    return "service" + number(service);
  }

  /** The service's {@code /etc/hosts}. */
  String hosts(Service service) {
    StringBuilder lines = new StringBuilder("127.0.0.1 localhost\n::1 localhost\n");
    for (Service other : application.services()) {
      List<String> names = namesOf(other, service);
      if (!names.isEmpty()) {
        lines
            .append(address(other.name()))
            .append(' ')
            .append(String.join(" ", names))
            .append('\n');
      }
    }
    return lines.toString();
  }

  /** Empty if the two share no network. */
  private static List<String> namesOf(Service other, Service seenFrom) {
    return other.networks().entrySet().stream()
        .filter(it -> seenFrom.networks().containsKey(it.getKey()))
        .flatMap(it -> it.getValue().stream())
        .distinct()
        .toList();
  }

  /** For nftables. Only published ports lead from outside to a service. */
  String rules() {
    String published =
        application.ports().stream()
            .map(
                it ->
                    "    iifname eth0 %s dport %d dnat to %s:%d # %s\n"
                        .formatted(
                            it.protocol(),
                            it.published(),
                            address(it.service()),
                            it.target(),
                            it.publication()))
            .collect(Collectors.joining());
    StringBuilder separated = new StringBuilder();
    for (Service from : application.services()) {
      for (Service to : application.services()) {
        if (namesOf(to, from).isEmpty()) {
          separated.append(
              "    iifname %s oifname %s drop\n".formatted(cable(from.name()), cable(to.name())));
        }
      }
    }
    return """
        table ip services {
          chain guard {
            type filter hook prerouting priority raw
            iifname eth0 ip daddr %s drop
          }
          chain inward {
            type nat hook prerouting priority dstnat
        %s  }
          chain between {
            type filter hook forward priority filter
            iifname eth0 oifname eth0 drop
        %s  }
          chain outward {
            type nat hook postrouting priority srcnat
            oifname eth0 masquerade
          }
        }
        """
        .formatted(
            ROUTER
                + "-"
                + address(application.services().get(application.services().size() - 1).name()),
            published,
            separated);
  }
}
