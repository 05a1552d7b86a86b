package vmft.net.address;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The routes through the Ethernet interfaces of a host. Methods throw {@link
 * IllegalArgumentException} with one line if an address does not fit them.
 *
 * @param routes the preferred ones first
 */
public record HostRoutes(List<Route> routes) {
  /** The resolver of the C library ignores further ones. */
  public static final int MAX_NAME_SERVERS = 3;

  public record Route(Subnet to, Optional<IpAddress> router, String device, int mtu) {}

  /** The interface whose network has all these addresses. */
  public String deviceFor(List<IpAddress> addresses) {
    List<String> devices = addresses.stream().map(it -> networkOf(it).device).distinct().toList();
    if (devices.size() != 1) {
      throw new IllegalArgumentException(
          "the addresses are behind %s, but the guest has one network card; choose addresses of one network"
              .formatted(String.join(" and ", devices)));
    }
    return devices.get(0);
  }

  private Stream<Route> networks() {
    return routes.stream().filter(it -> it.router.isEmpty() && it.to.address().isUnicast());
  }

  private Route networkOf(IpAddress address) {
    String known =
        networks().map(it -> it.to.toString()).distinct().collect(Collectors.joining(" or "));
    return networks()
        .filter(it -> it.to.contains(address))
        .max(Comparator.comparingInt(it -> it.to.bits()))
        .orElseThrow(() ->
            new IllegalArgumentException(
                "%s is in no Ethernet network of this host; %suse --publish"
                    .formatted(
                        address,
                        known.isEmpty() ? "" : "choose a free address in " + known + ", or ")));
  }

  /**
   * Gives a guest the settings of this host.
   *
   * @param nameServers of this host. If the guest can reach none of them, it asks its router
   */
  public Lan lanFor(List<Subnet> wanted, List<IpAddress> nameServers) {
    List<IpAddress> addresses = wanted.stream().map(Subnet::address).toList();
    String device = deviceFor(addresses);
    List<IpAddress> routers =
        addresses.stream().flatMap(it -> routerFor(it, device).stream()).toList();
    List<IpAddress> usable =
        nameServers.stream()
            .filter(server -> addresses.stream().anyMatch(it -> it.isIpv6() == server.isIpv6()))
            .filter(IpAddress::isUnicast)
            .distinct()
            .limit(MAX_NAME_SERVERS)
            .toList();
    return new Lan(
        wanted.stream().map(this::withPrefix).toList(),
        routers,
        usable.isEmpty() ? routers.stream().filter(IpAddress::isUnicast).toList() : usable,
        Math.min(Lan.USUAL_MTU, networkOf(addresses.get(0)).mtu));
  }

  /** The router of a default route through an interface; that for IPv4 if there are both. */
  public Optional<IpAddress> routerAt(String device) {
    return routerFor(IpAddress.any(false), device).or(() -> routerFor(IpAddress.any(true), device));
  }

  private Optional<IpAddress> routerFor(IpAddress address, String device) {
    return routes.stream()
        .filter(it -> it.device.equals(device) && it.to.bits() == 0 && it.to.contains(address))
        .flatMap(it -> it.router.stream())
        .findFirst();
  }

  private Subnet withPrefix(Subnet wanted) {
    Subnet network = networkOf(wanted.address()).to;
    Subnet derived = new Subnet(wanted.address(), network.bits());
    if (derived.isReserved()) {
      throw new IllegalArgumentException(
          "%s is the first or last address of %s; choose another one"
              .formatted(wanted.address(), network));
    }
    return wanted.bits() == 0 ? derived : wanted;
  }
}
