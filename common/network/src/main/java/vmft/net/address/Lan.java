package vmft.net.address;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The network settings of a guest with fixed addresses.
 *
 * @param subnets at most one for each version of IP
 * @param routers the first of each version counts
 */
public record Lan(
    List<Subnet> subnets, List<IpAddress> routers, List<IpAddress> nameServers, int mtu) {
  static final int USUAL_MTU = 1500;

  /**
   * Parses what {@link #text} has returned.
   *
   * @throws IllegalArgumentException for other text, like the other methods that take text
   */
  public static Lan parse(String text) {
    String[] parts = text.split(";", -1);
    if (parts.length != 4 || parts[0].isBlank()) {
      throw new IllegalArgumentException("expected the settings of a network, in four parts");
    }
    return new Lan(words(parts[0], Subnet::parse), List.of(), List.of(), Integer.parseInt(parts[3]))
        .preferring(parts[1], parts[2]);
  }

  /** Parses a network that has only addresses, separated by blanks. */
  public static Lan of(String subnets) {
    return new Lan(words(subnets, Subnet::parse), List.of(), List.of(), USUAL_MTU);
  }

  /**
   * Returns this network with the routers and name servers that an operator has chosen, separated
   * by blanks.
   */
  public Lan preferring(String chosenRouters, String chosenServers) {
    return new Lan(
        subnets,
        Stream.concat(words(chosenRouters, IpAddress::parse).stream(), routers.stream()).toList(),
        chosenServers.isEmpty() ? nameServers : words(chosenServers, IpAddress::parse),
        mtu);
  }

  private static <T> List<T> words(String text, Function<String, Optional<T>> parser) {
    return Stream.of(text.split(" "))
        .filter(it -> !it.isEmpty())
        .map(it ->
            parser
                .apply(it)
                .orElseThrow(
                    () -> new IllegalArgumentException("expected an address, found '" + it + "'")))
        .toList();
  }

  public List<IpAddress> addresses() {
    return subnets.stream().map(Subnet::address).toList();
  }

  public String text() {
    return String.join(
        ";", join(subnets, " "), join(routers, " "), join(nameServers, " "), Integer.toString(mtu));
  }

  /** Guests of release 1.0.0 read only the arguments for IPv4, with one value each. */
  public String kernelArguments() {
    List<String> arguments = new ArrayList<>();
    for (Subnet subnet : subnets) {
      boolean ipv6 = subnet.address().isIpv6();
      arguments.add((ipv6 ? "vmft.address6=" : "vmft.address=") + subnet);
      first(routers, ipv6)
          .ifPresent(it -> arguments.add((ipv6 ? "vmft.gateway6=" : "vmft.gateway=") + it));
    }
    Optional<IpAddress> dns = first(nameServers, false);
    dns.ifPresent(it -> arguments.add("vmft.dns=" + it));
    if (!nameServers.equals(dns.stream().toList())) {
      arguments.add("vmft.resolvers=" + join(nameServers, ","));
    }
    if (mtu != USUAL_MTU) {
      arguments.add("vmft.mtu=" + mtu);
    }
    return join(arguments, " ");
  }

  private static Optional<IpAddress> first(List<IpAddress> addresses, boolean ipv6) {
    return addresses.stream().filter(it -> it.isIpv6() == ipv6).findFirst();
  }

  private static String join(List<?> values, String separator) {
    return values.stream().map(Object::toString).collect(Collectors.joining(separator));
  }
}
