package vmft.net;

import java.nio.ByteBuffer;
import java.util.Optional;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;
import vmft.packet.TcpFrame;
import vmft.packet.TcpSegment;

/**
 * The TCP header of a frame between the guest and its gateway. Sequence numbers wrap around;
 * compare them with {@link #isAfter}.
 */
public record Segment(TcpFrame frame) {
  public static final int ACK = 0x10;

  private static final int HEADERS_BYTES = 40; // IPv4 and TCP, without options
  private static final int TCP_BYTES = 20;
  private static final int OPTION_END = 0;
  private static final int OPTION_PADDING = 1;
  private static final int OPTION_WINDOW_SCALE = 3;
  private static final int MAX_WINDOW_SCALE = 14;

  /** One direction of a connection. */
  public record Route(int source, int sourcePort, int destination, int destinationPort) {
    public Route reversed() {
      return new Route(destination, destinationPort, source, sourcePort);
    }
  }

  /**
   * What a segment says.
   *
   * @param window as on the wire, not scaled
   */
  public record Header(int flags, int sequence, int acknowledged, int window) {}

  /** Empty unless the frame is TCP over IPv4. */
  public static Optional<Segment> parse(byte[] frame) {
    return TcpFrame.parse(frame).filter(tcp -> !tcp.isIpv6()).map(Segment::new);
  }

  /** A frame with valid checksums. */
  public static byte[] encode(
      MacAddress from, MacAddress to, Route route, Header header, byte[] data) {
    ByteBuffer out = ByteBuffer.allocate(HEADERS_BYTES + data.length);
    out.putShort((short) 0x4500).putShort((short) out.capacity()).putInt(0x4000); // don't fragment
    out.put((byte) 64).put((byte) Ipv4Packet.TCP).putShort((short) 0);
    out.putInt(route.source).putInt(route.destination);
    out.putShort((short) route.sourcePort).putShort((short) route.destinationPort);
    out.putInt(header.sequence).putInt(header.acknowledged);
    out.put((byte) (TCP_BYTES / 4 << 4)).put((byte) header.flags).putShort((short) header.window);
    out.putInt(0).put(data);
    byte[] unchecked = new EthernetFrame(to, from, EthernetFrame.IPV4, out.array()).encode();
    // Segmentation computes the checksums.
    TcpFrame whole = TcpFrame.parse(unchecked).orElseThrow();
    return whole.segments(out.capacity()).findFirst().orElseThrow();
  }

  static boolean isAfter(int sequence, int other) {
    return sequence - other > 0;
  }

  public Route route() {
    ByteBuffer in = ByteBuffer.wrap(frame.bytes());
    int network = frame.network();
    return new Route(in.getInt(network + 12), shortAt(0), in.getInt(network + 16), shortAt(2));
  }

  public int sequence() {
    return ByteBuffer.wrap(frame.bytes()).getInt(frame.transport() + 4);
  }

  public int acknowledged() {
    return ByteBuffer.wrap(frame.bytes()).getInt(frame.transport() + 8);
  }

  public boolean has(int flag) {
    return (shortAt(12) & flag) != 0;
  }

  public int window() {
    return shortAt(14);
  }

  public int dataBytes() {
    return frame.end() - frame.payload();
  }

  /** The sequence number after this segment. SYN and FIN count as one byte each. */
  public int end() {
    return sequence() + dataBytes() + (has(TcpSegment.SYN) ? 1 : 0) + (has(TcpSegment.FIN) ? 1 : 0);
  }

  /** The byte of data with this sequence number, if the segment has it. */
  public Optional<Byte> byteAt(int sequence) {
    int offset = sequence - sequence();
    return offset >= 0 && offset < dataBytes()
        ? Optional.of(frame.bytes()[frame.payload() + offset])
        : Optional.empty();
  }

  /** The shift that a SYN announces for later windows; 0 without that option. */
  int windowScale() {
    byte[] bytes = frame.bytes();
    int at = frame.transport() + TCP_BYTES;
    while (at + 2 < frame.payload() && bytes[at] != OPTION_END) {
      if (bytes[at] == OPTION_WINDOW_SCALE) {
        return Math.min(Byte.toUnsignedInt(bytes[at + 2]), MAX_WINDOW_SCALE);
      }
      at += bytes[at] == OPTION_PADDING ? 1 : Math.max(2, Byte.toUnsignedInt(bytes[at + 1]));
    }
    return 0;
  }

  private int shortAt(int offset) {
    return Short.toUnsignedInt(ByteBuffer.wrap(frame.bytes()).getShort(frame.transport() + offset));
  }
}
