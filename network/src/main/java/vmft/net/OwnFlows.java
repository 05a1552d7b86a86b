package vmft.net;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import vmft.packet.EthernetFrame;

/**
 * The flows that pass through one of several hosts that publish a machine's ports; see {@link
 * Routes}. Its gateway would reset the connection of another host. Not thread-safe.
 */
public final class OwnFlows {
  private final Map<Flow, Boolean> flows = Flow.table();
  private final Set<Integer> datagramPorts;

  /**
   * @param datagramPorts the guest's UDP ports that are published
   */
  public OwnFlows(Set<Integer> datagramPorts) {
    this.datagramPorts = Set.copyOf(datagramPorts);
  }

  /** Learns from a frame of this host's gateway. */
  public void toGuest(byte[] frame) {
    Flow.toGuest(frame).ifPresent(flow -> flows.put(flow, true));
  }

  /** The frame for this host's gateway; empty if it is another host's. */
  public Optional<byte[]> fromGuest(byte[] frame) {
    Optional<Flow> flow = Flow.fromGuest(frame);
    boolean own = flow.map(flows::get).isPresent();
    if (EthernetFrame.destinationOf(frame).equals(Routes.IF_OWN)) {
      return own ? Optional.of(Routes.readdressed(frame, GatewayPort.MAC)) : Optional.empty();
    }
    return own || flow.isEmpty() || opens(flow.get(), frame)
        ? Optional.of(frame)
        : Optional.empty();
  }

  private boolean opens(Flow flow, byte[] frame) {
    return flow.protocol() == Flow.UDP
        ? !datagramPorts.contains(flow.guestPort())
        : flow.isOpenedBy(frame);
  }
}
