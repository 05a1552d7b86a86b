package vmft.packet;

import java.util.regex.Pattern;

/** An IPv4 address; the first byte on the wire is the most significant. */
public record Ipv4Address(int bits) {
  public static final Ipv4Address ANY = new Ipv4Address(0);
  public static final Ipv4Address BROADCAST = new Ipv4Address(-1);

  private static final Pattern TEXT = Pattern.compile("\\d{1,3}(\\.\\d{1,3}){3}");

  /**
   * Parses {@code 10.0.2.15}; never uses DNS.
   *
   * @throws IllegalArgumentException if the text has another form; one line for the user
   */
  public static Ipv4Address parse(String text) {
    int bits = 0;
    boolean valid = TEXT.matcher(text).matches();
    for (String part : valid ? text.split("\\.", -1) : new String[0]) {
      int value = Integer.parseInt(part);
      valid &= value <= 255;
      bits = bits << 8 | value;
    }
    if (!valid) {
      throw new IllegalArgumentException(
          "IPv4 address: expected four numbers such as 10.0.2.15, found '" + text + "'");
    }
    return new Ipv4Address(bits);
  }

  @Override
  public String toString() {
    return "%d.%d.%d.%d".formatted(bits >>> 24, bits >>> 16 & 255, bits >>> 8 & 255, bits & 255);
  }

  // Each frame needs these two, and the generated ones are slow until C2 has compiled their caller.

  @Override
  public boolean equals(Object other) {
    return other instanceof Ipv4Address it && it.bits == bits;
  }

  @Override
  public int hashCode() {
    return bits;
  }
}
