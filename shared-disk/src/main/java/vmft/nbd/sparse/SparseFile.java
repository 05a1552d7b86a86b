package vmft.nbd.sparse;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import vmft.core.UncachedFile;
import vmft.linux.Errno;
import vmft.linux.Libc;

/**
 * A file whose holes can be found and made. Thread-safe. Systems and file systems without holes are
 * supported: the methods then report that they did nothing.
 *
 * <p>Java does not reveal the descriptor of a channel, so this class opens a second one, and a
 * third one for uncached reads. All must be closed together, because the kernel drops all locks of
 * a process on a file as soon as the process closes any descriptor of it.
 */
public final class SparseFile implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(SparseFile.class);

  /** Errors of file systems that lack a feature. Some return EINVAL. */
  private static final Set<Integer> UNSUPPORTED =
      Set.of(Errno.EOPNOTSUPP, Errno.ENOSYS, Errno.EINVAL);

  private static final int FALLOC_FL_KEEP_SIZE = 1;
  private static final int FALLOC_FL_PUNCH_HOLE = 1 << 1;
  private static final int FALLOC_FL_ZERO_RANGE = 1 << 4;
  private static final int SEEK_END = 2;
  private static final int SEEK_DATA = 3;
  private static final int SEEK_HOLE = 4;
  private static final int NO_DESCRIPTOR = -1;

  private final Path path;
  private final FileChannel channel;
  private final UncachedFile uncached;
  private final Set<String> unsupported = new HashSet<>();

  /**
   * The file's descriptor. It is guarded by this object, so that no call can use it after it was
   * closed and its number was given to another file.
   */
  private int descriptor = NO_DESCRIPTOR;

  private final boolean hasDescriptor;

  /** A range of a file, up to an exclusive end: a hole, which reads as zeros, or data. */
  public record Extent(boolean hole, long end) {}

  private SparseFile(Path path, FileChannel channel, int descriptor) throws IOException {
    this.path = path;
    this.channel = channel;
    this.descriptor = descriptor;
    this.hasDescriptor = descriptor != NO_DESCRIPTOR;
    try {
      this.uncached = UncachedFile.open(path, this::dropCache);
    } catch (IOException e) {
      closeDescriptor();
      channel.close();
      throw e;
    }
  }

  /** Opens an existing file; throws what {@link FileChannel#open} throws. */
  public static SparseFile open(Path path, boolean readOnly) throws IOException {
    Object key = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
    return new SparseFile(path, openChannel(path, readOnly), openDescriptor(path, key, readOnly));
  }

  /** Opens a file without support for holes. */
  public static SparseFile openWithoutHoles(Path path, boolean readOnly) throws IOException {
    return new SparseFile(path, openChannel(path, readOnly), NO_DESCRIPTOR);
  }

  private static FileChannel openChannel(Path path, boolean readOnly) throws IOException {
    return readOnly
        ? FileChannel.open(path, StandardOpenOption.READ)
        : FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  /**
   * @param key identifies the file, because the path may name another one by now
   */
  static int openDescriptor(Path path, Object key, boolean readOnly) {
    int access = readOnly ? Libc.O_RDONLY : Libc.O_RDWR;
    try {
      int opened = Libc.OPEN.require(path.toString(), access | Libc.O_CLOEXEC);
      if (refersTo(opened, key)) {
        return opened;
      }
      Libc.CLOSE.call(opened);
    } catch (Errno e) {
      LOG.info("{}: holes are not supported: {}", path, e.getMessage());
    }
    return NO_DESCRIPTOR;
  }

  private static boolean refersTo(int descriptor, Object key) {
    try {
      Path opened = Path.of("/proc/self/fd", Integer.toString(descriptor));
      return Files.readAttributes(opened, BasicFileAttributes.class).fileKey().equals(key);
    } catch (IOException e) {
      return false;
    }
  }

  public FileChannel channel() {
    return channel;
  }

  public UncachedFile uncached() {
    return uncached;
  }

  /**
   * Makes a hole: the range reads as zeros and its space is freed.
   *
   * @return false if that is not supported; the file is then unchanged
   */
  public boolean punch(long offset, long length) throws IOException {
    return allocate("punch holes", FALLOC_FL_PUNCH_HOLE, offset, length);
  }

  /**
   * Makes a range read as zeros and keeps its space allocated.
   *
   * @return false if that is not supported; the file is then unchanged
   */
  public boolean zero(long offset, long length) throws IOException {
    return allocate("zero ranges", FALLOC_FL_ZERO_RANGE, offset, length);
  }

  private boolean allocate(String what, int mode, long offset, long length) throws IOException {
    int keepingSize = mode | FALLOC_FL_KEEP_SIZE;
    return length == 0 // which the kernel rejects
        || call(what, file -> Libc.FALLOCATE.require(file, keepingSize, offset, length))
            .isPresent();
  }

  /**
   * Asks the kernel to forget the clean pages of a range.
   *
   * @param length 0 for the rest of the file
   */
  public void dropCache(long offset, long length) throws IOException {
    var _ =
        call(
            "drop pages",
            file -> Libc.POSIX_FADVISE.call(file, offset, length, Libc.FADV_DONTNEED));
  }

  /** The extent at an offset within the file; empty if that is not supported. */
  public Optional<Extent> extentAt(long offset) throws IOException {
    return call("find holes", file -> extentAt(file, offset));
  }

  private static Extent extentAt(int file, long offset) {
    long hole = Errno.check(Libc.LSEEK.call(file, offset, SEEK_HOLE));
    if (hole > offset) {
      return new Extent(false, hole);
    }
    long data = nextData(file, offset);
    return data > offset
        ? new Extent(true, data)
        : extentAt(file, offset); // written between the calls
  }

  private static long nextData(int file, long offset) {
    try {
      return Errno.check(Libc.LSEEK.call(file, offset, SEEK_DATA));
    } catch (Errno e) {
      if (e.number() == Errno.ENXIO) { // no data follows
        return Errno.check(Libc.LSEEK.call(file, 0, SEEK_END));
      }
      throw e;
    }
  }

  @FunctionalInterface
  private interface Call<T> {
    T on(int file);
  }

  /** Makes a call unless it is unsupported, which is logged and remembered. */
  private synchronized <T> Optional<T> call(String what, Call<T> call) throws IOException {
    while (hasDescriptor && !unsupported.contains(what)) {
      if (descriptor == NO_DESCRIPTOR) {
        throw new ClosedChannelException();
      }
      try {
        return Optional.of(call.on(descriptor));
      } catch (Errno e) {
        if (UNSUPPORTED.contains(e.number())) {
          LOG.info("{}: the file system cannot {}: {}", path, what, e.getMessage());
          unsupported.add(what);
        } else if (e.number() != Errno.EINTR) {
          boolean cut = e.number() == Errno.ENXIO;
          throw new IOException(
              "%s: cannot %s: %s"
                  .formatted(path, what, cut ? "the file was truncated" : e.getMessage()),
              e);
        }
      }
    }
    return Optional.empty();
  }

  @Override
  public void close() throws IOException {
    try (channel;
        uncached) {
      closeDescriptor();
    }
  }

  private synchronized void closeDescriptor() {
    if (descriptor != NO_DESCRIPTOR) {
      Libc.CLOSE.call(descriptor);
      descriptor = NO_DESCRIPTOR;
    }
  }
}
