package vmft.store;

import java.util.List;

/**
 * The folder of a store. A power cut may lose or tear whatever has not been synced. Every method
 * may block, and fails with a {@link StoreException}.
 */
public interface StoreFiles {
  /** A file as it was when it was opened. It stays readable after it has been deleted. */
  interface Input extends AutoCloseable {
    long bytes();

    /** The range lies within the file. For any thread. */
    void read(long offset, byte[] into, int at, int length);

    default byte[] read(long offset, int length) {
      byte[] bytes = new byte[length];
      read(offset, bytes, 0, length);
      return bytes;
    }

    @Override
    void close();
  }

  /** A new file. */
  interface Output extends AutoCloseable {
    void append(byte[] bytes);

    /** Writes zeros behind the end. Later appends overwrite them. */
    void reserve(int bytes);

    /** Makes the content durable, but not the name. */
    void sync();

    /** Does not sync. */
    @Override
    void close();
  }

  List<String> names();

  long bytes(String name);

  Input open(String name);

  /**
   * Opens a file as the disk has it, for a reader with a large buffer. After a failed sync, the
   * page cache has more, and the sync of another process succeeds without writing that.
   */
  Input openUncached(String name);

  /** Replaces a file of that name. */
  Output create(String name);

  /** Makes the content of a file durable that {@link #openUncached} shows. */
  void sync(String name);

  /**
   * Says that the first bytes of a file are durable, and will not be read soon. Otherwise
   * checkpoints would fill the host's memory with copies of the guest's.
   */
  default void passed(String name, long bytes) {}

  /** Makes durable which files exist. */
  void syncNames();

  /** Takes effect durably, and in one step. */
  void rename(String from, String to);

  void delete(String name);

  /** What the disk has left. */
  long freeBytes();
}
