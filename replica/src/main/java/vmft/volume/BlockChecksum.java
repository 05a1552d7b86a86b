package vmft.volume;

/**
 * What {@link BlockHash} makes of a block.
 *
 * <p>The lowest bit is no part of the hash. It marks a checksum as <i>unproven</i>: it was computed
 * from an image that had none, so the block may have been damaged before.
 */
record BlockChecksum(long high, long low) {
  static final int BYTES = 2 * Long.BYTES;

  static final BlockChecksum ZEROS = new BlockChecksum(0, 0);

  /** Stands for a checksum that is not known, and matches none. */
  static final BlockChecksum UNKNOWN = new BlockChecksum(-1, -2);

  boolean matches(BlockChecksum other) {
    return high == other.high && (low | 1) == (other.low | 1) && (high & (low | 1)) != -1;
  }

  boolean isUnproven() {
    return (low & 1) != 0;
  }

  BlockChecksum unproven(boolean marked) {
    return new BlockChecksum(high, marked ? low | 1 : low & ~1);
  }
}
