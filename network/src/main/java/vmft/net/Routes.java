package vmft.net;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import vmft.packet.MacAddress;

/**
 * Decides through which host a frame of the guest leaves, if several hosts publish its ports. The
 * guest sees one gateway, and its answers must return through the host that the client has chosen.
 *
 * <p>A replica learns that from the frames that it receives. After a takeover it knows nothing, and
 * offers each frame to all hosts, of which only the flow's {@linkplain OwnFlows own} takes it. Not
 * thread-safe.
 */
public final class Routes {
  /** The destination of a frame that a host takes only if the flow is its own. */
  static final MacAddress IF_OWN = MacAddress.parse("52:55:0a:00:02:03");

  /**
   * @param closed whether either end has begun to close a TCP connection
   */
  private record Route(String host, boolean closed) {}

  /** A frame for one host. */
  public record Delivery(String host, byte[] frame) {}

  private final Map<Flow, Route> routes = Flow.table();

  /**
   * Learns from a frame for the guest.
   *
   * @param serves whether a host is up
   * @return false if the frame must be dropped. A client may use one port for connections to two
   *     hosts, which the guest could not tell apart; the first one stays.
   */
  public boolean admit(String host, byte[] frame, Predicate<String> serves) {
    Optional<Flow> flow = Flow.toGuest(frame);
    if (flow.isEmpty()) {
      return true;
    }
    Route known = routes.get(flow.get());
    boolean same = known != null && known.host.equals(host);
    if (!same
        && known != null
        && flow.get().protocol() == Flow.TCP
        && !known.closed
        && serves.test(known.host)) {
      return false;
    }
    boolean wasClosed = same && known.closed && !flow.get().isOpenedBy(frame);
    routes.put(flow.get(), new Route(host, wasClosed || flow.get().isClosedBy(frame)));
    return true;
  }

  /**
   * @param hosts the first one carries the guest's own new connections.
   */
  public List<Delivery> route(byte[] frame, List<String> hosts) {
    Optional<Flow> flow = Flow.fromGuest(frame);
    Route known = flow.filter(it -> !it.isOpenedBy(frame)).map(routes::get).orElse(null);
    if (known != null && hosts.contains(known.host)) {
      if (flow.get().isClosedBy(frame)) {
        routes.put(flow.get(), new Route(known.host, true));
      }
      return List.of(new Delivery(known.host, frame));
    }
    List<Delivery> deliveries = new ArrayList<>();
    for (String host : hosts) {
      if (deliveries.isEmpty() || !Flow.isIpv4(frame)) { // every gateway has to see ARP
        deliveries.add(new Delivery(host, frame));
      } else if (flow.filter(it -> !it.isOpenedBy(frame)).isPresent()) {
        deliveries.add(new Delivery(host, readdressed(frame, IF_OWN)));
      }
    }
    return deliveries;
  }

  static byte[] readdressed(byte[] frame, MacAddress destination) {
    byte[] copy = frame.clone();
    ByteBuffer.wrap(copy)
        .putShort((short) (destination.bits() >>> 32))
        .putInt((int) destination.bits());
    return copy;
  }
}
