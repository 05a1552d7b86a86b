package vmft.volume;

import java.io.IOException;
import java.nio.ByteBuffer;
import vmft.nbd.store.BlockStore;

/** How a file is read. */
enum Reading {
  /** For data that is checked and then passed on. */
  CACHED,

  /** For a statement about the disk: a new checksum, or the result of a scrub. */
  UNCACHED;

  void read(BlockStore file, long offset, ByteBuffer into) throws IOException {
    if (this == CACHED) {
      file.read(offset, into);
    } else {
      file.readUncached(offset, into);
    }
  }
}
