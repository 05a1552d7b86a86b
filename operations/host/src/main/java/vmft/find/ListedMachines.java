package vmft.find;

import java.util.List;
import java.util.Optional;
import vmft.host.commands.Checkup;
import vmft.host.records.Fleet;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/**
 * What a list of hosts has answered about its machines.
 *
 * @param hosts empty if there are none to ask
 * @param fleet empty without hosts or a majority
 * @param checkups of the machines that were asked for
 * @param failure why the arbiter did not answer
 */
public record ListedMachines(
    TlsSettings tls,
    Optional<Hosts> hosts,
    Optional<Fleet> fleet,
    List<Checkup> checkups,
    Optional<String> failure) {

  /** Whether the arbiter has answered, and has a machine with this name, given without hash. */
  public boolean has(String name) {
    return fleet.filter(it -> it.names().contains(name)).isPresent();
  }

  static ListedMachines none(TlsSettings tls) {
    return new ListedMachines(tls, Optional.empty(), Optional.empty(), List.of(), Optional.empty());
  }
}
