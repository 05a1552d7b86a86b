package vmft.volume;

import java.io.IOException;
import java.nio.ByteBuffer;
import vmft.nbd.store.BlockStore;

/** How a file is read. */
enum Reading {
  /** The read may use the page cache. That suits data which is checked and then passed on. */
  CACHED,

  /**
   * The read bypasses the page cache. A statement about the disk needs that: a new checksum, or the
   * result of a scrub.
   */
  UNCACHED;

  void read(BlockStore file, long offset, ByteBuffer into) throws IOException {
    if (this == CACHED) {
      file.read(offset, into);
    } else {
      file.readUncached(offset, into);
    }
  }
}
