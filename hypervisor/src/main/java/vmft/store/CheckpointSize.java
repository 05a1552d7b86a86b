package vmft.store;

/**
 * What checkpoints cost: bytes on the disk, and parts to restore. Those that are well compressed
 * take little space, and yet much time.
 */
record CheckpointSize(long bytes, long parts) {
  static final CheckpointSize NONE = new CheckpointSize(0, 0);

  /** The typical amount of data in a part before it is compressed. */
  private static final long PART_BYTES = 512 << 10;

  CheckpointSize plus(CheckpointSize other) {
    return new CheckpointSize(bytes + other.bytes, parts + other.parts);
  }

  /**
   * Whether these changes are worth replacing, together with their full checkpoint.
   *
   * @param minBytes smaller ones are not
   */
  boolean outweighs(CheckpointSize full, long minBytes) {
    return bytes > Math.max(full.bytes / 2, minBytes)
        || parts > Math.max(full.parts, 8 * (minBytes / PART_BYTES + 1));
  }
}
