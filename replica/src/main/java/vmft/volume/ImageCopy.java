package vmft.volume;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import vmft.core.ByteRange;
import vmft.nbd.store.DiskCopy;
import vmft.nbd.store.FileStore;
import vmft.volume.CopySource.Kind;

/**
 * Makes an image equal to a {@link CopySource}. It compares the summaries of all regions, then the
 * checksums in those that differ, and transfers only the blocks that differ. Thread-safe.
 *
 * <p>Two rules keep an intact block from being replaced by a damaged one:
 *
 * <ul>
 *   <li>Where the source is damaged, the copy keeps its data. If that has the right checksum, the
 *       source can later be repaired from it.
 *   <li>Where the source is unproven, the copy's data goes to a {@link Keeper} first.
 * </ul>
 */
public final class ImageCopy {
  /** Keeps blocks that may be the right ones. */
  public interface Keeper {
    void keep(long offset, ByteBuffer block) throws IOException;

    /** Precedes the overwriting of the blocks that have been kept. */
    void flush() throws IOException;
  }

  /** How far a copy has come, in the bytes of the regions that differ. */
  public record Progress(long done, long total) {}

  private final CheckedImage image;
  private final Layout layout;
  private final CopySource source;
  private final Keeper keeper;
  private final BlockHash hash;

  /** The regions that differed at first. */
  private final BitSet differing = new BitSet();

  /** The differing regions that have not been copied yet. Guarded by this object. */
  private final BitSet left = new BitSet();

  /** Compares the summaries. The image must not change meanwhile. */
  public ImageCopy(CheckedImage image, CopySource source, Keeper keeper) throws IOException {
    this.image = image;
    this.layout = image.layout();
    this.source = source;
    this.keeper = keeper;
    for (int first = 0; first < layout.regions(); first += CopySource.MAX_SUMMARIES) {
      compare(first, ByteBuffer.wrap(source.summaries(first)));
    }
    left.or(differing);
    this.hash = image.locked(() -> image.table().hash());
  }

  private void compare(int first, ByteBuffer answer) throws IOException {
    Checksums theirs = new Checksums(Math.min(CopySource.MAX_SUMMARIES, layout.regions() - first));
    if (answer.remaining() != Long.BYTES + theirs.toBytes().length) {
      throw new IOException("expected the checksums of a volume of %d bytes".formatted(bytes()));
    }
    long key = answer.getLong();
    answer.get(theirs.toBytes());
    if (first == 0) {
      image.useKey(key);
    }
    image.locked(() -> {
      for (int index = 0; index < theirs.count(); index++) {
        BlockChecksum own = image.table().summary(first + index);
        differing.set(first + index, !own.matches(theirs.get(index)));
      }
      return null;
    });
  }

  private long bytes() {
    return layout.bytes();
  }

  /** Names the ranges that were equal, in ascending order. */
  public void findEqual(DiskCopy.Ranges found) throws IOException {
    for (int first = differing.nextClearBit(0); first < layout.regions(); ) {
      int end = differing.nextSetBit(first) < 0 ? layout.regions() : differing.nextSetBit(first);
      found.add(new ByteRange(layout.rangeOf(first).offset(), layout.rangeOf(end - 1).end()));
      first = differing.nextClearBit(end);
    }
  }

  public synchronized Progress progress() {
    long total = differing.cardinality();
    return new Progress(
        (total - left.cardinality()) * layout.regionBytes(), total * layout.regionBytes());
  }

  /** Copies every region that differed, and flushes the image. */
  public void copyAll() throws IOException {
    for (int region : differing.stream().toArray()) {
      copy(layout.rangeOf(region));
    }
    image.flush();
  }

  /** Asks the source what {@link #copyAll} would ask, and writes nothing. */
  public void rehearse() throws IOException {
    for (int region : differing.stream().toArray()) {
      ByteRange range = layout.rangeOf(region);
      var _ = differences(range.offset() / layout.blockBytes(), blocksOf(range));
    }
  }

  private int blocksOf(ByteRange range) {
    return (int) Math.ceilDiv(range.length(), layout.blockBytes());
  }

  private byte[] differences(long first, int count) throws IOException {
    Checksums own =
        image.locked(
            () -> image.table().page(layout.regionOf(first)).copy(layout.indexOf(first), count));
    return source.differences(hash.key(), first, own.toBytes());
  }

  /**
   * Copies the blocks that differ now, without a flush.
   *
   * @param range whole blocks within one region
   */
  public void copy(ByteRange range) throws IOException {
    long first = range.offset() / layout.blockBytes();
    int count = blocksOf(range);
    byte[] answer = differences(first, count);
    Blocks theirs = new Blocks(layout, first, count);
    BitSet changed = decode(ByteBuffer.wrap(answer), theirs);
    keepDisputed(theirs, changed);
    for (int start = changed.nextSetBit(0); start >= 0; ) {
      int end = changed.nextClearBit(start);
      long offset = theirs.offsetOf(start);
      int length = (int) (Math.min(bytes(), theirs.offsetOf(end)) - offset);
      ByteBuffer run = theirs.data.slice(start * layout.blockBytes(), length);
      DiskCopy.writeSparsely(image, offset, run, layout.blockBytes());
      start = changed.nextSetBit(end);
    }
    for (int index : theirs.damaged.stream().toArray()) {
      image.expect(first + index, theirs.expected.get(index));
    }
    synchronized (this) {
      left.clear(layout.regionOf(first));
    }
  }

  /** Returns the indexes of the blocks that have arrived. */
  private BitSet decode(ByteBuffer answer, Blocks theirs) throws IOException {
    BitSet changed = new BitSet();
    theirs.expected = new Checksums(theirs.count);
    try {
      for (int index = 0; index < theirs.count; index++) {
        int kind = answer.get();
        if (kind == Kind.SAME.ordinal()) {
          continue;
        }
        BlockChecksum checksum = new BlockChecksum(answer.getLong(), answer.getLong());
        theirs.expected.set(index, checksum);
        if (kind == Kind.DAMAGED.ordinal()) {
          theirs.damaged.set(index);
          continue;
        }
        if (!checksum.matches(BlockChecksum.ZEROS)) {
          byte[] content = new byte[layout.blockBytes()];
          answer.get(content);
          theirs.block(index).put(content);
        }
        if (kind != Kind.OTHER.ordinal() || !hash.of(theirs.data, index).matches(checksum)) {
          throw new IOException(
              "the block at byte %d has arrived damaged".formatted(theirs.offsetOf(index)));
        }
        changed.set(index);
      }
    } catch (BufferUnderflowException e) {
      throw new IOException("the blocks at byte %d are cut off".formatted(theirs.offsetOf(0)), e);
    }
    return changed;
  }

  /** Either the copy has missed a write, or one of the two blocks is damaged. */
  private void keepDisputed(Blocks theirs, BitSet changed) throws IOException {
    boolean kept = false;
    for (int index : changed.stream().toArray()) {
      if (theirs.expected.get(index).isUnproven()) {
        ByteBuffer block = ByteBuffer.allocate(layout.blockBytes());
        image.unchecked().read(theirs.first + index, block);
        if (!FileStore.isZero(block) && !block.equals(theirs.block(index))) {
          keeper.keep(theirs.offsetOf(index), block);
          kept = true;
        }
      }
    }
    if (kept) {
      keeper.flush();
    }
  }
}
