package vmft.volume;

import java.nio.ByteBuffer;
import java.util.Arrays;

/** Checksums in a row, as the table and other hosts have them. */
final class Checksums {
  private final ByteBuffer bytes;

  /** Creates the checksums of this many blocks of zeros. */
  Checksums(int count) {
    this(new byte[count * BlockChecksum.BYTES]);
  }

  Checksums(byte[] bytes) {
    this.bytes = ByteBuffer.wrap(bytes);
  }

  int count() {
    return bytes.capacity() / BlockChecksum.BYTES;
  }

  BlockChecksum get(int index) {
    int at = index * BlockChecksum.BYTES;
    return new BlockChecksum(bytes.getLong(at), bytes.getLong(at + Long.BYTES));
  }

  void set(int index, BlockChecksum checksum) {
    int at = index * BlockChecksum.BYTES;
    bytes.putLong(at, checksum.high()).putLong(at + Long.BYTES, checksum.low());
  }

  Checksums copy(int first, int count) {
    return new Checksums(
        Arrays.copyOfRange(
            toBytes(), first * BlockChecksum.BYTES, (first + count) * BlockChecksum.BYTES));
  }

  /** Returns the underlying array, not a copy. */
  byte[] toBytes() {
    return bytes.array();
  }
}
