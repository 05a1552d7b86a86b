package vmft.net;

import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.MacAddress;

/**
 * The gateway as a member of the guest's Ethernet: which frames concern it, and for which addresses
 * it answers. A switch may have other members besides the guest. Confined to one thread; times are
 * milliseconds of a monotonic clock.
 */
public final class GatewayPort {
  // The addresses of QEMU's user network.
  public static final MacAddress MAC = MacAddress.parse("52:55:0a:00:02:02");
  public static final Ipv4Address GATEWAY = Ipv4Address.parse("10.0.2.2");
  public static final Ipv4Address NAMESERVER = Ipv4Address.parse("10.0.2.3");
  public static final Ipv4Address GUEST = Ipv4Address.parse("10.0.2.15");
  public static final Ipv4Address NETMASK = Ipv4Address.parse("255.255.255.0");
  public static final int MTU = 1500;

  private static final int SOURCE_OFFSET = EthernetFrame.HEADER_BYTES + 12;

  /** Linux repeats an unanswered ARP request after a second. */
  private static final long MIN_REPEAT_MILLIS = 500;

  private static final long MAX_REPEAT_MILLIS = 5_000;

  /** The size of the tables, which is that of the guest's subnet. */
  private static final int MAX_ADDRESSES = 256;

  private final boolean mayHaveNeighbours;

  /**
   * Whether each known address of the guest's subnet is beyond the gateway, and not on the switch.
   */
  private final Map<Ipv4Address, Boolean> beyond = LruTable.of(MAX_ADDRESSES);

  private final Map<Ipv4Address, Long> askedAtMillis = LruTable.of(MAX_ADDRESSES);
  private MacAddress guest;

  /**
   * @param mayHaveNeighbours whether other hosts than the guest can connect to the switch
   */
  public GatewayPort(boolean mayHaveNeighbours) {
    this.mayHaveNeighbours = mayHaveNeighbours;
  }

  /** Empty until the guest has sent a frame. */
  public Optional<MacAddress> guest() {
    return Optional.ofNullable(guest);
  }

  /** Whether the guest has sent this frame to the gateway. Learns from all frames. */
  public boolean admits(byte[] frame) {
    MacAddress destination = EthernetFrame.destinationOf(frame);
    boolean broadcast = destination.equals(MacAddress.BROADCAST);
    if (!broadcast && !destination.equals(MAC) && !destination.equals(Routes.IF_OWN)) {
      return false;
    }
    Ipv4Address sender =
        Flow.isIpv4(frame)
            ? new Ipv4Address(ByteBuffer.wrap(frame).getInt(SOURCE_OFFSET))
            : arpIn(frame).map(ArpPacket::sender).orElse(Ipv4Address.BROADCAST);
    if (sender.equals(GUEST)) {
      guest = EthernetFrame.sourceOf(frame);
      return true;
    }
    if (mayHaveNeighbours && isInSubnet(sender)) {
      beyond.put(sender, false);
    }
    return broadcast && sender.equals(Ipv4Address.ANY); // it still waits for DHCP
  }

  /** The gateway is about to speak for this peer. Real networks use the guest's subnet, too. */
  public void speaksFor(Ipv4Address peer) {
    if (isInSubnet(peer)) {
      beyond.putIfAbsent(peer, true);
    }
  }

  /** The answer to an admitted frame, if it is an ARP request for an address beyond the gateway. */
  public Optional<byte[]> answer(byte[] frame, long nowMillis) {
    return arpIn(frame)
        .filter(arp -> arp.operation() == ArpPacket.Operation.REQUEST && arp.sender().equals(GUEST))
        .filter(arp -> !arp.target().equals(GUEST) && isBeyond(arp.target(), nowMillis))
        .map(arp -> ArpPacket.replyTo(arp, MAC).toFrame(arp.senderMac()).encode());
  }

  /** A member of the switch gets the first chance to answer for an unknown address. */
  private boolean isBeyond(Ipv4Address target, long nowMillis) {
    if (!mayHaveNeighbours || target.equals(GATEWAY) || target.equals(NAMESERVER)) {
      return true;
    }
    Long before = askedAtMillis.put(target, nowMillis);
    long pause = before == null ? 0 : nowMillis - before;
    return beyond.getOrDefault(target, pause >= MIN_REPEAT_MILLIS && pause <= MAX_REPEAT_MILLIS);
  }

  /** An ARP request for the guest. The answer shows that it runs, and where to send. */
  public static byte[] question() {
    return ArpPacket.request(MAC, GATEWAY, GUEST).toFrame(MacAddress.BROADCAST).encode();
  }

  private static boolean isInSubnet(Ipv4Address address) {
    return ((address.bits() ^ GUEST.bits()) & NETMASK.bits()) == 0;
  }

  private static Optional<ArpPacket> arpIn(byte[] frame) {
    return EthernetFrame.parse(frame)
        .filter(it -> it.etherType() == EthernetFrame.ARP)
        .flatMap(it -> ArpPacket.parse(it.payload()));
  }
}
