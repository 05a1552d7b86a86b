package vmft.net.gateway;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;
import vmft.linux.Errno;
import vmft.net.Flow;
import vmft.net.GatewayPort;
import vmft.net.LateAcks;
import vmft.net.OwnConnections;
import vmft.net.Segment;
import vmft.net.gateway.NativeSocket.Option;
import vmft.packet.Ipv4Packet;
import vmft.packet.TcpSegment;

/**
 * Sets up TCP connections in both directions. Each has an outer socket in the host's network and an
 * inner one in the {@link Namespace}; once both are connected, a {@link Relay} joins them.
 */
final class TcpForwarder {
  /** The timeout of a handshake, which is as long as a Linux client repeats its SYN. */
  private static final long HANDSHAKE_MILLIS = 127_000;

  private static final long CHECK_MILLIS = 1_000;

  /** A machine that has started again answers by then, also before this host learns of it. */
  private static final long STOPPED_MILLIS = 1_500;

  /** Finds a free port even if nine of ten are in use. */
  private static final int MAX_PORT_ATTEMPTS = 200;

  /** The longest wait of an acknowledgement in {@link LateAcks}. Linux would allow itself 40. */
  private static final long ACK_DELAY_MILLIS = 4;

  private static final int FIRST_PORT = 1024;

  /** The interval of keepalives. With Linux's nine probes, a dead peer is noticed after 100 s. */
  private static final int KEEPALIVE_SECONDS = 10;

  private final Poller poller;
  private final Namespace namespace;
  private final GuestLink guest;
  private final NameServers nameServers;
  private final LoopbackGuard loopback;
  private final GatewayUplink.Site site;
  private final Consumer<IOException> failures;
  private final OwnConnections own = new OwnConnections();
  private final LateAcks lateAcks;
  private boolean releasesAcks;
  private final Map<Flow, Connection> connections = new HashMap<>();

  /** The stand-ins, by the server's address as the guest sees it. */
  private final Map<InetSocketAddress, StandIn> standIns = new HashMap<>();

  private final List<NativeSocket> listeners = new ArrayList<>();

  private volatile boolean machineStopped;

  TcpForwarder(
      Poller poller,
      Namespace namespace,
      GuestLink guest,
      NameServers nameServers,
      LoopbackGuard loopback,
      GatewayUplink.Site site,
      Consumer<IOException> failures) {
    this.poller = poller;
    this.namespace = namespace;
    this.guest = guest;
    this.nameServers = nameServers;
    this.loopback = loopback;
    this.site = site;
    this.failures = failures;
    lateAcks = new LateAcks(segment -> guest.send(segment.bytes()));
  }

  /** Forwards the connections to an unbound socket, which this binds. */
  void publish(NativeSocket socket, InetSocketAddress address, int guestPort) throws IOException {
    Relay.prepare(socket).set(Option.SO_REUSEADDR, 1).bind(address).listen();
    listeners.removeIf(it -> !it.isOpen());
    listeners.add(socket);
    acceptAt(socket, client -> new Incoming(client, guestPort).start());
  }

  /** Closes the published ports, and resets the handshakes. Open connections keep waiting. */
  void unpublish() {
    listeners.forEach(NativeSocket::close);
    listeners.clear();
    List.copyOf(connections.values()).stream().filter(it -> !it.relayed).forEach(Connection::close);
  }

  private void acceptAt(NativeSocket listener, Consumer<NativeSocket.Accepted> handler) {
    listener.watch(
        Poller.READABLE,
        ready -> {
          try {
            listener.accept().ifPresent(handler);
          } catch (CallFailed e) { // the connection may still wait, and must not make this spin
            failures.accept(e);
            listener.watch(Poller.ON_CHANGE, ignored -> {});
            poller.after(CHECK_MILLIS, () -> acceptAt(listener, handler));
          } catch (IOException e) {
            failures.accept(e);
          }
        });
  }

  void fromGuest(Segment segment) {
    Flow flow = Flow.fromGuest(segment.bytes()).orElseThrow();
    Connection connection = connections.get(flow);
    if (connection == null && segment.opens()) {
      new Outgoing(flow, segment).start();
      return;
    }
    OwnConnections.Verdict verdict = own.fromGuest(flow, segment);
    boolean isOwn = verdict != OwnConnections.Verdict.FOREIGN;
    if (connection != null && !connection.relayed) {
      connection.duringHandshake(segment, isOwn);
    } else if (isOwn || !site.isEveryHost()) {
      lateAcks.fromGuest(flow, segment);
      namespace.send(segment.bytes());
    }
    if (connection != null && verdict == OwnConnections.Verdict.KEEPALIVE) {
      connection.probePeer();
    }
  }

  /** Sends the kernel's segments to the guest. Each costs a log entry, so needless ones stay. */
  void flush() {
    Segment previous = null;
    Flow previousFlow = null;
    for (byte[] frame = namespace.receive(); frame != null; frame = namespace.receive()) {
      Segment segment = Segment.parse(frame).orElse(null);
      if (segment != null) {
        Flow flow = Flow.toGuest(frame).orElseThrow();
        own.toGuest(flow, segment);
        if (previous != null && !(flow.equals(previousFlow) && previous.isSupersededBy(segment))) {
          lateAcks.toGuest(previousFlow, previous);
        }
        previous = segment;
        previousFlow = flow;
      }
    }
    if (previous != null) {
      lateAcks.toGuest(previousFlow, previous);
    }
    if (!lateAcks.isEmpty() && !releasesAcks) {
      releasesAcks = true;
      poller.after(ACK_DELAY_MILLIS, this::releaseAcks);
    }
  }

  private void releaseAcks() {
    releasesAcks = false;
    lateAcks.releaseAll();
  }

  /** Thread-safe. */
  void setMachineStopped(boolean stopped) {
    machineStopped = stopped;
  }

  boolean isMachineStopped() {
    return machineStopped;
  }

  /** The guest may have missed any frame. */
  void repeat() {
    own.takeUnconfirmed().forEach(frame -> guest.send(frame.clone()));
  }

  /** Resets all connections at both ends. */
  void resetAll() {
    for (Connection connection : List.copyOf(connections.values())) {
      connection.close();
      flush();
    }
  }

  private abstract class Connection {
    final long startMillis = Poller.nowMillis();
    Flow flow;

    // Null until they are opened.
    NativeSocket outer;
    NativeSocket inner;

    boolean relayed;
    private boolean probesPeer;

    abstract void duringHandshake(Segment segment, boolean isOwn);

    void register() {
      connections.put(flow, this);
      own.open(flow);
    }

    void unregister() {
      if (connections.remove(flow, this)) {
        own.close(flow);
      }
    }

    void superviseHandshake() {
      if (relayed || !equals(connections.get(flow))) {
        return;
      }
      long patience = machineStopped ? STOPPED_MILLIS : HANDSHAKE_MILLIS;
      boolean isAbsent = guest.isAbsent() && !site.isEveryHost(); // hosts boot their machines
      if (isAbsent || Poller.nowMillis() - startMillis > patience) {
        close();
      } else {
        poller.after(CHECK_MILLIS, this::superviseHandshake);
      }
    }

    /** The relay also passes on a reset that has ended the handshake, or followed it at once. */
    void relay() {
      relayed = true;
      new Relay(poller, inner, outer, this::close).start();
    }

    /** The inner socket answers the guest's keepalives, so the outer one has to ask the peer. */
    void probePeer() {
      if (!probesPeer) {
        probesPeer = true;
        outer
            .set(Option.TCP_KEEPIDLE, KEEPALIVE_SECONDS)
            .set(Option.TCP_KEEPINTVL, KEEPALIVE_SECONDS);
      }
    }

    void close() {
      unregister();
      Stream.of(inner, outer).filter(Objects::nonNull).forEach(NativeSocket::close);
    }
  }

  /**
   * A connection from a client to a published port. The guest sees the client's port, unless that
   * is in use.
   */
  private final class Incoming extends Connection {
    private int attempts;

    Incoming(NativeSocket.Accepted client, int guestPort) {
      outer = client.socket();
      flow = guest.flowOf(Ipv4Packet.TCP, client.peer(), guestPort);
    }

    void start() {
      connectToGuest();
      superviseHandshake();
    }

    private void connectToGuest() {
      try {
        while (attempts < MAX_PORT_ATTEMPTS) {
          if (attempts++ > 0) {
            flow = flow.withPeerPort(ThreadLocalRandom.current().nextInt(FIRST_PORT, 1 << 16));
          }
          if (!own.isInUse(flow) && tryConnect()) {
            register();
            inner.watch(Poller.WRITABLE, ready -> relay());
            return;
          }
        }
        throw new IOException("the client " + flow.peer() + " has no free port");
      } catch (IOException e) {
        failures.accept(e);
        close();
      }
    }

    private boolean tryConnect() throws IOException {
      try {
        inner =
            namespace
                .socketOfPeer(flow)
                .connect(Addresses.socketAddress(GatewayPort.GUEST, flow.guestPort()));
        return true;
      } catch (CallFailed e) {
        if (e.errno != Errno.EADDRINUSE && e.errno != Errno.EADDRNOTAVAIL) {
          throw e;
        }
        return false;
      }
    }

    @Override
    void duringHandshake(Segment segment, boolean isOwn) {
      if (isOwn) {
        namespace.send(segment.bytes());
      } else { // the guest has another connection with these ports, which the kernel would reset
        unregister();
        inner.close();
        connectToGuest();
      }
    }
  }

  /**
   * A connection from the guest to a server. The guest's SYN waits until the server has accepted.
   */
  private final class Outgoing extends Connection {
    private final Segment syn;
    private final Iterator<InetSocketAddress> servers;

    /** The listener for this connection; null unless the kernel shakes hands with the guest. */
    private StandIn standIn;

    Outgoing(Flow flow, Segment syn) {
      this.flow = flow;
      this.syn = syn;
      servers =
          NameServers.isAskedBy(flow)
              ? nameServers.addresses().iterator()
              : Addresses.destinationOf(flow).stream().iterator();
    }

    void start() {
      register();
      if (loopback.refuses(flow)) {
        refuse(Errno.ECONNREFUSED);
        return;
      }
      tryNextServer(Errno.EHOSTUNREACH);
      superviseHandshake();
    }

    private void tryNextServer(int lastErrno) {
      if (outer != null) {
        outer.close();
      }
      if (!servers.hasNext()) {
        refuse(lastErrno);
        return;
      }
      try {
        InetSocketAddress server = servers.next();
        NativeSocket attempt = Relay.prepare(NativeSocket.open(poller, server, Ipv4Packet.TCP));
        outer = attempt.connect(server);
        attempt.watch(Poller.WRITABLE, this::onServersAnswer);
        if (servers.hasNext()) {
          poller.after(NameServers.PATIENCE_MILLIS, () -> giveUp(attempt));
        }
      } catch (CallFailed e) {
        tryNextServer(e.errno);
      } catch (IOException e) {
        failures.accept(e);
        refuse(Errno.EHOSTUNREACH);
      }
    }

    private void giveUp(NativeSocket attempt) {
      if (attempt.isOpen() && standIn == null && !relayed) {
        tryNextServer(Errno.EHOSTUNREACH);
      }
    }

    /** A SYN that is still unacknowledged tells a failed attempt from an early reset. */
    private void onServersAnswer(int events) {
      if ((events & Poller.FAILED) != 0 && outer.unacknowledgedBytes() > 0) {
        tryNextServer(outer.takeError());
        return;
      }
      outer.watch(Poller.ON_CHANGE, ready -> {});
      try {
        StandIn known = standIns.get(Addresses.socketAddress(flow.peer(), flow.peerPort()));
        standIn = known == null ? new StandIn(flow) : known;
        standIn.expected.put(flow.guestPort(), this);
        namespace.send(syn.bytes());
      } catch (IOException e) {
        failures.accept(e);
        refuse(Errno.EHOSTUNREACH);
      }
    }

    private void refuse(int errno) {
      if (errno == Errno.ECONNREFUSED) {
        guest.send(syn.answer(TcpSegment.RST | Segment.ACK, 0, syn.end(), 0, new byte[0]));
      } else {
        guest.sendUnreachable(flow, syn.sequence(), /* refused= */ false);
      }
      close();
    }

    @Override
    void duringHandshake(Segment segment, boolean isOwn) {
      if (standIn != null && isOwn) {
        namespace.send(segment.bytes());
        standIn.listener.onReady(Poller.READABLE); // before a reset can follow
        if (!relayed && segment.has(TcpSegment.RST)) {
          close();
        }
      }
    }

    void onAccepted(NativeSocket socket) {
      inner = socket;
      leaveStandIn();
      relay();
    }

    private void leaveStandIn() {
      if (standIn != null) {
        standIn.forget(flow.guestPort());
        standIn = null;
      }
    }

    @Override
    void close() {
      leaveStandIn();
      super.close();
    }
  }

  /** Listens in the namespace at a server's address, while the guest opens connections to it. */
  private final class StandIn {
    final InetSocketAddress address;
    final NativeSocket listener;

    /** The connections that it waits for, by the guest's port. */
    final Map<Integer, Outgoing> expected = new HashMap<>();

    StandIn(Flow flow) throws IOException {
      address = Addresses.socketAddress(flow.peer(), flow.peerPort());
      listener = namespace.socketOfPeer(flow).listen();
      standIns.put(address, this);
      acceptAt(listener, this::onAccepted);
    }

    private void onAccepted(NativeSocket.Accepted accepted) {
      Outgoing connection = expected.get(accepted.peer().getPort());
      if (connection == null) {
        accepted.socket().close();
      } else {
        connection.onAccepted(accepted.socket());
      }
    }

    void forget(int guestPort) {
      expected.remove(guestPort);
      if (expected.isEmpty()) {
        standIns.remove(address);
        listener.close();
      }
    }
  }
}
