package vmft.service;

import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * How a service reaches others, and is reached.
 *
 * @param networks its names in each of them. Services reach each other if they share one
 * @param ofMachine whether it has the machine's address and all its ports
 * @param ofService the service whose address and ports it shares
 * @param addresses that the operator has chosen for it
 * @param internal whether it reaches nothing outside the machine
 * @param links the service that each of these further names stands for
 * @param hosts further lines of its {@code /etc/hosts}
 * @param resolver lines of its {@code /etc/resolv.conf}
 */
public record Networking(
    Map<String, List<String>> networks,
    boolean ofMachine,
    Optional<String> ofService,
    List<String> addresses,
    boolean internal,
    Map<String, String> links,
    List<String> hosts,
    List<String> resolver,
    Optional<String> domain) {
  /** The address at which services reach the machine. */
  public static final String ROUTER = "10.0.3.1";

  public static final Networking OF_MACHINE =
      new Networking(
          Map.of(),
          true,
          Optional.empty(),
          List.of(),
          false,
          Map.of(),
          List.of(),
          List.of(),
          Optional.empty());

  /** The networking of a machine's only service, if it has an address of its own. */
  public static final Networking ALONE =
      new Networking(
          Map.of("default", List.of()),
          false,
          Optional.empty(),
          List.of(),
          false,
          Map.of(),
          List.of(),
          List.of(),
          Optional.empty());
}
