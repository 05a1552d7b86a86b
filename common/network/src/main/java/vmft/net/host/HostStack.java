package vmft.net.host;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import vmft.net.LruTable;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.FrameSink;
import vmft.packet.IcmpEcho;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;
import vmft.packet.UdpDatagram;

/** The network stack of a host with one Ethernet and one IPv4 address. Thread-safe. */
public final class HostStack {
  private static final long ARP_RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final int MAX_NEIGHBOURS = 256;
  private static final int FIRST_EPHEMERAL_PORT = 49_152;
  private static final int LAST_PORT = 65_535;

  private final MacAddress mac;
  private final Ipv4Address address;
  private final Map<Integer, UdpSocket> sockets = new ConcurrentHashMap<>();
  private final Map<Integer, CountDownLatch> pings = new ConcurrentHashMap<>();
  private final AtomicInteger lastPing = new AtomicInteger();

  /** The ARP table, oldest entry first. Entries do not expire: hosts that move announce it. */
  private final Map<Ipv4Address, MacAddress> neighbours = LruTable.byInsertion(MAX_NEIGHBOURS);

  private volatile FrameSink link = frame -> false;

  public HostStack(MacAddress mac, Ipv4Address address) {
    this.mac = mac;
    this.address = address;
  }

  public MacAddress mac() {
    return mac;
  }

  public Ipv4Address address() {
    return address;
  }

  /** Sends all later frames through this link. */
  public void plugIn(FrameSink newLink) {
    link = newLink;
  }

  /** Sends a gratuitous ARP. */
  public void announce() {
    link.send(ArpPacket.gratuitous(mac, address));
  }

  /**
   * Opens a UDP port.
   *
   * @param port 0 takes a free one
   * @throws IllegalStateException if the port is in use, or none is free
   */
  public UdpSocket open(int port) {
    if (port != 0) {
      return tryOpen(port)
          .orElseThrow(() -> new IllegalStateException("UDP port " + port + " is already open"));
    }
    for (int free = FIRST_EPHEMERAL_PORT; free <= LAST_PORT; free++) {
      Optional<UdpSocket> socket = tryOpen(free);
      if (socket.isPresent()) {
        return socket.get();
      }
    }
    throw new IllegalStateException("no free UDP port");
  }

  private Optional<UdpSocket> tryOpen(int port) {
    UdpSocket socket = new UdpSocket(this, port);
    return sockets.putIfAbsent(port, socket) == null ? Optional.of(socket) : Optional.empty();
  }

  void release(UdpSocket socket) {
    sockets.remove(socket.port(), socket);
  }

  /** Finds a neighbour's Ethernet address, with ARP requests if necessary. */
  public Optional<MacAddress> resolve(Ipv4Address neighbour, Duration timeout)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    Optional<MacAddress> found = awaitNeighbour(neighbour, 0);
    for (long left = timeout.toNanos();
        found.isEmpty() && left > 0;
        left = deadline - System.nanoTime()) {
      ArpPacket request = ArpPacket.request(mac, address, neighbour);
      link.send(request.toFrame(MacAddress.BROADCAST).encode());
      found = awaitNeighbour(neighbour, Math.min(left, ARP_RETRY_NANOS));
    }
    return found;
  }

  private Optional<MacAddress> awaitNeighbour(Ipv4Address neighbour, long nanos)
      throws InterruptedException {
    long deadline = System.nanoTime() + nanos;
    synchronized (neighbours) {
      for (long left = nanos;
          left > 0 && !neighbours.containsKey(neighbour);
          left = deadline - System.nanoTime()) {
        TimeUnit.NANOSECONDS.timedWait(neighbours, left);
      }
      return Optional.ofNullable(neighbours.get(neighbour));
    }
  }

  /**
   * Sends one echo request.
   *
   * @return the round-trip time; empty after the timeout
   */
  public Optional<Duration> ping(Ipv4Address neighbour, Duration timeout)
      throws InterruptedException {
    long start = System.nanoTime();
    int sequence = lastPing.incrementAndGet() & 0xffff;
    CountDownLatch answered = new CountDownLatch(1);
    pings.put(sequence, answered);
    try {
      IcmpEcho request =
          new IcmpEcho(
              IcmpEcho.Kind.REQUEST,
              (int) mac.bits() & 0xffff,
              sequence,
              /* payload= */ new byte[32]);
      return send(request.toPacket(address, neighbour), timeout)
              && answered.await(start + timeout.toNanos() - System.nanoTime(), TimeUnit.NANOSECONDS)
          ? Optional.of(Duration.ofNanos(System.nanoTime() - start))
          : Optional.empty();
    } finally {
      pings.remove(sequence);
    }
  }

  boolean send(Ipv4Packet packet, Duration timeout) throws InterruptedException {
    Optional<MacAddress> to = resolve(packet.destination(), timeout);
    return to.isPresent() && link.send(packet.toFrame(mac, to.get()).encode());
  }

  /** Handles a frame from the link without blocking. Invalid frames are ignored. */
  public void deliver(byte[] bytes) {
    EthernetFrame.parse(bytes)
        .filter(frame ->
            frame.destination().equals(mac) || frame.destination().equals(MacAddress.BROADCAST))
        .ifPresent(this::onFrame);
  }

  private void onFrame(EthernetFrame frame) {
    switch (frame.etherType()) {
      case EthernetFrame.ARP -> ArpPacket.parse(frame.payload()).ifPresent(this::onArp);
      case EthernetFrame.IPV4 ->
          Ipv4Packet.parse(frame.payload())
              .filter(packet -> packet.destination().equals(address))
              .ifPresent(packet -> onPacket(packet, frame.source()));
      default -> {}
    }
  }

  /** Updates known neighbours from any ARP packet, and adds those that ask for us (RFC 826). */
  private void onArp(ArpPacket packet) {
    boolean forUs = packet.target().equals(address) && !packet.sender().equals(Ipv4Address.ANY);
    synchronized (neighbours) {
      if (forUs && !neighbours.containsKey(packet.sender())) {
        neighbours.put(packet.sender(), packet.senderMac());
        neighbours.notifyAll();
      } else {
        neighbours.replace(packet.sender(), packet.senderMac());
      }
    }
    if (forUs && packet.operation() == ArpPacket.Operation.REQUEST) {
      link.send(ArpPacket.replyTo(packet, mac).toFrame(packet.senderMac()).encode());
    }
  }

  private void onPacket(Ipv4Packet packet, MacAddress from) {
    UdpDatagram.parse(packet)
        .ifPresent(datagram -> {
          UdpSocket socket = sockets.get(datagram.destinationPort());
          if (socket != null) {
            socket.deposit(packet.source(), datagram);
          }
        });
    IcmpEcho.parse(packet).ifPresent(echo -> onEcho(echo, packet.source(), from));
  }

  private void onEcho(IcmpEcho echo, Ipv4Address from, MacAddress fromMac) {
    if (echo.kind() == IcmpEcho.Kind.REQUEST) {
      link.send(echo.reply().toPacket(address, from).toFrame(mac, fromMac).encode());
      return;
    }
    CountDownLatch answered = pings.get(echo.sequence());
    if (answered != null) {
      answered.countDown();
    }
  }
}
