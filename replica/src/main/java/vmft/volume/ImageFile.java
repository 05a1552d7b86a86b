package vmft.volume;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import vmft.core.ByteRange;
import vmft.nbd.store.BlockStore;
import vmft.nbd.store.BlockStore.Extent;

/** A volume's raw file, in whole blocks. Nothing here checks them. */
record ImageFile(BlockStore file, Layout layout) {
  /**
   * @param blocks whole ones from position 0 on; the position stays
   */
  void read(long first, ByteBuffer blocks) throws IOException {
    read(first, blocks, Reading.CACHED);
  }

  private void read(long first, ByteBuffer blocks, Reading reading) throws IOException {
    int length = lengthInFile(first, blocks);
    reading.read(file, first * layout.blockBytes(), blocks.slice(0, length));
    if (length < blocks.limit()) {
      blocks.put(length, new byte[blocks.limit() - length]);
    }
  }

  /** Marks the blocks that cannot be read as damaged: one bad sector fails a whole request. */
  void read(Blocks blocks) {
    try {
      read(blocks.first, blocks.data, blocks.reading);
    } catch (IOException whole) {
      for (int index = 0; index < blocks.count; index++) {
        try {
          read(blocks.first + index, blocks.block(index), blocks.reading);
        } catch (IOException e) {
          blocks.damaged.set(index);
          blocks.failure = e;
        }
      }
    }
  }

  ByteBuffer readRegion(int region) throws IOException {
    ByteBuffer blocks = ByteBuffer.allocate(layout.blocksIn(region) * layout.blockBytes());
    read(layout.firstBlock(region), blocks);
    return blocks;
  }

  void write(long first, ByteBuffer blocks) throws IOException {
    file.write(first * layout.blockBytes(), blocks.slice(0, lengthInFile(first, blocks)));
  }

  private int lengthInFile(long first, ByteBuffer blocks) {
    return (int) Math.min(blocks.limit(), layout.bytes() - first * layout.blockBytes());
  }

  boolean isHole(int region) throws IOException {
    return holes(region, 1) == 1;
  }

  /** How many of these regions lie in the hole with which the first one begins. */
  int holes(int first, int count) throws IOException {
    ByteRange range =
        new ByteRange(layout.rangeOf(first).offset(), layout.rangeOf(first + count - 1).end());
    Extent found = file.extents(range.offset(), range.length()).get(0);
    if (!found.hole()) {
      return 0;
    }
    return found.length() == range.length() ? count : (int) (found.length() / layout.regionBytes());
  }

  /** Returns the regions that are not wholly in a hole. */
  BitSet regionsWithData() throws IOException {
    BitSet regions = new BitSet();
    for (long at = 0; at < layout.bytes(); ) {
      for (Extent extent : file.extents(at, layout.bytes() - at)) {
        int first = (int) (at / layout.regionBytes());
        at += extent.length();
        if (!extent.hole()) {
          regions.set(first, (int) ((at - 1) / layout.regionBytes()) + 1);
        }
      }
    }
    return regions;
  }
}
