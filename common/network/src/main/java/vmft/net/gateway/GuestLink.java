package vmft.net.gateway;

import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import vmft.net.Flow;
import vmft.net.Fragments;
import vmft.net.GatewayPort;
import vmft.packet.EthernetFrame;
import vmft.packet.InternetChecksum;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;
import vmft.packet.UdpDatagram;

/** The gateway's way to the guest: addresses frames, and knows whether the guest answers. */
final class GuestLink {
  private static final long ARP_INTERVAL_MILLIS = 500;

  /** A guest that runs has answered a new gateway by then. */
  private static final long FIRST_ANSWER_MILLIS = 3_000;

  /** Interval between two looks at a guest that is heard. */
  private static final long CHECK_MILLIS = 1_000;

  /** Silence until the guest is asked. A live replica announces it every second. */
  private static final long SUSPICION_MILLIS = 3_000;

  private static final byte DESTINATION_UNREACHABLE = 3;
  private static final byte HOST_UNREACHABLE = 1;
  private static final byte PORT_UNREACHABLE = 3;

  /** An ICMP error quotes the IP header and the ports. */
  private static final int QUOTED_BYTES = 28;

  private final Poller poller;
  private final GatewayPort port;
  private final Consumer<byte[]> toSwitch;
  private final Fragments fragments = new Fragments(ThreadLocalRandom.current().nextInt());
  private final long startMillis = Poller.nowMillis();

  /** Sum of the intervals between checks, so that a freeze of this host does not count. */
  private long silentMillis;

  GuestLink(Poller poller, GatewayPort port, Consumer<byte[]> toSwitch) {
    this.poller = poller;
    this.port = port;
    this.toSwitch = toSwitch;
    poller.after(0, this::watchGuest);
  }

  private void watchGuest() {
    boolean asks = !isFound() || silentMillis > SUSPICION_MILLIS;
    if (asks) {
      toSwitch.accept(GatewayPort.question());
    }
    long interval = asks ? ARP_INTERVAL_MILLIS : CHECK_MILLIS;
    silentMillis += interval;
    poller.after(interval, this::watchGuest);
  }

  boolean isSilentFor(Duration time) {
    return silentMillis > time.toMillis();
  }

  /** Excuses the silence so far. */
  void forgetSilence() {
    silentMillis = 0;
  }

  boolean isFound() {
    return port.guest().isPresent();
  }

  /** Whether the guest boots or is stopped, so that clients should not wait. */
  boolean isAbsent() {
    return !isFound() && Poller.nowMillis() - startMillis > FIRST_ANSWER_MILLIS;
  }

  /** Whether the guest has sent this frame to the gateway. */
  boolean admits(byte[] frame) {
    boolean admitted = port.admits(frame);
    if (admitted) {
      forgetSilence();
    }
    return admitted;
  }

  /** Answers ARP and joins fragments. Returns the packet that an admitted frame completes. */
  Optional<Ipv4Packet> receive(byte[] frame) {
    long now = Poller.nowMillis();
    port.answer(frame, now).ifPresent(toSwitch);
    return fragments.join(frame, now);
  }

  /** The flow in which the guest sees a client. */
  Flow flowOf(int protocol, InetSocketAddress client, int guestPort) {
    Ipv4Address peer = Addresses.seenByGuest(client.getAddress());
    port.speaksFor(peer);
    return new Flow(protocol, peer, client.getPort(), guestPort);
  }

  /** Fills in the frame's destination. */
  void send(byte[] frame) {
    port.guest().ifPresent(guest -> toSwitch.accept(EthernetFrame.addressTo(guest, frame)));
  }

  void send(Ipv4Packet packet) {
    MacAddress to =
        port.guest()
            .filter(known -> packet.destination().equals(GatewayPort.GUEST))
            .orElse(MacAddress.BROADCAST);
    fragments.cut(packet, GatewayPort.MAC, to).forEach(toSwitch);
  }

  /** Drops a datagram that only IPv6 can carry. */
  void sendDatagram(Flow flow, byte[] data) {
    if (data.length <= UdpDatagram.MAX_PAYLOAD) {
      send(
          new UdpDatagram(flow.peerPort(), flow.guestPort(), data)
              .toPacket(flow.peer(), GatewayPort.GUEST));
    }
  }

  /**
   * Tells the guest that its flow leads nowhere.
   *
   * @param sequence of its SYN; 0 for UDP
   * @param refused whether only the port is closed
   */
  void sendUnreachable(Flow flow, int sequence, boolean refused) {
    ByteBuffer ports = ByteBuffer.allocate(Long.BYTES);
    ports.putShort((short) flow.guestPort()).putShort((short) flow.peerPort()).putInt(sequence);
    Ipv4Packet quoted =
        new Ipv4Packet(GatewayPort.GUEST, flow.peer(), flow.protocol(), ports.array());
    ByteBuffer error = ByteBuffer.allocate(Long.BYTES + QUOTED_BYTES);
    error.put(DESTINATION_UNREACHABLE).put(refused ? PORT_UNREACHABLE : HOST_UNREACHABLE);
    error.put(Long.BYTES, quoted.toFrame(MacAddress.ZERO, MacAddress.ZERO).payload());
    error.putShort(2, (short) InternetChecksum.of(error.array()));
    send(new Ipv4Packet(GatewayPort.GATEWAY, GatewayPort.GUEST, Ipv4Packet.ICMP, error.array()));
  }
}
