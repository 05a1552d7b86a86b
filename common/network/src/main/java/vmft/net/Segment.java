package vmft.net;

import java.nio.ByteBuffer;
import java.util.Optional;
import vmft.packet.EthernetFrame;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.packet.TcpFrame;
import vmft.packet.TcpSegment;

/**
 * The TCP header of a frame between the guest and its gateway. Sequence numbers wrap around;
 * compare them with {@link #isAfter}.
 */
public record Segment(TcpFrame frame) {
  public static final int ACK = 0x10;

  private static final int TCP_BYTES = 20;

  /** Empty unless the frame is TCP over IPv4, without a VLAN tag. */
  public static Optional<Segment> parse(byte[] frame) {
    return Flow.isIpv4(frame) ? TcpFrame.parse(frame).map(Segment::new) : Optional.empty();
  }

  /** A frame in the opposite direction, with valid checksums. */
  public byte[] answer(int flags, int sequence, int acknowledged, int window, byte[] data) {
    ByteBuffer out = ByteBuffer.allocate(TCP_BYTES + data.length);
    out.putShort((short) shortAt(2)).putShort((short) shortAt(0));
    out.putInt(sequence).putInt(acknowledged);
    out.put((byte) (TCP_BYTES / 4 << 4)).put((byte) flags).putShort((short) window);
    out.putInt(0).put(data);
    byte[] unchecked =
        new Ipv4Packet(addressAt(16), addressAt(12), Ipv4Packet.TCP, out.array())
            .toFrame(EthernetFrame.destinationOf(bytes()), EthernetFrame.sourceOf(bytes()))
            .encode();
    // Segmentation computes the checksums.
    return TcpFrame.parse(unchecked)
        .orElseThrow()
        .segments(out.capacity())
        .findFirst()
        .orElseThrow();
  }

  static boolean isAfter(int sequence, int other) {
    return sequence - other > 0;
  }

  public byte[] bytes() {
    return frame.bytes();
  }

  public int sequence() {
    return ByteBuffer.wrap(bytes()).getInt(frame.transport() + 4);
  }

  public int acknowledged() {
    return ByteBuffer.wrap(bytes()).getInt(frame.transport() + 8);
  }

  /** Whether any of these flags is set. */
  public boolean has(int flags) {
    return (shortAt(12) & flags) != 0;
  }

  /** Whether it asks for a connection. */
  public boolean opens() {
    return has(TcpSegment.SYN) && !has(ACK | TcpSegment.RST);
  }

  /** Returns the window as on the wire, not scaled. */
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

  /**
   * Whether this segment only acknowledges, and the next one of its connection acknowledges more.
   */
  public boolean isSupersededBy(Segment next) {
    return end() == sequence()
        && !has(TcpSegment.RST)
        && !next.has(TcpSegment.SYN | TcpSegment.RST)
        && isAfter(next.acknowledged(), acknowledged())
        && Flow.toGuest(bytes()).equals(Flow.toGuest(next.bytes()));
  }

  private Ipv4Address addressAt(int offset) {
    return new Ipv4Address(ByteBuffer.wrap(bytes()).getInt(frame.network() + offset));
  }

  private int shortAt(int offset) {
    return Short.toUnsignedInt(ByteBuffer.wrap(bytes()).getShort(frame.transport() + offset));
  }
}
