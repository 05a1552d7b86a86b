package vmft.core;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/**
 * Reads a file as its disk has it, past the page cache. Thread-safe.
 *
 * <p>The page cache proves nothing about the disk. It hides damage. After a failed write-back,
 * Linux also keeps the lost pages as clean ones, and reports the error to no later process.
 *
 * <p>This class reads with O_DIRECT, which first writes the dirty pages of a range. Some file
 * systems refuse or ignore O_DIRECT, so an {@link Eviction} precedes each read. Closing the file
 * releases the locks that this process holds on it.
 */
public final class UncachedFile implements Closeable {
  /** Largest single read, and largest supported block size. */
  private static final int CHUNK_BYTES = 1 << 20;

  private static final int MIN_BLOCK_BYTES = 4096;

  /** Unit of an eviction. Linux skips a folio that reaches beyond the range. */
  private static final long FOLIO_BYTES = 2 << 20;

  /**
   * Aligned buffers that no thread uses, at most one for each concurrent read. Only a garbage
   * collection would free new ones.
   */
  private static final Queue<ByteBuffer> BUFFERS = new ConcurrentLinkedQueue<>();

  /** Drops the clean pages of a range from the page cache. */
  @FunctionalInterface
  public interface Eviction {
    void drop(long offset, long length) throws IOException;
  }

  private final FileChannel channel;
  private final Eviction eviction;

  /** The alignment that O_DIRECT needs; 1 without O_DIRECT. */
  private final int blockBytes;

  private UncachedFile(FileChannel channel, Eviction eviction, int blockBytes) {
    this.channel = channel;
    this.eviction = eviction;
    this.blockBytes = blockBytes;
  }

  /** Opens an existing file; throws what {@link FileChannel#open} throws. */
  public static UncachedFile open(Path path, Eviction eviction) throws IOException {
    FileChannel direct;
    try {
      direct = FileChannel.open(path, StandardOpenOption.READ, directOption());
    } catch (IOException | UnsupportedOperationException e) {
      return withoutDirectReads(path, eviction);
    }
    for (int bytes = MIN_BLOCK_BYTES; bytes <= CHUNK_BYTES; bytes *= 2) {
      if (isAligned(direct, bytes)) {
        return new UncachedFile(direct, eviction, bytes);
      }
    }
    direct.close();
    return withoutDirectReads(path, eviction);
  }

  /** O_DIRECT. To name it in the source draws a compiler warning that cannot be suppressed. */
  private static OpenOption directOption() {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new UnsupportedOperationException(e);
    }
  }

  static UncachedFile withoutDirectReads(Path path, Eviction eviction) throws IOException {
    return new UncachedFile(FileChannel.open(path), eviction, 1);
  }

  /** Java checks the position against the block size, even if it reads nothing. */
  private static boolean isAligned(FileChannel direct, int position) {
    ByteBuffer chunk = takeBuffer();
    try {
      return direct.read(chunk.clear().limit(0), position) <= 0;
    } catch (IOException e) {
      return false;
    } finally {
      BUFFERS.add(chunk);
    }
  }

  /**
   * Whether the disk has what other readers get from the page cache. False if that cannot be shown.
   *
   * @param eviction used only without O_DIRECT, because the caller is about to read the file
   */
  public static boolean matchesCache(Path path, Eviction eviction) {
    try (FileChannel cache = FileChannel.open(path);
        UncachedFile disk = open(path, eviction)) {
      ByteBuffer cached = ByteBuffer.allocate((int) Math.min(CHUNK_BYTES, cache.size() + 1));
      ByteBuffer stored = ByteBuffer.allocate(cached.capacity());
      for (long at = 0; cache.read(cached.clear(), at) >= 0; at += cached.limit()) {
        disk.read(at, stored.clear().limit(cached.position()), disk.blockBytes == 1);
        if (!cached.flip().equals(stored.flip())) {
          return false;
        }
      }
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  /** Opens a file to read it once, with a large buffer. */
  public static InputStream stream(Path path, Eviction eviction) throws IOException {
    UncachedFile file = open(path, eviction);
    return new InputStream() {
      private long offset;

      @Override
      public int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
      }

      @Override
      public int read(byte[] into, int at, int length) throws IOException {
        ByteBuffer rest = ByteBuffer.wrap(into, at, length).slice();
        file.read(offset, rest);
        offset += rest.position();
        return rest.position() == 0 && length > 0 ? -1 : rest.position();
      }

      @Override
      public void close() throws IOException {
        file.close();
      }
    };
  }

  public long bytes() throws IOException {
    return channel.size();
  }

  /** Fills the remaining bytes of a buffer, as far as the file reaches. */
  public void read(long offset, ByteBuffer into) throws IOException {
    read(offset, into, true);
  }

  private void read(long offset, ByteBuffer into, boolean evicts) throws IOException {
    if (evicts && into.hasRemaining()) {
      long first = offset - offset % FOLIO_BYTES;
      eviction.drop(first, roundUp(offset + into.remaining(), FOLIO_BYTES) - first);
    }
    ByteBuffer chunk = takeBuffer();
    try {
      for (long at = offset; into.hasRemaining(); ) {
        int skipped = (int) (at % blockBytes);
        long wanted = roundUp((long) skipped + into.remaining(), blockBytes);
        chunk.clear().limit((int) Math.min(CHUNK_BYTES, wanted));
        int count = Math.min(readBlocks(at - skipped, chunk) - skipped, into.remaining());
        if (count <= 0) {
          return;
        }
        into.put(chunk.slice(skipped, count));
        at += count;
      }
    } finally {
      BUFFERS.add(chunk);
    }
  }

  /** Retries once, because a direct read also reports an earlier failure of a write-back. */
  private int readBlocks(long offset, ByteBuffer chunk) throws IOException {
    try {
      return channel.read(chunk, offset);
    } catch (ClosedChannelException e) {
      throw e;
    } catch (IOException e) {
      return channel.read(chunk, offset);
    }
  }

  private static ByteBuffer takeBuffer() {
    ByteBuffer idle = BUFFERS.poll();
    return idle != null
        ? idle
        : ByteBuffer.allocateDirect(2 * CHUNK_BYTES).alignedSlice(CHUNK_BYTES);
  }

  private static long roundUp(long bytes, long unit) {
    return (bytes + unit - 1) / unit * unit;
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
