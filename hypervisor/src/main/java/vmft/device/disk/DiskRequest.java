package vmft.device.disk;

import java.nio.ByteBuffer;
import java.util.Objects;

/**
 * A request by the guest to a remote disk.
 *
 * @param number consecutive from power-on, equal on both replicas
 * @param offset of the first byte; 0 for a flush
 * @param length in bytes; 0 for a flush
 * @param data of a write; empty otherwise
 */
@SuppressWarnings("ArrayRecordComponent") // never changed
public record DiskRequest(long number, Operation operation, long offset, int length, byte[] data) {
  public static final int HEADER_BYTES = 1 + 8 + 8 + 4;
  private static final byte[] NO_DATA = {};

  /** The operations of NBD. */
  public enum Operation {
    READ,
    WRITE,
    /** Makes all writes durable that completed before this request was made. */
    FLUSH,
    /** The guest no longer needs the content of the range. */
    DISCARD,
    WRITE_ZEROES,
    /** Writes zeros as {@link #WRITE_ZEROES} does, but may also free the space. */
    WRITE_ZEROES_AND_UNMAP;

    /** Whether the request has an effect that others can see, which makes it an output. */
    public boolean changesDisk() {
      return this != READ && this != FLUSH;
    }
  }

  public DiskRequest {
    Objects.requireNonNull(operation, "operation");
    Objects.requireNonNull(data, "data");
  }

  /** A request without data. */
  public DiskRequest(long number, Operation operation, long offset, int length) {
    this(number, operation, offset, length, NO_DATA);
  }

  public boolean overlaps(DiskRequest other) {
    return offset < other.offset + other.length && other.offset < offset + length;
  }

  public boolean covers(DiskRequest other) {
    return offset <= other.offset && other.offset + other.length <= offset + length;
  }

  /** Encodes the request as the data of an output. */
  public byte[] toBytes() {
    return ByteBuffer.allocate(HEADER_BYTES + data.length)
        .put((byte) operation.ordinal())
        .putLong(number)
        .putLong(offset)
        .putInt(length)
        .put(data)
        .array();
  }

  /** Decodes what {@link #toBytes} encoded. */
  public static DiskRequest parse(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    Operation operation = Operation.values()[in.get()];
    long number = in.getLong();
    long offset = in.getLong();
    int length = in.getInt();
    byte[] data = new byte[in.remaining()];
    in.get(data);
    return new DiskRequest(number, operation, offset, length, data);
  }

  @Override
  public String toString() {
    return "#" + number + " " + operation + " of " + length + " bytes at " + offset;
  }
}
