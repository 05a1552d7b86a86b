package vmft.service.compose;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import vmft.service.Networking;

/** The keys that connect the services. All their networks are inside the machine. */
final class NetworksSection {
  static final String IPV4 = "((25[0-5]|2[0-4]\\d|1?\\d?\\d)\\.){3}(25[0-5]|2[0-4]\\d|1?\\d?\\d)";
  private static final String ADDRESS = IPV4 + "|[\\p{XDigit}:]*:[\\p{XDigit}:.]*";
  private static final String DEFAULT = "default";

  private final Value top;

  /** The service that has each chosen address. */
  private final Map<String, String> owners = new HashMap<>();

  NetworksSection(Value top) {
    this.top = top;
  }

  /** Names end up in the guest's paths and in its file of hosts. */
  static String requireName(String name) {
    if (!name.matches("\\w[\\w.-]{0,62}")) {
      throw new IllegalArgumentException(
          "expected a name of up to 63 letters, digits and _.- but found '" + name + "'");
    }
    return name;
  }

  /**
   * @param names under which the other services find it
   * @param implied gets the services that it needs
   */
  Networking read(List<String> names, Value service, Map<String, Value> implied) {
    Value place = service.get("network_mode");
    String mode = modeOf(place);
    Optional<String> lender =
        Optional.of(mode).filter(it -> it.startsWith("service:")).map(it -> it.split(":", 2)[1]);
    lender.ifPresent(it -> implied.put(it, place));
    if (mode.equals("host")) {
      place.note(
          "the service has the network of the machine, not of a host; clients reach the ports under 'ports' and 'expose', or all with --address");
    } else if (!mode.matches("|none|service:.+")) {
      place.report("expected bridge, host, none or service:NAME, found '%s'", mode);
    }
    Map<String, Value> used = service.get("networks").namesOrEntries();
    if (!mode.isEmpty() && !used.isEmpty()) {
      place.report("it cannot be combined with 'networks'; delete one");
    } else if (mode.isEmpty() && used.isEmpty()) {
      used = Map.of(DEFAULT, service.with(null));
    }
    Map<String, List<String>> networks = new TreeMap<>();
    List<String> addresses = new ArrayList<>();
    used.forEach((network, use) -> {
      networks.put(declared(use, network), namesIn(use, names, service));
      use.get("ipv4_address").text(it -> claim(it, names.get(0))).ifPresent(addresses::add);
    });
    return new Networking(
        networks,
        mode.equals("host"),
        lender,
        addresses,
        used.keySet().stream()
                .allMatch(it -> top.get("networks").get(it).get("internal").flag(false))
            && mode.matches("|none"),
        links(service.get("links"), implied),
        service
            .with(new Value.Items(hostLines(service.get("extra_hosts"))))
            .each(NetworksSection::host),
        resolver(service),
        service.get("domainname").text(NetworksSection::requireName));
  }

  /**
   * Returns a service's network mode, which is empty for the usual one. A container of this file is
   * named by its service.
   */
  private String modeOf(Value place) {
    String mode = place.textOr("").replaceFirst("^(bridge|default)$", "");
    if (!mode.startsWith("container:")) {
      return mode;
    }
    return top.get("services").entries().entrySet().stream()
        .filter(it ->
            it.getValue()
                .get("container_name")
                .text(name -> "container:" + name)
                .equals(Optional.of(mode)))
        .map(it -> "service:" + it.getKey())
        .findFirst()
        .orElse(mode);
  }

  private static List<String> namesIn(Value use, List<String> own, Value service) {
    use.withOnly(
        "aliases",
        "ipv4_address",
        "ipv6_address",
        "link_local_ips",
        "mac_address",
        "interface_name",
        "driver_opts",
        "priority",
        "gw_priority");
    use.entries()
        .forEach((key, value) -> {
          if (!key.matches("aliases|ipv4_address|x-.*")) {
            value.note("%s has no effect: a service has one network card, with IPv4", key);
          }
        });
    List<String> names = new ArrayList<>(own);
    Stream.concat(
            Stream.of(service.get("container_name"), service.get("hostname")),
            use.get("aliases").list().stream())
        .forEach(name -> name.text(NetworksSection::requireName).ifPresent(names::add));
    return names.stream().distinct().toList();
  }

  private String claim(String address, String service) {
    if (!address.matches(IPV4) || address.matches("(0|127|22[4-9]|2[3-5]\\d|10\\.0\\.[23])\\..*")) {
      throw new IllegalArgumentException(
          "expected an address such as 172.20.0.5, outside the machine's 10.0.2.0/23, found '"
              + address
              + "'");
    }
    String other = owners.putIfAbsent(address, service);
    if (other != null) {
      throw new IllegalArgumentException("%s already has the address %s".formatted(other, address));
    }
    return address;
  }

  /** Returns the name that the network has in Docker, where two may be one. */
  private String declared(Value use, String name) {
    if (!name.equals(DEFAULT) && !top.get("networks").entries().containsKey(name)) {
      use.report("the top section 'networks' lacks %s", name);
    }
    Value network =
        top.get("networks")
            .get(name)
            .withOnly(
                "name",
                "driver",
                "driver_opts",
                "ipam",
                "external",
                "internal",
                "enable_ipv4",
                "enable_ipv6",
                "attachable",
                "labels");
    if (!network.get("driver").textOr("").matches("|bridge|overlay|default")) {
      network
          .get("driver")
          .report(
              "a service cannot join a network of the hosts; delete this line, and put the machine there with --address");
    }
    if (MountsSection.isExternal(network)) {
      network
          .get("external")
          .note(
              "the network %s is inside the machine; containers on the hosts reach only published ports",
              name);
    }
    if (network.get("enable_ipv6").flag(false) || !network.get("enable_ipv4").flag(true)) {
      network.note("the services have only IPv4");
    }
    network.get("driver_opts").ignore("the network is inside the machine");
    network.get("ipam").ignore("a service without 'ipv4_address' has an address in 10.0.3.0/24");
    return network.get("name").map(it -> "=" + it.text()).orElse(name);
  }

  private static Map<String, String> links(Value section, Map<String, Value> implied) {
    Map<String, String> links = new TreeMap<>();
    for (Value link : section.list()) {
      String[] parts = link.text().split(":", 2);
      implied.put(parts[0], link);
      link.withLiteral(parts[parts.length - 1])
          .text(NetworksSection::requireName)
          .ifPresent(alias -> links.put(alias, parts[0]));
    }
    return links;
  }

  /** The list form of {@code extra_hosts}. */
  static List<Value> hostLines(Value section) {
    return section.isList()
        ? section.list()
        : section.entries().entrySet().stream()
            .flatMap(host ->
                host.getValue().oneOrList().stream()
                    .map(it -> it.withLiteral(host.getKey() + "=" + it.text())))
            .toList();
  }

  private static String host(Value line) {
    String[] pair = line.text().split("[=:]", 2);
    String address = pair[pair.length - 1].replaceFirst("^\\[(.*)]$", "$1");
    if (address.equals("host-gateway")) {
      line.note("host-gateway is the machine, not a host");
      address = Networking.ROUTER;
    }
    if (pair.length != 2 || !pair[0].matches("[\\w.* -]{1,253}") || !address.matches(ADDRESS)) {
      throw line.refuse("expected NAME=ADDRESS, found '%s'", line.text());
    }
    return address + " " + pair[0];
  }

  private static List<String> resolver(Value service) {
    List<String> lines = new ArrayList<>();
    words(service.get("dns"), ADDRESS, "an address").forEach(it -> lines.add("nameserver " + it));
    List<String> domains = words(service.get("dns_search"), "[\\w.-]+", "a domain");
    List<String> options = words(service.get("dns_opt"), "[\\w:-]+", "an option such as ndots:1");
    if (!domains.isEmpty()) {
      lines.add("search " + String.join(" ", domains));
    }
    if (!options.isEmpty()) {
      lines.add("options " + String.join(" ", options));
    }
    return lines;
  }

  private static List<String> words(Value section, String form, String expected) {
    return section
        .oneOrEach(it -> {
          if (!it.text().matches("|" + form)) {
            throw it.refuse("expected %s, found '%s'", expected, it.text());
          }
          return it.text();
        })
        .stream()
        .filter(it -> !it.isEmpty())
        .distinct()
        .toList();
  }
}
