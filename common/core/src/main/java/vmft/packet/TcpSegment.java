package vmft.packet;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;

/**
 * A TCP segment (RFC 9293) from a capture. Options are ignored.
 *
 * @param sequence unsigned, wraps around
 * @param flags the low byte of the flags
 * @param payload must not be changed
 */
public record TcpSegment(
    int sourcePort, int destinationPort, int sequence, int flags, byte[] payload) {
  public static final int FIN = 1;
  public static final int SYN = 2;
  public static final int RST = 4;

  private static final int HEADER_BYTES = 20;

  /**
   * Parses a packet's payload. Returns empty unless it is a complete TCP segment with a valid
   * checksum.
   */
  public static Optional<TcpSegment> parse(Ipv4Packet packet) {
    byte[] bytes = packet.payload();
    if (packet.protocol() != Ipv4Packet.TCP || bytes.length < HEADER_BYTES) {
      return Optional.empty();
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int headerBytes = (in.get(12) >> 4 & 15) * 4;
    if (headerBytes < HEADER_BYTES
        || headerBytes > bytes.length
        || packet.transportChecksum(bytes.length) != 0) {
      return Optional.empty();
    }
    return Optional.of(
        new TcpSegment(
            Short.toUnsignedInt(in.getShort(0)),
            Short.toUnsignedInt(in.getShort(2)),
            in.getInt(4),
            Byte.toUnsignedInt(in.get(13)),
            Arrays.copyOfRange(bytes, headerBytes, bytes.length)));
  }

  public boolean has(int flag) {
    return (flags & flag) != 0;
  }
}
