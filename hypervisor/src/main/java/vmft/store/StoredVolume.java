package vmft.store;

import java.util.Optional;
import vmft.device.disk.DiskRequest;

/**
 * The volume that belongs to a store. Every method may block, and fails with a {@link
 * StoreException}. For any thread.
 */
public interface StoredVolume {
  long bytes();

  /** The unit in which overwritten data is kept. */
  int blockBytes();

  /** Returns no bytes if the range has only zeros, and nothing if it is damaged. */
  Optional<byte[]> read(long offset, int length);

  /** Carries out a request that changes the volume. A discarded range reads as zeros. */
  void change(DiskRequest request);

  void flush();
}
