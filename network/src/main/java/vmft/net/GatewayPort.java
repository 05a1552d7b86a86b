package vmft.net;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import vmft.packet.ArpPacket;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;

/**
 * Filters the frames that a gateway for a single guest (passt) may see. Such a gateway answers
 * every ARP request and takes any sender for its guest, so on a switch with several hosts it must
 * see only what the guest sends to it. Confined to one thread.
 */
public final class GatewayPort {
  // The addresses of QEMU's user network.
  public static final MacAddress MAC = MacAddress.parse("52:55:0a:00:02:02");
  public static final Ipv4Address GATEWAY = Ipv4Address.parse("10.0.2.2");
  public static final Ipv4Address NAMESERVER = Ipv4Address.parse("10.0.2.3");
  public static final Ipv4Address GUEST = Ipv4Address.parse("10.0.2.15");

  private static final int SOURCE_OFFSET = 12; // in the IPv4 header
  private static final int TOTAL_LENGTH_OFFSET = EthernetFrame.HEADER_BYTES + 2; // in the frame

  private boolean guestSeen;

  /** Whether the gateway may see a frame that the switch would send to its port. */
  public boolean admits(byte[] frame) {
    boolean admitted = EthernetFrame.parse(frame).filter(this::concernsGateway).isPresent();
    guestSeen |= admitted;
    return admitted;
  }

  private boolean concernsGateway(EthernetFrame frame) {
    boolean broadcast = frame.destination().equals(MacAddress.BROADCAST);
    if (!broadcast && !frame.destination().equals(MAC)) {
      return false;
    }
    return switch (frame.etherType()) {
      case EthernetFrame.ARP ->
          ArpPacket.parse(frame.payload())
              .filter(arp -> isGuest(arp.sender()) && isKnown(arp.target()))
              .isPresent();
      case EthernetFrame.IPV4 ->
          sourceOf(frame.payload())
              .filter(source -> broadcast ? source.equals(Ipv4Address.ANY) : isGuest(source))
              .isPresent();
      default -> false;
    };
  }

  /** Also works for fragments, which {@link Ipv4Packet} rejects. */
  private static Optional<Ipv4Address> sourceOf(byte[] packet) {
    return packet.length < SOURCE_OFFSET + Integer.BYTES
        ? Optional.empty()
        : Optional.of(new Ipv4Address(ByteBuffer.wrap(packet).getInt(SOURCE_OFFSET)));
  }

  /** A guest that still waits for DHCP has no address. */
  private boolean isGuest(Ipv4Address sender) {
    return sender.equals(GUEST) || sender.equals(Ipv4Address.ANY);
  }

  /** The guest's own address is the target when the guest announces itself. */
  private boolean isKnown(Ipv4Address target) {
    return target.equals(GATEWAY) || target.equals(NAMESERVER) || target.equals(GUEST);
  }

  /** Removes Ethernet padding: passt in Debian 12 drops datagrams that are followed by any. */
  public static byte[] withoutPadding(byte[] frame) {
    ByteBuffer in = ByteBuffer.wrap(frame);
    if (frame.length < TOTAL_LENGTH_OFFSET + Short.BYTES
        || in.getShort(EthernetFrame.HEADER_BYTES - Short.BYTES) != EthernetFrame.IPV4) {
      return frame;
    }
    int length = EthernetFrame.HEADER_BYTES + Short.toUnsignedInt(in.getShort(TOTAL_LENGTH_OFFSET));
    return length < frame.length ? Arrays.copyOf(frame, length) : frame;
  }

  /**
   * An ARP request for the guest in the gateway's name. The answer shows the gateway where to send.
   *
   * @return empty once the guest has been seen
   */
  public Optional<byte[]> question() {
    if (guestSeen) {
      return Optional.empty();
    }
    ArpPacket question = ArpPacket.request(MAC, GATEWAY, GUEST);
    return Optional.of(question.toFrame(MacAddress.BROADCAST).encode());
  }
}
