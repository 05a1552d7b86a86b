package vmft.packet;

import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.regex.Pattern;

/** An Ethernet address of 48 bits; the first byte on the wire is the most significant. */
public record MacAddress(long bits) {
  public static final int BYTES = 6;
  public static final MacAddress BROADCAST = new MacAddress(0xffff_ffff_ffffL);
  public static final MacAddress ZERO = new MacAddress(0);

  private static final Pattern TEXT = Pattern.compile("[0-9a-fA-F]{2}(:[0-9a-fA-F]{2}){5}");

  public MacAddress {
    if (bits >>> 48 != 0) {
      throw new IllegalArgumentException(
          "MAC address: expected 48 bits, found 0x" + Long.toHexString(bits));
    }
  }

  /**
   * Parses {@code 52:54:00:12:34:56}.
   *
   * @throws IllegalArgumentException if the text has another form; one line for the user
   */
  public static MacAddress parse(String text) {
    if (!TEXT.matcher(text).matches()) {
      throw new IllegalArgumentException(
          "MAC address: expected six bytes such as 52:54:00:12:34:56, found '" + text + "'");
    }
    return new MacAddress(Long.parseLong(text.replace(":", ""), 16));
  }

  /** The address with these six bytes. */
  public static MacAddress of(byte[] bytes) {
    return get(ByteBuffer.wrap(bytes));
  }

  /** Reads six bytes. */
  static MacAddress get(ByteBuffer from) {
    long high = Short.toUnsignedLong(from.getShort());
    return new MacAddress(high << 32 | Integer.toUnsignedLong(from.getInt()));
  }

  void put(ByteBuffer to) {
    to.putShort((short) (bits >>> 32)).putInt((int) bits);
  }

  /** The six bytes in network order. */
  public byte[] toBytes() {
    ByteBuffer bytes = ByteBuffer.allocate(BYTES);
    put(bytes);
    return bytes.array();
  }

  /** Whether this is a group address; broadcast is one. */
  public boolean isMulticast() {
    return (bits >>> 40 & 1) != 0;
  }

  @Override
  public String toString() {
    return HexFormat.ofDelimiter(":").formatHex(toBytes());
  }

  // Each frame needs these two, and the generated ones are slow until C2 has compiled their caller.

  @Override
  public boolean equals(Object other) {
    return other instanceof MacAddress it && it.bits == bits;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(bits);
  }
}
