package vmft.net;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import vmft.packet.EthernetFrame;
import vmft.packet.MacAddress;
import vmft.packet.TcpSegment;

/**
 * Decides through which host a frame of the guest leaves, if several hosts publish its ports. The
 * guest sees one gateway, and its answers must return through the host that the client has chosen.
 *
 * <p>A replica learns that from the frames that it receives. After a takeover it knows nothing, and
 * offers each frame to all hosts, of which only the flow's {@linkplain OwnConnections own} takes
 * it. Not thread-safe.
 */
public final class Routes {
  /** The destination of a frame that a host takes only if the flow is its own. */
  public static final MacAddress IF_OWN = MacAddress.parse("52:55:0a:00:02:03");

  private enum Phase {
    /** The guest may still have a connection with the same ports through another host. */
    OPENING,
    OPEN,
    /** One end has sent its FIN. */
    CLOSING
  }

  private record Route(String host, Phase phase) {}

  /** A frame for one host. */
  public record Delivery(String host, byte[] frame) {}

  private final Map<Flow, Route> routes = LruTable.of(Flow.MAX);

  /** The flows of fragmented datagrams. Only the first fragment has the ports. */
  private final Map<Fragments.Id, Flow> fragmented = LruTable.of(Fragments.MAX_UNFINISHED);

  /**
   * Learns from a frame for the guest.
   *
   * @param serves whether a host is up
   * @return false if the frame must be answered with {@link #inUse} instead. A client may use one
   *     port for connections to two hosts, which the guest could not tell apart.
   */
  public boolean admit(String host, byte[] frame, Predicate<String> serves) {
    Flow flow = Flow.toGuest(frame).orElse(null);
    if (flow == null) {
      return true;
    }
    Segment segment = Segment.parse(frame).orElse(null);
    Route known = routes.get(flow);
    boolean same = known != null && known.host.equals(host);
    if (segment == null) {
      routes.put(flow, new Route(host, Phase.OPEN));
    } else if (segment.has(TcpSegment.RST)) {
      routes.remove(flow);
    } else if (!segment.opens()) {
      boolean closing = segment.has(TcpSegment.FIN) || (same && known.phase == Phase.CLOSING);
      routes.put(flow, new Route(host, closing ? Phase.CLOSING : Phase.OPEN));
    } else if (known == null || same || known.phase == Phase.CLOSING || !serves.test(known.host)) {
      routes.put(flow, new Route(host, Phase.OPENING));
    } else {
      return false;
    }
    return true;
  }

  /**
   * What TCP answers to a SYN whose ports are in use: an acknowledgement of something else. The
   * gateway then tries another port.
   */
  public static byte[] inUse(byte[] syn) {
    Segment refused = Segment.parse(syn).orElseThrow();
    return refused.answer(Segment.ACK, 0, refused.sequence() - 1, 0, new byte[0]);
  }

  /**
   * @param hosts the first one carries the guest's own new connections.
   */
  public List<Delivery> route(byte[] frame, List<String> hosts) {
    Optional<Flow> flow = flowOf(frame);
    Optional<Segment> segment = Segment.parse(frame);
    Optional<String> known = flow.flatMap(it -> hostOf(it, segment)).filter(hosts::contains);
    if (known.isPresent()) {
      return List.of(new Delivery(known.get(), frame));
    }
    List<Delivery> deliveries = new ArrayList<>();
    for (String host : hosts) {
      if (deliveries.isEmpty() || !Flow.isIpv4(frame)) { // every gateway has to see ARP
        deliveries.add(new Delivery(host, frame));
      } else if (flow.isPresent() && segment.filter(Segment::opens).isEmpty()) {
        deliveries.add(new Delivery(host, EthernetFrame.addressTo(IF_OWN, frame.clone())));
      }
    }
    return List.copyOf(deliveries);
  }

  private Optional<Flow> flowOf(byte[] frame) {
    Optional<Flow> flow = Flow.fromGuest(frame);
    Optional<Fragments.Id> datagram = Fragments.Id.of(frame);
    flow.ifPresent(first -> datagram.ifPresent(id -> fragmented.put(id, first)));
    return flow.or(() -> datagram.map(fragmented::get));
  }

  /** Returns the host of a flow, and learns from the guest's segment. */
  private Optional<String> hostOf(Flow flow, Optional<Segment> segment) {
    Route known = routes.get(flow);
    if (known != null && segment.isPresent()) {
      boolean answersSyn = segment.get().has(TcpSegment.SYN | TcpSegment.RST);
      if (segment.get().opens() || (known.phase == Phase.OPENING && !answersSyn)) {
        routes.remove(flow); // the segment belongs to another connection than the route
        return Optional.empty();
      }
      if (segment.get().has(TcpSegment.RST)) {
        routes.remove(flow);
      } else if (segment.get().has(TcpSegment.FIN)) {
        routes.put(flow, new Route(known.host, Phase.CLOSING));
      }
    }
    return Optional.ofNullable(known).map(Route::host);
  }
}
