package vmft.api;

/**
 * A guest's RAM: little-endian, by physical address, at any alignment. An access outside RAM throws
 * {@link IndexOutOfBoundsException}.
 */
public interface Memory {
  /**
   * Returns where RAM begins.
   *
   * @return the address of the first byte
   */
  long base();

  /**
   * Returns the size of RAM.
   *
   * @return the number of bytes
   */
  long size();

  /**
   * Checks a range. Safe for any numbers, so devices can check what a guest has given them.
   *
   * @param address of the first byte
   * @param length in bytes
   * @return whether all of it is RAM
   */
  boolean contains(long address, long length);

  /**
   * Copies bytes.
   *
   * @param address of the first byte
   * @param length in bytes
   * @return a new array
   */
  byte[] read(long address, int length);

  /**
   * Reads four bytes.
   *
   * @param address of the first byte
   * @return their value
   */
  int readInt(long address);

  /**
   * Reads eight bytes.
   *
   * @param address of the first byte
   * @return their value
   */
  long readLong(long address);

  /** RAM as a {@link Device} accesses it. */
  interface Writable extends Memory {
    /**
     * Writes bytes.
     *
     * @param address of the first byte
     * @param bytes the new content
     */
    void write(long address, byte[] bytes);
  }
}
