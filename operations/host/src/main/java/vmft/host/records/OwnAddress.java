package vmft.host.records;

import java.util.List;
import java.util.Optional;
import vmft.core.Program;
import vmft.net.address.IpAddress;
import vmft.net.address.Refusals;

/** What the records say against giving a machine an address without a bridge. */
public final class OwnAddress {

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
    return fleet.hosts().stream()
        .filter(it -> detached && it.takesReplicas() && !it.facts().orElseThrow().addresses())
        .map(HostRecord::name)
        .reduce((one, other) -> one + " and " + other)
        .map(it -> Program.named("./vmft host on ") + it + " " + Refusals.LACKS_RIGHTS);
  }

  /** The fixed addresses of a machine, also on a bridge. */
  public static List<IpAddress> of(MachineRecord machine) {
    return machine.described().map(it -> it.blueprint().addresses()).orElse(List.of());
  }
}
