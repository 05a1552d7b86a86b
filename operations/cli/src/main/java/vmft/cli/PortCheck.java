package vmft.cli;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import vmft.control.Registry;
import vmft.core.Failure;
import vmft.core.Program;
import vmft.core.VmftException;
import vmft.host.decisions.UpRequest;
import vmft.host.records.Blueprint;
import vmft.host.records.Setting;
import vmft.local.LocalMachine;
import vmft.net.Publication;
import vmft.run.Ports;
import vmft.tls.Hosts;

/** Refuses ports that a machine could not publish. */
final class PortCheck {
  private PortCheck() {}

  /** Refuses ports that belong to the hosts. */
  static void refusePortsOf(Hosts hosts, UpRequest request) {
    for (Publication port : portsOf(request)) {
      if (port.protocol() != Publication.Protocol.UDP && Ports.isOfHosts(port.port(), hosts)) {
        throw VmftException.badInput(
            Program.named("--publish: port %d belongs to ./vmft host; choose another one"),
            port.port());
      }
    }
  }

  private static List<Publication> portsOf(UpRequest request) {
    return Stream.ofNullable(request.given().get(Setting.PUBLISH))
        .flatMap(it -> Stream.of(it.split(" ")))
        .map(Publication::parse)
        .toList();
  }

  /** Checks the ports that a change adds to a machine whose hosts run. */
  static void requireFree(Registry registry, Blueprint present, Blueprint next) {
    if (registry.hosts().localFolder().isPresent()) {
      requireFree(
          next.ports().stream()
              .filter(it -> present.ports().stream().noneMatch(it::overlaps))
              .toList());
    }
  }

  /** Refuses a port that is taken on this computer. Its hosts would only keep trying. */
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
