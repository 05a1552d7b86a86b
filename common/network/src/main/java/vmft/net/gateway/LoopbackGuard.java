package vmft.net.gateway;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import vmft.net.Flow;
import vmft.net.GatewayPort;
import vmft.net.LoopbackPorts;
import vmft.net.Publication.Protocol;
import vmft.packet.Ipv4Packet;

/** Decides which flows a guest may begin to its host's 127.0.0.1, and reports the others. */
final class LoopbackGuard {
  /** The most ports that get a line in the log. A guest that scans them all must not fill it. */
  private static final int MAX_REPORTS = 10;

  private final Consumer<String> notes;
  private final Set<LoopbackPorts.Range> reported = new HashSet<>();
  private volatile LoopbackPorts allowed;

  LoopbackGuard(LoopbackPorts allowed, Consumer<String> notes) {
    this.allowed = allowed;
    this.notes = notes;
  }

  /** Thread-safe. */
  void allow(LoopbackPorts ports) {
    allowed = ports;
  }

  boolean refuses(Flow flow) {
    Protocol protocol = flow.protocol() == Ipv4Packet.UDP ? Protocol.UDP : Protocol.TCP;
    if (!flow.peer().equals(GatewayPort.GATEWAY) || allowed.contain(flow.peerPort(), protocol)) {
      return false;
    }
    LoopbackPorts.Range port = new LoopbackPorts.Range(flow.peerPort(), flow.peerPort(), protocol);
    if (reported.size() < MAX_REPORTS && reported.add(port)) {
      notes.accept(
          "The guest was refused at %s, which is port %s of this host's 127.0.0.1. To allow that, add %s %2$s."
              .formatted(GatewayPort.GATEWAY, port, LoopbackPorts.OPTION));
    }
    return true;
  }
}
