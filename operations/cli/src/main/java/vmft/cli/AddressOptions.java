package vmft.cli;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import vmft.core.VmftException;
import vmft.host.records.Setting;
import vmft.net.address.HostRoutes;
import vmft.net.address.IpAddress;
import vmft.net.address.Subnet;
import vmft.net.tap.HostNetwork;

/** The values of {@code --address}, {@code --gateway} and {@code --dns}. */
record AddressOptions(
    boolean dhcp, List<Subnet> subnets, List<IpAddress> routers, List<IpAddress> nameServers) {
  private static final String AN_ADDRESS = "an address such as 192.168.1.1";

  /**
   * @throws VmftException if the values are wrong, or do not fit together
   */
  static AddressOptions parse(List<String> addresses, List<String> gateways, List<String> dns) {
    boolean dhcp = addresses.equals(List.of(Setting.DHCP));
    List<Subnet> subnets =
        parse(
            "--address",
            dhcp ? List.of() : addresses,
            Subnet::parse,
            "an address such as 192.168.1.50 or 2001:db8::50/64, or only dhcp");
    AddressOptions options =
        new AddressOptions(
            dhcp,
            subnets.stream().sorted(Comparator.comparing(it -> it.address().isIpv6())).toList(),
            parse("--gateway", gateways, IpAddress::parse, AN_ADDRESS),
            parse("--dns", dns, IpAddress::parse, AN_ADDRESS));
    options.check();
    return options;
  }

  private static <T> List<T> parse(
      String option, List<String> values, Function<String, Optional<T>> parser, String expected) {
    return values.stream()
        .map(it ->
            parser
                .apply(it)
                .orElseThrow(() ->
                    VmftException.badInput("%s: expected %s, found '%s'", option, expected, it)))
        .toList();
  }

  private void check() {
    if (subnets.isEmpty() && !(routers.isEmpty() && nameServers.isEmpty())) {
      throw VmftException.badInput("--gateway and --dns need a fixed --address");
    }
    requireOnePerVersion("--address", subnets.stream().map(Subnet::address).toList());
    requireOnePerVersion("--gateway", routers);
    Ranges.require(
        "the number of name servers", nameServers.size(), 0, HostRoutes.MAX_NAME_SERVERS);
    routers.forEach(this::requireReachable);
    nameServers.forEach(this::requireReachable);
  }

  private static void requireOnePerVersion(String option, List<IpAddress> values) {
    if (values.stream().map(IpAddress::isIpv6).distinct().count() < values.size()) {
      throw VmftException.badInput(
          "%s: expected at most one for IPv4 and one for IPv6, found %s", option, join(values));
    }
  }

  private void requireReachable(IpAddress server) {
    if (!has(server.isIpv6())) {
      throw VmftException.badInput(
          "the guest cannot reach %s; add an --address for IPv%d", server, server.isIpv6() ? 6 : 4);
    }
  }

  boolean has(boolean ipv6) {
    return subnets.stream().anyMatch(it -> it.address().isIpv6() == ipv6);
  }

  /**
   * @param fromHost whether this host's network completes them
   */
  Map<Setting, String> settings(boolean fromHost) {
    Map<Setting, String> settings = new TreeMap<>();
    settings.put(Setting.ADDRESS, dhcp ? Setting.DHCP : join(subnets));
    settings.put(Setting.GATEWAY, join(routers));
    settings.put(Setting.DNS, join(nameServers));
    settings.values().removeIf(String::isEmpty);
    try {
      if (fromHost && !subnets.isEmpty()) {
        settings.put(Setting.LAN, HostNetwork.lanFor(subnets).text());
      }
    } catch (IllegalArgumentException e) {
      // The machine may have a bridge already. Otherwise AddressCheck explains this.
    }
    return settings;
  }

  private static String join(List<?> values) {
    return values.stream().map(Object::toString).collect(Collectors.joining(" "));
  }
}
