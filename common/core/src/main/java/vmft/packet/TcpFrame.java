package vmft.packet;

import static vmft.packet.IpHeaders.IPV4_BYTES;
import static vmft.packet.IpHeaders.IPV6_BYTES;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * An Ethernet frame with an unfragmented TCP segment, and where its parts begin. It may be larger
 * than any that a network carries.
 *
 * @param bytes must not be changed
 * @param network offset of the IPv4 or IPv6 header
 * @param destination offset of the address that the checksum covers; see {@link IpHeaders}
 * @param transport offset of the TCP header
 * @param payload offset of the data
 * @param end of the data; padding may follow
 */
public record TcpFrame(
    byte[] bytes, int network, int destination, int transport, int payload, int end) {
  /** Offset of the checksum in the TCP header. */
  public static final int CHECKSUM_OFFSET = 16;

  public static final int FLAGS_OFFSET = 13;

  private static final int VLAN = 0x8100;
  private static final int SERVICE_VLAN = 0x88a8;
  private static final int VLAN_BYTES = 4;
  private static final int TCP_BYTES = 20;

  private static final int SEQUENCE_OFFSET = 4;
  private static final int ACK = 0x10;
  private static final int PSH = 0x08;

  /**
   * Finds the parts of a frame, without checking any checksum. Returns empty unless it has all
   * headers, with lengths that fit.
   */
  public static Optional<TcpFrame> parse(byte[] frame) {
    ByteBuffer in = ByteBuffer.wrap(frame);
    int network = EthernetFrame.HEADER_BYTES;
    while (network + IPV4_BYTES + TCP_BYTES <= frame.length) {
      int type = Short.toUnsignedInt(in.getShort(network - 2));
      if (type != VLAN && type != SERVICE_VLAN) {
        return IpHeaders.parse(frame, type, network).flatMap(ip -> withHeader(frame, ip));
      }
      network += VLAN_BYTES;
    }
    return Optional.empty();
  }

  private static Optional<TcpFrame> withHeader(byte[] frame, IpHeaders ip) {
    int transport = ip.transport();
    int end = ip.end();
    if (ip.protocol() != Ipv4Packet.TCP || transport + TCP_BYTES > end) {
      return Optional.empty();
    }
    int headerBytes = (frame[transport + 12] >> 4 & 15) * 4;
    return headerBytes >= TCP_BYTES && transport + headerBytes <= end
        ? Optional.of(
            new TcpFrame(
                frame, ip.start(), ip.destination(), transport, transport + headerBytes, end))
        : Optional.empty();
  }

  public boolean isIpv6() {
    return bytes[network] >> 4 == 6;
  }

  public int payloadBytes() {
    return end - payload;
  }

  // ---- segmentation ----------------------------------------------------------------------------

  /**
   * Cuts the frame into frames with at most {@code segmentBytes} of data, as a network card with
   * segmentation offload does. Each has lengths and checksums of its own.
   */
  public Stream<byte[]> segments(int segmentBytes) {
    return IntStream.range(0, segmentCount(segmentBytes))
        .mapToObj(index -> segment(index, segmentBytes));
  }

  /** Number of {@link #segments}. */
  public int segmentCount(int segmentBytes) {
    return Math.max(1, (payloadBytes() + segmentBytes - 1) / segmentBytes);
  }

  private byte[] segment(int index, int segmentBytes) {
    int from = payload + index * segmentBytes;
    int length = Math.min(segmentBytes, end - from);
    byte[] segment = Arrays.copyOf(bytes, payload + length);
    System.arraycopy(bytes, from, segment, payload, length);
    ByteBuffer out = ByteBuffer.wrap(segment);
    int sequence = out.getInt(transport + SEQUENCE_OFFSET);
    out.putInt(transport + SEQUENCE_OFFSET, sequence + from - payload);
    if (from + length < end) {
      segment[transport + FLAGS_OFFSET] &= ~(TcpSegment.FIN | PSH);
    }
    if (!isIpv6()) {
      out.putShort(network + 4, (short) (out.getShort(network + 4) + index)); // identification
    }
    TcpFrame cut = new TcpFrame(segment, network, destination, transport, payload, segment.length);
    cut.writeLengths();
    out.putShort(transport + CHECKSUM_OFFSET, (short) 0);
    int checksum = InternetChecksum.of(cut.pseudoHeaderSum() + cut.transportSum());
    out.putShort(transport + CHECKSUM_OFFSET, (short) checksum);
    return segment;
  }

  /** Makes the IP header fit to {@link #end}. */
  private void writeLengths() {
    ByteBuffer out = ByteBuffer.wrap(bytes);
    if (isIpv6()) {
      out.putShort(network + 4, (short) (end - network - IPV6_BYTES));
      return;
    }
    out.putShort(network + 2, (short) (end - network));
    out.putShort(network + 10, (short) 0);
    long header = InternetChecksum.sum(bytes, network, transport);
    out.putShort(network + 10, (short) InternetChecksum.of(header));
  }

  private long pseudoHeaderSum() {
    int source = network + (isIpv6() ? 8 : 12);
    int addressBytes = isIpv6() ? 16 : 4;
    long sum =
        InternetChecksum.sum(bytes, source, source + addressBytes)
            + InternetChecksum.sum(bytes, destination, destination + addressBytes);
    return sum + Ipv4Packet.TCP + end - transport;
  }

  private long transportSum() {
    return InternetChecksum.sum(bytes, transport, end);
  }

  // ---- coalescing ------------------------------------------------------------------------------

  /** Whether the frame only carries data, which arrived intact, so that others may join it. */
  boolean isPlainData() {
    int flags = bytes[transport + FLAGS_OFFSET] & 0xff;
    return (flags | PSH) == (ACK | PSH)
        && payloadBytes() > 0
        && (isIpv6() || InternetChecksum.of(InternetChecksum.sum(bytes, network, transport)) == 0)
        && InternetChecksum.of(pseudoHeaderSum() + transportSum()) == 0;
  }

  /**
   * Whether this frame continues the data of another, and their headers differ only in what tells
   * segments apart. The IPv4 identification matters only to fragments.
   *
   * @param offset of this frame's data in the other's stream, from the start of its data
   */
  boolean continues(TcpFrame first, int offset) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int expected = ByteBuffer.wrap(first.bytes).getInt(first.transport + SEQUENCE_OFFSET) + offset;
    return network == first.network
        && transport == first.transport
        && payload == first.payload
        && in.getInt(transport + SEQUENCE_OFFSET) == expected
        && isSame(first, 0, network + (isIpv6() ? 4 : 2))
        && isSame(first, network + 6, isIpv6() ? transport : network + 10)
        && isSame(first, isIpv6() ? transport : network + 12, transport + SEQUENCE_OFFSET)
        && isSame(first, transport + 8, transport + FLAGS_OFFSET)
        && isSame(first, transport + 14, transport + CHECKSUM_OFFSET)
        && isSame(first, transport + 18, payload);
  }

  private boolean isSame(TcpFrame other, int from, int to) {
    return Arrays.equals(bytes, from, to, other.bytes, from, to);
  }

  /**
   * Adds the data of frames that continue this one. The checksum covers only the pseudo header, as
   * virtio wants it for frames whose data is known to be intact.
   *
   * @param bytesInAll data of all frames
   */
  byte[] join(Iterable<TcpFrame> others, int bytesInAll) {
    byte[] joined = Arrays.copyOf(bytes, payload + bytesInAll);
    int at = end;
    for (TcpFrame other : others) {
      System.arraycopy(other.bytes, other.payload, joined, at, other.payloadBytes());
      at += other.payloadBytes();
      joined[transport + FLAGS_OFFSET] |= other.bytes[transport + FLAGS_OFFSET];
    }
    TcpFrame whole = new TcpFrame(joined, network, destination, transport, payload, at);
    whole.writeLengths();
    int checksum = InternetChecksum.fold(whole.pseudoHeaderSum());
    ByteBuffer.wrap(joined).putShort(transport + CHECKSUM_OFFSET, (short) checksum);
    return joined;
  }
}
