package vmft.net.gateway;

import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import vmft.linux.Errno;
import vmft.net.Flow;
import vmft.net.GatewayPort;
import vmft.net.Publication;
import vmft.net.Routes;
import vmft.net.Segment;
import vmft.packet.EthernetFrame;
import vmft.packet.FrameDrops;
import vmft.packet.IcmpEcho;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;
import vmft.packet.UdpDatagram;

/**
 * Opens the published ports, and passes each frame of the guest to the part that handles it.
 *
 * <p>The gateway has a thread of its own. While that sleeps, the switch's thread takes a turn for
 * the frames that it brings, because a wake-up would cost more than a short answer does.
 */
final class Gateway implements AutoCloseable {
  /**
   * The limit for waiting frames, which is what a few TCP connections of a Linux guest have under
   * way.
   */
  private static final int QUEUE_BYTES = 8 << 20;

  /**
   * The frames after which the sockets get their turn. A large frame of the guest is cut into
   * fewer.
   */
  private static final int FRAMES_PER_TURN = 64;

  /** The most bytes for a borrowed turn. More are a stream, whose work is worth a second thread. */
  private static final int MAX_BORROWED_BYTES = 48 << 10;

  private static final long AWAKE = Long.MIN_VALUE;
  private static final long WARNING_MILLIS = 60_000;
  private static final long RETRY_MILLIS = 3_000;

  private final Poller poller = new Poller();
  private final Namespace namespace;
  private final GuestLink guest;
  private final TcpForwarder tcp;
  private final DatagramForwarder datagrams;
  private final DnsForwarder dns;
  private final Consumer<String> notes;
  private final FrameDrops drops;
  private final GatewayUplink.Site site;

  /** The published ports and their twins for IPv6. */
  private final Map<Publication, NativeSocket> sockets = new HashMap<>();

  private List<Publication> published;
  private List<Publication> wanted;
  private boolean hasEnded;
  private long nextChangeMillis = Long.MIN_VALUE;
  private long nextWarningMillis = Long.MIN_VALUE;
  private boolean refuses;

  /** The lock whose holder may use the gateway. */
  private final ReentrantLock turn = new ReentrantLock();

  /** When the gateway's thread wakes up by itself; {@link #AWAKE} if it will look at the frames. */
  private volatile long sleepsUntilMillis = AWAKE;

  /** A bug that another thread has met, for the gateway's thread to report; or null. */
  private RuntimeException bug;

  // Shared with other threads.
  private final Queue<byte[]> frames = new ConcurrentLinkedQueue<>();
  private final AtomicInteger queuedBytes = new AtomicInteger();
  private final AtomicBoolean mayHaveMissedFrames = new AtomicBoolean();

  /**
   * Whether the gateway's thread must take a turn. A borrowed turn may swallow the poller's alarm.
   */
  private final AtomicBoolean hasNews = new AtomicBoolean();

  private volatile boolean reachesGuest;
  private volatile boolean machineBoots;
  private volatile List<Publication> closed = List.of();

  /**
   * @throws IOException with one line for the user
   */
  Gateway(
      List<Publication> publications,
      LoopbackGuard loopback,
      GatewayUplink.Site site,
      NameServers nameServers,
      Consumer<byte[]> toSwitch,
      Consumer<String> notes)
      throws IOException {
    this.notes = notes;
    this.site = site;
    published = publications;
    wanted = publications;
    drops = FrameDrops.fromGuest(note -> notes.accept("The gateway has " + note.text() + "."));
    try {
      namespace = new Namespace(poller);
    } catch (IOException e) {
      poller.close();
      throw e;
    }
    guest = new GuestLink(poller, new GatewayPort(!site.isEveryHost()), toSwitch);
    tcp = new TcpForwarder(poller, namespace, guest, nameServers, loopback, site, this::warn);
    datagrams = new DatagramForwarder(poller, guest, loopback, site, this::warn);
    dns = new DnsForwarder(poller, guest, nameServers);
    try {
      publish(publications);
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Opens those that are not open yet. */
  private void publish(List<Publication> publications) throws IOException {
    for (Publication port : publications) {
      openOrExplain(port);
    }
    openTwins(publications);
  }

  private void openOrExplain(Publication port) throws IOException {
    try {
      open(port);
    } catch (CallFailed e) {
      throw new IOException(explain(port, e), e);
    }
  }

  private void openTwins(List<Publication> publications) {
    for (Publication port : publications) {
      port.ipv6Twin().filter(twin -> !publications.contains(twin)).ifPresent(this::openTwin);
    }
  }

  private void openTwin(Publication twin) {
    try {
      open(twin);
    } catch (CallFailed e) {
      boolean hostLacksIpv6 = e.errno == Errno.EAFNOSUPPORT || e.errno == Errno.EADDRNOTAVAIL;
      if (!hostLacksIpv6) {
        notes.accept("WARNING: only IPv4 clients are served: " + explain(twin, e) + ".");
      }
    } catch (IOException e) {
      warn(e);
    }
  }

  private void open(Publication port) throws IOException {
    if (sockets.containsKey(port) && sockets.get(port).isOpen()) {
      return;
    }
    boolean isTcp = port.protocol() == Publication.Protocol.TCP;
    InetSocketAddress address =
        new InetSocketAddress(
            Publication.addressOf(port.host())
                .orElseThrow(() -> new CallFailed(Errno.EADDRNOTAVAIL)),
            port.port());
    NativeSocket socket =
        NativeSocket.open(poller, address, isTcp ? Ipv4Packet.TCP : Ipv4Packet.UDP);
    if (address.getAddress() instanceof Inet6Address) {
      socket.set(NativeSocket.Option.IPV6_V6ONLY, 1);
    }
    try {
      if (isTcp) {
        tcp.publish(socket, address, port.guestPort());
      } else {
        datagrams.publish(socket, address, port.guestPort());
      }
    } catch (IOException e) {
      socket.close();
      throw e;
    }
    sockets.put(port, socket);
  }

  /** Changes the published ports. Open connections stay. Thread-safe. */
  void want(List<Publication> publications) {
    turn.lock();
    try {
      wanted = publications;
      nextChangeMillis = Long.MIN_VALUE;
      if (!hasEnded) {
        followWish();
      }
    } finally {
      turn.unlock();
    }
    wakeUp();
  }

  /** Returns the wanted ports that could not be opened. Thread-safe. */
  List<Publication> closed() {
    return closed;
  }

  /** A new port that cannot be opened must not cost the others their connections. */
  private void followWish() {
    List<Publication> next = wanted;
    if ((next.equals(published) && closed.isEmpty())
        || refuses
        || Poller.nowMillis() < nextChangeMillis) {
      return;
    }
    Set<Publication> kept = new HashSet<>(next);
    next.forEach(port -> port.ipv6Twin().ifPresent(kept::add));
    for (Publication port : List.copyOf(sockets.keySet())) {
      if (!kept.contains(port)) {
        NativeSocket socket = sockets.remove(port);
        datagrams.forget(socket);
        socket.close();
      }
    }
    List<Publication> failed = new ArrayList<>();
    for (Publication port : next) {
      try {
        openOrExplain(port);
      } catch (IOException e) {
        failed.add(port);
        warn(e);
      }
    }
    closed = List.copyOf(failed);
    published = next.stream().filter(it -> !failed.contains(it)).toList();
    openTwins(published);
    if (!failed.isEmpty()) {
      nextChangeMillis = Poller.nowMillis() + RETRY_MILLIS;
      poller.after(RETRY_MILLIS, () -> {});
    }
  }

  private static String explain(Publication port, CallFailed failure) {
    String reason =
        switch (failure.errno) {
          case Errno.EADDRINUSE ->
              "it is already in use; stop the program that has it, or choose another port";
          case Errno.EACCES ->
              "a port below 1024 needs root or CAP_NET_BIND_SERVICE; grant that, or choose another port";
          case Errno.EADDRNOTAVAIL ->
              "this host does not have that address; name one that it has, or none";
          default -> failure.getMessage();
        };
    return "cannot publish %s port %d of %s: %s"
        .formatted(port.protocol(), port.port(), port.host(), reason);
  }

  private void warn(IOException failure) {
    if (Poller.nowMillis() >= nextWarningMillis) {
      nextWarningMillis = Poller.nowMillis() + WARNING_MILLIS;
      notes.accept("WARNING: the gateway refuses connections: " + failure.getMessage() + ".");
    }
  }

  /** Takes a frame from the switch, or drops it if the gateway is busy. Thread-safe. */
  void offer(byte[] frame) {
    if (queuedBytes.get() < QUEUE_BYTES) {
      frames.add(frame);
      queuedBytes.addAndGet(frame.length);
    }
  }

  /**
   * Must follow the last {@link #offer} of a batch. Thread-safe.
   *
   * @param mayBorrow whether the caller has time for a turn; a guest's thread has not
   * @return whether the caller has taken a turn, which may have given frames to the switch
   */
  boolean onOffered(boolean mayBorrow) {
    if (frames.isEmpty() || sleepsUntilMillis == AWAKE) {
      return false;
    }
    if (!mayBorrow || queuedBytes.get() > MAX_BORROWED_BYTES || !turn.tryLock()) {
      wakeUp();
      return false;
    }
    try {
      if (sleepsUntilMillis != AWAKE) {
        borrowTurn();
      }
      return true;
    } finally {
      turn.unlock();
    }
  }

  private void borrowTurn() {
    poller.setWaking(false);
    try {
      passFrames();
      poller.poll();
      tcp.flush();
    } catch (RuntimeException e) {
      bug = e;
    }
    poller.setWaking(true);
    if (bug != null
        || !frames.isEmpty()
        || poller.dueMillis() < sleepsUntilMillis
        || hasNews.get()
        || namespace.isLost()
        || guest.isFound() != reachesGuest) {
      sleepsUntilMillis = AWAKE;
      poller.wakeUp();
    }
  }

  /** The machine has a new primary or a new cable. Thread-safe. */
  void onTerm() {
    mayHaveMissedFrames.set(true);
    wakeUp();
  }

  /** Thread-safe. */
  void setMachineStopped(boolean stopped) {
    tcp.setMachineStopped(stopped);
  }

  /** Thread-safe. */
  void setMachineBooting(boolean booting) {
    machineBoots = booting;
  }

  /** Makes {@link #takeTurn} return. Thread-safe. */
  void wakeUp() {
    if (!hasNews.getAndSet(true)) {
      poller.wakeUp();
    }
  }

  /**
   * Waits for work, and does some.
   *
   * @throws IOException if the gateway cannot go on
   */
  void takeTurn() throws IOException {
    turn.lock();
    try {
      awaitWork();
      hasNews.set(false);
      if (bug != null) {
        throw bug;
      }
      poller.poll();
      tcp.flush();
      passFrames();
      if (namespace.isLost()) {
        throw new IOException("its child process has ended");
      }
      followGuest();
      followWish();
    } finally {
      turn.unlock();
    }
  }

  private void awaitWork() {
    long until = poller.dueMillis();
    sleepsUntilMillis = until; // before the look at the frames
    if (frames.isEmpty() && !hasNews.get()) {
      turn.unlock();
      poller.await(until);
      turn.lock();
    }
    sleepsUntilMillis = AWAKE;
  }

  private void passFrames() {
    boolean wasFound = guest.isFound();
    for (int i = 0; i < FRAMES_PER_TURN && !frames.isEmpty(); i++) {
      byte[] frame = frames.remove();
      queuedBytes.addAndGet(-frame.length);
      var _ = drops.guard(() -> fromSwitch(frame));
    }
    tcp.flush();
    if (guest.isFound() && (mayHaveMissedFrames.getAndSet(false) || !wasFound)) {
      tcp.repeat();
    }
  }

  /**
   * Closes the TCP ports while the guest is lost, so that clients and load balancers turn to
   * another host. A single switch has no other host, and a machine that is stopped or waits for its
   * boot is silent on all of them.
   */
  private void followGuest() throws IOException {
    if (tcp.isMachineStopped() || machineBoots) {
      guest.forgetSilence();
    }
    boolean lost = site.isEveryHost() && guest.isSilentFor(site.lossTimeout());
    if (lost && !refuses) {
      tcp.unpublish();
    } else if (!lost && refuses) {
      publish(published);
    }
    refuses = lost;
    reachesGuest = guest.isFound() && !lost && !machineBoots;
  }

  /** Whether new clients get to the guest, at worst after the pause of a takeover. Thread-safe. */
  boolean reachesGuest() {
    return reachesGuest;
  }

  /** Returns whether the frame was for the gateway. */
  private boolean fromSwitch(byte[] frame) {
    if (!guest.admits(frame)) {
      return false;
    }
    MacAddress destination = EthernetFrame.destinationOf(frame);
    Optional<Segment> segment = Segment.parse(frame);
    if (segment.isEmpty()) {
      guest.receive(frame).ifPresent(packet -> fromGuest(packet, destination));
    } else if (!destination.equals(MacAddress.BROADCAST)) {
      tcp.fromGuest(segment.get());
    }
    return true;
  }

  private void fromGuest(Ipv4Packet packet, MacAddress destination) {
    boolean onlyToThisGateway = destination.equals(GatewayPort.MAC);
    UdpDatagram datagram = UdpDatagram.parse(packet).orElse(null);
    if (datagram == null) {
      IcmpEcho.parse(packet)
          .filter(echo -> onlyToThisGateway && echo.kind() == IcmpEcho.Kind.REQUEST)
          .ifPresent(echo -> datagrams.ping(packet, echo));
      return;
    }
    Flow flow =
        new Flow(
            Ipv4Packet.UDP,
            packet.destination(),
            datagram.destinationPort(),
            datagram.sourcePort());
    if (flow.peerPort() == Dhcp.SERVER_PORT && !destination.equals(Routes.IF_OWN)) {
      Dhcp.answer(datagram.payload(), Dhcp.Lease.OF_GATEWAY).ifPresent(guest::send);
    } else if (NameServers.isAskedBy(flow) && onlyToThisGateway) {
      dns.fromGuest(flow, datagram.payload());
    } else if (!destination.equals(MacAddress.BROADCAST)) {
      datagrams.fromGuest(flow, datagram.payload(), onlyToThisGateway);
    }
  }

  @Override
  public void close() {
    turn.lock();
    try (poller;
        namespace) {
      hasEnded = true;
      tcp.resetAll();
    } finally {
      turn.unlock();
    }
  }
}
