package vmft.watch;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import vmft.control.ArbiterRecords;
import vmft.control.MachineRecord;
import vmft.control.ReplicaReport;
import vmft.run.OfferedMachine;
import vmft.tls.Hosts;
import vmft.tls.TlsSettings;

/**
 * The machines that run on other hosts of the list.
 *
 * @param replicas the live ones
 * @param notes one line for each machine about which nothing else is known
 */
public record OtherHosts(List<ReplicaReport> replicas, List<String> notes) {
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  /**
   * @param here the replicas on this host, which need not be asked again
   */
  public static OtherHosts ask(TlsSettings tls, List<ReplicaReport> here) {
    OtherHosts found = new OtherHosts(new ArrayList<>(), new ArrayList<>());
    Optional<Hosts> hosts = tls.folder().flatMap(Hosts::read);
    if (hosts.isPresent()) {
      Set<String> liveHere =
          here.stream()
              .filter(replica -> replica.status().state().isLive())
              .map(ReplicaReport::machine)
              .collect(Collectors.toSet());
      try (ArbiterRecords records = new ArbiterRecords(hosts.get(), tls)) {
        Map<String, MachineRecord> machines = records.machines();
        machines.keySet().removeAll(liveHere);
        machines.forEach((id, record) -> found.add(id, record, tls));
      } catch (IOException e) {
        found.notes.add("Machines on other hosts are unknown: " + e.getMessage() + ".");
      }
    }
    return found;
  }

  private void add(String id, MachineRecord record, TlsSettings tls) {
    if (record.address().isEmpty()) {
      return; // it is off
    }
    try {
      ReplicaReport live = OfferedMachine.status(record.address().get(), tls, PATIENCE);
      if (live.machine().equals(id)) {
        replicas.add(live.elsewhere());
        return;
      }
    } catch (IOException e) {
      // its host is dead, or cannot be reached from here
    }
    notes.add(record.silent(id));
  }
}
