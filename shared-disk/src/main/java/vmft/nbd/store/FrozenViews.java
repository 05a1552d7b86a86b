package vmft.nbd.store;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.stream.Stream;

/**
 * Views of a disk as it was at some moment, while the disk is in use. Creating a view copies
 * nothing: before a cluster changes for the first time, each view saves its old content (copy
 * before write). Thread-safe.
 */
public final class FrozenViews {
  private static final int CLUSTER = 64 << 10;

  /** Every view slows down the first write to each cluster and takes space. */
  private static final int MAX_VIEWS = 4;

  private final BlockStore store;
  private final Path folder;

  /** Changes hold the read lock; freezing takes the write lock, so it falls between changes. */
  private final ReadWriteLock lock = new ReentrantReadWriteLock();

  private volatile List<View> views = List.of();

  /**
   * @param folder where views save old content; needs space for everything that changes while a
   *     view is open
   */
  public FrozenViews(BlockStore store, Path folder) {
    this.store = store;
    this.folder = folder;
  }

  /** Creates a read-only view of the disk as it is now. The caller closes it. */
  public BlockStore create() throws IOException {
    lock.writeLock().lock();
    try {
      if (views.size() >= MAX_VIEWS) {
        throw new IOException(
            "expected at most %d frozen views at a time; close another one first"
                .formatted(MAX_VIEWS));
      }
      View view = new View();
      views = Stream.concat(views.stream(), Stream.of(view)).toList();
      return view;
    } finally {
      lock.writeLock().unlock();
    }
  }

  private void remove(View view) {
    lock.writeLock().lock();
    try {
      views = views.stream().filter(it -> it != view).toList();
    } finally {
      lock.writeLock().unlock();
    }
  }

  /** Writes, clears or discards a range of the disk. */
  @FunctionalInterface
  public interface Change {
    void run() throws IOException;
  }

  /** Makes a change. All changes of the disk must pass through here. */
  public void change(long offset, long length, Change change) throws IOException {
    lock.readLock().lock();
    try {
      views.forEach(view -> view.save(offset, length));
      change.run();
    } finally {
      lock.readLock().unlock();
    }
  }

  /** A change that returns whether it has been made. */
  @FunctionalInterface
  public interface Attempt {
    boolean run() throws IOException;
  }

  /** Returns false while a view is open, because saving the old content may need the storage. */
  public boolean changeWithoutViews(Attempt attempt) throws IOException {
    lock.readLock().lock();
    try {
      return views.isEmpty() && attempt.run();
    } finally {
      lock.readLock().unlock();
    }
  }

  /**
   * The disk as it was when the view was created. Changed clusters come from a file, all others
   * from the disk. The file has no name, so it vanishes with the process.
   */
  private final class View implements BlockStore {
    /** One bit for each cluster that is in the file. */
    private final AtomicLongArray saved =
        new AtomicLongArray((int) (store.bytes() / CLUSTER / Long.SIZE) + 1);

    /** The file with the old blocks, or null until the first change. Guarded by this object. */
    private FileChannel file;

    /** Why old content could not be saved. The disk stays usable, the view does not. */
    private volatile IOException fault;

    private boolean isSaved(long cluster) {
      return (saved.get((int) (cluster / Long.SIZE)) & 1L << cluster) != 0;
    }

    /** Saves a range that is about to change. */
    void save(long offset, long length) {
      for (long cluster = offset / CLUSTER; cluster * CLUSTER < offset + length; cluster++) {
        if (!isSaved(cluster) && fault == null) {
          save(cluster);
        }
      }
    }

    private synchronized void save(long cluster) {
      if (isSaved(cluster)) {
        return;
      }
      try {
        long start = cluster * CLUSTER;
        ByteBuffer content = ByteBuffer.allocateDirect((int) Math.min(CLUSTER, bytes() - start));
        store.read(start, content);
        if (!FileStore.isZero(content.flip())) { // zeros are a hole in the file
          for (long at = start; content.hasRemaining(); ) {
            at += file().write(content, at);
          }
        }
        saved.getAndAccumulate(
            (int) (cluster / Long.SIZE), 1L << cluster, (before, bit) -> before | bit);
      } catch (IOException e) {
        fault = e;
      }
    }

    private synchronized FileChannel file() throws IOException {
      if (file == null) {
        Path path = Files.createTempFile(folder, ".vmft-", ".frozen");
        file = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
        Files.delete(path);
        file.write(ByteBuffer.allocate(1), bytes() - 1);
      }
      return file;
    }

    @Override
    public void read(long offset, ByteBuffer into) throws IOException {
      int end = into.limit();
      while (into.position() < end) {
        int part = (int) Math.min(CLUSTER - offset % CLUSTER, end - into.position());
        into.limit(into.position() + part);
        readWithinCluster(offset, into);
        offset += part;
      }
      into.limit(end);
      if (fault != null) {
        throw new IOException("the frozen view has ended: " + fault.getMessage(), fault);
      }
    }

    private void readWithinCluster(long offset, ByteBuffer into) throws IOException {
      int start = into.position();
      if (!isSaved(offset / CLUSTER)) {
        store.read(offset, into);
      }
      // Check again: the cluster may have changed during the read, and was saved before that.
      if (isSaved(offset / CLUSTER)) {
        into.position(start);
        for (long at = offset; into.hasRemaining(); ) {
          at += file().read(into, at);
        }
      }
    }

    /** Reports saved clusters as data; the disk knows about the others until they change. */
    @Override
    public List<Extent> extents(long offset, long length) throws IOException {
      List<Extent> found = new ArrayList<>();
      long at = offset;
      for (Extent extent : store.extents(offset, length)) {
        long same = unchanged(at, extent.length());
        if (same > 0) {
          found.add(new Extent(same, extent.hole()));
        }
        if (same < extent.length()) {
          break;
        }
        at += same;
      }
      long restOfCluster = Math.min(CLUSTER - offset % CLUSTER, length);
      return found.isEmpty() ? List.of(new Extent(restOfCluster, false)) : found;
    }

    /** Number of bytes from an offset on that have not changed, up to a length. */
    private long unchanged(long offset, long length) {
      long end = offset;
      while (end < offset + length && !isSaved(end / CLUSTER)) {
        end = (end / CLUSTER + 1) * CLUSTER;
      }
      return Math.min(end - offset, length);
    }

    @Override
    public long bytes() {
      return store.bytes();
    }

    @Override
    public boolean readOnly() {
      return true;
    }

    @Override
    public boolean mayStall() {
      return store.mayStall();
    }

    @Override
    public void write(long offset, ByteBuffer from) {
      throw new UnsupportedOperationException("frozen view");
    }

    @Override
    public void trim(long offset, long length) {
      throw new UnsupportedOperationException("frozen view");
    }

    @Override
    public void writeZeroes(long offset, long length, boolean mayTrim) {
      throw new UnsupportedOperationException("frozen view");
    }

    @Override
    public void flush() {}

    @Override
    public void close() throws IOException {
      remove(this);
      synchronized (this) {
        if (file != null) {
          file.close();
        }
      }
    }
  }
}
