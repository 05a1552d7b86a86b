package vmft.net;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import vmft.net.Segment.Header;
import vmft.net.Segment.Route;
import vmft.packet.ArpPacket;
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

  /** More than usually arrive while passt answers. Then the next tick tries again. */
  private static final int MAX_HELD = 256;

  /** A guest that runs has answered a new gateway by then. */
  private static final int TICKS_TO_FIND_GUEST = 6;

  private final Consumer<byte[]> toGuest;
  private final Consumer<byte[]> toPasst;

  // By their route to the guest, least recently used first.
  private final Map<Route, GatewayConnection> open = new LinkedHashMap<>();
  private final Map<Route, GatewayConnection> ended = new LinkedHashMap<>();

  /** Connections whose timer passt is restarting, and the frames that wait for that. */
  private List<GatewayConnection> restarting = List.of();

  private final List<byte[]> held = new ArrayList<>();

  /** The broadcast address until the guest has sent a frame. */
  private MacAddress guest = MacAddress.BROADCAST;

  private long ticks;
  private final PasstBarrier barrier = new PasstBarrier(this::sendArp);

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
      send(frame);
    } else {
      connection.fromGuest(segment, nowMillis);
      put(route, connection);
    }
  }

  public void fromPasst(byte[] frame, long nowMillis) {
    Segment segment = Segment.parse(frame).orElse(null);
    if (segment == null && barrier.takes(frame)) {
      return;
    }
    if (segment != null && segment.has(TcpSegment.SYN) && lacksGuest()) {
      new Cable(segment.route())
          .toPasst(new Header(TcpSegment.RST | Segment.ACK, 0, segment.end(), 0));
      return;
    }
    Route route = segment == null ? null : segment.route();
    GatewayConnection connection = segment == null ? null : take(route, segment);
    if (connection == null) {
      toGuest.accept(frame);
    } else {
      connection.fromPasst(segment, nowMillis);
      put(route, connection);
    }
  }

  /**
   * Whether the guest boots or is stopped, so that new connections are refused. passt of Debian 12
   * would keep a core busy for each one whose client has given up.
   */
  private boolean lacksGuest() {
    return guest.equals(MacAddress.BROADCAST) && ticks >= TICKS_TO_FIND_GUEST;
  }

  public void tick(long nowMillis) {
    ticks++;
    finishRestart();
    barrier.askAgain();
    open.values().forEach(connection -> connection.tick(nowMillis));
    restartTimers(open.values().stream().filter(one -> one.hasSilentPeer(nowMillis)).toList());
  }

  /** Of a connection's segments in a batch, only the last counts. So later frames must wait. */
  private void restartTimers(List<GatewayConnection> connections) {
    if (!connections.isEmpty()) {
      connections.forEach(GatewayConnection::restartTimer);
      barrier.afterRead(this::finishRestart);
      restarting = connections;
    }
  }

  private void finishRestart() {
    List<GatewayConnection> closedWindows = restarting;
    restarting = List.of();
    held.forEach(toPasst);
    held.clear();
    closedWindows.stream()
        .filter(connection -> !connection.hasEnded())
        .forEach(GatewayConnection::acknowledgeToPasst);
  }

  private void sendArp(ArpPacket question) {
    send(
        new EthernetFrame(
                GatewayPort.MAC,
                guest,
                EthernetFrame.ARP,
                question.toFrame(GatewayPort.MAC).payload())
            .encode());
  }

  private void send(byte[] frame) {
    if (restarting.isEmpty()) {
      toPasst.accept(frame);
    } else {
      held.add(frame);
      if (held.size() == MAX_HELD) {
        finishRestart();
      }
    }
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

  /** passt broadcasts until it has heard the guest, and Linux ignores a SYN that is broadcast. */
  private byte[] addressed(byte[] frame) {
    if (!EthernetFrame.destinationOf(frame).equals(MacAddress.BROADCAST)) {
      return frame;
    }
    return EthernetFrame.parse(frame)
        .map(it -> new EthernetFrame(guest, it.source(), it.etherType(), it.payload()).encode())
        .orElse(frame);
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
      toGuest.accept(addressed(segment.frame().bytes()));
    }

    @Override
    public void toPasst(Header header) {
      send(Segment.encode(guest, GatewayPort.MAC, route.reversed(), header, new byte[0]));
    }

    @Override
    public void afterPasstHasRead(Runnable action) {
      barrier.afterRead(action);
    }

    @Override
    public void toPasst(Segment segment) {
      send(segment.frame().bytes());
    }
  }
}
