package vmft.net.gateway;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import vmft.net.GatewayPort;
import vmft.net.address.IpAddress;
import vmft.net.address.Lan;
import vmft.net.address.Subnet;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;
import vmft.packet.UdpDatagram;

/**
 * The IPv4 address at which clients expect a guest. A system that vmft has not built reads no
 * kernel arguments. So this answers its DHCP requests, and notices if it has another address.
 * Thread-safe.
 */
public final class GuestAddress {
  // Places in a frame, which need no parsing
  private static final int ETHER_TYPE = 12;
  private static final int PROTOCOL = 23;
  private static final int SOURCE = 26;
  private static final int DESTINATION_PORT = 36;

  /**
   * The DHCP server's address in a network without a router. A lease never ends, so nobody asks it
   * again.
   */
  private static final Ipv4Address LINK_LOCAL = Ipv4Address.parse("169.254.0.1");

  private static final int MAX_NAME_SERVERS = 3;

  /** The sender of this class's own ARP requests. The answers stay out of the network. */
  private static final MacAddress ASKER = MacAddress.parse("52:55:0a:00:02:04");

  private static final Duration QUESTION_INTERVAL = Duration.ofSeconds(10);
  private static final int MAX_UNANSWERED = 6;

  private final Dhcp.Lease lease;

  /** Takes frames for the machine. */
  private final Consumer<byte[]> guest;

  private long askedNanos;
  private int unanswered;
  private volatile boolean hasAnswered;

  private volatile boolean hasIt;

  /** Another address that the guest has announced; null for none. */
  private volatile Ipv4Address other;

  private GuestAddress(Dhcp.Lease lease, Consumer<byte[]> guest) {
    this.lease = lease;
    this.guest = guest;
  }

  public static GuestAddress behindGateways(Consumer<byte[]> guest) {
    return new GuestAddress(Dhcp.Lease.OF_GATEWAY, guest);
  }

  /**
   * Empty if the machine has only IPv6.
   *
   * @param guest takes frames for the machine
   */
  public static Optional<GuestAddress> in(
      Lan lan, List<String> searchDomains, Consumer<byte[]> guest) {
    return lan.subnets().stream()
        .filter(it -> !it.address().isIpv6())
        .findFirst()
        .map(it -> new GuestAddress(leaseOf(it, lan, searchDomains), guest));
  }

  private static Dhcp.Lease leaseOf(Subnet own, Lan lan, List<String> searchDomains) {
    List<Ipv4Address> routers = first(1, lan.routers());
    return new Dhcp.Lease(
        Ipv4Address.parse(own.address().toString()),
        new Ipv4Address((int) (-1L << (Integer.SIZE - own.bits()))),
        routers.isEmpty() ? LINK_LOCAL : routers.get(0),
        routers,
        first(MAX_NAME_SERVERS, lan.nameServers()),
        searchDomains,
        lan.mtu());
  }

  private static List<Ipv4Address> first(int number, List<IpAddress> addresses) {
    return addresses.stream()
        .filter(it -> !it.isIpv6())
        .limit(number)
        .map(it -> Ipv4Address.parse(it.toString()))
        .toList();
  }

  /**
   * Sees a frame of the guest. Returns whether it was for this class, and so must not reach the
   * network.
   */
  public boolean takes(byte[] frame) {
    ByteBuffer bytes = ByteBuffer.wrap(frame);
    int type = frame.length < DESTINATION_PORT + Short.BYTES ? 0 : bytes.getChar(ETHER_TYPE);
    if (type == EthernetFrame.ARP) {
      EthernetFrame.parse(frame)
          .flatMap(it -> ArpPacket.parse(it.payload()))
          .ifPresent(it -> see(it.sender()));
      if (EthernetFrame.destinationOf(frame).equals(ASKER)) {
        hasAnswered = true;
        return true;
      }
    } else if (type == EthernetFrame.IPV4 && !hasIt) {
      hasIt = bytes.getInt(SOURCE) == lease.guest().bits();
    }
    boolean asks =
        type == EthernetFrame.IPV4
            && frame[PROTOCOL] == Ipv4Packet.UDP
            && bytes.getChar(DESTINATION_PORT) == Dhcp.SERVER_PORT
            && !lease.equals(Dhcp.Lease.OF_GATEWAY);
    if (asks) {
      MacAddress asker = EthernetFrame.sourceOf(frame);
      EthernetFrame.parse(frame)
          .flatMap(it -> Ipv4Packet.parse(it.payload()))
          .flatMap(UdpDatagram::parse)
          .flatMap(it -> Dhcp.answer(it.payload(), lease))
          .ifPresent(it -> guest.accept(it.toFrame(GatewayPort.MAC, asker).encode()));
    }
    return asks;
  }

  private void see(Ipv4Address sender) {
    if (sender.equals(lease.guest())) {
      hasIt = true;
    } else if (!sender.equals(Ipv4Address.ANY)) {
      other = sender;
    }
  }

  /**
   * One line if the guest has shown only other addresses, or ignores the questions for its own,
   * which these calls ask. Call it every few seconds.
   *
   * @param isLive whether frames reach the guest through this replica
   */
  public synchronized Optional<String> warning(boolean isLive, long nowNanos) {
    if (hasAnswered || !isLive) {
      hasAnswered = false;
      unanswered = 0;
    }
    if (isLive && (askedNanos == 0 || nowNanos - askedNanos >= QUESTION_INTERVAL.toNanos())) {
      askedNanos = nowNanos;
      unanswered++;
      guest.accept(
          ArpPacket.request(ASKER, Ipv4Address.ANY, lease.guest())
              .toFrame(MacAddress.BROADCAST)
              .encode());
    }
    if (other != null && !hasIt) {
      return Optional.of(
          "the guest has the address %s, but clients reach it only at %s; let it use DHCP, or boot it with --address %1$s"
              .formatted(other, lease.guest()));
    }
    return unanswered <= MAX_UNANSWERED
        ? Optional.empty()
        : Optional.of(
            "the guest has not answered at %s for a minute; see its logs. If it has booted, let it use DHCP or that address"
                .formatted(lease.guest()));
  }
}
