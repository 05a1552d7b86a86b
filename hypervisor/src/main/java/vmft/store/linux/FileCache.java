package vmft.store.linux;

import java.nio.file.Path;
import vmft.core.UncachedFile;
import vmft.linux.Libc;

/** What the host's kernel keeps of files in its memory. */
public final class FileCache {
  private FileCache() {}

  /** Evicts ranges of a file. This process must hold no lock on that file. */
  public static UncachedFile.Eviction of(Path path) {
    return (offset, length) -> forget(path, offset, length);
  }

  /** Lets the kernel reuse the memory of a range of a file. It is a hint, and cannot fail. */
  public static void forget(Path path, long offset, long length) {
    long file = Libc.OPEN.call(path.toString(), Libc.O_RDONLY | Libc.O_CLOEXEC);
    if (file >= 0) {
      Libc.POSIX_FADVISE.call(file, offset, length, Libc.FADV_DONTNEED);
      Libc.CLOSE.call(file);
    }
  }
}
