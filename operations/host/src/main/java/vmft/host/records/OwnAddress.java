package vmft.host.records;

import java.util.List;
import java.util.Optional;
import vmft.core.Program;
import vmft.net.address.IpAddress;
import vmft.net.address.Refusals;

/** What the records say against giving a machine an address without a bridge. */
public final class OwnAddress {
  /** Whether the replicas that a host starts can have such an address. */
  public enum Support {
    YES,
    LACKS_RIGHTS,
    /** The host cannot even read the machine's description. */
    OLD_RELEASE
  }

  private OwnAddress() {}

  /** One line that says what to do; empty if nothing is in the way. */
  public static Optional<String> obstacle(
      Fleet fleet, String name, List<IpAddress> wanted, boolean detached) {
    for (MachineRecord other : fleet.machines().values()) {
      for (IpAddress address : of(other)) {
        if (wanted.contains(address) && !other.name().equals(name)) {
          return Optional.of(
              Program.named(
                      "%s belongs to %s; choose another address, or free it: ./vmft remove %2$s")
                  .formatted(address, other.name()));
        }
      }
    }
    return hostsWith(Support.OLD_RELEASE, fleet)
        .map(it ->
            "the release on %s needs a bridge for that; upgrade vmft there, or use --publish"
                .formatted(it))
        .or(() ->
            hostsWith(Support.LACKS_RIGHTS, fleet)
                .filter(it -> detached)
                .map(it -> Program.named("./vmft host on ") + it + " " + Refusals.LACKS_RIGHTS));
  }

  /** The fixed addresses of a machine, also on a bridge. */
  public static List<IpAddress> of(MachineRecord machine) {
    return machine.described().map(it -> it.blueprint().addresses()).orElse(List.of());
  }

  private static Optional<String> hostsWith(Support support, Fleet fleet) {
    return fleet.hosts().stream()
        .filter(it -> it.takesReplicas() && it.facts().orElseThrow().addresses() == support)
        .map(HostRecord::name)
        .reduce((one, other) -> one + " and " + other);
  }
}
