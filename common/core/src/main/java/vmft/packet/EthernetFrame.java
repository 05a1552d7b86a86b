package vmft.packet;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;

/**
 * An Ethernet frame without its checksum, as virtio-net carries it.
 *
 * @param payload may end in padding; must not be changed
 */
public record EthernetFrame(
    MacAddress destination, MacAddress source, int etherType, byte[] payload) {
  public static final int HEADER_BYTES = 14;

  /** The length to which shorter frames are padded. */
  public static final int MIN_ENCODED_BYTES = 60;

  /** A header and 64 KiB of payload. */
  public static final int MAX_BYTES = 65_550;

  public static final int ARP = 0x0806;
  public static final int IPV4 = 0x0800;

  public EthernetFrame {
    Objects.requireNonNull(destination, "destination");
    Objects.requireNonNull(source, "source");
    Objects.requireNonNull(payload, "payload");
  }

  /** Parses a frame. Returns empty unless the bytes pass {@link #isFrame}. */
  public static Optional<EthernetFrame> parse(byte[] frame) {
    if (!isFrame(frame)) {
      return Optional.empty();
    }
    int etherType = Short.toUnsignedInt(ByteBuffer.wrap(frame).getShort(2 * MacAddress.BYTES));
    byte[] payload = Arrays.copyOfRange(frame, HEADER_BYTES, frame.length);
    return Optional.of(
        new EthernetFrame(destinationOf(frame), sourceOf(frame), etherType, payload));
  }

  /** Whether the length is valid: at least a header, at most {@link #MAX_BYTES}. */
  public static boolean isFrame(byte[] frame) {
    return frame.length >= HEADER_BYTES && frame.length <= MAX_BYTES;
  }

  /** Reads the destination without copying the payload. The frame must have a header. */
  public static MacAddress destinationOf(byte[] frame) {
    return MacAddress.get(ByteBuffer.wrap(frame));
  }

  /** Reads the source without copying the payload. The frame must have a header. */
  public static MacAddress sourceOf(byte[] frame) {
    return MacAddress.get(ByteBuffer.wrap(frame, MacAddress.BYTES, MacAddress.BYTES));
  }

  /** Overwrites the destination, and returns the same array. The frame must have a header. */
  public static byte[] addressTo(MacAddress destination, byte[] frame) {
    destination.put(ByteBuffer.wrap(frame));
    return frame;
  }

  /** The frame's bytes, padded with zeros to {@link #MIN_ENCODED_BYTES}. */
  public byte[] encode() {
    int length = Math.max(HEADER_BYTES + payload.length, MIN_ENCODED_BYTES);
    ByteBuffer out = ByteBuffer.allocate(length);
    destination.put(out);
    source.put(out);
    out.putShort((short) etherType).put(payload);
    return out.array();
  }
}
