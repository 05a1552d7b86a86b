package vmft.volume;

import vmft.nbd.store.BlockStore;

/**
 * What a third file remembers of a volume's table, so that a table from the past does not condemn
 * intact blocks.
 *
 * @param number of the last header that is known to be durable. Each table counts from a random one
 */
public record Revision(long number) {
  /** The image has no table, and is right as it is, because an operator has provided it. */
  public static final Revision FRESH = new Revision(0);

  /** An older release has changed the image last, or the third file is missing. */
  public static final Revision NONE = new Revision(-1);

  /** The third file may lag, but by far fewer headers than this. */
  private static final long MAX_LAG = 1L << 32;

  /** Where a new table begins to count. */
  static long first(long random) {
    return (random >>> 2) + 1;
  }

  /**
   * Whether a table is one that this revision has followed. Its image may then come from the past,
   * too, and nothing could tell.
   */
  public boolean isLaterThan(BlockStore table) {
    return number > 0
        && TableHeader.read(table)
            .filter(it -> it.revision() < number && number - it.revision() < MAX_LAG)
            .isPresent();
  }

  boolean allows(long ofTable) {
    return number > 0 && ofTable >= number && ofTable - number < MAX_LAG;
  }
}
