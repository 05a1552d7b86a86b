package vmft.sim;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A disk with a volatile write cache. A power failure may revert each block on its own to any
 * version that is not older than the last flush.
 */
final class SimStorage {
  static final int BLOCKS = 8;

  /**
   * The content of a block: zeros, or data that the guest wrote.
   *
   * @param stamp links the write to the one before it
   * @param tag identifies the request, and the block within the request; 0 for zeros
   */
  record BlockContent(SimGuest.Stamp stamp, long tag) {
    static final int BYTES = SimGuest.Stamp.BYTES + Long.BYTES;
    static final BlockContent ZEROS = new BlockContent(new SimGuest.Stamp(0, 0, 0), 0);
    private static final int MAX_BLOCKS_PER_WRITE = 16;

    /**
     * @param index of the block within the request
     */
    static BlockContent written(SimGuest.Stamp stamp, long request, int index) {
      return new BlockContent(stamp, (request + 1) * MAX_BLOCKS_PER_WRITE + index);
    }

    /** Reads the block with this index. */
    static BlockContent get(byte[] blocks, int index) {
      return get(ByteBuffer.wrap(blocks, index * BYTES, BYTES));
    }

    static BlockContent get(ByteBuffer from) {
      return new BlockContent(SimGuest.Stamp.get(from), from.getLong());
    }

    void put(ByteBuffer to) {
      stamp.put(to);
      to.putLong(tag);
    }

    boolean isZeros() {
      return tag == 0;
    }

    /** Number of the request that wrote it. */
    long request() {
      return tag / MAX_BLOCKS_PER_WRITE - 1;
    }

    @Override
    public String toString() {
      return isZeros() ? "zeros" : "data of request #" + request();
    }
  }

  private static final class Block {
    /** The block's versions, oldest first. The first is durable, and reads return the last. */
    private final List<BlockContent> versions = new ArrayList<>(List.of(BlockContent.ZEROS));

    /** Versions removed from the front so far. */
    private long removed;

    /** Whether a power failure removed the latest version and nothing was written since. */
    private boolean reverted;

    private long end() {
      return removed + versions.size();
    }

    private void removeBefore(long version) {
      int count = (int) Math.max(0, version - removed);
      versions.subList(0, count).clear();
      removed += count;
    }
  }

  private final List<Block> blocks = new ArrayList<>();

  SimStorage() {
    for (int i = 0; i < BLOCKS; i++) {
      blocks.add(new Block());
    }
  }

  BlockContent read(int block) {
    List<BlockContent> versions = blocks.get(block).versions;
    return versions.getLast();
  }

  void write(int block, BlockContent content) {
    Block written = blocks.get(block);
    written.versions.add(content);
    written.reverted = false;
  }

  /** Returns the current version of every block, for {@link #makeDurable}. */
  List<Long> mark() {
    return blocks.stream().map(Block::end).toList();
  }

  void makeDurable(List<Long> mark) {
    for (int i = 0; i < BLOCKS; i++) {
      blocks.get(i).removeBefore(mark.get(i) - 1);
    }
  }

  void losePower(SimRandom random) {
    for (Block block : blocks) {
      int kept = random.below(block.versions.size());
      if (kept < block.versions.size() - 1) {
        block.versions.subList(kept + 1, block.versions.size()).clear();
        block.reverted = true;
      }
      block.removeBefore(block.end() - 1);
    }
  }

  /** What a block could contain after a power failure now. */
  Set<BlockContent> afterPowerFailure(int block) {
    return new HashSet<>(blocks.get(block).versions);
  }

  boolean reverted(int block) {
    return blocks.get(block).reverted;
  }

  boolean anyReverted() {
    return blocks.stream().anyMatch(block -> block.reverted);
  }
}
