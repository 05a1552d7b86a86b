package vmft.packet;

import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Where the parts of an unfragmented IPv4 or IPv6 packet lie in a frame.
 *
 * @param destination offset of the final destination's address, which checksums of TCP cover. If
 *     the sender has chosen a route, it stands in an option or an extension header
 * @param protocol of what begins at {@code transport}, after all options and extension headers
 * @param end of the packet; padding may follow
 */
record IpHeaders(int start, int destination, int protocol, int transport, int end) {
  static final int IPV4_BYTES = 20;
  static final int IPV6_BYTES = 40;

  private static final int IPV6 = 0x86dd;
  private static final int FRAGMENT_MASK = 0x3fff;

  // Options of IPv4 (RFC 791)
  private static final int END_OF_OPTIONS = 0;
  private static final int NO_OPERATION = 1;
  private static final int LOOSE_ROUTE = 131;
  private static final int STRICT_ROUTE = 137;

  // Extension headers of IPv6 (RFC 8200)
  private static final int HOP_BY_HOP = 0;
  private static final int ROUTING = 43;
  private static final int DESTINATION_OPTIONS = 60;

  // Types of routing headers
  private static final int SOURCE_ROUTE = 0;
  private static final int HOME_ADDRESS = 2;
  private static final int SEGMENT_ROUTE = 4;

  /**
   * Finds the parts of a packet. Returns empty unless it is an IP packet with lengths that fit.
   *
   * @param start at least {@link #IPV6_BYTES} before the end of the frame
   */
  static Optional<IpHeaders> parse(byte[] frame, int etherType, int start) {
    int version = at(frame, start) >> 4;
    if (etherType == EthernetFrame.IPV4 && version == 4) {
      return ipv4(frame, start);
    }
    return etherType == IPV6 && version == 6 ? ipv6(frame, start) : Optional.empty();
  }

  private static Optional<IpHeaders> ipv4(byte[] frame, int start) {
    int transport = start + (frame[start] & 15) * 4;
    int end = start + wordAt(frame, start + 2);
    boolean fragment = (wordAt(frame, start + 6) & FRAGMENT_MASK) != 0;
    if (fragment || transport < start + IPV4_BYTES || transport > end || end > frame.length) {
      return Optional.empty();
    }
    int destination = start + 16;
    int option = start + IPV4_BYTES;
    while (option + 2 < transport && frame[option] != END_OF_OPTIONS) {
      int type = at(frame, option);
      int length = type == NO_OPERATION ? 1 : Math.max(2, at(frame, option + 1));
      boolean route = (type == LOOSE_ROUTE || type == STRICT_ROUTE) && length >= 7;
      if (route && option + length <= transport && at(frame, option + 2) <= length) {
        destination = option + length - 4;
      }
      option += length;
    }
    return Optional.of(new IpHeaders(start, destination, at(frame, start + 9), transport, end));
  }

  private static Optional<IpHeaders> ipv6(byte[] frame, int start) {
    int header = start + IPV6_BYTES;
    int end = header + wordAt(frame, start + 4);
    if (end > frame.length) {
      return Optional.empty();
    }
    int destination = start + 24;
    int type = at(frame, start + 6);
    while (type == HOP_BY_HOP || type == ROUTING || type == DESTINATION_OPTIONS) {
      int next = header + 8 > end ? Integer.MAX_VALUE : header + 8 + 8 * at(frame, header + 1);
      if (next > end) {
        return Optional.empty();
      }
      if (type == ROUTING && frame[header + 3] != 0) { // hops are left
        int route = at(frame, header + 2);
        boolean known = route == SOURCE_ROUTE || route == HOME_ADDRESS || route == SEGMENT_ROUTE;
        if (!known || header + 24 > next) {
          return Optional.empty();
        }
        destination = route == SEGMENT_ROUTE ? header + 8 : next - 16;
      }
      type = at(frame, header);
      header = next;
    }
    return Optional.of(new IpHeaders(start, destination, type, header, end));
  }

  private static int at(byte[] frame, int offset) {
    return Byte.toUnsignedInt(frame[offset]);
  }

  private static int wordAt(byte[] frame, int offset) {
    return Short.toUnsignedInt(ByteBuffer.wrap(frame).getShort(offset));
  }
}
