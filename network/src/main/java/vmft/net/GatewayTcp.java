package vmft.net;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import vmft.net.Segment.Header;
import vmft.net.Segment.Route;
import vmft.packet.EthernetFrame;
import vmft.packet.MacAddress;
import vmft.packet.TcpSegment;

/**
 * Stands between the switch and passt, so that TCP connections survive lost frames and long
 * outages; see {@link GatewayConnection}. Other frames pass unchanged.
 *
 * <p>Confined to one thread; times are milliseconds of a monotonic clock.
 */
public final class GatewayTcp {
  /** Call {@link #tick} this often. */
  public static final long TICK_MILLIS = 500;

  /** More than a guest serves. The connection that has been idle longest loses its protection. */
  static final int MAX_OPEN = 65_536;

  /** Enough for the connections that end while frames are being lost. */
  static final int MAX_ENDED = 1024;

  private final Consumer<byte[]> toGuest;
  private final Consumer<byte[]> toPasst;

  // By their route to the guest, least recently used first.
  private final Map<Route, GatewayConnection> open = new LinkedHashMap<>();
  private final Map<Route, GatewayConnection> ended = new LinkedHashMap<>();

  private MacAddress guest = MacAddress.BROADCAST;

  /** Neither consumer may call this object. */
  public GatewayTcp(Consumer<byte[]> toGuest, Consumer<byte[]> toPasst) {
    this.toGuest = toGuest;
    this.toPasst = toPasst;
  }

  public void fromGuest(byte[] frame, long nowMillis) {
    guest = EthernetFrame.sourceOf(frame);
    Segment segment = Segment.parse(frame).orElse(null);
    Route route = segment == null ? null : segment.route().reversed();
    GatewayConnection connection = segment == null ? null : take(route, segment);
    if (connection == null) {
      toPasst.accept(frame);
    } else {
      connection.fromGuest(segment, nowMillis);
      put(route, connection);
    }
  }

  public void fromPasst(byte[] frame, long nowMillis) {
    Segment segment = Segment.parse(frame).orElse(null);
    Route route = segment == null ? null : segment.route();
    GatewayConnection connection = segment == null ? null : take(route, segment);
    if (connection == null) {
      toGuest.accept(frame);
    } else {
      connection.fromPasst(segment, nowMillis);
      put(route, connection);
    }
  }

  public void tick(long nowMillis) {
    open.values().forEach(connection -> connection.tick(nowMillis));
  }

  /** The machine has a new primary or a new cable, so it may have missed any frame. */
  public void repeat(long nowMillis) {
    for (Map<Route, GatewayConnection> connections : List.of(open, ended)) {
      connections.values().forEach(connection -> connection.repeat(nowMillis));
    }
  }

  /** Removes the segment's connection from the tables, or begins one. Null if it is unknown. */
  private GatewayConnection take(Route route, Segment segment) {
    GatewayConnection known = open.containsKey(route) ? open.remove(route) : ended.remove(route);
    boolean begins =
        segment.has(TcpSegment.SYN)
            && !segment.has(Segment.ACK | TcpSegment.RST)
            && (known == null || known.hasEnded() || !known.beganWith(segment));
    return begins ? new GatewayConnection(new Cable(route)) : known;
  }

  private void put(Route route, GatewayConnection connection) {
    Map<Route, GatewayConnection> table = connection.hasEnded() ? ended : open;
    if (table.size() == (connection.hasEnded() ? MAX_ENDED : MAX_OPEN)) {
      table.remove(table.keySet().iterator().next());
    }
    table.put(route, connection);
  }

  private final class Cable implements GatewayConnection.Cable {
    private final Route route;

    Cable(Route route) {
      this.route = route;
    }

    @Override
    public void toGuest(Header header, byte[] data) {
      toGuest.accept(Segment.encode(GatewayPort.MAC, guest, route, header, data));
    }

    @Override
    public void toGuest(Segment segment) {
      toGuest.accept(segment.frame().bytes());
    }

    @Override
    public void toPasst(Header header) {
      toPasst.accept(Segment.encode(guest, GatewayPort.MAC, route.reversed(), header, new byte[0]));
    }

    @Override
    public void toPasst(Segment segment) {
      toPasst.accept(segment.frame().bytes());
    }
  }
}
