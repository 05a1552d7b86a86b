package vmft.cli;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.VmftException;
import vmft.host.records.Blueprint;
import vmft.local.LocalMachine;
import vmft.net.Publication;

/**
 * Refuses a port that is taken on one computer. Hosts would keep trying, because on a list another
 * one may have the port.
 */
final class LocalPorts {
  private LocalPorts() {}

  /** Checks the ports that an update adds to a running machine. */
  static void requireFree(Registry registry, Blueprint present, Blueprint next) {
    if (registry.hosts().localFolder().isPresent()) {
      requireFree(
          next.ports().stream()
              .filter(it -> present.ports().stream().noneMatch(it::overlaps))
              .toList());
    }
  }

  static void requireFree(List<Publication> ports) {
    for (Publication port : ports) {
      InetSocketAddress address = new InetSocketAddress(port.host(), port.port());
      try (ServerSocket tcp = new ServerSocket();
          DatagramSocket udp = new DatagramSocket(null)) {
        if (port.protocol() == Publication.Protocol.UDP) {
          udp.bind(address);
        } else {
          tcp.bind(address);
        }
      } catch (IOException e) {
        throw new VmftException(
            Failure.BAD_INPUT,
            "cannot publish port %d of %s: %s; choose another one"
                .formatted(
                    port.port(),
                    port.host(),
                    publisherOf(port)
                        .map(it -> "the machine " + it + " has it")
                        .orElse(e.getMessage())),
            e);
      }
    }
  }

  private static Optional<String> publisherOf(Publication port) {
    return LocalMachine.all().stream()
        .filter(LocalMachine::hasRunningHosts)
        .map(it -> ListedHosts.machines(LocalHostOptions.tlsOf(it), note -> {}).list())
        .flatMap(it -> it.fleet().stream())
        .flatMap(it -> it.published().entrySet().stream())
        .filter(it -> it.getValue().stream().anyMatch(port::overlaps))
        .map(Map.Entry::getKey)
        .findFirst();
  }
}
