package vmft.nbd.store;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import vmft.nbd.BlockDigest;

/**
 * A disk. All methods except {@link #close} may be called concurrently and block as long as the
 * storage does. Callers must pass ranges within the disk. If concurrent requests overlap, their
 * order is undefined.
 */
public interface BlockStore extends Closeable {
  /** The size, which never changes. */
  long bytes();

  boolean readOnly();

  /** Offsets and lengths of requests must be multiples of this power of 2. */
  default int minBlock() {
    return 1;
  }

  /** Whether a range is in this host's memory, so that a transfer needs no storage. */
  default boolean isCached(long offset, int length) {
    return false;
  }

  /**
   * Reads as {@link #read} does, unless that may block. It then returns false, and the position
   * stays.
   */
  default boolean readAtOnce(long offset, ByteBuffer into) throws IOException {
    boolean cached = isCached(offset, into.remaining());
    if (cached) {
      read(offset, into);
    }
    return cached;
  }

  /**
   * Writes as {@link #write} does, unless that may block. It then returns false, and the position
   * stays.
   */
  default boolean writeAtOnce(long offset, ByteBuffer from) throws IOException {
    boolean cached = isCached(offset, from.remaining());
    if (cached) {
      write(offset, from);
    }
    return cached;
  }

  /** Reads past this host's page cache, which proves what the storage has. */
  default void readUncached(long offset, ByteBuffer into) throws IOException {
    read(offset, into);
  }

  /**
   * Drops what the page cache has of an earlier process, whose flush may have failed. Call it
   * before the first write: ext4 can lose a write to such a page without an error.
   */
  default void dropCache() throws IOException {}

  /** Whether requests may block for long, because they depend on another server. */
  default boolean mayStall() {
    return true;
  }

  /** Why requests are blocked at the moment; empty if they are not. */
  default String stallReason() {
    return "";
  }

  /** Fills the remaining bytes of the buffer. */
  void read(long offset, ByteBuffer into) throws IOException;

  /** Writes the remaining bytes of the buffer. */
  void write(long offset, ByteBuffer from) throws IOException;

  /** Makes all writes durable that completed before this call. */
  void flush() throws IOException;

  /** Discards a range; its content is undefined afterwards. */
  void trim(long offset, long length) throws IOException;

  /**
   * Makes a range read as zeros.
   *
   * @param mayTrim whether the space may be freed
   */
  void writeZeroes(long offset, long length, boolean mayTrim) throws IOException;

  /**
   * Tells holes from data. The result starts at the offset and covers at least one byte, but may
   * end before the range does.
   */
  default List<Extent> extents(long offset, long length) throws IOException {
    return List.of(new Extent(length, false));
  }

  /**
   * Computes the digests of blocks, as the storage has them, without reading holes.
   *
   * @param offset a multiple of {@link BlockDigest#BLOCK_BYTES}
   * @param length a multiple too, unless the range ends with the disk
   */
  default List<BlockDigest> digests(long offset, int length) throws IOException {
    List<BlockDigest> digests = new ArrayList<>();
    ByteBuffer block = ByteBuffer.allocate(BlockDigest.BLOCK_BYTES);
    BitSet holes = blocksInHoles(offset, length);
    for (int at = 0; at < length; at += BlockDigest.BLOCK_BYTES) {
      if (holes.get(at / BlockDigest.BLOCK_BYTES)) {
        digests.add(BlockDigest.ZEROS);
      } else {
        block.clear().limit(Math.min(BlockDigest.BLOCK_BYTES, length - at));
        readUncached(offset + at, block);
        digests.add(BlockDigest.of(block.flip()));
      }
    }
    return digests;
  }

  /** Numbers of the whole blocks of a range that lie in holes, counted from its start. */
  private BitSet blocksInHoles(long offset, int length) throws IOException {
    BitSet holes = new BitSet();
    for (long at = 0; at < length; ) {
      for (Extent extent : extents(offset + at, length - at)) {
        int first = (int) ((at + BlockDigest.BLOCK_BYTES - 1) / BlockDigest.BLOCK_BYTES);
        at += extent.length();
        int end = (int) (at / BlockDigest.BLOCK_BYTES);
        if (extent.hole() && first < end) {
          holes.set(first, end);
        }
      }
    }
    return holes;
  }

  /**
   * A range of the disk.
   *
   * @param length in bytes, at least 1
   * @param hole whether the range has no space allocated and reads as zeros
   */
  record Extent(long length, boolean hole) {}

  /** The storage is full. Existing data is still readable. */
  final class StorageFullException extends IOException {
    private static final long serialVersionUID = 1L;

    public StorageFullException(String message, Throwable cause) {
      super(message, cause);
    }
  }
}
