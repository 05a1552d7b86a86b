package vmft.engine;

/**
 * A range of physical addresses.
 *
 * @param base address of the first byte
 * @param length in bytes
 */
public record AddressRange(long base, long length) {
  public static final AddressRange EMPTY = new AddressRange(0, 0);

  /** Returns the first address after the range. */
  public long end() {
    return base + length;
  }

  /** Whether {@code bytes} bytes at {@code address} lie in the range. Safe for any arguments. */
  public boolean contains(long address, long bytes) {
    long offset = address - base;
    return offset >= 0 && bytes >= 0 && offset <= length && bytes <= length - offset;
  }

  /** Throws an {@link IllegalArgumentException} that begins with {@code what}. */
  public void requireWholePages(String what, int pageBytes) {
    if (base % pageBytes != 0 || length % pageBytes != 0 || length <= 0) {
      throw new IllegalArgumentException(
          what + ": expected base and length in multiples of " + pageBytes + ", found " + this);
    }
  }

  @Override
  public String toString() {
    return String.format("0x%x..0x%x", base, end());
  }
}
