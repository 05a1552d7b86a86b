package vmft.packet;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * An ARP packet for IPv4 over Ethernet (RFC 826).
 *
 * @param targetMac zero in a request
 */
public record ArpPacket(
    Operation operation,
    MacAddress senderMac,
    Ipv4Address sender,
    MacAddress targetMac,
    Ipv4Address target) {

  private static final int BYTES = 28;

  /** Hardware type Ethernet, protocol IPv4, address lengths 6 and 4. */
  private static final long PREFIX = 0x0001_0800_0604L;

  /** Request or reply. */
  public enum Operation {
    REQUEST,
    REPLY
  }

  /** "Who has {@code target}? Tell {@code sender}." */
  public static ArpPacket request(MacAddress senderMac, Ipv4Address sender, Ipv4Address target) {
    return new ArpPacket(Operation.REQUEST, senderMac, sender, MacAddress.ZERO, target);
  }

  /** The answer to a request, sent by the host with address {@code mac}. */
  public static ArpPacket replyTo(ArpPacket request, MacAddress mac) {
    return new ArpPacket(
        Operation.REPLY,
        mac,
        request.target,
        /* targetMac= */ request.senderMac,
        /* target= */ request.sender);
  }

  /**
   * The frame that announces an address to the whole network (RFC 5227 §3). Switches learn the port
   * from its source, and hosts update their ARP tables. A replica sends it when it goes live.
   */
  public static byte[] gratuitous(MacAddress mac, Ipv4Address address) {
    return request(mac, address, address).toFrame(MacAddress.BROADCAST).encode();
  }

  /** Parses a packet. Returns empty unless the bytes are a complete request or reply. */
  public static Optional<ArpPacket> parse(byte[] bytes) {
    if (bytes.length < BYTES) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    long prefix = Integer.toUnsignedLong(in.getInt()) << 16 | Short.toUnsignedLong(in.getShort());
    int operation = in.getShort();
    if (prefix != PREFIX || operation < 1 || operation > 2) {
      return Optional.empty();
    }
    return Optional.of(
        new ArpPacket(
            operation == 1 ? Operation.REQUEST : Operation.REPLY,
            MacAddress.get(in),
            new Ipv4Address(in.getInt()),
            MacAddress.get(in),
            new Ipv4Address(in.getInt())));
  }

  public EthernetFrame toFrame(MacAddress destination) {
    ByteBuffer out = ByteBuffer.allocate(BYTES);
    out.putInt((int) (PREFIX >>> 16)).putShort((short) PREFIX);
    out.putShort((short) (operation == Operation.REQUEST ? 1 : 2));
    senderMac.put(out);
    out.putInt(sender.bits());
    targetMac.put(out);
    out.putInt(target.bits());
    return new EthernetFrame(destination, senderMac, EthernetFrame.ARP, out.array());
  }
}
