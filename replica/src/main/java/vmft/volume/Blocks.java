package vmft.volume;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;

/** Adjacent blocks of one region, as a {@link CheckedImage} has read them. */
final class Blocks {
  final long first;
  final int count;

  /** The content of the blocks, in the heap and from position 0 on. */
  final ByteBuffer data;

  /** The indexes of the blocks whose data is wrong. */
  final BitSet damaged = new BitSet();

  Reading reading = Reading.CACHED;

  /** What the table has said of them. */
  Checksums expected;

  /** Why the storage has not delivered one of them; null if it has delivered all. */
  IOException failure;

  /** See {@link DamageException#isEverywhere}. */
  boolean damagedEverywhere;

  private final int blockBytes;

  Blocks(Layout layout, long first, int count) {
    this(layout, first, ByteBuffer.allocate(count * layout.blockBytes()));
  }

  Blocks(Layout layout, long first, ByteBuffer data) {
    this.blockBytes = layout.blockBytes();
    this.first = first;
    this.count = data.limit() / blockBytes;
    this.data = data;
  }

  ByteBuffer block(int index) {
    return data.slice(index * blockBytes, blockBytes);
  }

  long offsetOf(int index) {
    return (first + index) * blockBytes;
  }

  void requireIntact() throws IOException {
    if (!damaged.isEmpty()) {
      throw failure != null
          ? failure
          : new DamageException(offsetOf(damaged.nextSetBit(0)), damagedEverywhere);
    }
  }
}
