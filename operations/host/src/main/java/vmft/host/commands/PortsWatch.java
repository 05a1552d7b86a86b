package vmft.host.commands;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.TimeLimit;
import vmft.core.VmftException;
import vmft.host.records.Fleet;
import vmft.host.records.HostFacts;
import vmft.host.records.HostRecord;
import vmft.host.records.OpenPorts;
import vmft.net.Publication;

/**
 * Waits until the hosts have opened the ports of a running machine, and have closed its old ones.
 *
 * @param progress receives lines for the operator
 */
record PortsWatch(Registry registry, String name, Consumer<String> progress) {
  private static final Duration TIMEOUT = TimeLimit.ofMinutes(1);
  private static final Duration POLL = Duration.ofMillis(50);

  /**
   * @throws VmftException if no host has one of the ports
   */
  void await() throws IOException, InterruptedException {
    long end = System.nanoTime() + TIMEOUT.toNanos();
    Fleet fleet = registry.read();
    for (; !behind(fleet).isEmpty(); fleet = registry.read()) {
      if (System.nanoTime() - end > 0) {
        progress.accept(
            "WARNING: the ports of %s have not changed yet on %s."
                .formatted(name, names(behind(fleet))));
        return;
      }
      Thread.sleep(POLL);
    }
    List<HostRecord> hosts = publishers(fleet);
    for (Publication port : fleet.published().getOrDefault(name, List.of())) {
      List<HostRecord> failed =
          hosts.stream().filter(it -> portsOf(it).failed().contains(port.port())).toList();
      String problem =
          "%s is updated, but port %d cannot be opened on %s; stop the program that has it, or choose another port"
              .formatted(
                  name, port.port(), fleet.isOneComputer() ? "this computer" : names(failed));
      if (!failed.isEmpty() && failed.equals(hosts)) {
        throw new VmftException(Failure.FAILED, problem);
      } else if (!failed.isEmpty()) {
        progress.accept("WARNING: " + problem + ".");
      }
    }
  }

  private static List<HostRecord> publishers(Fleet fleet) {
    return fleet.hosts().stream()
        .filter(it -> it.present().flatMap(HostFacts::gateway).isPresent())
        .toList();
  }

  private static List<HostRecord> behind(Fleet fleet) {
    return publishers(fleet).stream().filter(it -> portsOf(it).isBehind(fleet)).toList();
  }

  private static OpenPorts portsOf(HostRecord host) {
    return host.present().orElseThrow().ports();
  }

  private static String names(List<HostRecord> hosts) {
    return hosts.stream().map(HostRecord::name).collect(Collectors.joining(", "));
  }
}
