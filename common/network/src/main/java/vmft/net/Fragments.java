package vmft.net;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import vmft.packet.EthernetFrame;
import vmft.packet.InternetChecksum;
import vmft.packet.Ipv4Address;
import vmft.packet.Ipv4Packet;
import vmft.packet.MacAddress;

/**
 * Cuts IPv4 packets to the guest's MTU, and joins those that the guest has cut. Not thread-safe.
 */
public final class Fragments {
  /** A guest sends the fragments of a packet together, so older ones have lost a fragment. */
  static final int MAX_UNFINISHED = 32;

  /** How long fragments are kept. A guest needs longer to use an identification again. */
  private static final long MAX_AGE_MILLIS = 10_000;

  private static final int IP = EthernetFrame.HEADER_BYTES;
  private static final int HEADER_BYTES = 20;
  private static final int FRAGMENT_BYTES = GatewayPort.MTU - HEADER_BYTES;
  private static final int MORE = 0x2000;
  private static final int OFFSET = 0x1fff;

  /** What the fragments of one packet have in common. */
  record Id(Ipv4Address source, Ipv4Address destination, int protocol, int identification) {
    /** Empty unless the frame is a fragment. */
    static Optional<Id> of(byte[] frame) {
      ByteBuffer in = ByteBuffer.wrap(frame);
      return !Flow.isIpv4(frame) || (in.getShort(IP + 6) & (MORE | OFFSET)) == 0
          ? Optional.empty()
          : Optional.of(
              new Id(
                  new Ipv4Address(in.getInt(IP + 12)),
                  new Ipv4Address(in.getInt(IP + 16)),
                  Byte.toUnsignedInt(frame[IP + 9]),
                  in.getShort(IP + 4)));
    }
  }

  private static final class Unfinished {
    final byte[] payload = new byte[Ipv4Packet.MAX_PAYLOAD];
    final BitSet arrived = new BitSet();
    final long sinceMillis;

    /** Unknown until the last fragment arrives. */
    int length = Integer.MAX_VALUE;

    Unfinished(long sinceMillis) {
      this.sinceMillis = sinceMillis;
    }
  }

  private final Map<Id, Unfinished> unfinished = LruTable.of(MAX_UNFINISHED);
  private int identification;

  /**
   * @param identification of the first packet to cut; should differ between the hosts
   */
  public Fragments(int identification) {
    this.identification = identification;
  }

  /** The packet that this frame holds or completes. */
  public Optional<Ipv4Packet> join(byte[] frame, long nowMillis) {
    Id id = Id.of(frame).orElse(null);
    if (id == null) {
      return Ipv4Packet.parse(Arrays.copyOfRange(frame, IP, frame.length));
    }
    ByteBuffer in = ByteBuffer.wrap(frame);
    int start = IP + 4 * (frame[IP] & 0xf);
    int length = IP + Short.toUnsignedInt(in.getShort(IP + 2)) - start;
    int offset = 8 * (in.getShort(IP + 6) & OFFSET);
    if (length <= 0 || start + length > frame.length || offset + length > Ipv4Packet.MAX_PAYLOAD) {
      return Optional.empty();
    }
    Unfinished packet = unfinished.get(id);
    if (packet == null || nowMillis - packet.sinceMillis > MAX_AGE_MILLIS) {
      packet = new Unfinished(nowMillis);
      unfinished.put(id, packet);
    }
    System.arraycopy(frame, start, packet.payload, offset, length);
    packet.arrived.set(offset, offset + length);
    if ((in.getShort(IP + 6) & MORE) == 0) {
      packet.length = offset + length;
    }
    if (packet.arrived.nextClearBit(0) < packet.length) {
      return Optional.empty();
    }
    unfinished.remove(id);
    byte[] payload = Arrays.copyOf(packet.payload, packet.length);
    return Optional.of(new Ipv4Packet(id.source, id.destination, id.protocol, payload));
  }

  /** The frames that carry a packet. */
  public List<byte[]> cut(Ipv4Packet packet, MacAddress from, MacAddress to) {
    byte[] payload = packet.payload();
    if (payload.length <= FRAGMENT_BYTES) {
      return List.of(packet.toFrame(from, to).encode());
    }
    identification++;
    List<byte[]> frames = new ArrayList<>();
    for (int offset = 0; offset < payload.length; offset += FRAGMENT_BYTES) {
      int end = Math.min(payload.length, offset + FRAGMENT_BYTES);
      byte[] part = Arrays.copyOfRange(payload, offset, end);
      byte[] frame =
          new Ipv4Packet(packet.source(), packet.destination(), packet.protocol(), part)
              .toFrame(from, to)
              .encode();
      ByteBuffer out = ByteBuffer.wrap(frame);
      out.putShort(IP + 4, (short) identification);
      out.putShort(IP + 6, (short) ((offset / 8) | (end < payload.length ? MORE : 0)));
      out.putShort(IP + 10, (short) 0);
      long header = InternetChecksum.sum(frame, IP, IP + HEADER_BYTES);
      out.putShort(IP + 10, (short) InternetChecksum.of(header));
      frames.add(frame);
    }
    return List.copyOf(frames);
  }
}
