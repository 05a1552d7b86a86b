package vmft.engine;

/**
 * Guest RAM as it was at one moment, for one other thread to read while the guest runs on. That
 * thread reads each page at most once.
 */
public interface MemorySnapshot extends AutoCloseable {
  int PAGE_BYTES = 4096;

  /** Number of pages. */
  int pages();

  /**
   * The first page from this one on that may have changed since the earlier snapshot that was
   * named, or else since RAM was full of zeros; {@link #pages} if there is none.
   */
  default int nextChanged(int page) {
    return page;
  }

  /**
   * Reads a page into an array.
   *
   * @param at position of the page in the array
   * @throws IllegalStateException if the machine has ended meanwhile
   */
  void read(int page, byte[] into, int at);

  /** Frees the memory that the snapshot needs. Any thread may call this. */
  @Override
  void close();

  /** Copies all of RAM, for engines that do not notice the guest's stores. */
  static MemorySnapshot copyOf(GuestMemory memory) {
    LargeBuffer copy = memory.copy();
    return new MemorySnapshot() {
      @Override
      public int pages() {
        return (int) (copy.size() / PAGE_BYTES);
      }

      @Override
      public void read(int page, byte[] into, int at) {
        copy.get((long) page * PAGE_BYTES, into, at, PAGE_BYTES);
      }

      @Override
      public void close() {}
    };
  }
}
