package vmft.snapshot;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import vmft.log.MalformedDataException;
import vmft.snapshot.Part.Kind;

/**
 * A part of a snapshot that has been checked and decompressed. Any thread can make one.
 *
 * @param numbers of its pages or disk blocks; for the end, the number of parts before it
 * @param data has {@code length} bytes of them, or of state
 */
@SuppressWarnings("ArrayRecordComponent") // never changed
public record DecodedPart(Kind kind, long[] numbers, byte[] data, int length) {
  /**
   * @param spare the data of a part that has been restored, or null
   */
  public static DecodedPart of(byte[] bytes, byte[] spare) throws MalformedDataException {
    Part part = Part.decode(bytes);
    try {
      return of(part.kind(), part.body(), spare == null ? new byte[0] : spare);
    } catch (BufferUnderflowException e) {
      throw new MalformedDataException("part " + part.kind() + " is too short");
    }
  }

  private static DecodedPart of(Kind kind, ByteBuffer in, byte[] spare)
      throws MalformedDataException {
    if (kind == Kind.END) {
      return new DecodedPart(kind, new long[] {in.getLong()}, spare, 0);
    }
    int length = in.getInt();
    boolean whole = kind == Kind.STATE || length % SnapshotWriter.BLOCK_BYTES == 0;
    if (length <= 0 || length > SnapshotWriter.MAX_DATA_BYTES || !whole) {
      throw new MalformedDataException("part with " + length + " bytes of data");
    }
    long[] numbers = new long[kind == Kind.STATE ? 0 : length / SnapshotWriter.BLOCK_BYTES];
    for (int i = 0; i < numbers.length; i++) {
      numbers[i] = in.getLong();
    }
    byte[] data = spare.length < length ? new byte[length] : spare;
    Part.decompress(in, data, length);
    return new DecodedPart(kind, numbers, data, length);
  }

  /** Numbers of the pages of RAM that it has. They may be any. */
  public long[] pages() {
    return kind == Kind.PAGES ? numbers : new long[0];
  }
}
