package vmft.volume;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import vmft.nbd.BlockDigest;
import vmft.nbd.store.BlockStore;

/**
 * A volume of an older release, which has no checksums and serves digests over NBD. Nothing vouches
 * for its blocks, so all that differ are unproven.
 */
public final class PlainSource implements CopySource {
  private static final int PART_BLOCKS = BlockDigest.BLOCK_BYTES / Layout.BLOCK_BYTES;

  private final ImageFile served;
  private final CheckedImage own;
  private final Layout layout;
  private final BlockHash hash;

  /** The regions that are not wholly in a hole, or null before the first {@link #summaries}. */
  private BitSet regionsWithData;

  /**
   * @param own the copy
   */
  public PlainSource(BlockStore served, CheckedImage own) throws IOException {
    this.layout = own.layout();
    this.served = new ImageFile(served, layout);
    this.own = own;
    this.hash = own.locked(() -> own.table().hash());
  }

  @Override
  public synchronized byte[] summaries(int firstRegion) throws IOException {
    if (regionsWithData == null) {
      regionsWithData = served.regionsWithData();
    }
    Checksums summaries = new Checksums(Math.min(MAX_SUMMARIES, layout.regions() - firstRegion));
    regionsWithData.get(firstRegion, firstRegion + summaries.count()).stream()
        .forEach(index -> summaries.set(index, BlockChecksum.UNKNOWN));
    return ByteBuffer.allocate(Long.BYTES + summaries.toBytes().length)
        .putLong(hash.key())
        .put(summaries.toBytes())
        .array();
  }

  @Override
  public byte[] differences(long key, long firstBlock, byte[] checksums) throws IOException {
    long start = firstBlock - firstBlock % PART_BLOCKS;
    Checksums ofCopy = new Checksums(checksums);
    long end = Math.min(layout.blocks(), roundedUp(firstBlock + ofCopy.count()));
    Blocks blocks = new Blocks(layout, start, (int) (end - start));
    own.unchecked().read(start, blocks.data);
    fetchDifferingParts(blocks);
    ByteArrayOutputStream answer = new ByteArrayOutputStream();
    for (int index = 0; index < ofCopy.count(); index++) {
      ByteBuffer block = blocks.block((int) (firstBlock - start) + index);
      BlockChecksum checksum = hash.of(block, 0);
      if (checksum.matches(ofCopy.get(index))) {
        answer.write(Kind.SAME.ordinal());
      } else {
        CheckedSource.describe(checksum.unproven(true), block, answer);
      }
    }
    return answer.toByteArray();
  }

  private static long roundedUp(long block) {
    return (block + PART_BLOCKS - 1) / PART_BLOCKS * PART_BLOCKS;
  }

  /** Turns the copy's blocks into the source's. */
  private void fetchDifferingParts(Blocks blocks) throws IOException {
    long offset = blocks.offsetOf(0);
    int length = (int) Math.min(blocks.data.limit(), layout.bytes() - offset);
    List<BlockDigest> wanted = served.file().digests(offset, length);
    BitSet differing = new BitSet();
    for (int part = 0; part < wanted.size(); part++) {
      differing.set(part, !wanted.get(part).equals(BlockDigest.of(parts(blocks, part, 1, length))));
    }
    for (int part = differing.nextSetBit(0); part >= 0; ) {
      int count = differing.nextClearBit(part) - part;
      long at = offset + (long) part * BlockDigest.BLOCK_BYTES;
      served.file().read(at, parts(blocks, part, count, length));
      part = differing.nextSetBit(part + count);
    }
  }

  private static ByteBuffer parts(Blocks blocks, int first, int count, int length) {
    int at = first * BlockDigest.BLOCK_BYTES;
    return blocks.data.slice(at, Math.min(count * BlockDigest.BLOCK_BYTES, length - at));
  }
}
