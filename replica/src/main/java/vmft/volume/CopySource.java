package vmft.volume;

import java.io.IOException;

/**
 * The image from which an {@link ImageCopy} copies. It may change meanwhile. The answers come from
 * another host, so they may be malformed.
 */
public interface CopySource {
  /** The most that {@link #summaries} returns. */
  int MAX_SUMMARIES = 16 << 10;

  /** The key of its hash (8 bytes), and the summaries of the regions from this one on (16 each). */
  byte[] summaries(int firstRegion) throws IOException;

  /**
   * Compares blocks of one region. The answer has a {@link Kind} (1 byte) for each of them.
   *
   * @param key the one that {@link #summaries} has named
   * @param checksums what the copy has, 16 bytes for each block
   */
  byte[] differences(long key, long firstBlock, byte[] checksums) throws IOException;

  /** How a block compares. Its code is its place in this list. */
  enum Kind {
    SAME,

    /** The block differs. Its checksum follows, and then its data unless that is all zeros. */
    OTHER,

    /** The source's block is damaged, and could not be repaired. Its checksum follows. */
    DAMAGED
  }
}
