package vmft.nbd.store;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import vmft.core.CachedPages;
import vmft.core.DurableFile;
import vmft.core.RawImage;
import vmft.nbd.sparse.SparseFile;

/**
 * A raw image file. FLUSH is fdatasync, TRIM makes holes, and WRITE_ZEROES makes holes if it may.
 * On file systems without holes TRIM does nothing and zeros are written.
 *
 * <p>The file is locked against other servers and programs that respect locks, such as qemu-img.
 * Threads that use it must not be interrupted, because Java would close the channel.
 */
public final class FileStore implements BlockStore {
  /**
   * Files open in this process, by {@link BasicFileAttributes#fileKey}; guards itself. A file must
   * not be opened twice, since the kernel drops the process's locks with the first descriptor that
   * is closed.
   */
  private static final Set<Object> OPEN = new HashSet<>();

  private static final Pattern FULL =
      Pattern.compile("(?i).*(no space left|quota exceeded|file too large).*");

  /** Bytes to overwrite at a time where holes are not supported. */
  private static final int STEP = 256 << 10;

  /** Bounds the time for one query to some milliseconds. */
  private static final int MAX_EXTENTS = 1024;

  private final Path path;
  private final Object key;
  private final SparseFile file;
  private final FileChannel channel;
  private final CachedPages cached;
  private final long bytes;
  private final boolean readOnly;

  /**
   * The kernel reports a failed write-back once and forgets the lost pages, so all later flushes
   * must fail too. Guarded by this object.
   */
  private IOException failedFlush;

  private boolean closed;

  /** Opens files; replaced by tests. */
  interface Opener {
    SparseFile open(Path path, boolean readOnly) throws IOException;
  }

  private FileStore(Path path, Object key, SparseFile file, boolean readOnly) throws IOException {
    this.path = path;
    this.key = key;
    this.file = file;
    this.channel = file.channel();
    this.cached = new CachedPages(channel);
    this.bytes = channel.size();
    this.readOnly = readOnly;
  }

  /** Opens and locks an image. Errors have a message for the user. */
  public static FileStore open(Path path, boolean readOnly) throws IOException {
    return open(path, readOnly, SparseFile::open);
  }

  /**
   * Opens a file for reading without locking it, so another process may change it meanwhile. A lock
   * of this process on that file ends with the result.
   */
  public static FileStore peek(Path path) throws IOException {
    return new FileStore(path, new Object(), SparseFile.open(path, true), true);
  }

  /** Creates an image without data, or resizes an existing one, and opens it. */
  public static FileStore create(Path path, long bytes) throws IOException {
    if (Files.isRegularFile(path) && Files.size(path) > 0) {
      open(path, false).close(); // an image that is in use must keep its size
    }
    try {
      DurableFile.resize(path, bytes);
    } catch (IOException e) {
      throw new IOException("image %s: cannot create it: %s".formatted(path, e.getMessage()), e);
    }
    return open(path, false);
  }

  static FileStore open(Path path, boolean readOnly, Opener opener) throws IOException {
    try {
      synchronized (OPEN) {
        BasicFileAttributes attributes = Files.readAttributes(path, BasicFileAttributes.class);
        if (!attributes.isRegularFile()) {
          throw new IOException("image " + path + ": expected a regular file");
        }
        if (OPEN.contains(attributes.fileKey())) {
          throw new IOException("image " + path + ": already in use by another export");
        }
        FileStore store = lock(path, attributes.fileKey(), opener.open(path, readOnly), readOnly);
        OPEN.add(attributes.fileKey());
        return store;
      }
    } catch (NoSuchFileException e) {
      throw new IOException(
          "image %s: file not found; create one with: truncate -s 1G %s".formatted(path, path), e);
    } catch (AccessDeniedException e) {
      throw new IOException(
          "image %s: permission denied%s"
              .formatted(path, readOnly ? "" : "; to serve it read-only, append ,ro"),
          e);
    }
  }

  private static FileStore lock(Path path, Object key, SparseFile file, boolean readOnly)
      throws IOException {
    try {
      if (file.channel().tryLock(0, Long.MAX_VALUE, readOnly) == null) {
        throw new IOException(
            "image %s: locked by another program; stop the server that uses it, or wait for the copy"
                .formatted(path));
      }
      if (file.channel().size() == 0) {
        throw new IOException(
            "image %s: the file is empty; set the size of the disk with: truncate -s 1G %s"
                .formatted(path, path));
      }
      Optional<String> objection = RawImage.objection(path, file.channel());
      if (objection.isPresent()) {
        throw new IOException("image %s: %s".formatted(path, objection.get()));
      }
      return new FileStore(path, key, file, readOnly);
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  @Override
  public long bytes() {
    return bytes;
  }

  @Override
  public boolean readOnly() {
    return readOnly;
  }

  @Override
  public boolean isCached(long offset, int length) {
    return !readOnly && cached.contain(offset, length);
  }

  @Override
  public void dropCache() throws IOException {
    try {
      channel.force(false); // the kernel keeps dirty pages
    } catch (IOException e) {
      // The earlier process has confirmed none of those writes. They are lost, as in a power cut.
    }
    file.dropCache(0, 0);
  }

  @Override
  public boolean mayStall() {
    return false;
  }

  @Override
  public void read(long offset, ByteBuffer into) throws IOException {
    while (into.hasRemaining()) {
      int count = channel.read(into, offset);
      if (count < 0) {
        throw truncated(offset);
      }
      offset += count;
    }
  }

  @Override
  public void readUncached(long offset, ByteBuffer into) throws IOException {
    long end = offset + into.remaining();
    file.uncached().read(offset, into);
    if (into.hasRemaining()) {
      throw truncated(end - into.remaining());
    }
  }

  private EOFException truncated(long offset) {
    return new EOFException(
        "image %s: the file was truncated; no data at %d".formatted(path, offset));
  }

  @Override
  public void write(long offset, ByteBuffer from) throws IOException {
    if (offset < RawImage.HEADER_BYTES) {
      keepRaw((int) offset, from);
    }
    try {
      while (from.hasRemaining()) {
        offset += channel.write(from, offset);
      }
    } catch (IOException e) {
      throw explain(e);
    }
  }

  private void keepRaw(int offset, ByteBuffer data) {
    try {
      RawImage.beforeWrite(path, channel, offset, data);
    } catch (IOException e) {
      // A folder that is full or read-only must not fail the guest's write. The refusal at the next
      // start tells the operator how to mark the image.
    }
  }

  private IOException explain(IOException e) throws IOException {
    // The system's message may be localized, so also check the space left.
    boolean full =
        FULL.matcher(String.valueOf(e.getMessage())).matches()
            || Files.getFileStore(path).getUsableSpace() < STEP;
    return full ? new StorageFullException("image " + path + ": no space left", e) : e;
  }

  /** One flush runs at a time, because the kernel reports a failure to only one of them. */
  @Override
  public synchronized void flush() throws IOException {
    IOException earlier = failedFlush;
    if (earlier != null) {
      throw new IOException(
          "image %s: an earlier flush failed, writes may be lost: %s"
              .formatted(path, earlier.getMessage()),
          earlier);
    }
    try {
      channel.force(false);
    } catch (IOException e) {
      failedFlush = e;
      throw e;
    }
  }

  @Override
  public void trim(long offset, long length) throws IOException {
    zero(offset, length, true);
  }

  @Override
  public void writeZeroes(long offset, long length, boolean mayTrim) throws IOException {
    if (zero(offset, length, mayTrim)) {
      return;
    }
    ByteBuffer zeros = ByteBuffer.allocate((int) Math.min(STEP, length));
    for (long done = 0; done < length; ) {
      int part = (int) Math.min(STEP - (offset + done) % STEP, length - done);
      if (!mayTrim || !readsAsZeros(offset + done, part)) { // keep existing holes
        write(offset + done, zeros.slice(0, part));
      }
      done += part;
    }
  }

  private boolean zero(long offset, long length, boolean mayTrim) throws IOException {
    try {
      return mayTrim ? file.punch(offset, length) : file.zero(offset, length);
    } catch (IOException e) {
      throw explain(e);
    }
  }

  private boolean readsAsZeros(long offset, int length) throws IOException {
    ByteBuffer found = ByteBuffer.allocate(length);
    read(offset, found);
    return isZero(found.flip());
  }

  /** Whether all remaining bytes of a buffer are zero. */
  public static boolean isZero(ByteBuffer bytes) {
    int last = bytes.remaining() - 1;
    int at = bytes.position();
    return last < 0
        || bytes.get(at) == 0 && bytes.slice(at, last).mismatch(bytes.slice(at + 1, last)) < 0;
  }

  /**
   * Relies on the file system and does not look for zeros in data. That would nearly double the
   * cost of copying an image.
   */
  @Override
  public List<Extent> extents(long offset, long length) throws IOException {
    List<Extent> found = new ArrayList<>();
    long end = offset + length;
    for (long at = offset; at < end && found.size() < MAX_EXTENTS; ) {
      Optional<SparseFile.Extent> extent = file.extentAt(at);
      if (extent.isEmpty()) {
        return BlockStore.super.extents(offset, length);
      }
      long next = Math.min(end, extent.get().end());
      found.add(new Extent(next - at, extent.get().hole()));
      at = next;
    }
    return found;
  }

  @Override
  public void close() throws IOException {
    synchronized (OPEN) {
      if (!closed) {
        closed = true;
        OPEN.remove(key);
        file.close();
      }
    }
  }
}
