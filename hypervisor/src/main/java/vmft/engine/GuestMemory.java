package vmft.engine;

import java.nio.ByteBuffer;

/**
 * Guest RAM as the host accesses it: little-endian, by physical address, every access checked
 * against the bounds. The engine learns of every write, so it never runs stale translations of code
 * that a device or a loader has replaced.
 *
 * <p>Confined to the thread that owns the engine. Write only while the hart is stopped.
 */
public final class GuestMemory {
  /** The unit in which memory is {@linkplain #release released}: a huge page of guest and host. */
  public static final int BLOCK_BYTES = 2 << 20;

  private static final byte[] ZERO_PAGE = new byte[MemorySnapshot.PAGE_BYTES];

  /** The engine's hook for writes by the host, called before each of them. */
  @FunctionalInterface
  public interface WriteListener {
    void writing(long address, long length);

    /** Replaces a write of zeros to a whole block. Returns false if the engine cannot do that. */
    default boolean release(long block) {
      return false;
    }

    /**
     * Whether the block around an address has only zeros. Reading it would cost the host memory.
     */
    default boolean isBlank(long address) {
      return false;
    }
  }

  private final AddressRange range;
  private final LargeBuffer bytes;
  private final WriteListener listener;

  /**
   * @param base physical address of the first byte
   * @param bytes the whole RAM
   */
  public GuestMemory(long base, LargeBuffer bytes, WriteListener listener) {
    this.range = new AddressRange(base, bytes.size());
    this.bytes = bytes;
    this.listener = listener;
  }

  /** A small RAM in one buffer. */
  public GuestMemory(long base, ByteBuffer bytes, WriteListener listener) {
    this(base, new LargeBuffer(bytes.capacity(), (offset, length) -> bytes.duplicate()), listener);
  }

  public long base() {
    return range.base();
  }

  /** Size in bytes. */
  public long size() {
    return bytes.size();
  }

  /** Whether {@code length} bytes at {@code address} lie in RAM. Safe for any arguments. */
  public boolean contains(long address, long length) {
    return range.contains(address, length);
  }

  public int getByte(long address) {
    long at = offset(address, 1);
    return bytes.part(at).get(LargeBuffer.index(at)) & 0xff;
  }

  public int getShort(long address) {
    long at = offset(address, 2);
    return bytes.part(at).getShort(LargeBuffer.index(at)) & 0xffff;
  }

  public int getInt(long address) {
    long at = offset(address, 4);
    return bytes.part(at).getInt(LargeBuffer.index(at));
  }

  public long getLong(long address) {
    long at = offset(address, 8);
    return bytes.part(at).getLong(LargeBuffer.index(at));
  }

  public void putByte(long address, int value) {
    long at = writable(address, 1);
    bytes.part(at).put(LargeBuffer.index(at), (byte) value);
  }

  public void putShort(long address, int value) {
    long at = writable(address, 2);
    bytes.part(at).putShort(LargeBuffer.index(at), (short) value);
  }

  public void putInt(long address, int value) {
    long at = writable(address, 4);
    bytes.part(at).putInt(LargeBuffer.index(at), value);
  }

  public void putLong(long address, long value) {
    long at = writable(address, 8);
    bytes.part(at).putLong(LargeBuffer.index(at), value);
  }

  public void read(long address, byte[] into, int from, int length) {
    bytes.get(offset(address, length), into, from, length);
  }

  public void write(long address, byte[] source, int from, int length) {
    bytes.put(writable(address, length), source, from, length);
  }

  /** Fills the whole blocks within a range with zeros, and gives their memory back to the host. */
  public void release(long address, int length) {
    long start = offset(address, length);
    long end = (start + length) & -BLOCK_BYTES;
    for (long at = (start + BLOCK_BYTES - 1) & -BLOCK_BYTES; at < end; at += BLOCK_BYTES) {
      if (!listener.release(base() + at)) {
        write(base() + at, new byte[BLOCK_BYTES], 0, BLOCK_BYTES);
      }
    }
  }

  /** A page as it is now, read-only. */
  public ByteBuffer page(int number) {
    long at = (long) number * MemorySnapshot.PAGE_BYTES;
    if (listener.isBlank(base() + at)) {
      return ByteBuffer.wrap(ZERO_PAGE).asReadOnlyBuffer();
    }
    int index = LargeBuffer.index(at);
    return bytes.part(at).slice(index, MemorySnapshot.PAGE_BYTES).asReadOnlyBuffer();
  }

  /** All of a RAM of up to 1 GiB, read-only. */
  public ByteBuffer view() {
    return bytes.part(size() - 1).asReadOnlyBuffer().rewind();
  }

  /** Copies all of RAM. */
  LargeBuffer copy() {
    return bytes.copy();
  }

  private long writable(long address, int length) {
    long offset = offset(address, length);
    listener.writing(address, length);
    return offset;
  }

  private long offset(long address, int length) {
    if (!contains(address, length)) {
      throw new IndexOutOfBoundsException(
          String.format(
              "guest address: expected %d bytes within %s, found 0x%x", length, range, address));
    }
    return address - range.base();
  }
}
