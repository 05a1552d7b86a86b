package vmft.store.linux;

import java.nio.file.Path;
import vmft.linux.Libc;
import vmft.linux.Native;

/** The space that a file takes on its disk. Java knows only its length, which counts holes. */
public final class FileSpace {
  private static final int AT_FDCWD = -100;
  private static final int STATX_BLOCKS = 0x400;

  /** The size of {@code struct statx}, and the offset of its count of sectors. */
  private static final int STATX_BYTES = 256;

  private static final int BLOCKS_OFFSET = 48;
  private static final int SECTOR_BYTES = 512;

  private FileSpace() {}

  /** The length if the system does not say, and 0 for a missing file. */
  public static long bytesOf(Path file) {
    byte[] result = new byte[STATX_BYTES];
    return Libc.STATX.call(AT_FDCWD, file.toString(), 0, STATX_BLOCKS, result) == 0
        ? SECTOR_BYTES * Native.struct(result).getLong(BLOCKS_OFFSET)
        : file.toFile().length();
  }
}
