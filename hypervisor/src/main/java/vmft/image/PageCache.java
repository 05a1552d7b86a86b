package vmft.image;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import vmft.core.CachedPages;
import vmft.core.Daemon;
import vmft.device.disk.DiskImage.Extent;

/**
 * Loads parts of a file into the memory of the host's kernel, on a thread of its own. Reading them
 * afterwards does not wait for the storage.
 */
class PageCache implements AutoCloseable {
  /** The longest wait for a load. It is short enough for a replica that has heartbeats to send. */
  private static final long PATIENCE_MILLIS = 10;

  private final FileChannel file;
  private final CachedPages cached;
  private final ByteBuffer scratch = ByteBuffer.allocateDirect(1 << 20);
  private final ExecutorService loader =
      Executors.newSingleThreadExecutor(Daemon.threads("disk-image"));

  private List<Extent> loading = List.of();
  private Future<?> loaded;

  /**
   * @param writable whether this process may write to the file; see {@link CachedPages}
   */
  PageCache(FileChannel file, boolean writable) {
    this.file = file;
    this.cached = writable ? new CachedPages(file) : null;
  }

  /** See {@link vmft.device.disk.DiskImage#prepare}. Several machines may use one image. */
  synchronized boolean prepare(List<Extent> extents) {
    if (!extents.equals(loading)) {
      if (cached != null
          && extents.stream().allMatch(part -> cached.contain(part.offset(), part.length()))) {
        return true;
      }
      loading = extents;
      loaded = loader.submit(() -> extents.forEach(this::load));
    }
    try {
      loaded.get(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (TimeoutException e) {
      return false;
    } catch (ExecutionException e) {
      // the reader gets the same error
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    loading = List.of();
    return true;
  }

  void load(Extent extent) {
    try {
      int count = 0;
      for (long done = 0; done < extent.length() && count >= 0; done += count) {
        scratch.clear().limit((int) Math.min(scratch.capacity(), extent.length() - done));
        count = file.read(scratch, extent.offset() + done);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    loader.shutdown();
  }
}
