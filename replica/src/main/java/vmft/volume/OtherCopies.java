package vmft.volume;

import java.util.function.Predicate;
import vmft.core.ByteRange;

/**
 * The copies of a volume on other hosts. Any of them may be old, lagging or damaged: a block is
 * taken only if it has the checksum that is expected here.
 */
@FunctionalInterface
public interface OtherCopies {
  OtherCopies NONE = (range, taker) -> true;

  /**
   * Offers what each copy has in a range, until the taker returns true. Blocks for a few seconds at
   * most.
   *
   * @return whether every current copy was among them
   */
  boolean offer(ByteRange range, Predicate<byte[]> taker);
}
