package vmft.volume;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;

/** Answers a copy from a checked image. It reads only the blocks that differ, and verifies them. */
public record CheckedSource(CheckedImage image) implements CopySource {
  @Override
  public byte[] summaries(int firstRegion) throws IOException {
    int regions = image.layout().regions();
    if (firstRegion < 0 || firstRegion >= regions) {
      throw new IOException("expected a region of the volume, found " + firstRegion);
    }
    Checksums summaries = new Checksums(Math.min(MAX_SUMMARIES, regions - firstRegion));
    return image.locked(() -> {
      for (int index = 0; index < summaries.count(); index++) {
        summaries.set(index, image.table().summary(firstRegion + index));
      }
      return ByteBuffer.allocate(Long.BYTES + summaries.toBytes().length)
          .putLong(image.table().hash().key())
          .put(summaries.toBytes())
          .array();
    });
  }

  @Override
  public byte[] differences(long key, long firstBlock, byte[] checksums) throws IOException {
    Layout layout = image.layout();
    Checksums theirs = new Checksums(checksums);
    if (firstBlock < 0
        || firstBlock >= layout.blocks()
        || layout.indexOf(firstBlock) + theirs.count()
            > layout.blocksIn(layout.regionOf(firstBlock))) {
      throw new IOException("expected the checksums of blocks in one region of the volume");
    }
    BitSet differing = image.locked(() -> differing(key, firstBlock, theirs));
    ByteArrayOutputStream answer = new ByteArrayOutputStream();
    for (int index = 0; index < theirs.count(); ) {
      if (differing.get(index)) {
        Blocks blocks =
            new Blocks(layout, firstBlock + index, differing.nextClearBit(index) - index);
        image.readRepairing(blocks);
        describe(blocks, answer);
        index += blocks.count;
      } else {
        answer.write(Kind.SAME.ordinal());
        index++;
      }
    }
    return answer.toByteArray();
  }

  private BitSet differing(long key, long firstBlock, Checksums theirs) throws IOException {
    if (key != image.table().hash().key()) {
      throw new IOException("the volume's checksums have changed their key");
    }
    Checksums own = image.table().page(image.layout().regionOf(firstBlock));
    BitSet differing = new BitSet();
    for (int index = 0; index < theirs.count(); index++) {
      BlockChecksum checksum = own.get(image.layout().indexOf(firstBlock + index));
      differing.set(index, !checksum.matches(theirs.get(index)));
    }
    return differing;
  }

  /** A disk that fails reads must not make the copy give up all its blocks. */
  private void describe(Blocks blocks, ByteArrayOutputStream answer) throws IOException {
    if (blocks.failure != null && blocks.damaged.cardinality() == image.layout().perPage()) {
      throw blocks.failure;
    }
    for (int index = 0; index < blocks.count; index++) {
      boolean damaged = blocks.damaged.get(index);
      describe(blocks.expected.get(index), damaged ? null : blocks.block(index), answer);
    }
  }

  /**
   * Adds a block that differs to an answer.
   *
   * @param data null if it is damaged
   */
  static void describe(BlockChecksum checksum, ByteBuffer data, ByteArrayOutputStream answer) {
    Checksums one = new Checksums(1);
    one.set(0, checksum);
    answer.write((data == null ? Kind.DAMAGED : Kind.OTHER).ordinal());
    answer.writeBytes(one.toBytes());
    if (data != null && !checksum.matches(BlockChecksum.ZEROS)) {
      answer.write(data.array(), data.arrayOffset(), data.limit());
    }
  }
}
