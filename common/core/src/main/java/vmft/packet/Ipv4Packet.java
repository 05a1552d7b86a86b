package vmft.packet;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;

/**
 * An unfragmented IPv4 packet (RFC 791). Options are ignored when parsing and never written.
 *
 * @param payload at most {@value #MAX_PAYLOAD} bytes; must not be changed
 */
public record Ipv4Packet(
    Ipv4Address source, Ipv4Address destination, int protocol, byte[] payload) {
  public static final int ICMP = 1;
  public static final int TCP = 6;
  public static final int UDP = 17;
  public static final int MAX_PAYLOAD = 65_515;

  private static final int HEADER_BYTES = 20;
  private static final int TIME_TO_LIVE = 64;
  private static final int DO_NOT_FRAGMENT = 0x4000;
  private static final int FRAGMENT_MASK = 0x3fff;

  public Ipv4Packet {
    Objects.requireNonNull(source, "source");
    Objects.requireNonNull(destination, "destination");
    if (payload.length > MAX_PAYLOAD) {
      throw new IllegalArgumentException(
          "IPv4 payload: expected at most " + MAX_PAYLOAD + " bytes, found " + payload.length);
    }
  }

  /**
   * Parses a packet. Returns empty unless it is complete, unfragmented, and has a valid header
   * checksum.
   */
  public static Optional<Ipv4Packet> parse(byte[] bytes) {
    if (bytes.length < HEADER_BYTES || (bytes[0] & 0xf0) != 0x40) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int headerBytes = (bytes[0] & 15) * 4;
    int totalBytes = Short.toUnsignedInt(in.getShort(2));
    boolean complete =
        headerBytes >= HEADER_BYTES && totalBytes >= headerBytes && totalBytes <= bytes.length;
    if (!complete
        || (in.getShort(6) & FRAGMENT_MASK) != 0
        || InternetChecksum.of(InternetChecksum.sum(bytes, 0, headerBytes)) != 0) {
      return Optional.empty();
    }
    return Optional.of(
        new Ipv4Packet(
            new Ipv4Address(in.getInt(12)),
            new Ipv4Address(in.getInt(16)),
            Byte.toUnsignedInt(in.get(9)),
            Arrays.copyOfRange(bytes, headerBytes, totalBytes)));
  }

  public EthernetFrame toFrame(MacAddress from, MacAddress to) {
    int length = HEADER_BYTES + payload.length;
    ByteBuffer out = ByteBuffer.allocate(length);
    out.putShort((short) 0x4500).putShort((short) length);
    out.putShort((short) 0).putShort((short) DO_NOT_FRAGMENT);
    out.put((byte) TIME_TO_LIVE).put((byte) protocol).putShort((short) 0);
    out.putInt(source.bits()).putInt(destination.bits()).put(payload);
    long header = InternetChecksum.sum(out.array(), 0, HEADER_BYTES);
    out.putShort(10, (short) InternetChecksum.of(header));
    return new EthernetFrame(to, from, EthernetFrame.IPV4, out.array());
  }

  /**
   * The checksum of a TCP segment or UDP datagram: the first {@code length} bytes of the payload,
   * preceded by the addresses, the protocol and the length.
   */
  int transportChecksum(int length) {
    long addresses =
        Integer.toUnsignedLong(source.bits()) + Integer.toUnsignedLong(destination.bits());
    return InternetChecksum.of(
        addresses + protocol + length + InternetChecksum.sum(payload, 0, length));
  }
}
