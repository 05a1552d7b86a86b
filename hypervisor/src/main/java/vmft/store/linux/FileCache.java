package vmft.store.linux;

import com.sun.jna.Native;
import com.sun.jna.Platform;
import java.nio.file.Path;
import vmft.core.UncachedFile;

/** What the host's kernel keeps of files in its memory. */
public final class FileCache {
  private static final int READ_ONLY_NOT_INHERITED = 0x80000;
  private static final int DONT_NEED = 4;
  private static final boolean AVAILABLE = register();

  private FileCache() {}

  private static boolean register() {
    try {
      Native.register(FileCache.class, "c");
      return Platform.isLinux() && Platform.is64Bit();
    } catch (LinkageError e) { // the engine "interpreter" needs no native code
      return false;
    }
  }

  private static native int open(String path, int flags);

  private static native int posix_fadvise(int file, long offset, long length, int advice);

  private static native int close(int file);

  /** Evicts ranges of a file. This process must hold no lock on that file. */
  public static UncachedFile.Eviction of(Path path) {
    return (offset, length) -> forget(path, offset, length);
  }

  /** Lets the kernel reuse the memory of a range of a file. It is a hint, and cannot fail. */
  public static void forget(Path path, long offset, long length) {
    int file = AVAILABLE ? open(path.toString(), READ_ONLY_NOT_INHERITED) : -1;
    if (file >= 0) {
      var unused = posix_fadvise(file, offset, length, DONT_NEED);
      unused = close(file);
    }
  }
}
