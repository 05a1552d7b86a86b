package vmft.net.tap;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import vmft.linux.Errno;
import vmft.linux.Libc;
import vmft.linux.Native;
import vmft.net.address.HostRoutes;
import vmft.net.address.IpAddress;
import vmft.net.address.Lan;
import vmft.net.address.ResolverFile;
import vmft.net.address.Subnet;
import vmft.packet.MacAddress;

/** The routes, addresses and neighbours of this host. The public methods need no rights. */
public final class HostNetwork {
  private static final int GET_ADDRESSES = 22;
  private static final int GET_ROUTES = 26;
  private static final int NEW_NEIGHBOUR = 28;
  private static final int GET_NEIGHBOURS = 30;

  // Sizes of the kernel's ifaddrmsg, rtmsg and ndmsg
  private static final int ADDRESS_BYTES = 8;
  private static final int ROUTE_BYTES = 12;
  private static final int NEIGHBOUR_BYTES = 12;

  // Attributes
  private static final int ADDRESS = 1;
  private static final int LOCAL_ADDRESS = 2;
  private static final int MAC = 2;
  private static final int DEVICE = 4;
  private static final int ROUTER = 5;

  private static final byte MAIN_TABLE = (byte) 254;
  private static final short REACHABLE = 2;
  private static final long NET_ADMIN_AND_RAW = 1 << 12 | 1 << 13;
  private static final int PING_MILLIS = 500;

  /** The later files name the servers behind a local one, such as systemd's 127.0.0.53. */
  private static final List<String> RESOLVER_FILES =
      List.of(
          "/etc/resolv.conf",
          "/run/systemd/resolve/resolv.conf",
          "/run/NetworkManager/no-stub-resolv.conf",
          "/run/dnsmasq/resolv.conf");

  private HostNetwork() {}

  /** See {@link HostRoutes#lanFor}. */
  public static Lan lanFor(List<Subnet> wanted) {
    return routes()
        .lanFor(
            wanted,
            resolverFiles()
                .flatMap(it -> it.nameServers().stream())
                .flatMap(it -> IpAddress.parse(it).stream())
                .toList());
  }

  /** The domains in which this host looks short names up. */
  public static List<String> searchDomains() {
    return resolverFiles().flatMap(it -> it.searchDomains().stream()).distinct().toList();
  }

  private static Stream<ResolverFile> resolverFiles() {
    return RESOLVER_FILES.stream().map(it -> ResolverFile.parse(lines(it)));
  }

  /** Whether this process has the rights for an {@link AddressPort}. */
  public static boolean mayShareCard() {
    return lines("/proc/thread-self/status").stream()
        .filter(it -> it.startsWith("CapEff:"))
        .map(it -> it.substring("CapEff:".length()).strip())
        .anyMatch(it -> (Long.parseUnsignedLong(it, 16) & NET_ADMIN_AND_RAW) == NET_ADMIN_AND_RAW);
  }

  private static List<String> lines(String file) {
    try {
      return Files.readAllLines(Path.of(file), ISO_8859_1);
    } catch (IOException e) {
      return List.of();
    }
  }

  /**
   * The device that has an address, which may be this host. An old entry in the neighbour table
   * proves nothing, so this misses a known neighbour that ignores pings.
   */
  public static Optional<MacAddress> userOf(IpAddress address) {
    NetworkDevice card = new NetworkDevice(routes().deviceFor(List.of(address)));
    if (addressesOf(card).contains(address)) {
      return Optional.of(card.macAddress());
    }
    boolean known = neighbour(address).isPresent();
    return answersPing(address, PING_MILLIS) || !known ? neighbour(address) : Optional.empty();
  }

  static boolean answersPing(IpAddress address, int timeoutMillis) {
    try {
      return address.toInetAddress().isReachable(timeoutMillis);
    } catch (IOException e) {
      return false;
    }
  }

  private static Optional<MacAddress> neighbour(IpAddress address) {
    return dump(GET_NEIGHBOURS, NEIGHBOUR_BYTES)
        .filter(it -> ip(it, NEIGHBOUR_BYTES, ADDRESS).equals(Optional.of(address)))
        .flatMap(it -> macIn(it).stream())
        .findFirst();
  }

  private static Optional<MacAddress> macIn(byte[] neighbour) {
    return Netlink.find(neighbour, NEIGHBOUR_BYTES, MAC)
        .filter(it -> it.length == MacAddress.BYTES)
        .map(MacAddress::of);
  }

  /** Makes an ordinary entry in the neighbour table. It expires, and announcements replace it. */
  static void learn(IpAddress address, NetworkDevice card) {
    byte[] entry = new byte[NEIGHBOUR_BYTES];
    Native.struct(entry)
        .put((byte) Linux.familyOf(address))
        .putInt(4, card.index())
        .putShort(8, REACHABLE);
    try (Netlink kernel = new Netlink(Netlink.ROUTE)) {
      kernel.ask(
          Netlink.message(
              NEW_NEIGHBOUR,
              Netlink.CREATE | Netlink.REPLACE | Netlink.ACK,
              entry,
              Netlink.attribute(ADDRESS, address.toBytes()),
              Netlink.attribute(MAC, card.macAddress().toBytes())));
    }
  }

  static Set<IpAddress> addressesOf(NetworkDevice card) {
    return allSubnetsOf(card).map(Subnet::address).collect(Collectors.toSet());
  }

  /** A card's addresses, without link-local ones. The neighbours of a guest's come first. */
  static List<Subnet> subnetsOf(NetworkDevice card, List<IpAddress> ofGuest) {
    return allSubnetsOf(card)
        .filter(it -> it.address().isUnicast())
        .sorted(
            Comparator.comparing((Subnet it) -> ofGuest.stream().noneMatch(it::contains))
                .thenComparing(it -> it.address().isIpv6()))
        .toList();
  }

  private static Stream<Subnet> allSubnetsOf(NetworkDevice card) {
    int index = card.index();
    return dump(GET_ADDRESSES, ADDRESS_BYTES)
        .filter(it -> Native.struct(it).getInt(4) == index)
        .flatMap(entry ->
            ip(entry, ADDRESS_BYTES, LOCAL_ADDRESS)
                .or(() -> ip(entry, ADDRESS_BYTES, ADDRESS))
                .map(it -> new Subnet(it, entry[1] & 0xff))
                .stream());
  }

  /** The other devices that the kernel has found behind a card. */
  static List<IpAddress> neighboursAt(NetworkDevice card) {
    int index = card.index();
    MacAddress own = card.macAddress();
    return dump(GET_NEIGHBOURS, NEIGHBOUR_BYTES)
        .filter(it -> Native.struct(it).getInt(4) == index)
        .filter(it -> macIn(it).filter(mac -> !mac.equals(own) && !mac.isMulticast()).isPresent())
        .flatMap(it -> ip(it, NEIGHBOUR_BYTES, ADDRESS).stream())
        .toList();
  }

  /** The devices that bridges have seen at the ports with these indices. */
  static Set<MacAddress> devicesAt(Set<Integer> ports) {
    byte[] header = new byte[NEIGHBOUR_BYTES];
    header[0] = Linux.AF_BRIDGE;
    try (Netlink kernel = new Netlink(Netlink.ROUTE)) {
      return kernel.ask(Netlink.message(GET_NEIGHBOURS, Netlink.DUMP, header)).stream()
          .filter(it -> ports.contains(Native.struct(it).getInt(4)))
          .flatMap(it -> macIn(it).stream())
          .collect(Collectors.toSet());
    }
  }

  static HostRoutes routes() {
    return new HostRoutes(
        dump(GET_ROUTES, ROUTE_BYTES)
            .filter(it -> it[4] == MAIN_TABLE)
            .flatMap(it -> route(it).stream())
            .toList());
  }

  private static Optional<HostRoutes.Route> route(byte[] entry) {
    IpAddress network =
        ip(entry, ROUTE_BYTES, ADDRESS).orElse(IpAddress.any(entry[0] == Libc.AF_INET6));
    Subnet to = new Subnet(network, entry[1] & 0xff);
    try {
      return Netlink.find(entry, ROUTE_BYTES, DEVICE)
          .map(it -> NetworkDevice.withIndex(Native.struct(it).getInt()))
          .filter(NetworkDevice::isEthernet)
          .map(it -> new HostRoutes.Route(to, ip(entry, ROUTE_BYTES, ROUTER), it.name(), it.mtu()));
    } catch (Errno e) { // the interface was removed meanwhile
      return Optional.empty();
    }
  }

  private static Optional<IpAddress> ip(byte[] entry, int offset, int attribute) {
    return Netlink.find(entry, offset, attribute)
        .map(it -> IpAddress.at(it, 0, entry[0] == Libc.AF_INET6));
  }

  private static Stream<byte[]> dump(int table, int headerBytes) {
    try (Netlink kernel = new Netlink(Netlink.ROUTE)) {
      return kernel.ask(Netlink.message(table, Netlink.DUMP, new byte[headerBytes])).stream()
          .filter(it -> it[0] == Libc.AF_INET || it[0] == Libc.AF_INET6);
    }
  }
}
