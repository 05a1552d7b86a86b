package vmft.packet;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * A UDP datagram (RFC 768).
 *
 * @param payload at most {@value #MAX_PAYLOAD} bytes; must not be changed
 */
public record UdpDatagram(int sourcePort, int destinationPort, byte[] payload) {
  public static final int MAX_PAYLOAD = 65_507;

  private static final int HEADER_BYTES = 8;

  public UdpDatagram {
    if (payload.length > MAX_PAYLOAD) {
      throw new IllegalArgumentException(
          "UDP payload: expected at most " + MAX_PAYLOAD + " bytes, found " + payload.length);
    }
  }

  /**
   * Parses a packet's payload. Returns empty unless it is a complete UDP datagram with a valid
   * checksum or none.
   */
  public static Optional<UdpDatagram> parse(Ipv4Packet packet) {
    byte[] bytes = packet.payload();
    if (packet.protocol() != Ipv4Packet.UDP || bytes.length < HEADER_BYTES) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int length = Short.toUnsignedInt(in.getShort(4));
    if (length < HEADER_BYTES || length > bytes.length) {
      return Optional.empty();
    }
    boolean unchecked = in.getShort(6) == 0;
    if (!unchecked && packet.transportChecksum(length) != 0) {
      return Optional.empty();
    }
    return Optional.of(
        new UdpDatagram(
            Short.toUnsignedInt(in.getShort(0)),
            Short.toUnsignedInt(in.getShort(2)),
            Arrays.copyOfRange(bytes, HEADER_BYTES, length)));
  }

  public Ipv4Packet toPacket(Ipv4Address source, Ipv4Address destination) {
    int length = HEADER_BYTES + payload.length;
    ByteBuffer out = ByteBuffer.allocate(length);
    out.putShort((short) sourcePort).putShort((short) destinationPort);
    out.putShort((short) length).putShort((short) 0).put(payload);
    Ipv4Packet packet = new Ipv4Packet(source, destination, Ipv4Packet.UDP, out.array());
    int checksum = packet.transportChecksum(length);
    out.putShort(6, (short) (checksum == 0 ? 0xffff : checksum)); // 0 means "no checksum"
    return packet;
  }
}
