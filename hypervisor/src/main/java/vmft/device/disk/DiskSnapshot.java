package vmft.device.disk;

/**
 * What the guest had written to its image disk at one moment, for one other thread to read while
 * the guest runs on.
 */
public interface DiskSnapshot extends AutoCloseable {
  /** The snapshot of a machine without an image disk. */
  DiskSnapshot EMPTY =
      new DiskSnapshot() {
        @Override
        public long next(byte[] into, int at) {
          return -1;
        }

        @Override
        public void close() {}
      };

  /**
   * Reads the next block, in the order of their numbers.
   *
   * @param at where it starts in the array
   * @return its number; -1 if there are no more
   */
  long next(byte[] into, int at);

  /** Frees the memory that the snapshot needs. Any thread may call this. */
  @Override
  void close();
}
